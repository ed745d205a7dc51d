/**
 * Drives all Raft groups of a node (docs/design/01-architecture.md "How a write flows";
 * docs/design/02-raft.md "Multi-Raft").
 *
 * Everything that happens in one turn of the event loop is handled together at its end: open
 * batches are proposed, the cores of all groups that were touched are drained, all their log writes
 * go out as **one** durable write, all messages to a peer as one frame. A leader's appends leave in
 * parallel with its own disk write; what promises something leaves only when the write behind it is
 * durable (log-writer.ts).
 *
 * Heartbeats of all groups travel together, and groups that have nothing to do sleep
 * (multiraft/raft-heartbeats.ts): they cost nothing. Committed entries go to the apply pump (apply-pump.ts).
 */
import { assert } from '../../base/assert.ts'
import { FatalError } from '../../base/errors.ts'
import type { Clock, Scheduler } from '../../base/clock.ts'
import { PLACEMENT_SHARD, type NodeId, type ReplicaId, type ShardId } from '../../base/ids.ts'
import type { RaftEnvelope, Standing, Transport } from '../../net/peer/transport.ts'
import { APPEND_THREAD, APPLY_THREAD, type Message } from '../../raft/messages.ts'
import type { Engine } from '../../storage/engine.ts'
import type { Ticker } from '../context/ticker.ts'
import type { PeerHeartbeats } from '../peers/peer-heartbeats.ts'
import { isSameStanding, isWell } from '../peers/peer-standings.ts'
import { ApplyPump } from './apply-pump.ts'
import { DiskWatch } from './disk-watch.ts'
import { DrivenGroup, type Delivery } from './driven-group.ts'
import { GroupTicker } from './group-ticker.ts'
import { Hibernation } from './hibernation.ts'
import { putLogMark } from './log-check.ts'
import { LogWriter, type LogWriterOptions } from './log-writer.ts'
import type { Replica } from './raft-group.ts'
import { RaftHeartbeats } from './raft-heartbeats.ts'
import { SnapshotInstalls, type SnapshotInstallsOptions } from './snapshot-installs.ts'

export interface RaftDriverOptions extends LogWriterOptions, SnapshotInstallsOptions {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly transport: Pick<Transport, 'sendRaft'>
  readonly engine: Engine
  readonly self: NodeId
  readonly peerHeartbeats: PeerHeartbeats
  readonly ticker: Pick<Ticker, 'catchUp' | 'hurry'>
  /** The election timeout, in ticks. */
  readonly electionTicks: number
  /** Idle heartbeat intervals after which a shard hibernates; 0 = never. */
  readonly hibernateAfterIntervals: number
  readonly maxUnsealedBytes: number
  readonly engineWriteDelayMs: number
  readonly checkpointBytes: number
  /** A message for a replica that is not here (yet). */
  readonly unknownReplica: (from: NodeId, envelope: RaftEnvelope) => void
  /** A snapshot is offered; the owner brings in its rows and then calls `step`. */
  readonly snapshotOffered: (from: NodeId, replica: Replica, message: Message) => void
  /** A snapshot was offered to a follower: the owner must report what became of it. */
  readonly snapshotSent: (replica: Replica, to: ReplicaId) => void
}

/** A disk that has taken no write for so many election timeouts is no leader's. */
const STALLED_ELECTIONS = 4
/** Rounds of one turn, at most. */
const ROUNDS_MAX = 4

export class RaftDriver implements Delivery {
  readonly pump: ApplyPump
  private readonly hibernation: Hibernation<DrivenGroup>
  private readonly groupTicker: GroupTicker<DrivenGroup>
  private readonly heartbeats: RaftHeartbeats<DrivenGroup>
  private readonly disk: DiskWatch
  private readonly installs: SnapshotInstalls
  private readonly log: LogWriter
  /** Key-value shards elect nobody here. */
  private isPassive = false
  private readonly options: RaftDriverOptions
  private readonly groups = new Map<ShardId, DrivenGroup>()
  private touched: DrivenGroup[] = []
  private changed: DrivenGroup[] = []
  private turnScheduled = false
  private inTurn = false
  /** Something was touched during a turn, or what waited may go on. */
  private again = false
  private stopped = false

  constructor(options: RaftDriverOptions) {
    this.options = options
    this.disk = new DiskWatch(STALLED_ELECTIONS * options.electionTicks)
    this.pump = new ApplyPump(options.engine, {
      scheduler: options.scheduler,
      writeDelayMs: options.engineWriteDelayMs,
      writeBytes: options.maxUnsealedBytes / 2,
      maxUnsealedBytes: options.maxUnsealedBytes,
      checkpointBytes: options.checkpointBytes,
      completeBatch: (batch) => putLogMark(batch, options.raftLog),
      fatal: options.fatal,
      wake: () => this.scheduleTurn(),
    })
    this.installs = new SnapshotInstalls(options, this.pump)
    this.log = new LogWriter(options, this.pump, this.installs, this.disk)
    const { self, clock, ticker, peerHeartbeats, hibernateAfterIntervals } = options
    const { groups } = this
    const ready = (group: DrivenGroup): void => this.touchGroup(group)
    this.hibernation = new Hibernation({
      ...{ self, groups, peerHeartbeats, ticker, hibernateAfterIntervals },
      quorumLost: (group) => {
        group.replica.node.askForSuccessor()
        this.touchGroup(group)
      },
    })
    this.groupTicker = new GroupTicker(this.hibernation, ready)
    this.heartbeats = new RaftHeartbeats({
      ...{ self, clock, groups, peerHeartbeats, ready },
      hibernation: this.hibernation,
      unknownReplica: (from, envelope) => this.unknownReplica(from, envelope),
      outdated: ({ replica }) => options.fatal(outdated(replica)),
    })
    peerHeartbeats.attach(this.heartbeats)
  }

  /** Replicas that are not asleep. */
  get awakeCount(): number {
    return this.hibernation.awake.size
  }

  add(replica: Replica): void {
    assert(!this.groups.has(replica.shard), () => `shard ${replica.shard} is here already`)
    // Time before it came is no silence of its leader.
    this.options.ticker.catchUp()
    const { hardState } = this.options.raftLog.shard(replica.shard).initialState()
    const group = new DrivenGroup(replica, this, hardState)
    replica.node.setReluctant(!isWell(this.options.peerHeartbeats.localHealth))
    if (this.isPassive) this.withdraw(replica, true)
    this.groups.set(replica.shard, group)
    this.pump.add(group)
    this.hibernation.add(group)
    this.touchGroup(group)
  }

  /**
   * A message that its owner held back until now: a snapshot whose rows have arrived, or what came
   * before its replica did.
   */
  step(shard: ShardId, message: Message): void {
    const group = this.groups.get(shard)
    if (group === undefined || this.stopped) return
    this.options.ticker.catchUp()
    const { replica } = group
    // A leader names only what this replica has acknowledged.
    if (message.type === 'MsgHeartbeat' && message.commit > replica.node.lastIndex) {
      this.options.fatal(outdated(replica))
      return
    }
    this.hibernation.noteActivity(group, message.from)
    replica.node.step(message, this.options.clock.monotonicMs())
    this.touchGroup(group)
  }

  remove(shard: ShardId): void {
    const group = this.groups.get(shard)
    if (group === undefined) return
    group.removed = true
    this.groups.delete(shard)
    this.pump.remove(group)
    this.hibernation.remove(group)
    this.groupTicker.remove(group)
    group.replica.close()
  }

  replica(shard: ShardId): Replica | undefined {
    return this.groups.get(shard)?.replica
  }

  *replicas(): Generator<Replica> {
    for (const group of this.groups.values()) yield group.replica
  }

  /** The shard's state machine has something for its next engine batch. Wakes no replica. */
  unsealed(shard: ShardId): void {
    const group = this.groups.get(shard)
    if (group !== undefined) this.pump.unsealed(group)
  }

  /**
   * Something happened to this shard's core or open batch: look at it at the end of the turn. Wakes
   * it if it sleeps.
   */
  touch(shard: ShardId): void {
    const group = this.groups.get(shard)
    if (group === undefined) return
    this.options.ticker.catchUp()
    this.hibernation.noteActivity(group)
    this.touchGroup(group)
  }

  /**
   * The replicas that had something to do since the last call; whatever can be seen of the others
   * is as it was.
   */
  takeChanged(): Replica[] {
    const groups = this.changed
    this.changed = []
    for (const group of groups) group.changed = false
    return groups.filter(({ removed }) => !removed).map(({ replica }) => replica)
  }

  /** How many times its usual time a log write takes now. Call once a second. */
  takeSlowness(): number {
    return this.log.times.takeSlowness()
  }

  /**
   * Updates this node's health flags, adding the driver's own disk stall detection. The replicas of
   * an unhealthy node campaign only where no other replica does.
   */
  setHealth(reasons: Omit<Standing, 'diskStalled'>): void {
    const { peerHeartbeats } = this.options
    const flags = { ...reasons, diskStalled: this.disk.isStalled }
    if (isSameStanding(flags, peerHeartbeats.localHealth)) return
    const reluctant = !isWell(flags)
    for (const { replica } of this.groups.values()) replica.node.setReluctant(reluctant)
    peerHeartbeats.setLocalHealth(flags)
  }

  /** Replicas of key-value shards take no part in elections, or do again. */
  setPassive(isPassive: boolean): void {
    this.isPassive = isPassive
    for (const { replica } of this.groups.values()) {
      this.withdraw(replica, isPassive)
      // One that sleeps may have no leader now.
      this.touch(replica.shard)
    }
  }

  private withdraw({ shard, node }: Replica, isPassive: boolean): void {
    // Placement says what is current: it must find a leader by itself.
    if (shard !== PLACEMENT_SHARD) node.setPassive(isPassive)
  }

  receive(from: NodeId, envelopes: readonly RaftEnvelope[]): void {
    if (this.stopped) return
    this.options.ticker.catchUp()
    const now = this.options.clock.monotonicMs()
    const { failureDetector, localHealth } = this.options.peerHeartbeats
    failureDetector.heard(from)
    for (const envelope of envelopes) {
      const group = this.groups.get(envelope.shard)
      const { message } = envelope
      if (group === undefined || message.to !== group.replica.replica) {
        this.unknownReplica(from, envelope)
      } else if (
        message.type === 'MsgTimeoutNow' &&
        (this.disk.isStalled || localHealth.stopping)
      ) {
        // It could be elected, but not serve, or not for long.
      } else if (message.type === 'MsgSnap') {
        this.options.snapshotOffered(from, group.replica, message)
      } else {
        group.replica.heardFrom(message.from, from)
        this.hibernation.noteActivity(group, message.from)
        // Errors are messages out of place (an unknown peer's answer): a lossy network makes those.
        group.replica.node.step(message, now)
        this.stepped(group)
      }
    }
  }

  /** @param failed the peers that the failure detector reported in this tick */
  tick(failed: readonly NodeId[]): void {
    if (this.stopped) return
    this.disk.tick()
    this.groupTicker.tick(this.options.clock.monotonicMs(), failed)
  }

  /** No turn runs after this; what is in flight in the log still completes. */
  async stop(): Promise<void> {
    this.stopped = true
    for (const group of this.groups.values()) group.replica.close()
    await this.log.written
    await this.pump.caughtUp()
    // They need the engine to the end, or what they had marked is done again at the next start.
    await this.installs.finished()
    await this.pump.close()
  }

  /** Acknowledgements whose condition has come true: to this replica itself, or to its peers. */
  deliver(group: DrivenGroup, responses: readonly Message[]): void {
    if (group.removed || this.stopped) return
    const now = this.options.clock.monotonicMs()
    for (const response of responses) {
      if (response.to === group.replica.replica) group.replica.node.step(response, now)
      else this.send(group, response)
    }
    this.stepped(group)
  }

  private unknownReplica(from: NodeId, envelope: RaftEnvelope): void {
    this.options.unknownReplica(from, envelope)
    // The entry that splits it off from another shard may be among those that wait to be applied.
    this.pump.hurry()
  }

  /**
   * The core has taken a message. Half of them (a second acknowledgement, a follower's own) leave
   * nothing to do.
   */
  private stepped(group: DrivenGroup): void {
    if (group.replica.node.hasReady()) this.touchGroup(group)
    else this.markChanged(group)
  }

  private touchGroup(group: DrivenGroup): void {
    if (!group.touched) {
      group.touched = true
      this.touched.push(group)
    }
    this.markChanged(group)
    this.scheduleTurn()
  }

  private markChanged(group: DrivenGroup): void {
    if (group.changed) return
    group.changed = true
    this.changed.push(group)
  }

  private scheduleTurn(): void {
    this.again = true
    if (this.turnScheduled || this.inTurn || this.stopped) return
    this.turnScheduled = true
    this.options.scheduler.endOfTurn(() => {
      this.turnScheduled = false
      if (!this.stopped) this.turn()
    })
  }

  private turn(): void {
    this.inTurn = true
    // Applying can touch groups again (acknowledged applies, commands that waited): bounded rounds
    // keep the loop fair.
    for (let round = 0; round < ROUNDS_MAX && (round === 0 || this.again); round++) {
      this.again = false
      const groups = this.touched
      this.touched = []
      for (const group of groups) this.drain(group)
      this.pump.run()
    }
    this.log.flush()
    this.options.peerHeartbeats.outbox.flush()
    this.inTurn = false
    if (this.again) this.scheduleTurn()
  }

  private drain(group: DrivenGroup): void {
    group.touched = false
    if (group.removed) return
    const { replica } = group
    replica.closeBatch()
    while (replica.node.hasReady()) {
      const ready = replica.node.ready()
      if (ready.softState !== undefined || ready.hardState !== undefined) replica.roleChanged()
      // A new leader applies everything that has gathered before it serves.
      if (ready.softState !== undefined) this.pump.hurry()
      for (const message of ready.messages) {
        if (message.to === APPEND_THREAD) this.log.append(group, message)
        else if (message.to === APPLY_THREAD) {
          this.pump.enqueue(group, message.entries, message.responses)
        } else this.send(group, message)
      }
      if (ready.readStates.length > 0) replica.readsConfirmed(ready.readStates)
    }
    this.heartbeats.addReadRound(group)
  }

  private send(group: DrivenGroup, message: Message): void {
    if (message.type === 'MsgHeartbeatResp') {
      this.heartbeats.addResponse(group, message)
      return
    }
    const to = group.replica.nodeOf(message.to)
    if (to === undefined) return
    if (message.type === 'MsgSnap') this.options.snapshotSent(group.replica, message.to)
    this.options.transport.sendRaft(to, { shard: group.replica.shard, message })
  }
}

function outdated({ shard, node }: Replica): FatalError {
  return new FatalError(
    'data-directory-copied',
    `this data directory is an older copy, or its disk has lost writes: the log of shard ${shard} ends with entry ${node.lastIndex}, and this node has acknowledged later ones`,
  )
}
