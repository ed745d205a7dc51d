/**
 * Decides when a leader advances a keyspace's MVCC GC point (the GC safe point in TiKV). The point
 * advances as far as the keyspace's retention allows, in steps of a fraction of the retention, and
 * only if that frees something. A shard under writes thus logs a few collections per retention
 * period. A shard that is no longer written to is woken once, for the garbage of its last writes,
 * and a shard without garbage stays hibernated.
 *
 * A follower may have a list that its leader lacks: it wrote an expiring value to its engine, which
 * the leader replaced before its own batch. The follower then asks for the collection itself.
 *
 * Protected timestamps are leases stored in the placement group, and none can be created outside
 * retention. The set that this node last received is therefore complete for everything that was
 * outside retention at that time. While the placement group is unreachable, GC points do not
 * advance.
 *
 * The outcome (deduplication) table expires entries by shard time, the greatest applied write
 * timestamp, which only advances with writes. Once all entries have expired, the leader proposes
 * one no-op (`raise-read-bound`) to advance it.
 */
import { LazySet } from '../../../base/lazy-map.ts'
import type { Clock } from '../../../base/clock.ts'
import type { HybridClock } from '../../../base/hybrid-clock.ts'
import { timestamp, type KeyspaceId, type Timestamp } from '../../../base/ids.ts'
import { protects, type ProtectedTimestamp } from '../../../placement/state/protected-timestamps.ts'
import type { Command } from '../../../shard/messages/command.ts'
import { internalCall } from '../../common/calls/calls.ts'
import type { KvReplica } from './kv-replica.ts'
import type { ShardRouter } from '../../common/routing/shard-router.ts'
import type { ShardSettings } from '../../common/cluster/shard-settings.ts'
import { rulesOf } from '../../../versions/evaluation-rules.ts'
import { maxSkewMicros } from '../../../base/clock-skew.ts'
import { ownerOf } from '../../../model/receipts.ts'

/**
 * A GC point advances by at least 1/`STEPS_PER_RETENTION` of the retention, clamped to the bounds
 * below.
 */
const STEPS_PER_RETENTION = 8
const STEP_MICROS_MIN = 1_000_000
const STEP_MICROS_MAX = 600_000_000
/** How long a deposed placement leader may still respond, in microseconds. */
const DEPOSED_LEADER_MICROS = 3_750_000
/** Outcomes are removed when shard time is this far past their expiry, in microseconds. */
const OUTCOME_GRACE_MICROS = 1_000_000
/** How long a follower waits for its leader to advance a GC point, in microseconds. */
const FOLLOWER_DELAY_MICROS = 10_000_000
const FORWARD_TIMEOUT_MS = 10_000
/** The most heads that one `collect-conflicts` command reads. */
const CONFLICT_KEYS_MAX = 64

export interface GcPointsOptions {
  readonly router: Pick<ShardRouter, 'propose'>
  readonly clock: HybridClock
  readonly monotonic: Clock
  readonly settings: () => ShardSettings
  readonly protectedTimestamps: () => readonly ProtectedTimestamp[]
}

export class GcPoints {
  private readonly options: GcPointsOptions
  /** In-flight proposals, by shard and keyspace. */
  private readonly inFlight = new LazySet<string>()
  /** This node knows all protected timestamps that were created before this time. */
  private knownUpTo = 0

  constructor(options: GcPointsOptions) {
    this.options = options
  }

  /**
   * Records that this node knows all protected timestamps created up to `ageMs` ago, when the
   * placement leader's wall clock read `wallMicros`. The earlier of the two clocks is used, so that
   * a jump of one clock cannot cause history to be collected.
   */
  protectedTimestampsReceived(ageMs: number, wallMicros: number): void {
    const known = Math.min(this.now() - Math.ceil(ageMs * 1000), wallMicros) - this.marginMicros
    this.knownUpTo = Math.max(this.knownUpTo, known)
  }

  /**
   * How long ago the replica's oldest garbage should have been collected, in microseconds. A GC
   * point that stands still for lack of a leader or of the placement group adds to it.
   */
  lagMicros({ machine }: KvReplica): number {
    const now = this.now()
    let lag = 0
    for (const [keyspace, due] of machine.garbage.dues()) {
      if (due === 0) continue
      const point = this.maxGcPoint(keyspace, now, now - this.marginMicros)
      lag = Math.max(lag, point - this.stepOf(keyspace) - due)
    }
    return lag
  }

  /** Proposes garbage collection for the replica's shard if anything is worth collecting now. */
  advance(replica: KvReplica): void {
    const { machine, serving, raft } = replica
    if (!serving && (raft.isLeader || raft.leader === 0)) return
    const now = this.now()
    for (const [keyspace, due] of machine.garbage.dues()) {
      if (due === 0 || (!serving && due <= machine.gcPoint(keyspace))) continue
      const delay = serving ? 0 : FOLLOWER_DELAY_MICROS
      this.collect(replica, keyspace, due + this.stepOf(keyspace) + delay, now)
    }
    if (!serving) return
    // Counts are kept per time span, and the last span may end after the last garbage.
    for (const [keyspace, due] of machine.countsDue()) this.collect(replica, keyspace, due, now)
    if (rulesOf(this.options.settings().evaluationVersion).collectsConflicts) {
      for (const [keyspace, due] of machine.conflictsDue) {
        if (due > machine.gcPoint(keyspace)) this.collect(replica, keyspace, due, now)
        else this.collectConflicts(replica, keyspace)
      }
    }
    const { outcomesUntil, lastTimestamp } = machine
    const removableAt = outcomesUntil + OUTCOME_GRACE_MICROS
    const clockNow = this.options.clock.peek()
    if (
      outcomesUntil > 0 &&
      lastTimestamp <= removableAt &&
      clockNow > removableAt + OUTCOME_GRACE_MICROS
    ) {
      this.propose(replica, `${replica.shard}`, { kind: 'raise-read-bound' })
    }
  }

  /** Advances the GC point of `keyspace` if it can now reach `minimum`. */
  private collect(replica: KvReplica, keyspace: KeyspaceId, minimum: number, now: number): void {
    const point = this.maxGcPoint(keyspace, now, this.knownUpTo)
    const next = replica.machine.gcPoint(keyspace) + this.stepOf(keyspace)
    if (minimum > point || next > point) return
    this.propose(replica, `${replica.shard}/${keyspace}`, { kind: 'collect', keyspace, point })
  }

  private collectConflicts(replica: KvReplica, keyspace: KeyspaceId): void {
    const keys = replica.machine.keysWithDueConflicts(keyspace).slice(0, CONFLICT_KEYS_MAX)
    const command = { kind: 'collect-conflicts', keyspace, keys } as const
    this.propose(replica, `${replica.shard}/${keyspace}`, command)
  }

  /**
   * A hybrid clock that has jumped ahead stays ahead for a long time, which must not shorten
   * retention.
   */
  private now(): number {
    const { clock, monotonic } = this.options
    return Math.min(clock.peek(), monotonic.wallMicros())
  }

  /** Safety margin for the age and the expiry of the known protected timestamps. */
  private get marginMicros(): number {
    return DEPOSED_LEADER_MICROS + maxSkewMicros(this.options.settings().limits)
  }

  /** The timestamp up to which history may be collected. */
  private maxGcPoint(keyspace: KeyspaceId, now: number, knownUpTo: number): Timestamp {
    const rules = this.options.settings().keyspaces.get(keyspace)
    // A GC point would close a hidden keyspace to imports.
    if (rules === undefined || rules.readableFrom === Infinity) return timestamp(0)
    let point = Math.min(now, knownUpTo) - rules.retentionMicros
    for (const protection of this.options.protectedTimestamps()) {
      const applies = protects(protection, ownerOf(keyspace))
      if (applies && protection.expiresAt + this.marginMicros > now)
        point = Math.min(point, protection.readAt)
    }
    return timestamp(Math.max(point, 0))
  }

  private stepOf(keyspace: KeyspaceId): number {
    const rules = this.options.settings().keyspaces.get(keyspace)
    const share = (rules?.retentionMicros ?? 0) / STEPS_PER_RETENTION
    return Math.min(Math.max(share, STEP_MICROS_MIN), STEP_MICROS_MAX)
  }

  private propose(replica: KvReplica, name: string, command: Command): void {
    if (this.inFlight.has(name)) return
    this.inFlight.add(name)
    const done = (): void => void this.inFlight.delete(name)
    const { epoch, range } = replica.descriptor
    if (replica.serving || command.kind !== 'collect') {
      replica.submit(internalCall(command, epoch.range, done))
      return
    }
    const { router, monotonic } = this.options
    router.propose(range.start, command, monotonic.monotonicMs() + FORWARD_TIMEOUT_MS, done)
  }
}
