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
import { HighChurnMap } from '../../base/busy-map.ts'
import { timestamp, type KeyspaceId, type Timestamp } from '../../base/ids.ts'
import { NONE } from '../../raft/index.ts'
import { evaluationNeededBy, isRecorded } from '../../shard/commands/index.ts'
import { encodeBatch } from '../../shard/entries/command-codec.ts'
import { collectKeyspaces } from '../../shard/entries/named-keyspaces.ts'
import { type Batch, type Command, type KeyspaceRules } from '../../shard/messages/command.ts'
import { ownCall, refused, type CommandCall, type Refused } from '../calls/calls.ts'
import { withoutRules } from '../cluster/shard-settings.ts'
import { diskRefusal } from './disk-room.ts'
import { ForeseenLocks } from './foreseen-locks.ts'
import { ledElsewhere, type LedReplica } from './led-replica.ts'

/**
 * How far a batch raises the read-timestamp bound beyond its last write timestamp, in microseconds.
 * The leader may serve reads up to the bound, and every later leader writes above it.
 */
const CEILING_AHEAD_MICROS = 100_000
/** Maximum number of commands per entry, which keeps each apply step short. */
const BATCH_COMMANDS_MAX = 1024
/**
 * Maximum number of in-flight entries per shard before a batch that is not full has to wait. One is
 * enough: commands that arrive during a Raft round share the next entry, so batches grow with the
 * load.
 */
const ENTRIES_UNDER_WAY = 1

const COMMITS_TOO_SLOWLY = refused('OVERLOADED', 'the shard cannot commit fast enough; try again', {
  retryAfterMs: 100,
})

const TOO_NEW = refused(
  'UNIMPLEMENTED',
  'this request needs a newer cluster version: "kvctl cluster show" lists the nodes that must be upgraded',
)

/** One entry that this leader proposed. */
export interface Proposal {
  readonly index: number
  readonly term: number
  readonly batch: Batch
  readonly calls: readonly CommandCall[]
}

export class Proposals {
  /** The locks as they will be after all open and proposed commands are applied. */
  readonly locks: ForeseenLocks
  private readonly replica: LedReplica
  private readonly dropped: (call: CommandCall) => void
  private open: CommandCall[] = []
  private openBytes = 0
  /**
   * A caller is waiting for the open batch. Otherwise its commands can piggyback on a later entry.
   */
  private isAwaited = false
  /** The minimum read-timestamp bound for the next batch. */
  private ceilingWanted = 0
  /** A no-op command that raises the read-timestamp bound is in flight. */
  private raisesCeiling = false
  /** Number of splits in the open batch. A split is always the last command of its entry. */
  private splitsOpen = 0
  private splitProposed = false
  /** The clock has been advanced past every timestamp in the log. */
  private hasFollowed = false
  private readonly proposed = new HighChurnMap<number, Proposal>()

  /** @param dropped called for a call that was rejected without reaching the log */
  constructor(replica: LedReplica, dropped: (call: CommandCall) => void) {
    this.replica = replica
    this.dropped = dropped
    this.locks = new ForeseenLocks(replica.machine, replica.environment.conditions)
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
  get splitUnderWay(): boolean {
    return this.splitProposed
  }

  /** Whether a prepare, which may acquire locks, is open or in flight. */
  get carriesPrepares(): boolean {
    const isPrepare = ({ command }: CommandCall): boolean => command.kind === 'prepare'
    for (const { calls } of this.proposed.values()) if (calls.some(isPrepare)) return true
    return this.open.some(isPrepare)
  }

  /** Rejects the open batch. In-flight entries are not affected. */
  refuseOpen(refusal: Refused): void {
    const calls = this.open
    this.open = []
    this.openBytes = 0
    this.splitsOpen = 0
    for (const call of calls) this.dropGathered(call, refusal)
  }

  /**
   * Adds a command to the open batch. The caller must have checked that this replica is serving.
   * @param canPiggyback no caller is waiting for the command, so it gets no entry of its own until
   *   `expedite`
   */
  submit(call: CommandCall, mayRide = false): void {
    const { command } = call
    const refusal = this.refusalOf(call)
    if (refusal !== undefined) {
      this.drop(call, refusal)
      return
    }
    if (command.kind === 'commit') this.replica.environment.clock.merge(command.at)
    if (command.kind === 'split') this.splitsOpen++
    this.open.push(call)
    this.replica.environment.commits.enter()
    this.openBytes += call.bytes.length
    if (!mayRide) this.isAwaited = true
    this.locks.proposed(command)
  }

  /** Marks the open batch as awaited, so that it is proposed as soon as possible. */
  hurry(): void {
    if (this.open.length === 0) return
    this.isAwaited = true
    const { environment, shard } = this.replica
    if (this.mayPropose) environment.wake(shard)
  }

  /**
   * Ensures that a batch is proposed with a read-timestamp bound of at least `at`, whatever its
   * write timestamp.
   */
  raiseCeiling(at: Timestamp): void {
    this.ceilingWanted = Math.max(this.ceilingWanted, at)
    if (this.raisesCeiling) return
    this.raisesCeiling = true
    const { environment, machine, shard } = this.replica
    this.submit(
      ownCall({ kind: 'raise-ceiling' }, machine.descriptor.epoch.range, () => {
        this.raisesCeiling = false
      }),
    )
    environment.wake(shard)
  }

  /** Whether a command with the same operation id has been applied, or is open or in flight. */
  isKnown(copied: Command): boolean {
    if (!isRecorded(copied)) return false
    const { id } = copied
    const isCopy = ({ command }: CommandCall): boolean =>
      isRecorded(command) && command.id.sequence === id.sequence && command.id.client === id.client
    if (this.replica.machine.isRecorded(id) || this.open.some(isCopy)) return true
    for (const { calls } of this.proposed.values()) if (calls.some(isCopy)) return true
    return false
  }

  /**
   * A full batch can be proposed immediately. A smaller one waits until a caller needs it and no
   * entry is in flight.
   */
  get mayPropose(): boolean {
    // Raft accepts no proposals during a leadership transfer. Open commands are proposed here if it
    // fails, and otherwise redirected to the new leader.
    if (this.splitProposed || this.replica.node.leadTransferee !== NONE) return false
    return (
      (this.isAwaited && this.proposed.size < ENTRIES_UNDER_WAY) ||
      this.open.length >= BATCH_COMMANDS_MAX ||
      this.openBytes >= this.replica.environment.batchBytesMax
    )
  }

  /**
   * Advances the clock past the shard's read-timestamp bound and every timestamp in its log. The
   * clock can be behind them after a snapshot or a restart, when the replica has not applied those
   * entries itself. Call only while this replica is serving.
   */
  followLog(): void {
    if (this.hasFollowed) return
    const { machine, environment } = this.replica
    const floor = Math.max(machine.lastTimestamp, machine.maxCommitTimestamp, machine.readBound)
    environment.clock.merge(timestamp(floor))
    this.hasFollowed = true
  }

  /** Proposes the open commands as one entry, or as several if they exceed the batch limits. */
  closeBatch(): void {
    while (this.open.length > 0 && this.mayPropose) {
      this.propose(this.nextCalls())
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
    this.replica.environment.commits.leave(proposal.calls.length)
    for (const { command } of proposal.calls) this.locks.settled(command)
    if (endsWithSplit(proposal.calls)) this.splitProposed = false
    if (proposal.term === term) return proposal
    // Another leader's entry has this index, so this proposal can never commit.
    const refusal = ledElsewhere(this.replica)
    for (const call of proposal.calls) call.answered(refusal)
    return undefined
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
  end(refusal: Refused): void {
    const proposals = [...this.proposed.values()]
    const { open } = this
    this.proposed.clear()
    this.open = []
    const count = proposals.reduce((sum, { calls }) => sum + calls.length, open.length)
    this.replica.environment.commits.leave(count)
    const perhapsLogged = { ...refusal, maybeLogged: true }
    for (const { calls } of proposals) for (const call of calls) call.answered(perhapsLogged)
    for (const call of open) call.answered(refusal)
  }

  /**
   * Admission control. Commands that finish transactions or free memory are always admitted, and
   * others only while there is capacity.
   */
  private refusalOf({ command, log }: CommandCall): Refused | undefined {
    const { machine, environment } = this.replica
    const { conditions, clock } = environment
    // Some replicas may not support the command yet.
    if (evaluationNeededBy(command) > conditions.settings.evaluationVersion) return TOO_NEW
    if (!isRecorded(command)) return undefined
    // Low-water marks arrive only with commands. Rejecting those too would keep the table full
    // until its entries expire.
    if (machine.outcomeBytes > conditions.outcomeBytesMax && !machine.relievesOutcomes(command)) {
      // Entries expire only if shard time advances.
      this.raiseCeiling(clock.peek())
      return refused('OVERLOADED', "the shard's deduplication table is full; try again", {
        retryAfterMs: 50,
      })
    }
    if (frees(command)) return undefined
    const refusal = diskRefusal(this.replica)
    if (refusal?.code !== 'DISK_FULL') return refusal
    // A client interprets this rejection as "no effect", which is wrong if an earlier copy is in
    // the log.
    const maybeLogged = log || this.isKnown(command)
    // The disk reserve exists to complete commands that may already be logged.
    return maybeLogged && !conditions.isDiskNearlyOut ? undefined : { ...refusal, maybeLogged }
  }

  private dropGathered(call: CommandCall, outcome: Refused): void {
    this.replica.environment.commits.leave(1)
    this.drop(call, outcome)
  }

  private drop(call: CommandCall, outcome: Refused): void {
    this.locks.settled(call.command)
    call.answered(outcome)
    this.dropped(call)
  }

  private nextCalls(): CommandCall[] {
    const { batchBytesMax } = this.replica.environment
    const fits = this.open.length <= BATCH_COMMANDS_MAX && this.openBytes <= batchBytesMax
    if (fits && this.splitsOpen === 0) {
      const all = this.open
      this.open = []
      this.openBytes = 0
      return all
    }
    let bytes = 0
    let count = 0
    while (count < this.open.length && count < BATCH_COMMANDS_MAX) {
      const call = this.open[count]!
      const size = call.bytes.length
      if (count > 0 && bytes + size > batchBytesMax) break
      bytes += size
      count++
      // Commands after a split in the same entry would have no effect.
      if (isSplit(call)) {
        this.splitsOpen--
        break
      }
    }
    this.openBytes -= bytes
    return this.open.splice(0, count)
  }

  private propose(gathered: readonly CommandCall[]): void {
    const { node, machine, environment } = this.replica
    const { clock, conditions } = environment
    const known = conditions.settings
    const { limits, keyspaces, evaluationVersion } = known
    const named = new Set<KeyspaceId>()
    for (const { command } of gathered) collectKeyspaces(command, named)
    const rules: KeyspaceRules[] = []
    let calls = gathered
    for (const id of named) {
      const rule = keyspaces.get(id)
      if (rule !== undefined) rules.push(rule)
      else if (!known.wasDropped(id)) calls = this.turnAway(calls, id)
    }
    if (calls.length === 0) return
    // Needed here too, because a leader also proposes commands without any request.
    this.followLog()
    const stamp = clock.reserve(calls.length)
    const ceiling = Math.max(stamp + calls.length + CEILING_AHEAD_MICROS, this.ceilingWanted)
    const batch: Batch = {
      writeTimestamp: stamp,
      readBound: timestamp(ceiling),
      rangeEpoch: machine.descriptor.epoch.range,
      evaluationVersion,
      limits,
      keyspaces: rules,
      commands: calls.map(({ command }) => command),
    }
    const result = node.propose(
      encodeBatch(
        batch,
        calls.map(({ bytes }) => bytes),
      ),
    )
    if (typeof result === 'object') {
      this.ceilingWanted = 0
      const { index, term } = result
      this.proposed.set(index, { index, term, batch, calls })
      if (endsWithSplit(calls)) this.splitProposed = true
      return
    }
    const outcome = result === 'uncommitted-limit' ? COMMITS_TOO_SLOWLY : ledElsewhere(this.replica)
    for (const call of calls) this.dropGathered(call, outcome)
  }

  /**
   * Rejects the calls for a keyspace that this node has not learned of yet, since apply would
   * reject them permanently. Returns the other calls.
   */
  private turnAway(calls: readonly CommandCall[], keyspace: KeyspaceId): readonly CommandCall[] {
    const outcome = withoutRules(this.replica.environment.conditions.settings, keyspace)
    return calls.filter((call) => {
      const named = new Set<KeyspaceId>()
      collectKeyspaces(call.command, named)
      if (named.has(keyspace)) this.dropGathered(call, outcome)
      return !named.has(keyspace)
    })
  }
}

/** Whether the command only deletes data. */
function frees(command: Command): boolean {
  if (command.kind === 'delete-range') return true
  return command.kind === 'write' && command.write.op === 'delete'
}

function isSplit({ command }: CommandCall): boolean {
  return command.kind === 'split'
}

function endsWithSplit(calls: readonly CommandCall[]): boolean {
  const last = calls[calls.length - 1]
  return last !== undefined && isSplit(last)
}
