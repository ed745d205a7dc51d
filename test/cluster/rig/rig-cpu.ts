/**
 * Derives the CPU load of a simulated node from its counters of work. It takes no random number and
 * sets no timer. Work takes no simulated time, so a saturated node is as fast as an idle one.
 */
import type { CpuLoad } from '../../../src/placement/scheduler/cpu-load.ts'
import type { Node } from '../../../src/server/node/node.ts'
import type { KvReplica } from '../../../src/server/store/replica/kv-replica.ts'
import { ITEM_WORK } from '../../../src/shard/evaluation/apply-limits.ts'

/** The gets per second that saturate a node by default, which is the order of a real core. */
export const CPU_CAPACITY = 50_000
/** What a node with a lower capacity reports, in cores. */
const SMALL_QUOTA = 0.25
/** Costs in gets. A put applies two items, so it costs its leader 2, and each follower 1. */
const COST = { gatewayRequest: 0.5, leaderRequest: 0.5, appliedItem: 0.5 }
/** The load is an average over at least this long, as in a real process. */
const WINDOW_MS = 2_500

/** The CPU meter of one boot. */
export class RigCpu {
  private readonly node: Node
  private readonly countedRequests = new WeakMap<KvReplica, number>()
  private leaderRequests = 0
  private sample: { readonly atMs: number; readonly work: number }
  /** The work per second in the last window, in gets. */
  private rate: number | undefined

  constructor(node: Node, nowMs: number) {
    this.node = node
    this.sample = { atMs: nowMs, work: 0 }
  }

  /** Undefined until the first window has ended. */
  load(nowMs: number, capacity: number): CpuLoad | undefined {
    const { atMs, work } = this.sample
    if (nowMs - atMs >= WINDOW_MS) {
      this.sample = { atMs: nowMs, work: this.totalWork() }
      this.rate = (1000 * (this.sample.work - work)) / (nowMs - atMs)
    }
    if (this.rate === undefined) return undefined
    const busy = Math.min(1, this.rate / capacity)
    return { busy, spare: 1 - busy, ...(capacity < CPU_CAPACITY && { quota: SMALL_QUOTA }) }
  }

  private totalWork(): number {
    const { store, stats } = this.node
    for (const replica of store.replicas()) {
      this.leaderRequests += replica.load.count - (this.countedRequests.get(replica) ?? 0)
      this.countedRequests.set(replica, replica.load.count)
    }
    const { requests, apply } = stats.meters
    const succeeded = Object.values(requests.kinds).reduce((sum, kind) => sum + kind.succeeded, 0)
    return (
      COST.gatewayRequest * (succeeded + requests.errors) +
      COST.leaderRequest * this.leaderRequests +
      COST.appliedItem * (apply.work / ITEM_WORK)
    )
  }
}
