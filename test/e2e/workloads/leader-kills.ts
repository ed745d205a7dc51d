/**
 * Kills leaders with SIGKILL under mixed write load. No acknowledged write may be lost or applied
 * twice, and no transaction may be partially visible.
 */
import type { RingKvClient } from '../../../src/client/index.ts'
import type { Cluster } from '../harness/cluster.ts'
import { eventually } from '../harness/eventually.ts'
import { keysIn } from '../harness/keys.ts'
import { Bank } from './bank.ts'
import { Counters } from './counters.ts'
import { UniquePuts } from './unique-puts.ts'

const SEED = 20_260_131

export async function killLeadersUnderLoad(cluster: Cluster, kills: number): Promise<void> {
  const kv = await cluster.connect({ timeoutMs: 20_000 })
  const puts = new UniquePuts(kv, 'put:', 4)
  const counters = new Counters(kv, 'counter:', 4, 2)
  const bank = await Bank.open(kv, 'account:', 8, SEED)
  const workloads = [puts, counters, bank]
  const gaps: number[] = []
  const rejoins: number[] = []
  const shards = await cluster.shardIds()
  for (let kill = 0; kill < kills; kill++) {
    const { gapMs, rejoinMs } = await killLeader(cluster, kv, shards[kill % shards.length]!)
    gaps.push(gapMs)
    rejoins.push(rejoinMs)
  }
  for (const workload of workloads) await workload.stop()
  const fresh = await cluster.connect({ timeoutMs: 20_000 })
  for (const workload of workloads) await workload.check(fresh)
  report('write gap after a kill', gaps)
  report('killed node back and serving', rejoins)
  console.log(`      puts: ${puts.outcomes.toString()}`)
  console.log(`      increments: ${counters.outcomes.toString()}`)
  console.log(
    `      bank: ${bank.transfers} transfers, ${bank.sums} sums: ${bank.outcomes.toString()}`,
  )
}

/** Kills the shard's leader, measures the time until a write succeeds, and restarts the node. */
async function killLeader(
  cluster: Cluster,
  kv: RingKvClient,
  shard: number,
): Promise<{ gapMs: number; rejoinMs: number }> {
  const [probe] = await keysIn(cluster, shard, 'probe:', 1)
  const leader = await cluster.leaderOf(shard)
  const killedAt = performance.now()
  await leader.kill()
  await eventually('the shard accepts a write again', async () => {
    await kv.put(probe!, 'probe')
    return true
  })
  const gapMs = performance.now() - killedAt
  const startedAt = performance.now()
  leader.start()
  await cluster.waitUntilHealthy()
  return { gapMs, rejoinMs: performance.now() - startedAt }
}

function report(what: string, milliseconds: readonly number[]): void {
  const sorted = milliseconds.map(Math.round).toSorted((left, right) => left - right)
  const at = (share: number) =>
    sorted[Math.min(sorted.length - 1, Math.floor(share * sorted.length))]!
  console.log(`      ${what}: p50 ${at(0.5)} ms, p99 ${at(0.99)} ms, all ${sorted.join(' ')}`)
}
