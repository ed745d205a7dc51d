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
import { ownCall } from '../calls/calls.ts'
import type { ShardSettings } from '../cluster/shard-settings.ts'
import type { KvReplica } from '../replica/kv-replica.ts'
import { verdictOf } from './majority.ts'

const RANGE_BYTES = 4 << 20
/**
 * History that leaves retention within this time is not compared, because it may be garbage
 * collected while the replicas read. In microseconds.
 */
const READING_MICROS = 60_000_000
const ASK_AGAIN_MS = 250
/** A replica that has not responded for this long is excluded, in milliseconds. */
const SILENT_MS = 30_000
/**
 * Maximum number of consecutive retries of a range because garbage collection overtook the check.
 */
const RENEWALS_MAX = 10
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
  readonly leads: (replica: KvReplica) => boolean
  /** Called for each range in which the replicas differ. */
  readonly differs: (difference: ReplicaDifference) => void
}

/** Thrown when a precondition of the check no longer holds. */
class GivenUp extends Error {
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
  private readonly silent = new Set<NodeId>()
  private readonly differing = new Set<NodeId>()
  private readonly differences: ReplicaDifference[] = []
  private hasUnclear = false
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
      let settled = await this.logged()
      for (const keyspace of [...this.replica.machine.keyspaces()].sort((a, b) => a - b)) {
        settled = await this.compareKeyspace(keyspace, settled)
      }
      this.state = 'done'
    } catch (error) {
      if (!(error instanceof GivenUp)) throw error
      this.state = 'given-up'
      this.reason = error.message
    }
  }

  private stateOf(node: NodeId): CheckedState {
    if (this.differing.has(node)) return 'differs'
    if (this.silent.has(node)) return 'silent'
    return this.hasUnclear ? 'unclear' : 'equal'
  }

  /** Commits a no-op entry and returns the state after it, which all replicas then compare. */
  private logged(): Promise<ResolvedState> {
    const { replica, rangeEpoch } = this
    return new Promise((resolve, reject) => {
      replica.submit({
        ...ownCall({ kind: 'raise-ceiling' }, rangeEpoch, () => undefined),
        answered: (outcome) => {
          const isApplied = outcome.kind === 'reply' && outcome.reply.kind === 'done'
          if (isApplied) resolve(resolvedState(replica.machine))
          else reject(new GivenUp('the shard could not commit the check request'))
        },
      })
    })
  }

  /** Returns the state used for the last range, which is newer than `from` after a retry. */
  private async compareKeyspace(keyspace: KeyspaceId, from: ResolvedState): Promise<ResolvedState> {
    const { machine } = this.replica
    let settled = from
    let renewals = 0
    let start: KeyPlace | undefined = { token: machine.descriptor.range.start, key: '' as Key }
    while (start !== undefined && !machine.wasDropped(keyspace)) {
      const collectedUpTo = this.collectedUpTo(keyspace, settled)
      const { rangeEpoch } = this
      const range = { shard: machine.shard, rangeEpoch, keyspace, start, collectedUpTo, ...settled }
      const compared = await this.compareRange(range)
      if (compared === 'gone') {
        if (machine.wasDropped(keyspace)) break
        throw new GivenUp('the shard changed during the check')
      }
      if (compared === 'collected') {
        if (++renewals > RENEWALS_MAX)
          throw new GivenUp('history is garbage collected faster than it can be compared')
        settled = await this.logged()
        continue
      }
      renewals = 0
      start = compared.end
    }
    return settled
  }

  /** The timestamp up to which replicas may garbage collect while they compute their digests. */
  private collectedUpTo(keyspace: KeyspaceId, { settledAt }: ResolvedState): Timestamp {
    const { now, settings } = this.options
    const retention = settings().keyspaces.get(keyspace)?.retentionMicros ?? 0
    const soon = now() - retention + READING_MICROS
    const point = Math.max(this.replica.machine.gcPoint(keyspace), soon, 0)
    return timestamp(Math.min(point, settledAt))
  }

  private async compareRange(
    range: Omit<DigestRequest, 'end' | 'cutBytes'>,
  ): Promise<Digest | 'collected' | 'gone'> {
    const self = this.replica.environment.self
    const own = await this.ask(self, { ...range, end: undefined, cutBytes: RANGE_BYTES })
    if (own?.kind === 'collected' || own?.kind === 'gone') return own.kind
    if (own?.kind !== 'digest') throw new GivenUp("the leader's storage engine lags behind its log")
    const others = this.nodes.filter((node) => node !== self && !this.silent.has(node))
    const digests = new Map([[self, own]])
    const answers = await Promise.all(
      others.map((node) => this.ask(node, { ...range, end: own.end, cutBytes: 0 })),
    )
    for (const [i, answer] of answers.entries()) {
      if (answer?.kind === 'collected' || answer?.kind === 'gone') return answer.kind
      if (answer?.kind === 'digest') digests.set(others[i]!, answer)
      else this.silent.add(others[i]!)
    }
    if (digests.size === 1 && this.nodes.length > 1) throw new GivenUp('no other replica responds')
    this.ranges += 1
    this.versions += own.versions
    this.bytes += own.bytes
    this.judge(range.keyspace, digests)
    return own
  }

  private judge(keyspace: KeyspaceId, digests: ReadonlyMap<NodeId, Digest>): void {
    const verdict = verdictOf(new Map([...digests].map(([node, { digest }]) => [node, digest])))
    if (verdict.kind === 'equal') return
    const nodes = verdict.kind === 'minority' ? verdict.nodes : []
    for (const node of nodes) this.differing.add(node)
    if (nodes.length === 0) this.hasUnclear = true
    const places = [...digests.values()]
      .flatMap(({ first, last }) => [first, last])
      .filter((place) => place !== undefined)
      .sort(comparePlaces)
    const [first, last] = [places[0]!.key, places[places.length - 1]!.key]
    const difference = { keyspace, first, last, nodes }
    if (this.differences.length < DIFFERENCES_MAX) this.differences.push(difference)
    this.options.differs(difference)
  }

  /** Polls `node` until it has a result. Returns undefined if the node is unresponsive. */
  private async ask(node: NodeId, request: DigestRequest): Promise<DigestResponse | undefined> {
    const { clock, scheduler, digest } = this.options
    let heardMs = clock.monotonicMs()
    for (;;) {
      const answer = await digest(node, request).catch(() => undefined)
      if (!this.options.leads(this.replica)) throw new GivenUp('the shard leader has changed')
      if (answer !== undefined && answer.kind !== 'working') return answer
      const nowMs = clock.monotonicMs()
      if (answer !== undefined) heardMs = nowMs
      else if (nowMs - heardMs > SILENT_MS) return undefined
      await new Promise<void>((resolve) => void scheduler.after(ASK_AGAIN_MS, resolve))
    }
  }
}
