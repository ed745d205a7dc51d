/**
 * The proposal pipeline of a shard leader (group commit). Commands accumulate in an open batch, the
 * end of the turn proposes the batch as one Raft entry, and applying the entry completes the calls.
 *
 * Write timestamps are assigned from the node's hybrid logical clock when the batch is closed, and
 * are greater than every timestamp in the log. Two rules ensure this: a leader serves only after
 * its own no-op, and thus every earlier entry, is applied; and it merges each commit timestamp into
 * its clock before proposing it.
 *
 * Nothing here rejects a command because of the data it finds. Such decisions are made during
 * apply, where they are recorded.
 */
import { HighChurnMap } from '../../../base/high-churn-map.ts'
import { operationKey, timestamp, type KeyspaceId, type Timestamp } from '../../../base/ids.ts'
import { NONE } from '../../../raft/index.ts'
import { evaluationNeededBy, hasExtension, isRecorded } from '../../../shard/commands/index.ts'
import { encodeBatch } from '../../../shard/entries/command-codec.ts'
import { collectKeyspaces } from '../../../shard/entries/named-keyspaces.ts'
import {
  takesLocks,
  type Batch,
  type Command,
  type KeyspaceRules,
  type RecordedCommand,
} from '../../../shard/messages/command.ts'
import type { Read } from '../../../shard/messages/request.ts'
import { FEW_RECORDS } from '../../../shard/state/outcomes.ts'
import {
  internalCall,
  refusedBy,
  rejected,
  type CommandCall,
  type CallRejection,
} from '../../common/calls/calls.ts'
import { unknownKeyspaceRejection } from '../../common/cluster/shard-settings.ts'
import { EntryStages } from './entry-stages.ts'
import { EntryWrites } from './entry-writes.ts'
import { diskRejection, onlyRemoves } from './limits/disk-space.ts'
import { ProjectedLocks } from './txn/projected-locks.ts'
import { leadershipLost, type ReplicaContext } from './replica-context.ts'
import { mayBeDeferred } from '../../../shard/evaluation/rewrites.ts'

/**
 * How far a batch raises the read-timestamp bound beyond its last write timestamp, in microseconds.
 * The leader may serve reads up to the bound, and every later leader writes above it.
 */
const READ_BOUND_AHEAD_MICROS = 100_000
/**
 * The same for timestamps that are ahead of every node's time. A new leader moves the hybrid clocks
 * up to the bound, so with the full distance a series of leader changes would outrun real time.
 */
const READ_BOUND_AHEAD_MICROS_MIN = 1_000
/**
 * A bound counts only once it is applied, so the round trip of a slow link is added, up to this
 * many microseconds. The sum must stay within the margin of base/clock-skew.ts.
 */
const READ_BOUND_LINK_MICROS_MAX = 100_000
/** Maximum number of commands per entry, which keeps each apply step short. */
const BATCH_COMMANDS_MAX = 1024

const NEEDS_NEWER_VERSION = rejected(
  'UNIMPLEMENTED',
  'this request needs a newer cluster version: upgrade the nodes that "kvctl cluster show" lists, if any, and run "kvctl cluster finalize"',
)

/** A gateway adds an extension by itself, once its own map has the cluster version for it. */
const MAP_IS_BEHIND = rejected(
  'STALE_EPOCH',
  "the shard's leader does not know the new cluster version yet",
)

/** One entry that this leader proposed. */
export interface Proposal {
  readonly index: number
  readonly term: number
  readonly batch: Batch
  readonly calls: readonly CommandCall[]
  readonly stages: EntryStages
  /** Computed when the first read needs it. */
  writes: EntryWrites | undefined
}

export class Proposals {
  /** The locks as they will be after all open and proposed commands are applied. */
  readonly locks: ProjectedLocks
  private readonly replica: ReplicaContext
  private readonly dropped: (call: CommandCall) => void
  private open: CommandCall[] = []
  private openBytes = 0
  /**
   * A caller is waiting for the open batch. Otherwise its commands can piggyback on a later entry.
   */
  private isAwaited = false
  /** The minimum read-timestamp bound for the next batch. */
  private requestedReadBound = 0
  /** A no-op command that raises the read-timestamp bound is in flight. */
  private isRaisingReadBound = false
  /** Number of splits in the open batch. A split gets an entry of its own. */
  private splitsOpen = 0
  private splitProposed = false
  /** Whether the open batch may have a `resolve`. */
  private isResolveOpen = false
  /** The most commands per entry that apply may defer. It would load their values in vain. */
  private deferrableMax = Infinity
  private readonly wereDeferred = new WeakSet<CommandCall>()
  /** The clock has been advanced past every timestamp in the log. */
  private isClockSynced = false
  private readonly proposed = new HighChurnMap<number, Proposal>()

  /** @param dropped called for a call that was rejected without reaching the log */
  constructor(replica: ReplicaContext, dropped: (call: CommandCall) => void) {
    this.replica = replica
    this.dropped = dropped
    this.locks = new ProjectedLocks(replica.machine, replica.environment.conditions)
  }

  get isEmpty(): boolean {
    return this.open.length === 0
  }

  /** Whether no commands are open or in flight. */
  get isIdle(): boolean {
    return this.open.length === 0 && this.proposed.size === 0
  }

  /**
   * Whether a split is proposed but not applied. Until it is, nothing else is proposed and no read
   * is served, because the right-hand shard may already accept writes on other nodes.
   */
  get isSplitInFlight(): boolean {
    return this.splitProposed
  }

  /** Whether a prepare, which may acquire locks, is open or in flight. */
  get hasPendingPrepares(): boolean {
    return this.hasPending(({ command }) => takesLocks(command))
  }

  /** Whether any open or in-flight call passes the test. */
  hasPending(test: (call: CommandCall) => boolean): boolean {
    for (const { calls } of this.proposed.values()) if (calls.some(test)) return true
    return this.open.some(test)
  }

  /**
   * The index of the last in-flight entry that may change what `read` returns, among those with a
   * timestamp at or below `upTo`; 0 = none.
   */
  lastIndexAffecting(read: Read, upTo: number): number {
    let last = 0
    for (const proposal of this.proposed.values()) {
      if (proposal.batch.writeTimestamp > upTo) continue
      proposal.writes ??= new EntryWrites(proposal.batch.commands)
      if (proposal.writes.affects(read)) last = Math.max(last, proposal.index)
    }
    return last
  }

  /** Whether an in-flight entry raises the read-timestamp bound to `at`. */
  isReadBoundInFlight(at: Timestamp): boolean {
    for (const { batch } of this.proposed.values()) if (batch.readBound >= at) return true
    return false
  }

  /** Rejects the open batch. In-flight entries are not affected. */
  rejectOpen(rejection: CallRejection): void {
    const calls = this.open
    this.open = []
    this.openBytes = 0
    this.splitsOpen = 0
    for (const call of calls) this.dropQueued(call, rejection)
  }

  /**
   * Adds a command to the open batch. The caller must have checked that this replica is serving.
   * @param canPiggyback no caller is waiting for the command, so it gets no entry of its own until
   *   `expedite`
   */
  submit(call: CommandCall, canPiggyback = false): void {
    const { command } = call
    const rejection = this.rejectionOf(call) ?? this.slowdownOf(call)
    if (rejection !== undefined) {
      this.drop(call, rejection)
      return
    }
    if (command.kind === 'commit') this.replica.environment.clock.merge(command.at)
    // The timestamp of a last step is the commit timestamp, so it must exceed all other votes.
    if (command.kind === 'prepare' && command.last)
      this.replica.environment.clock.merge(command.last.after)
    // Every later write must be above the restored versions.
    if ('asOf' in command) this.replica.environment.clock.merge(command.asOf)
    if (command.kind === 'split') this.splitsOpen++
    else if (command.kind === 'resolve') this.isResolveOpen = true
    call.marks?.push({
      stage: 'proposal_queue',
      atMs: this.replica.environment.monotonic.monotonicMs(),
    })
    this.open.push(call)
    this.replica.environment.commitBacklog.add(this.replica.shard, call)
    this.openBytes += call.bytes.length
    if (!canPiggyback) this.isAwaited = true
    this.locks.proposed(command)
  }

  /** Moves those of `calls` that are in the open batch ahead of its other commands. */
  moveToFront(calls: ReadonlySet<CommandCall>): void {
    const others = this.open.filter((call) => !calls.has(call))
    this.open = [...this.open.filter((call) => calls.has(call)), ...others]
  }

  /** Sizes the next entries by how many of an entry's commands apply has deferred. */
  noteDeferred(calls: readonly CommandCall[], deferred: readonly CommandCall[]): void {
    if (deferred.length === 0 && this.deferrableMax >= BATCH_COMMANDS_MAX) {
      this.deferrableMax = Infinity
      return
    }
    for (const call of deferred) this.wereDeferred.add(call)
    const applied = calls.filter((call) => this.isDeferrable(call)).length - deferred.length
    this.deferrableMax = deferred.length > 0 ? Math.max(1, applied) : this.deferrableMax + applied
  }

  /** Marks the open batch as awaited, so that it is proposed as soon as possible. */
  expedite(): void {
    if (this.open.length === 0) return
    this.isAwaited = true
    const { environment, shard } = this.replica
    if (this.mayPropose) environment.wake(shard)
  }

  /**
   * Ensures that a batch is proposed with a read-timestamp bound of at least `at`, whatever its
   * write timestamp.
   */
  raiseReadBound(at: Timestamp): void {
    this.requestedReadBound = Math.max(this.requestedReadBound, at)
    if (this.isRaisingReadBound) return
    this.isRaisingReadBound = true
    const { environment, machine, shard } = this.replica
    this.submit(
      internalCall({ kind: 'raise-read-bound' }, machine.descriptor.epoch.range, () => {
        this.isRaisingReadBound = false
      }),
    )
    environment.wake(shard)
  }

  /** Whether a command with the same operation id has been applied, or is open or in flight. */
  hasCopyOf(original: Command): boolean {
    if (!isRecorded(original)) return false
    const { id } = original
    const isCopy = ({ command }: CommandCall): boolean =>
      isRecorded(command) && command.id.sequence === id.sequence && command.id.client === id.client
    return this.replica.machine.isRecorded(id) || this.hasPending(isCopy)
  }

  /**
   * A full batch can be proposed immediately. A smaller one waits until a caller needs it and the
   * pipeline has room.
   */
  get mayPropose(): boolean {
    // Raft accepts no proposals during a leadership transfer. Open commands are proposed here if it
    // fails, and otherwise redirected to the new leader.
    if (this.splitProposed || this.replica.raft.leadTransferee !== NONE) return false
    const { conditions, batchBytesMax } = this.replica.environment
    return (
      (this.isAwaited && this.proposed.size < conditions.pipelining.entriesInFlightMax) ||
      this.open.length >= BATCH_COMMANDS_MAX ||
      this.openBytes >= batchBytesMax
    )
  }

  /**
   * Advances the clock past the shard's read-timestamp bound and every timestamp in its log. The
   * clock can be behind them after a snapshot or a restart, when the replica has not applied those
   * entries itself. Call only while this replica is serving.
   */
  syncClockWithLog(): void {
    if (this.isClockSynced) return
    const { machine, environment } = this.replica
    const minTimestamp = Math.max(
      machine.lastTimestamp,
      machine.maxCommitTimestamp,
      machine.readBound,
    )
    environment.clock.merge(timestamp(minTimestamp))
    this.isClockSynced = true
  }

  /** Proposes the open commands as one entry, or as several if they exceed the batch limits. */
  closeBatch(): void {
    while (this.open.length > 0 && this.mayPropose) {
      const calls = this.nextCalls()
      if (calls.length === 0) return
      this.propose(calls)
    }
    if (this.open.length === 0) this.isAwaited = false
  }

  /**
   * Removes and returns the proposal for a committed entry; undefined if another leader proposed
   * the entry.
   */
  take(index: number, term: number): Proposal | undefined {
    const proposal = this.proposed.get(index)
    if (proposal === undefined) return undefined
    this.proposed.delete(index)
    this.replica.environment.commitBacklog.remove(this.replica.shard, proposal.calls)
    for (const { command } of proposal.calls) this.completed(command)
    if (endsWithSplit(proposal.calls)) this.splitProposed = false
    if (proposal.term === term) return proposal
    // Another leader's entry has this index, so this proposal can never commit.
    const rejection = leadershipLost(this.replica)
    for (const call of proposal.calls) call.onOutcome(rejection)
    return undefined
  }

  /** Records the progress of the in-flight entries up to `index`. */
  entriesReached(state: 'durable' | 'committed', index: number): void {
    for (const proposal of this.proposed.values())
      if (proposal.index <= index) proposal.stages.reached(state)
  }

  /** The decoded batch of an entry that this leader proposed. */
  peek(index: number, term: number): Batch | undefined {
    const proposal = this.proposed.get(index)
    return proposal?.term === term ? proposal.batch : undefined
  }

  /**
   * Called when the replica steps down. It will not learn the fate of its in-flight entries, so
   * their calls are rejected as possibly logged. Open commands are certainly not logged.
   */
  end(rejection: CallRejection): void {
    const proposals = [...this.proposed.values()]
    const { open } = this
    this.proposed.clear()
    this.open = []
    const pending = [...proposals.flatMap(({ calls }) => calls), ...open]
    this.replica.environment.commitBacklog.remove(this.replica.shard, pending)
    for (const { command } of pending) this.completed(command)
    const possiblyLogged = { ...rejection, maybeLogged: true }
    for (const { calls } of proposals) for (const call of calls) call.onOutcome(possiblyLogged)
    for (const call of open) call.onOutcome(rejection)
  }

  /**
   * Admission control. Commands that finish transactions or free memory are always admitted, and
   * others only while the deduplication table and the disks have capacity.
   */
  private rejectionOf({ command, mustLog }: CommandCall): CallRejection | undefined {
    const { machine, environment } = this.replica
    const { conditions, clock } = environment
    // Some replicas may not support the command yet.
    if (evaluationNeededBy(command) > conditions.settings.evaluationVersion)
      return hasExtension(command) ? MAP_IS_BEHIND : NEEDS_NEWER_VERSION
    if (command.kind === 'import') return diskRejection(this.replica)
    if (!isRecorded(command)) return undefined
    if (!conditions.outcomes.hasRoom(machine) && !this.fitsFullTable(command)) {
      // Entries expire only if shard time advances.
      this.raiseReadBound(clock.peek())
      return refusedBy(environment.meters.limits.outcomes)
    }
    if (onlyRemoves(command)) return undefined
    const rejection = diskRejection(this.replica)
    if (rejection?.code !== 'DISK_FULL') return rejection
    // A client interprets this rejection as "no effect", which is wrong if an earlier copy is in
    // the log.
    const maybeLogged = mustLog || this.hasCopyOf(command)
    // The disk reserve exists to complete commands that may already be logged.
    return maybeLogged && !conditions.isDiskNearlyOut ? undefined : { ...rejection, maybeLogged }
  }

  /** Whether the command frees records, needs none, or may use the outcome table's reserve. */
  private fitsFullTable(command: RecordedCommand): boolean {
    const { machine, environment } = this.replica
    if (machine.relievesOutcomes(command) || this.hasCopyOf(command)) return true
    const { client } = command.id
    let records = machine.outcomeCount(client)
    if (records >= FEW_RECORDS || !environment.conditions.outcomes.hasReserve(machine)) return false
    return !this.hasPending(
      ({ command: other }) =>
        isRecorded(other) && other.id.client === client && ++records >= FEW_RECORDS,
    )
  }

  /**
   * Writes are slowed while a snapshot transfer holds back too much of the node's log. That
   * includes retries, which is what every rejected write comes back as.
   */
  private slowdownOf({ command, bytes }: CommandCall): CallRejection | undefined {
    if (command.kind !== 'import' && !isRecorded(command)) return undefined
    const { transferLog, meters } = this.replica.environment
    return transferLog.admits(bytes.length) ? undefined : refusedBy(meters.limits.snapshotLog)
  }

  private completed(command: Command): void {
    this.locks.completed(command)
    if (command.kind === 'prepare') this.replica.environment.intents.release(command)
  }

  private dropQueued(call: CommandCall, outcome: CallRejection): void {
    this.replica.environment.commitBacklog.remove(this.replica.shard, [call])
    this.drop(call, outcome)
  }

  private drop(call: CommandCall, outcome: CallRejection): void {
    this.completed(call.command)
    call.onOutcome(outcome)
    this.dropped(call)
  }

  /** Whether the call counts toward `deferrableMax`. */
  private isDeferrable(call: CommandCall): boolean {
    return this.wereDeferred.has(call) || !this.replica.machine.seemsSmall(call.command)
  }

  /**
   * The open `resolve` commands that follow a command of their operation which apply may still
   * defer. They stay in the open batch, or they would overtake that command and fence it.
   */
  private earlyResolves(): ReadonlySet<CommandCall> {
    const early = new Set<CommandCall>()
    const undecided = new Set<string>()
    const inFlight = [...this.proposed.values()].flatMap(({ calls }) => calls)
    for (const call of [...inFlight, ...this.open]) {
      const { command } = call
      if (command.kind === 'resolve' && undecided.has(operationKey(command.id))) early.add(call)
      else if (isRecorded(command) && mayBeDeferred(command))
        undecided.add(operationKey(command.id))
    }
    return early
  }

  private nextCalls(): CommandCall[] {
    const { batchBytesMax } = this.replica.environment
    const fits = this.open.length <= BATCH_COMMANDS_MAX && this.openBytes <= batchBytesMax
    const isPlain = this.splitsOpen === 0 && !this.isResolveOpen
    if (fits && isPlain && this.open.length <= this.deferrableMax) {
      const all = this.open
      this.open = []
      this.openBytes = 0
      return all
    }
    let bytes = 0
    let deferrable = 0
    const calls = new Set<CommandCall>()
    const early = this.isResolveOpen ? this.earlyResolves() : undefined
    for (const call of this.open) {
      if (early?.has(call) === true) continue
      const size = call.bytes.length
      const isFull = calls.size === BATCH_COMMANDS_MAX || bytes + size > batchBytesMax
      // An entry with a split keeps all its values, and later commands would have no effect.
      if (calls.size > 0 && (isFull || isSplit(call))) break
      if (
        this.deferrableMax < Infinity &&
        this.isDeferrable(call) &&
        ++deferrable > this.deferrableMax
      )
        continue
      bytes += size
      calls.add(call)
      if (isSplit(call)) {
        this.splitsOpen--
        break
      }
    }
    this.openBytes -= bytes
    this.open = this.open.filter((call) => !calls.has(call))
    this.isResolveOpen &&= this.open.some(({ command }) => command.kind === 'resolve')
    return [...calls]
  }

  private propose(queued: readonly CommandCall[]): void {
    const { raft, machine, environment } = this.replica
    const { clock, conditions } = environment
    const settings = conditions.settings
    const { limits, keyspaces, evaluationVersion } = settings
    const keyspaceIds = new Set<KeyspaceId>()
    for (const { command } of queued) collectKeyspaces(command, keyspaceIds)
    const rules: KeyspaceRules[] = []
    let calls = queued
    for (const id of keyspaceIds) {
      const rule = keyspaces.get(id)
      if (rule !== undefined) rules.push(rule)
      else if (!settings.wasDropped(id)) calls = this.rejectUnknownKeyspace(calls, id)
    }
    if (calls.length === 0) return
    // Needed here too, because a leader also proposes commands without any request.
    this.syncClockWithLog()
    const writeTimestamp = clock.reserve(calls.length)
    const linkMicros = Math.min(conditions.pipelining.slowLinkMicros, READ_BOUND_LINK_MICROS_MAX)
    const end = writeTimestamp + calls.length
    const readBound = Math.max(
      Math.min(end, Math.ceil(conditions.latestTimeMicros)) + READ_BOUND_AHEAD_MICROS + linkMicros,
      end + READ_BOUND_AHEAD_MICROS_MIN,
      this.requestedReadBound,
    )
    const batch: Batch = {
      writeTimestamp,
      readBound: timestamp(readBound),
      rangeEpoch: machine.descriptor.epoch.range,
      evaluationVersion,
      limits,
      rewriteBytes: environment.rewriteBytes,
      keyspaces: rules,
      commands: calls.map(({ command }) => command),
    }
    const result = raft.propose(
      encodeBatch(
        batch,
        calls.map(({ bytes }) => bytes),
      ),
    )
    if (typeof result === 'object') {
      this.requestedReadBound = 0
      const { index, term } = result
      const stages = new EntryStages(calls, environment)
      this.proposed.set(index, { index, term, batch, calls, stages, writes: undefined })
      if (endsWithSplit(calls)) this.splitProposed = true
      return
    }
    const { uncommitted } = this.replica.environment.meters.limits
    const lost = result === 'uncommitted-limit' ? undefined : leadershipLost(this.replica)
    for (const call of calls) this.dropQueued(call, lost ?? refusedBy(uncommitted))
  }

  /**
   * Rejects the calls for a keyspace that this node has not learned of yet, since apply would
   * reject them permanently. Returns the other calls.
   */
  private rejectUnknownKeyspace(
    calls: readonly CommandCall[],
    keyspace: KeyspaceId,
  ): readonly CommandCall[] {
    const outcome = unknownKeyspaceRejection(this.replica.environment.conditions.settings, keyspace)
    return calls.filter((call) => {
      const keyspaceIds = new Set<KeyspaceId>()
      collectKeyspaces(call.command, keyspaceIds)
      if (keyspaceIds.has(keyspace)) this.dropQueued(call, outcome)
      return !keyspaceIds.has(keyspace)
    })
  }
}

function isSplit({ command }: CommandCall): boolean {
  return command.kind === 'split'
}

function endsWithSplit(calls: readonly CommandCall[]): boolean {
  const last = calls[calls.length - 1]
  return last !== undefined && isSplit(last)
}
