/**
 * One consistency check of a shard, run by its leader. The leader commits a no-op entry, and the
 * state applied up to that entry is what the replicas compare. It then walks the shard range by
 * range: the local replica determines where a range ends, and the other replicas compute a digest
 * of the same range.
 *
 * Any disruption, such as a leader change or a split, aborts the check. The next scheduled check
 * starts over, so no progress is persisted.
 */
import type { Clock, Scheduler } from '../../base/clock.ts'
import {
  timestamp,
  type Key,
  type KeyspaceId,
  type NodeId,
  type Timestamp,
} from '../../base/ids.ts'
import type {
  CheckedState,
  CheckReport,
  Digest,
  DigestResponse,
  ReplicaDifference,
} from '../../net/peer/check-codec.ts'
import type { Descriptor } from '../../shard/descriptor.ts'
import {
  comparePlaces,
  resolvedState,
  type DigestRequest,
  type KeyPlace,
  type ResolvedState,
} from '../../shard/range-digest.ts'
import { internalCall } from '../calls/calls.ts'
import type { ShardSettings } from '../cluster/shard-settings.ts'
import type { KvReplica } from '../replica/kv-replica.ts'
import { verdictOf } from './majority.ts'

const RANGE_BYTES = 4 << 20
/**
 * History that leaves retention within this time is not compared, because it may be garbage
 * collected while the replicas read. In microseconds.
 */
const GC_MARGIN_MICROS = 60_000_000
const POLL_INTERVAL_MS = 250
/** A replica that has not responded for this long is excluded, in milliseconds. */
const UNRESPONSIVE_MS = 30_000
/**
 * Maximum number of consecutive retries of a range because garbage collection overtook the check.
 */
const RETRIES_MAX = 10
/** Maximum number of differences listed in a report. */
const DIFFERENCES_MAX = 100

export interface ShardCheckOptions {
  readonly clock: Clock
  readonly scheduler: Scheduler
  /** Cluster time in microseconds. */
  readonly now: () => number
  readonly settings: () => ShardSettings
  readonly digest: (node: NodeId, request: DigestRequest) => Promise<DigestResponse>
  /** Whether this replica instance is still the leader of its shard. */
  readonly isLeader: (replica: KvReplica) => boolean
  /** Called for each range in which the replicas differ. */
  readonly onDifference: (difference: ReplicaDifference) => void
}

/** Thrown when a precondition of the check no longer holds. */
class CheckAborted extends Error {
  override readonly name = 'CheckAborted'
}

export class ShardCheck {
  readonly id: number
  /** The descriptor at the start of the check. */
  readonly descriptor: Descriptor
  private readonly replica: KvReplica
  private readonly options: ShardCheckOptions
  private readonly rangeEpoch: number
  private readonly nodes: readonly NodeId[]
  private readonly unresponsive = new Set<NodeId>()
  private readonly differing = new Set<NodeId>()
  private readonly differences: ReplicaDifference[] = []
  private hasRangeWithoutMajority = false
  private state: CheckReport['state'] = 'running'
  private reason = ''
  private ranges = 0
  private versions = 0
  private bytes = 0

  constructor(id: number, replica: KvReplica, options: ShardCheckOptions) {
    const { descriptor } = replica
    const { epoch, replicas } = descriptor
    this.id = id
    this.descriptor = descriptor
    this.replica = replica
    this.options = options
    this.rangeEpoch = epoch.range
    // Learners are skipped: they may still be receiving a snapshot.
    this.nodes = replicas.filter(({ role }) => role !== 'learner').map(({ node }) => node)
  }

  get report(): CheckReport {
    const { state, reason, ranges, versions, bytes, differences } = this
    const replicas = this.nodes.map((node) => ({ node, state: this.stateOf(node) }))
    const { shard } = this.replica
    const counts = { ranges, versions, bytes }
    return { shard, check: this.id, state, reason, ...counts, replicas, differences }
  }

  /** Resolves when the check has completed or was aborted. */
  async run(): Promise<void> {
    try {
      let state = await this.commitNoop()
      for (const keyspace of [...this.replica.machine.keyspaces()].sort((a, b) => a - b)) {
        if (this.isComparable(keyspace, state)) state = await this.compareKeyspace(keyspace, state)
      }
      this.state = 'done'
    } catch (error) {
      if (!(error instanceof CheckAborted)) throw error
      this.state = 'given-up'
      this.reason = error.message
    }
  }

  /**
   * An import adds versions with old timestamps, so replicas at different log positions would seem
   * to differ. A keyspace without rules may be hidden too.
   */
  private isComparable(keyspace: KeyspaceId, { settledAt }: ResolvedState): boolean {
    const rules = this.options.settings().keyspaces.get(keyspace)
    return rules !== undefined && (rules.readableFrom ?? 0) <= settledAt
  }

  private stateOf(node: NodeId): CheckedState {
    if (this.differing.has(node)) return 'differs'
    if (this.unresponsive.has(node)) return 'silent'
    return this.hasRangeWithoutMajority ? 'unclear' : 'equal'
  }

  /** Commits a no-op entry and returns the state after it, which all replicas then compare. */
  private commitNoop(): Promise<ResolvedState> {
    const { replica, rangeEpoch } = this
    return new Promise((resolve, reject) => {
      replica.submit({
        ...internalCall({ kind: 'raise-read-bound' }, rangeEpoch, () => undefined),
        onOutcome: (outcome) => {
          const isApplied = outcome.kind === 'reply' && outcome.reply.kind === 'done'
          if (isApplied) resolve(resolvedState(replica.machine))
          else reject(new CheckAborted('the shard could not commit the check request'))
        },
      })
    })
  }

  /**
   * Compares a keyspace range by range. Returns the state used for the last range, which is newer
   * than `from` after a retry.
   */
  private async compareKeyspace(keyspace: KeyspaceId, from: ResolvedState): Promise<ResolvedState> {
    const { machine } = this.replica
    let state = from
    let retries = 0
    let start: KeyPlace | undefined = { token: machine.descriptor.range.start, key: '' as Key }
    while (start !== undefined && !machine.wasDropped(keyspace)) {
      const collectedUpTo = this.collectedUpTo(keyspace, state)
      const { rangeEpoch } = this
      const range = { shard: machine.shard, rangeEpoch, keyspace, start, collectedUpTo, ...state }
      const compared = await this.compareRange(range)
      if (compared === 'gone') {
        if (machine.wasDropped(keyspace)) break
        throw new CheckAborted('the shard changed during the check')
      }
      if (compared === 'collected') {
        if (++retries > RETRIES_MAX)
          throw new CheckAborted('history is garbage collected faster than it can be compared')
        state = await this.commitNoop()
        continue
      }
      retries = 0
      start = compared.end
    }
    return state
  }

  /** The timestamp up to which replicas may garbage collect while they compute their digests. */
  private collectedUpTo(keyspace: KeyspaceId, { settledAt }: ResolvedState): Timestamp {
    const { now, settings } = this.options
    const retention = settings().keyspaces.get(keyspace)?.retentionMicros ?? 0
    const soon = now() - retention + GC_MARGIN_MICROS
    const point = Math.max(this.replica.machine.gcPoint(keyspace), soon, 0)
    return timestamp(Math.min(point, settledAt))
  }

  private async compareRange(
    range: Omit<DigestRequest, 'end' | 'cutBytes'>,
  ): Promise<Digest | 'collected' | 'gone'> {
    const self = this.replica.environment.self
    const local = await this.fetchDigest(self, { ...range, end: undefined, cutBytes: RANGE_BYTES })
    if (local?.kind === 'collected' || local?.kind === 'gone') return local.kind
    if (local?.kind !== 'digest')
      throw new CheckAborted("the leader's storage engine lags behind its log")
    const others = this.nodes.filter((node) => node !== self && !this.unresponsive.has(node))
    const digests = new Map([[self, local]])
    const responses = await Promise.all(
      others.map((node) => this.fetchDigest(node, { ...range, end: local.end, cutBytes: 0 })),
    )
    for (const [i, response] of responses.entries()) {
      if (response?.kind === 'collected' || response?.kind === 'gone') return response.kind
      if (response?.kind === 'digest') digests.set(others[i]!, response)
      else this.unresponsive.add(others[i]!)
    }
    if (digests.size === 1 && this.nodes.length > 1)
      throw new CheckAborted('no other replica responds')
    this.ranges += 1
    this.versions += local.versions
    this.bytes += local.bytes
    this.compareDigests(range.keyspace, digests)
    return local
  }

  private compareDigests(keyspace: KeyspaceId, digests: ReadonlyMap<NodeId, Digest>): void {
    const verdict = verdictOf(new Map([...digests].map(([node, { digest }]) => [node, digest])))
    if (verdict.kind === 'equal') return
    const nodes = verdict.kind === 'minority' ? verdict.nodes : []
    for (const node of nodes) this.differing.add(node)
    if (nodes.length === 0) this.hasRangeWithoutMajority = true
    const positions = [...digests.values()]
      .flatMap(({ first, last }) => [first, last])
      .filter((position) => position !== undefined)
      .sort(comparePlaces)
    const [first, last] = [positions[0]!.key, positions[positions.length - 1]!.key]
    const difference = { keyspace, first, last, nodes }
    if (this.differences.length < DIFFERENCES_MAX) this.differences.push(difference)
    this.options.onDifference(difference)
  }

  /** Polls `node` until it has a result. Returns undefined if the node is unresponsive. */
  private async fetchDigest(
    node: NodeId,
    request: DigestRequest,
  ): Promise<DigestResponse | undefined> {
    const { clock, scheduler, digest } = this.options
    let respondedMs = clock.monotonicMs()
    for (;;) {
      const response = await digest(node, request).catch(() => undefined)
      if (!this.options.isLeader(this.replica))
        throw new CheckAborted('the shard leader has changed')
      if (response !== undefined && response.kind !== 'working') return response
      const nowMs = clock.monotonicMs()
      if (response !== undefined) respondedMs = nowMs
      else if (nowMs - respondedMs > UNRESPONSIVE_MS) return undefined
      await new Promise<void>((resolve) => void scheduler.after(POLL_INTERVAL_MS, resolve))
    }
  }
}
