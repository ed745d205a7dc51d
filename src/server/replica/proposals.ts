/**
 * A shard leader's way into the log: commands gather in an open batch, the end of the turn closes
 * it into one Raft entry, and apply answers them.
 *
 * Stamps are given when the batch is closed, from the node's hybrid clock, above everything the log
 * holds: a leader begins only when its own no-op is applied, hence everything before it, and merges
 * every commit timestamp before it proposes it (docs/design/05-transactions.md "Timestamps").
 *
 * Nothing here refuses a command because of data; that is apply's business, where refusals are
 * logged.
 */
import { BusyMap } from '../../base/busy-map.ts'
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
 * How far beyond its last stamp a batch promises timestamp reads (docs/design/05-transactions.md
 * "Read ceiling").
 */
const CEILING_AHEAD_MICROS = 100_000
/** One entry has at most so many commands: that keeps an apply step short. */
const BATCH_COMMANDS_MAX = 1024
/**
 * So many entries of one shard may be on their way while another batch gathers. One is enough:
 * commands that arrive during a round of consensus share the next entry. So the more callers there
 * are, the more commands an entry carries.
 */
const ENTRIES_UNDER_WAY = 1

const COMMITS_TOO_SLOWLY = refused('OVERLOADED', 'the shard cannot commit fast enough; try again', {
  retryAfterMs: 100,
})

const TOO_NEW = refused(
  'UNIMPLEMENTED',
  'this needs a newer version of the cluster: "kvctl cluster show" says which nodes hold it back',
)

/** One entry that this leader proposed. */
export interface Proposal {
  readonly index: number
  readonly term: number
  readonly batch: Batch
  readonly calls: readonly CommandCall[]
}

export class Proposals {
  /** The locks that all open and proposed commands will leave. */
  readonly locks: ForeseenLocks
  private readonly replica: LedReplica
  private readonly dropped: (call: CommandCall) => void
  private open: CommandCall[] = []
  private openBytes = 0
  /** Somebody waits for what is open; else it may ride on the next entry. */
  private isAwaited = false
  /** Smallest ceiling that the next batch must promise. */
  private ceilingWanted = 0
  /** A command that only raises the ceiling is on its way. */
  private raisesCeiling = false
  /** Splits among the open commands. Each is the last of its entry. */
  private splitsOpen = 0
  private splitProposed = false
  /** The clock is above everything in the log. */
  private hasFollowed = false
  private readonly proposed = new BusyMap<number, Proposal>()

  /** @param dropped a call was refused without reaching the log */
  constructor(replica: LedReplica, dropped: (call: CommandCall) => void) {
    this.replica = replica
    this.dropped = dropped
    this.locks = new ForeseenLocks(replica.machine, replica.environment.conditions)
  }

  get isEmpty(): boolean {
    return this.open.length === 0
  }

  /** Nothing is open, and nothing is on its way. */
  get isIdle(): boolean {
    return this.open.length === 0 && this.proposed.size === 0
  }

  /**
   * A split is proposed and not applied. Until then nothing else is proposed, and no read is
   * answered: the child may be at work elsewhere before the split applies here.
   */
  get splitUnderWay(): boolean {
    return this.splitProposed
  }

  /** Whether a prepare is on its way: it may lock something. */
  get carriesPrepares(): boolean {
    const isPrepare = ({ command }: CommandCall): boolean => command.kind === 'prepare'
    for (const { calls } of this.proposed.values()) if (calls.some(isPrepare)) return true
    return this.open.some(isPrepare)
  }

  /** Refuses what has gathered. Entries on their way are not touched. */
  refuseOpen(refusal: Refused): void {
    const calls = this.open
    this.open = []
    this.openBytes = 0
    this.splitsOpen = 0
    for (const call of calls) this.dropGathered(call, refusal)
  }

  /**
   * Takes a command for the batch of this turn. The caller has made sure that this replica serves.
   * @param mayRide nobody waits for the command: it makes no entry of its own until `hurry`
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

  /** Somebody waits for what has gathered. */
  hurry(): void {
    if (this.open.length === 0) return
    this.isAwaited = true
    const { environment, shard } = this.replica
    if (this.mayPropose) environment.wake(shard)
  }

  /** Has a batch logged that promises reads at a time up to `at`, however old its stamp. */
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

  /** Whether a copy of the command, with the same id, was applied or is on its way. */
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
   * A small batch waits while entries are on their way, and as long as nobody waits for it. A full
   * one goes.
   */
  get mayPropose(): boolean {
    // While leadership moves nothing is taken: what gathers goes on here if that fails, else to the
    // next leader.
    if (this.splitProposed || this.replica.node.leadTransferee !== NONE) return false
    return (
      (this.isAwaited && this.proposed.size < ENTRIES_UNDER_WAY) ||
      this.open.length >= BATCH_COMMANDS_MAX ||
      this.openBytes >= this.replica.environment.batchBytesMax
    )
  }

  /**
   * From now on the clock is above the shard's ceiling and every stamp in its log. It may be behind
   * them: a replica that came by a snapshot has applied no entry, nor has one that has restarted.
   * Only while this replica serves.
   */
  followLog(): void {
    if (this.hasFollowed) return
    const { machine, environment } = this.replica
    const floor = Math.max(machine.lastStamp, machine.clockFloor, machine.ceiling)
    environment.clock.merge(timestamp(floor))
    this.hasFollowed = true
  }

  /** Proposes what has gathered, as one entry or, if it is much, several. */
  closeBatch(): void {
    while (this.open.length > 0 && this.mayPropose) {
      this.propose(this.nextCalls())
    }
    if (this.open.length === 0) this.isAwaited = false
  }

  /** The proposal behind a committed entry; entries of other leaders have none. */
  take(index: number, term: number): Proposal | undefined {
    const proposal = this.proposed.get(index)
    if (proposal === undefined) return undefined
    this.proposed.delete(index)
    this.replica.environment.commits.leave(proposal.calls.length)
    for (const { command } of proposal.calls) this.locks.settled(command)
    if (endsWithSplit(proposal.calls)) this.splitProposed = false
    if (proposal.term === term) return proposal
    // Another leader's entry stands here: ours can never commit any more.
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
   * This replica leads no more: it will not learn what becomes of the entries on their way. They
   * may be logged; what was only gathered is not.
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
   * What finishes transactions and frees memory always gets through; the rest only while there is
   * room.
   */
  private refusalOf({ command, log }: CommandCall): Refused | undefined {
    const { machine, environment } = this.replica
    const { conditions, clock } = environment
    // Some replica might not know the command.
    if (evaluationNeededBy(command) > conditions.settings.evaluationVersion) return TOO_NEW
    if (!isRecorded(command)) return undefined
    // Marks travel only with commands: without them a full table would stay so until it expires.
    if (machine.outcomeBytes > conditions.outcomeBytesMax && !machine.relievesOutcomes(command)) {
      // Shard time must move, or nothing in the table ever expires.
      this.raiseCeiling(clock.peek())
      return refused('OVERLOADED', 'the shard remembers as many outcomes as it may; try again', {
        retryAfterMs: 50,
      })
    }
    if (frees(command)) return undefined
    const refusal = diskRefusal(this.replica)
    if (refusal?.code !== 'DISK_FULL') return refusal
    // A client takes this refusal for "nothing happened", which is wrong where an earlier copy is
    // in the log.
    const maybeLogged = log || this.isKnown(command)
    // The reserve is there to bring what may be logged already to its end.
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
      // What stood behind it in its entry would have no effect.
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
    // Not only requests come here: a leader also logs by itself.
    this.followLog()
    const stamp = clock.reserve(calls.length)
    const ceiling = Math.max(stamp + calls.length + CEILING_AHEAD_MICROS, this.ceilingWanted)
    const batch: Batch = {
      stamp,
      ceiling: timestamp(ceiling),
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
   * Apply would refuse for good what this node only has not heard of yet. Returns the other calls.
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

/** Whether the command only removes. */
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
