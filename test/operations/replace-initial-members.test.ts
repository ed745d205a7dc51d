/**
 * Grows a real cluster from three nodes to six under load, then removes all initial members: two
 * gracefully, and one after it is killed. No acknowledged write may be lost or applied twice, and
 * no transaction may be partially visible.
 */
import assert from 'node:assert/strict'
import { FATAL_EXIT_CODES } from '../../src/base/errors.ts'
import { Cluster } from '../e2e/harness/cluster.ts'
import { eventually } from '../e2e/harness/eventually.ts'
import { Bank } from '../e2e/workloads/bank.ts'
import { Counters } from '../e2e/workloads/counters.ts'
import { UniquePuts } from '../e2e/workloads/unique-puts.ts'

const SHARDS = 4
const SEED = 20_261_222

describe('a cluster whose initial members are all removed', function () {
  this.timeout(300_000)
  let cluster: Cluster

  before(async () => {
    cluster = await Cluster.start({ shards: SHARDS })
  })
  after(() => cluster.destroy())
  afterEach(function () {
    if (this.currentTest?.state === 'failed') cluster.showLogs()
  })

  async function kvctl(...words: string[]): Promise<string> {
    const { exit, stdout, stderr } = await cluster.kvctl(words)
    assert.equal(exit.code, 0, `${words.join(' ')}: ${stderr}`)
    return stdout
  }

  /** The nodes that have a replica, for the placement group and then for each shard. */
  async function holders(): Promise<readonly (readonly number[])[]> {
    const placement = JSON.parse(await kvctl('placement', 'show', '-o', 'json')) as Placement
    const shards = JSON.parse(await kvctl('shard', 'list', '-o', 'json')) as readonly Shard[]
    return [placement.placementNodes, ...shards.map((it) => it.replicas.map(({ node }) => node))]
  }

  it('keeps all data and stays available', async () => {
    const kv = await cluster.connect({ timeoutMs: 20_000 })
    const puts = new UniquePuts(kv, 'put:', 2)
    const counters = new Counters(kv, 'counter:', 2, 2)
    const bank = await Bank.open(kv, 'account:', 8, SEED)
    const workloads = [puts, counters, bank]

    for (let node = 4; node <= 6; node++) await cluster.join()
    await eventually('the new nodes have replicas', async () => {
      return new Set((await holders()).flat()).size === 6
    })
    for (const id of [1, 2]) {
      await kvctl('node', 'remove', `${id}`, '--wait')
      const { code } = await cluster.node(id).process!.exit()
      assert.equal(code, FATAL_EXIT_CODES['node-removed'])
    }
    await cluster.node(3).kill()
    await eventually('node 3 is down and removed as lost', async () => {
      await kvctl('node', 'remove', '3', '--lost', '--wait')
      return true
    })
    await eventually('all replicas are on the three new nodes', async () => {
      const all = await holders()
      return all.every((nodes) => nodes.toSorted().join() === '4,5,6')
    })

    for (const workload of workloads) await workload.stop()
    const fresh = await cluster.connect({ timeoutMs: 20_000 }, cluster.endpoints.slice(3))
    for (const workload of workloads) await workload.check(fresh)
    console.log(`      puts: ${puts.outcomes.toString()}`)
    console.log(`      increments: ${counters.outcomes.toString()}`)
    console.log(`      bank: ${bank.transfers} transfers: ${bank.outcomes.toString()}`)
  })
})

interface Placement {
  readonly placementNodes: readonly number[]
}

interface Shard {
  readonly replicas: readonly { readonly node: number }[]
}
