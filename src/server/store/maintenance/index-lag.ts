/**
 * Detects that this node lacks an index that the other replicas of its shards have. Leaders serve
 * queries, so one such leader fails every query of the index, and the node should not lead.
 *
 * All nodes start a new index together, and one of them is the last to finish. Moving its leaders
 * would gain little, so a node that leads and is building gets time to finish.
 */
import type { NodeId } from '../../../base/ids.ts'
import { inTime } from '../../../base/sleep.ts'
import type { StoreContext } from '../store-context.ts'
import type { Peers } from '../../common/peers/peers.ts'
import type { Store } from '../lifecycle/store.ts'
import { definedIndexes, type DefinedIndex } from './index-builds.ts'

/** How many peers are asked for their progress, and how often, in milliseconds. */
const POLL = { peers: 4, everyMs: 1_000 }
/** The time to finish after most peers have: a share of the time so far, and a minimum. */
const GRACE = { share: 0.5, minMs: 1_000 }

export interface IndexLagOptions extends Pick<
  StoreContext,
  'self' | 'cluster' | 'keyIndex' | 'clock' | 'scheduler' | 'transport'
> {
  readonly store: Pick<Store, 'replicas'>
  readonly peers: Pick<Peers, 'isReachable'>
  /** Whether builds are paused. */
  readonly isDiskShort: () => boolean
}

interface MissingIndex {
  /** Monotonic time at which it was first missed. */
  readonly sinceMs: number
  /** The node led no shard then, or had lost the index, so it gets no time to finish. */
  readonly isUrgent: boolean
  /** Monotonic time from which the node lags. */
  lagsFromMs: number
}

export class IndexLag {
  isLagging = false
  private readonly options: IndexLagOptions
  /** By index id. */
  private missing = new Map<number, MissingIndex>()
  private pollAtMs = 0

  constructor(options: IndexLagOptions) {
    this.options = options
  }

  /** Call a few times a second. */
  update(): void {
    const { cluster, keyIndex, clock } = this.options
    const { fields } = keyIndex
    const nowMs = clock.monotonicMs()
    const isBuilding = fields.hasChanges || fields.all().some(({ build }) => build !== undefined)
    if (!isBuilding && this.missing.size === 0) return
    const lacked = definedIndexes(cluster.view).filter((it) => !fields.canServe(it.definition))
    this.missing = new Map(lacked.map((it) => [it.id, this.missing.get(it.id) ?? this.missed(it)]))
    this.isLagging = [...this.missing.values()].some(({ lagsFromMs }) => lagsFromMs <= nowMs)
    const undecided = [...this.missing].filter(([, { lagsFromMs }]) => lagsFromMs > nowMs)
    if (undecided.length > 0 && nowMs >= this.pollAtMs) void this.poll(new Map(undecided))
  }

  private missed({ definition }: DefinedIndex): MissingIndex {
    const { store, keyIndex, clock } = this.options
    const isRepair = keyIndex.fields.find(definition)?.build?.isRepair === true
    const isUrgent = isRepair || ![...store.replicas()].some(({ raft }) => raft.isLeader)
    return { sinceMs: clock.monotonicMs(), isUrgent, lagsFromMs: Infinity }
  }

  private async poll(indexes: ReadonlyMap<number, MissingIndex>): Promise<void> {
    const { transport, scheduler, clock, isDiskShort } = this.options
    const peers = this.somePeers()
    if (peers.length === 0) return
    this.pollAtMs = clock.monotonicMs() + POLL.everyMs
    const request = { indexes: { ids: [...indexes.keys()] } }
    const replies = await Promise.all(
      peers.map((peer) => {
        const reply = transport.call(peer, 'inspect', request).catch(() => undefined)
        return inTime(scheduler, POLL.everyMs, reply)
      }),
    )
    const reports = replies.flatMap((reply) => reply?.indexes ?? [])
    const nowMs = clock.monotonicMs()
    for (const [at, index] of [...indexes.values()].entries()) {
      const complete = reports.filter(({ progress }) => progress?.[at] === 1).length
      if (complete > 0 && (index.isUrgent || isDiskShort())) index.lagsFromMs = nowMs
      else if (complete * 2 > reports.length) {
        const graceMs = Math.max(GRACE.minMs, (nowMs - index.sinceMs) * GRACE.share)
        index.lagsFromMs = Math.min(index.lagsFromMs, nowMs + graceMs)
      }
    }
  }

  /** Reachable nodes that share a shard with this one. */
  private somePeers(): NodeId[] {
    const { self, store, peers } = this.options
    const found = new Set<NodeId>()
    for (const { descriptor } of store.replicas()) {
      for (const { node, role } of descriptor.replicas)
        if (node !== self && role === 'voter' && peers.isReachable(node)) found.add(node)
      if (found.size >= POLL.peers) break
    }
    return [...found].slice(0, POLL.peers)
  }
}
