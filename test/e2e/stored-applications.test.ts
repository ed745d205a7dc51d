/** The users and the work queues that earlier releases have stored, opened by today's kvd. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as sdk from '../../src/client/index.ts'
import { APPLICATIONS } from '../formats/applications.ts'
import { unpackFixture } from '../formats/fixture.ts'
import { withNode } from '../formats/single-node.ts'
import { freePorts } from './harness/ports.ts'
import { kvctlProgram, kvdProgram } from './harness/program.ts'

describe('stored applications of earlier releases', () => {
  let directory: string
  beforeEach(() => (directory = mkdtempSync(join(tmpdir(), 'ringkv-formats-'))))
  afterEach(() => rmSync(directory, { recursive: true }))

  for (const [name, application] of Object.entries(APPLICATIONS)) {
    it(`opens the fixture ${name} intact`, async () => {
      const { endedAtMs, saved } = unpackFixture(name, 'killed', directory)
      const address = `127.0.0.1:${(await freePorts(1))[0]!}`
      const shiftMs = endedAtMs + 60_000 - Date.now()
      const options = { sdk, kvd: kvdProgram(), kvctl: kvctlProgram(), address, directory, shiftMs }
      await withNode(name, options, (deployment) => application.check(deployment, saved as never))
    })
  }
})
