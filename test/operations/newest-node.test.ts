/** Runs a new user's first steps on the Node.js version that the release package bundles. */
import { firstUse } from '../e2e/harness/first-use.ts'
import { hasNewestNode, newestNode } from '../e2e/harness/newest-node.ts'

const onNewest = hasNewestNode() ? describe : describe.skip
onNewest('first use, on the newest Node.js', () => firstUse(newestNode))
