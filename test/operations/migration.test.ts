/** This release beside, and then instead of, real nodes whose cluster version it does not serve. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { FATAL_EXIT_CODES } from '../../src/base/errors.ts'
import { RELEASE } from '../../src/base/release.ts'
import { issueCertificates } from '../formats/applications.ts'
import { Child } from '../e2e/harness/child.ts'
import { eventually } from '../e2e/harness/eventually.ts'
import { olderBuild } from '../e2e/harness/older-build.ts'
import { freePorts } from '../e2e/harness/ports.ts'
import { kvdProgram } from '../e2e/harness/program.ts'
import { Cluster, tlsFlags } from '../e2e/harness/real-cluster.ts'
import { CertificateSandbox } from '../security/support.ts'

/** The commit of release 0.13.0. */
const OLD_RELEASE = 'e8f82c29'

/** The hash of each file below the directory, by name. */
function filesOf(directory: string): Record<string, string> {
  const names = readdirSync(directory, { recursive: true, encoding: 'utf8' })
  return Object.fromEntries(
    names.map((name) => {
      const path = join(directory, name)
      const content = statSync(path).isFile() ? readFileSync(path) : ''
      return [name, createHash('sha256').update(content).digest('hex')]
    }),
  )
}

async function assertRefused(node: Child): Promise<void> {
  assert.equal((await node.exit()).code, FATAL_EXIT_CODES['version-refused'], node.stderr)
  assert.match(node.stderr, /cluster version 13.*finalize with 0.14 or 0.15, or stop all nodes/)
}

describe('a secure cluster of release 0.13.0', function () {
  this.timeout(240_000)
  const cleanups: (() => unknown)[] = []
  after(async () => {
    for (const end of cleanups) await end()
  })

  it('refuses a rolling upgrade without a change, and migrates once all nodes were stopped', async function () {
    const older = olderBuild(OLD_RELEASE) ?? this.skip()
    const sandbox = new CertificateSandbox()
    cleanups.push(
      () => older.remove(),
      () => sandbox.remove(),
    )
    const tls = await issueCertificates(sandbox, Date.now())
    const cluster = await Cluster.start({ program: older.kvd, shards: 2, tls })
    cleanups.unshift(() => cluster.destroy())
    const oldKvctl = async (...args: string[]): Promise<void> => {
      const target = ['--endpoints', cluster.endpoints.join(','), ...tlsFlags(tls.client)]
      const child = new Child(older.kvctl, [...args, ...target])
      assert.equal((await child.exit()).code, 0, child.stderr)
    }
    await oldKvctl('put', 'key', 'by 0.13')

    const third = cluster.node(3)
    await third.kill()
    const before = filesOf(third.data)
    third.program = undefined
    await assertRefused(third.spawn())
    assert.deepEqual(filesOf(third.data), before)

    const empty = join(cluster.directory, 'joining')
    const listen = `127.0.0.1:${(await freePorts(1))[0]!}`
    const flags = ['--data', empty, '--listen', listen, '--join', cluster.endpoints.join(',')]
    await assertRefused(new Child(kvdProgram(), [...flags, ...tlsFlags(tls.node)]))
    assert.deepEqual(filesOf(empty), {})

    await Promise.all(cluster.nodes.slice(0, 2).map((node) => node.stop()))
    for (const node of cluster.nodes) node.program = undefined
    await cluster.revive()
    const kv = await cluster.connect({ timeoutMs: 60_000 })
    assert.equal((await kv.get('key'))?.value, 'by 0.13')
    await eventually('the version is the newest', async () => {
      return (await third.admin.call('ShowVersion')).version === RELEASE.supported.newest
    })
  })
})
