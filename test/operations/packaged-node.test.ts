/** The Node.js of the host package is another build than the official one, and lacks `Temporal`. */
import { join } from 'node:path'
import { canAddNode } from '../../scripts/package/node-runtime.ts'
import { firstUse } from '../e2e/harness/first-use.ts'
import { releasePackage, unpack } from '../e2e/harness/host-package.ts'

const withPackage = canAddNode() ? describe : describe.skip

withPackage('first use, on the packaged Node.js', () => {
  firstUse(() => join(unpack(releasePackage(true), 'node'), 'node', 'bin', 'node'))
})
