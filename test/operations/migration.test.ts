/** This release beside, and then instead of, real nodes whose cluster version it does not serve. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { FATAL_EXIT_CODES } from '../../src/base/errors.ts'
import { RELEASE } from '../../src/base/release.ts'
import { issueCertificates } from '../formats/applications.ts'
import { nodeFlags, NODES, shiftedClock, unpackFixture } from '../formats/fixture.ts'
import { Child, killAll } from '../e2e/harness/child.ts'
import { eventually } from '../e2e/harness/eventually.ts'
import { olderBuild } from '../e2e/harness/older-build.ts'
import { freePorts } from '../e2e/harness/ports.ts'
import { kvdProgram } from '../e2e/harness/program.ts'
import { Cluster, tlsFlags } from '../e2e/harness/real-cluster.ts'
import { CertificateSandbox } from '../security/support.ts'

const RELEASE_0_13 = 'e8f82c29'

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
  assert.match(node.stderr, /older release.*finalize with 0.17, or stop all nodes/)
}

describe('a cluster below the oldest served version', function () {
  this.timeout(240_000)
  const cleanups: (() => unknown)[] = []
  after(async () => {
    for (const end of cleanups) await end()
  })

  it('refuses this release beside secure nodes of 0.13, and migrates once all were stopped', async function () {
    const older = olderBuild(RELEASE_0_13) ?? this.skip()
    const sandbox = new CertificateSandbox()
    cleanups.push(() => sandbox.remove())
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

  it('refuses this release beside nodes of the previous one until they have finalized', async function () {
    const older = olderBuild() ?? this.skip()
    const directory = mkdtempSync(join(tmpdir(), 'ringkv-migration-'))
    const nodes: Child[] = []
    cleanups.push(
      () => killAll(nodes),
      () => rmSync(directory, { recursive: true }),
    )
    const { clusterId, endedAtMs } = unpackFixture(1, 'stopped', directory)
    const environment = shiftedClock(endedAtMs + 60_000 - Date.now())
    const addresses = (await freePorts(NODES.length)).map((port) => `127.0.0.1:${port}`)
    const start = (program: string, node: number): Child => {
      nodes.push(
        new Child(program, nodeFlags(node, clusterId, addresses, directory), { environment }),
      )
      return nodes.at(-1)!
    }
    const succeeds = (address: string, ...args: string[]) =>
      eventually(`kvctl ${args.join(' ')}`, async () => {
        return (await new Child(older.kvctl, [...args, '--endpoints', address]).exit()).code === 0
      })
    for (const node of [1, 2]) start(older.kvd, node)
    await succeeds(addresses[0]!, 'put', 'key', 'at a held version')
    const data = join(directory, 'node-3')
    const before = filesOf(data)
    await assertRefused(start(kvdProgram(), 3))
    assert.deepEqual(filesOf(data), before)

    const identity = readFileSync(join(data, 'node.json'), 'utf8')
    const third = start(older.kvd, 3)
    await succeeds(addresses[0]!, 'cluster', 'finalize')
    await killAll([third])
    // As if it had crashed before it learned of the new version.
    const lagging = { ...(JSON.parse(identity) as object), bootCounter: 100 }
    writeFileSync(join(data, 'node.json'), JSON.stringify(lagging))
    await start(kvdProgram(), 3).waitForOutput('node started')
    await succeeds(addresses[2]!, 'get', 'key')
  })
})
