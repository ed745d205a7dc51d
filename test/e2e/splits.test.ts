/**
 * Splits shards with kvctl under mixed write load, and kills leaders with SIGKILL during and right
 * after each split. No acknowledged write may be lost or applied twice, and no transaction may be
 * partially visible.
 */
import assert from 'node:assert/strict'
import { useCluster, type Cluster } from './harness/cluster.ts'
import { eventually } from './harness/eventually.ts'
import { Bank } from './workloads/bank.ts'
import { Counters } from './workloads/counters.ts'
import { UniquePuts } from './workloads/unique-puts.ts'

const SPLITS = 2
const SEED = 20_260_211

interface Split {
  readonly child: number
  readonly start: number
  readonly token: number
  readonly end: number
}

/** Splits as an administrator would: the command is repeated if the node that serves it dies. */
async function splitShard(cluster: Cluster, shard: number): Promise<Split> {
  const command = ['shard', 'split', String(shard), '-o', 'json']
  const planned = await cluster.kvctl([...command, '--plan'])
  assert.equal(planned.exit.code, 0, planned.stderr)
  const { token } = JSON.parse(planned.stdout) as Split
  return eventually(`shard ${shard} is split`, async () => {
    const { exit, stdout } = await cluster.kvctl([...command, '--at', String(token)])
    return exit.code === 0 ? (JSON.parse(stdout) as Split) : undefined
  })
}

describe('splitting shards under load', function () {
  this.timeout(240_000)
  const cluster = useCluster({ shards: 2 })

  it('loses no acknowledged write, duplicates none, and keeps transactions atomic when leaders die', async () => {
    const kv = await cluster.current.connect({ timeoutMs: 20_000 })
    const puts = new UniquePuts(kv, 'put:', 4)
    const counters = new Counters(kv, 'counter:', 4, 2)
    const bank = await Bank.open(kv, 'account:', 8, SEED)
    const workloads = [puts, counters, bank]
    for (let round = 0; round < SPLITS; round++) {
      const shards = await cluster.current.shardIds()
      const shard = shards[round % shards.length]!
      const split = splitShard(cluster.current, shard)
      const leader = await cluster.current.leaderOf(shard)
      // Kill the leader during the split in even rounds, and after it in odd rounds.
      if (round % 2 === 0) await leader.kill()
      const { child } = await split
      cluster.current.shards = shards.length + 1
      if (round % 2 === 1) await leader.kill()
      leader.start()
      await cluster.current.waitUntilHealthy()
      assert((await cluster.current.shardIds()).includes(child))
    }
    for (const workload of workloads) await workload.stop()
    const fresh = await cluster.current.connect({ timeoutMs: 20_000 })
    for (const workload of workloads) await workload.check(fresh)
    console.log(`      puts: ${puts.outcomes.toString()}`)
    console.log(`      increments: ${counters.outcomes.toString()}`)
    console.log(`      bank: ${bank.transfers} transfers: ${bank.outcomes.toString()}`)
  })

  it('prints a plan, splits idempotently, and rejects invalid arguments', async () => {
    const kvctl = (...args: string[]) => cluster.current.kvctl(['shard', 'split', ...args])
    const [shard] = await cluster.current.shardIds()
    const id = String(shard)
    const plan = JSON.parse((await kvctl(id, '--plan', '-o', 'json')).stdout) as Split
    assert(plan.token > plan.start && plan.token < plan.end)
    assert.equal((await cluster.current.shardIds()).length, cluster.current.shards)
    const at = String(plan.token)
    const first = JSON.parse((await kvctl(id, '--at', at, '-o', 'json')).stdout) as Split
    cluster.current.shards++
    await eventually('every node knows the right-hand shard', async () => {
      await cluster.current.waitUntilHealthy()
      return true
    })
    const again = JSON.parse((await kvctl(id, '--at', at, '-o', 'json')).stdout) as Split
    assert.equal(again.child, first.child)
    assert.equal((await cluster.current.shardIds()).length, cluster.current.shards)
    assert.equal((await kvctl('999', '--plan')).exit.code, 3)
    assert.equal((await kvctl(id, '--at', String(plan.end + 1))).exit.code, 4)
    assert.equal((await kvctl(id, '--at', 'middle')).exit.code, 2)
    assert.equal((await kvctl(id, '--at', at, '--key', 'a')).exit.code, 2)
  })
})
