/**
 * One consistency check of a shard, run by its leader. The leader commits a no-op entry, and the
 * state applied up to that entry is what the replicas compare. It then walks the shard range by
 * range: the local replica determines where a range ends, and the other replicas compute a digest
 * of the same range, while the local one already reads the next.
 *
 * Each range is compared at one state, but different ranges need not share it. The next leader can
 * therefore resume an interrupted check after its last range, with a no-op entry of its own. A
 * split aborts the check.
 */
import type { Clock, Scheduler } from '../../../base/clock.ts'
import {
  byPosition,
  timestamp,
  type Key,
  type KeyspaceId,
  type NodeId,
  type ReplicaId,
  type Timestamp,
} from '../../../base/ids.ts'
import { sleep } from '../../../base/sleep.ts'
import type {
  CheckedRange,
  CheckedState,
  CheckProgress,
  CheckReport,
  Digest,
  DigestResponse,
  ReplicaDifference,
} from '../../../net/peer/check-codec.ts'
import type { Descriptor } from '../../../shard/descriptor.ts'
import {
  resolvedState,
  type DigestRequest,
  type KeyPlace,
  type ResolvedState,
} from '../../../shard/range-digest.ts'
import { internalCall } from '../../common/calls/calls.ts'
import type { ShardSettings } from '../../common/cluster/shard-settings.ts'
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
  /** Called at the start, after each range and at the end, with the nodes of the voters. */
  readonly onProgress: (progress: CheckProgress, nodes: readonly NodeId[]) => void
}

/** A range whose digest the local replica is computing, which also decides where it ends. */
interface StartedRange {
  readonly request: DigestRequest
  readonly local: Promise<DigestResponse | undefined>
}

/** Thrown when a precondition of the check no longer holds. */
class CheckAborted extends Error {
  override readonly name = 'CheckAborted'
}

export class ShardCheck {
  readonly id: number
  /** The descriptor at the start of the check. */
  readonly descriptor: Descriptor
  readonly replica: KvReplica
  private readonly options: ShardCheckOptions
  private readonly rangeEpoch: number
  private readonly term: number
  private readonly nodes: readonly NodeId[]
  private readonly voters: readonly ReplicaId[]
  private readonly unresponsive = new Set<NodeId>()
  private readonly differing = new Set<NodeId>()
  private readonly differences: ReplicaDifference[] = []
  private hasRangeWithoutMajority = false
  private state: CheckReport['state'] = 'running'
  private reason = ''
  private ranges = 0
  private versions = 0
  private bytes = 0
  private last: CheckedRange | undefined

  constructor(id: number, replica: KvReplica, options: ShardCheckOptions) {
    const { descriptor } = replica
    const { epoch, replicas } = descriptor
    this.id = id
    this.descriptor = descriptor
    this.replica = replica
    this.options = options
    this.rangeEpoch = epoch.range
    // Learners are skipped: they may still be receiving a snapshot.
    const voters = replicas.filter(({ role }) => role !== 'learner')
    this.nodes = voters.map(({ node }) => node)
    this.voters = voters.map((voter) => voter.replica).sort((a, b) => a - b)
    this.term = replica.raft.term
  }

  /** Whether the check has not ended, and this node still leads in the term in which it started. */
  get isRunning(): boolean {
    return this.state === 'running' && this.isLeader
  }

  private get isLeader(): boolean {
    return this.options.isLeader(this.replica) && this.replica.raft.term === this.term
  }

  /**
   * Takes over the results of an earlier leader; call before `run`. They are ignored if they are
   * about other replicas or another token range, and the check then starts from the beginning.
   */
  resumeFrom({ report, rangeEpoch, voters, last }: CheckProgress): void {
    if (rangeEpoch !== this.rangeEpoch || voters.join() !== this.voters.join()) return
    this.last = last
    this.ranges = report.ranges
    this.versions = report.versions
    this.bytes = report.bytes
    this.differences.push(...report.differences)
    for (const { node, state } of report.replicas) {
      if (state === 'differs') this.differing.add(node)
      if (state === 'silent') this.unresponsive.add(node)
      if (state === 'unclear') this.hasRangeWithoutMajority = true
    }
  }

  get report(): CheckReport {
    const { state, reason, ranges, versions, bytes } = this
    const differences = [...this.differences]
    const replicas = this.nodes.map((node) => ({ node, state: this.stateOf(node) }))
    const { shard } = this.replica
    const counts = { ranges, versions, bytes }
    return { shard, check: this.id, state, reason, ...counts, replicas, differences }
  }

  /**
   * Resolves when the check has completed or was aborted. After a loss of leadership its state
   * remains `running`, because the next leader resumes it.
   */
  async run(): Promise<void> {
    try {
      this.publishProgress()
      let state = await this.commitNoop()
      for (const keyspace of [...this.replica.machine.keyspaces()].sort((a, b) => a - b)) {
        if (this.isComparable(keyspace, state)) state = await this.compareKeyspace(keyspace, state)
      }
      this.state = 'done'
    } catch (error) {
      if (!(error instanceof CheckAborted)) throw error
      if (!this.isLeader) return
      this.state = 'given-up'
      this.reason = error.message
    }
    this.publishProgress()
  }

  private publishProgress(): void {
    const { report, term, rangeEpoch, voters, last } = this
    this.options.onProgress({ report, term, rangeEpoch, voters, last }, this.nodes)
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
    let range = this.startRange(keyspace, this.firstUncompared(keyspace), state)
    while (range !== undefined && !machine.wasDropped(keyspace)) {
      const local = await range.local
      const end = local?.kind === 'digest' ? local.end : undefined
      const next = this.startRange(keyspace, end, state)
      const compared = await this.compareRange(range.request, local)
      if (compared === 'gone') {
        if (machine.wasDropped(keyspace)) break
        throw new CheckAborted('the shard changed during the check')
      }
      if (compared === 'collected') {
        if (++retries > RETRIES_MAX)
          throw new CheckAborted('history is garbage collected faster than it can be compared')
        // Frees the job of the next range, whose state is outdated too.
        await next?.local
        state = await this.commitNoop()
        range = this.startRange(keyspace, range.request.start, state)
        continue
      }
      retries = 0
      range = next
      this.last = { keyspace, end }
      this.publishProgress()
    }
    return state
  }

  /** Undefined if the whole keyspace has been compared. */
  private firstUncompared(keyspace: KeyspaceId): KeyPlace | undefined {
    const { last } = this
    if (last === undefined || keyspace > last.keyspace)
      return { token: this.descriptor.range.start, key: '' as Key }
    return keyspace === last.keyspace ? last.end : undefined
  }

  private startRange(
    keyspace: KeyspaceId,
    start: KeyPlace | undefined,
    state: ResolvedState,
  ): StartedRange | undefined {
    if (start === undefined) return undefined
    const { shard, environment } = this.replica
    const request = {
      shard,
      rangeEpoch: this.rangeEpoch,
      keyspace,
      start,
      end: undefined,
      ...state,
      collectedUpTo: this.collectedUpTo(keyspace, state),
      cutBytes: RANGE_BYTES,
    }
    const local = this.fetchDigest(environment.self, request)
    // The check may be aborted before it awaits this range.
    local.catch(() => undefined)
    return { request, local }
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
    range: DigestRequest,
    local: DigestResponse | undefined,
  ): Promise<'compared' | 'collected' | 'gone'> {
    const self = this.replica.environment.self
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
    return 'compared'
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
      .sort(byPosition)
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
      if (!this.isLeader) throw new CheckAborted('the shard leader has changed')
      if (response !== undefined && response.kind !== 'working') return response
      const nowMs = clock.monotonicMs()
      if (response !== undefined) respondedMs = nowMs
      else if (nowMs - respondedMs > UNRESPONSIVE_MS) return undefined
      await sleep(scheduler, POLL_INTERVAL_MS)
    }
  }
}
