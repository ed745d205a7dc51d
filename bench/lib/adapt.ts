/** Waits until placement has adapted a cluster of throttled nodes to its load. */
import type { AdminClient } from '../../src/client/api/admin/admin-client.ts'
import type { Load } from './load.ts'
import { cpuShares } from './process-usage.ts'
import { shown } from './report.ts'

/** Longer than a shortage lasts before a shard splits. */
export const STABLE_SECONDS = 150
const SAMPLE_SECONDS = 5
/** If every node uses this much of its limit, none could take over more work. */
const BUSY_SHARE = 0.8
const ADAPT_SECONDS_MAX = 900

export interface Throttled {
  readonly pids: readonly number[]
  readonly admin: AdminClient
}

/**
 * Resolves once shards and leaders have been stable for `stableSeconds`, or all nodes are busy.
 * @param share each node's limit, in cores
 */
export async function adapted(
  { pids, admin }: Throttled,
  load: Load,
  share: number,
  stableSeconds: number,
): Promise<void> {
  let [layout, since, busySamples] = ['', 0, 0]
  for (let seconds = 0; seconds - since < stableSeconds && busySamples < 3;) {
    if (seconds >= ADAPT_SECONDS_MAX) throw new Error(`placement still changes after ${seconds} s`)
    const used = (await cpuShares(pids, SAMPLE_SECONDS)).map((cores) => cores / share)
    seconds += SAMPLE_SECONDS
    busySamples = Math.min(...used) >= BUSY_SHARE ? busySamples + 1 : 0
    // A saturated node can miss the timeout of the call.
    const shards = await admin.list('shards').catch(() => [])
    const now = shards.map(({ leader }) => leader).join('/') || layout
    if (now !== layout) [layout, since] = [now, seconds]
    const figures = `${shown(load.take().rate)}/s, limits used ${used.map(shown).join('/')}`
    console.error(`${pids.length} nodes, ${seconds} s: leaders ${layout}, ${figures}`)
    for (const { shard, leaderCause, loadVerdict } of shards) {
      if (leaderCause && since === seconds) console.error(`  shard ${shard!}: ${leaderCause}`)
      if (loadVerdict) console.error(`  shard ${shard!}: ${loadVerdict}`)
    }
  }
}
