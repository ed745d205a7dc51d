/**
 * Runs the previous and the current release in one cluster, as a rolling upgrade does: node by
 * node, with a rollback in between, under a checked workload.
 */
import assert from 'node:assert/strict'
import { FATAL_EXIT_CODES } from '../../src/base/errors.ts'
import { RELEASE } from '../../src/base/release.ts'
import { Child } from '../e2e/harness/child.ts'
import { eventually } from '../e2e/harness/eventually.ts'
import { olderBuild, type OlderBuild } from '../e2e/harness/older-build.ts'
import { kvctlProgram, kvdProgram } from '../e2e/harness/program.ts'
import { Cluster, type ClusterNode } from '../e2e/harness/real-cluster.ts'
import { Bank } from '../e2e/workloads/bank.ts'
import { Counters } from '../e2e/workloads/counters.ts'
import { Registers } from '../e2e/workloads/registers.ts'
import { UniquePuts } from '../e2e/workloads/unique-puts.ts'

const SEED = 20_261_222

describe('an upgrade from the previous release', function () {
  this.timeout(480_000)
  let older: OlderBuild
  let cluster: Cluster
  const cleanups: (() => unknown)[] = []

  before(async function () {
    const build = olderBuild()
    if (build === undefined) {
      this.skip()
      return
    }
    older = build
    cluster = await Cluster.start({ program: older.kvd, spreadLeaders: true })
    cleanups.unshift(() => cluster.destroy())
  })
  afterEach(function () {
    if (this.currentTest?.state === 'failed') cluster.showLogs()
  })
  after(async () => {
    for (const end of cleanups) await end()
  })

  async function kvctl(
    program: string,
    ...args: string[]
  ): Promise<{ code: number; output: string }> {
    const child = new Child(program, [...args, '--endpoints', cluster.endpoints.join(',')])
    child.endInput()
    const { code } = await child.exit()
    return { code: code!, output: child.stdout + child.stderr }
  }

  async function leaders(): Promise<ReadonlySet<number>> {
    const shards = await cluster.node(1).admin.list('shards')
    assert.ok(
      shards.every(({ leader }) => leader),
      'a shard has no leader',
    )
    return new Set(shards.map(({ leader }) => leader!))
  }

  async function install(node: ClusterNode, program: string): Promise<void> {
    await node.stop()
    node.program = program
    node.start()
    await cluster.waitUntilHealthy()
  }

  /** The previous release must not start on a node of a newer cluster version. */
  async function assertRefused(node: ClusterNode): Promise<void> {
    await node.stop()
    node.program = older.kvd
    node.start()
    const { code } = await node.process!.exit()
    const expectedCodes = [
      FATAL_EXIT_CODES['format-unsupported'],
      FATAL_EXIT_CODES['version-refused'],
    ]
    assert(
      expectedCodes.some((known) => known === code),
      `exit code ${code}`,
    )
  }

  it('loses no data, and can be rolled back until it is finalized but not afterwards', async () => {
    const { version: olderVersion } = await cluster.node(1).admin.call('ShowVersion')
    const kv = await cluster.connect({ timeoutMs: 20_000 })
    const bank = await Bank.open(kv, 'account:', 8, SEED)
    const workloads = [
      ...[bank, new UniquePuts(kv, 'put:', 2), new Counters(kv, 'counter:', 4, 1)],
      new Registers(kv, 'register:', 3, 4),
    ]
    const large: { value: string; at: number }[] = []
    const putLarge = async (): Promise<void> => {
      const value = String(large.length).repeat(100_000)
      large.push({ value, at: (await kv.put('large', value)).timestamp })
    }
    await putLarge()
    await eventually('the previous release spreads leaders', async () => (await leaders()).size > 1)

    const [first, second, third] = cluster.nodes as [ClusterNode, ClusterNode, ClusterNode]
    await install(first, kvdProgram())
    assert.equal((await kvctl(older.kvctl, 'put', 'by-old', 'to both')).code, 0)
    assert.match((await kvctl(kvctlProgram(), 'get', 'by-old')).output, /to both/)
    assert.equal((await kvctl(kvctlProgram(), 'cluster', 'finalize', '--hold')).code, 0)
    await install(second, kvdProgram())
    await putLarge()
    // The previous release finds tables and blobs of this one's engine, and a log to replay.
    await install(second, kvdProgram())
    await putLarge()
    await second.kill()
    await install(second, older.kvd)
    const { code, output: check } = await kvctl(older.kvctl, 'shard', 'check', '1')
    assert.equal(code, 0, check)
    await install(second, kvdProgram())
    await install(third, kvdProgram())

    const { version, held } = await first.admin.call('ShowVersion')
    assert.deepEqual([version, held], [olderVersion, true])
    const { output } = await eventually('every node has reported its version', async () => {
      const result = await kvctl(kvctlProgram(), 'cluster', 'finalize')
      return result.code === 0 && result
    })
    assert.match(output, new RegExp(`the cluster version is ${RELEASE.supported.newest}`))
    assert.match((await kvctl(older.kvctl, 'get', 'by-old')).output, /to both/)

    await putLarge()
    if (olderVersion === RELEASE.supported.newest) await install(second, older.kvd)
    else await assertRefused(second)
    await install(second, kvdProgram())

    for (const workload of workloads) await workload.stop()
    assert.equal((await kvctl(kvctlProgram(), 'config', 'set', 'spreadLeaders=0')).code, 0)
    await eventually(
      'one node leads every shard',
      async () => (await leaders()).size === 1,
      120_000,
    )
    const fresh = await cluster.connect({ timeoutMs: 20_000 })
    for (const workload of workloads) await workload.check(fresh)
    await putLarge()
    for (const { value, at } of large)
      assert.equal((await fresh.get('large', { at }))?.value, value)
  })
})
