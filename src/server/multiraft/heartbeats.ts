/**
 * Heartbeats of all Raft groups of a node, and their sleep (docs/design/02-raft.md "Multi-Raft").
 *
 * At every heartbeat interval each peer gets one beat: the heartbeats of all shards that are awake
 * and led here, in columns, and this process's boot id, which alone keeps the sleeping shards
 * quiet. Where there are many nodes, most get one more rarely (near-peers.ts). Reads that need a
 * round get theirs at the end of their turn, in the same columns.
 *
 * **Sleep.** A leader whose shard has had nothing to do for a while marks its heartbeats: the
 * follower that holds everything and knows it to be committed falls asleep and says so. When all
 * have said so the leader falls asleep, and gives its lease up. A lost mark or answer only means
 * that the next beat says it again: the leader sleeps last. It does not wait for a minority whose
 * nodes are not heard.
 *
 * The placement group never sleeps, for its leader answers for the whole cluster and must notice by
 * itself when it is deposed. Where it has logged nothing for a while it is _still_: a part of the
 * heartbeats will do.
 *
 * **Waking.** Anything that happens to a shard wakes its replica here: a request, a message, a vote
 * request. The leader's next heartbeat wakes the others; a follower that woke first tells its
 * leader so. The death of a node and its return wake shards, too (absences.ts).
 *
 * Invariants: what is not in `awake` costs nothing per tick; a follower sleeps only at the word of
 * the leader of its term; time spent asleep never counts as a leader's silence.
 */
import type { Clock } from '../../base/clock.ts'
import { PLACEMENT_SHARD, type NodeId, type ReplicaId, type ShardId } from '../../base/ids.ts'
import type {
  ClockStamp,
  HeartbeatColumns,
  NodeBeat,
  RaftEnvelope,
  Standing,
  Transport,
} from '../../net/peer/transport.ts'
import {
  message,
  NONE,
  type HeartbeatSink,
  type Message,
  type MessageType,
} from '../../raft/index.ts'
import { Absences, MANY_REPLICAS } from './absences.ts'
import { BeatOutbox } from './beat-outbox.ts'
import { Campaigns } from './campaigns.ts'
import type { LeaderNews } from './leader-news.ts'
import { NearPeers } from './near-peers.ts'
import { PeerLiveness } from './peer-liveness.ts'
import { PeerStandings } from './peer-standings.ts'
import type { Replica } from './raft-group.ts'

/** What is known of one group's sleep. */
export class Rest {
  asleep = false
  /** Beats that passed since something happened, on a leader. */
  quietBeats = 0
  /** The round with which the leader began to ask for sleep; 0 = it does not ask. */
  askedRound = 0
  /** Followers that have said since then that they sleep. */
  readonly sleepers: ReplicaId[] = []
  /** The end of the log at the last beat, and for how many beats it has been there. */
  lastIndex = 0
  stillBeats = 0
}

/** A group that cannot sleep is still after so many beats without a new entry. */
const STILL_AFTER = 50
/** Timeouts grow at most so many times. */
const STRETCH_MAX = 5

/** A group as it is seen from here. */
export interface HeartbeatGroup {
  readonly replica: Replica
  readonly rest: Rest
  /** Nothing of it is under way outside the core. */
  readonly isSettled: boolean
}

export interface ShardHeartbeatsOptions<Group extends HeartbeatGroup> {
  readonly clock: Clock
  readonly transport: Pick<Transport, 'sendBeat'>
  readonly self: NodeId
  readonly bootId: string
  /** Nodes that must hear that this one lives. */
  readonly peers: () => Iterable<NodeId>
  readonly heartbeatTicks: number
  /** A peer that is silent for so long is dead. */
  readonly electionTicks: number
  /** Quiet beats after which a shard goes to sleep; 0 = never. */
  readonly sleepAfterBeats: number
  readonly groups: ReadonlyMap<ShardId, Group>
  /** Something is awake now, or watched closely. */
  readonly roused: () => void
  /** `ticksAtOnce` has risen. */
  readonly settled: () => void
  /** The core of this group has work. */
  readonly ready: (group: Group) => void
  readonly unknownReplica: (from: NodeId, envelope: RaftEnvelope) => void
  /** A leader here hears no quorum of its group any more. */
  readonly unheard: (group: Group) => void
  /** The replica has lost what it had acknowledged. */
  readonly outdated: (group: Group) => void
  /** Beats carry it. */
  readonly news: LeaderNews
  /** Of placement, as this node knows it. */
  readonly era: () => number
  /** How late it is here, for this peer. */
  readonly clockFor: (peer: NodeId) => ClockStamp
  readonly clockHeard: (peer: NodeId, clock: ClockStamp) => void
}

export class ShardHeartbeats<Group extends HeartbeatGroup> implements HeartbeatSink {
  /** Of the other nodes. */
  readonly standings = new PeerStandings()
  private readonly options: ShardHeartbeatsOptions<Group>
  private readonly awake = new Set<Group>()
  private readonly campaigns = new Campaigns<Group>((group) => this.absences.hearsQuorum(group))
  private readonly liveness: PeerLiveness
  private readonly absences: Absences<Group>
  private readonly outbox: BeatOutbox
  private readonly near = new NearPeers()
  /** Ticks until the next heartbeat interval begins. */
  private ticksToBeat: number
  /** Ticks since the Raft cores had one. */
  private ticksSkipped = 0
  /** The group whose round is being taken. */
  private taking: Group | undefined
  private takingRound = 0
  private takingClosed = 0

  constructor(options: ShardHeartbeatsOptions<Group>) {
    this.options = options
    this.ticksToBeat = options.heartbeatTicks
    this.liveness = new PeerLiveness(options.electionTicks)
    this.absences = new Absences({
      ...options,
      liveness: this.liveness,
      wake: (group) => this.wake(group, NONE),
    })
    this.outbox = new BeatOutbox(options.transport, options.bootId, options.era)
  }

  /** Replicas that are awake. */
  get awakeCount(): number {
    return this.awake.size
  }

  /**
   * How many ticks may be counted at once from now on. If nothing here is awake or watched closely,
   * and everybody is heard: those up to the next beat. Beyond it, ticks would count as silence of
   * those who have had no time to answer.
   */
  get ticksAtOnce(): number {
    if (!this.isCalm) return 1
    return (this.near.intervalsToFar - 1) * this.options.heartbeatTicks + this.ticksToBeat
  }

  /** Its heartbeats have a pace of their own. */
  private get leadsPlacement(): boolean {
    return this.options.groups.get(PLACEMENT_SHARD)?.replica.node.isLeader === true
  }

  private get isCalm(): boolean {
    for (const { rest } of this.awake) if (rest.stillBeats <= STILL_AFTER) return false
    return this.near.isCalm && this.liveness.isCalm
  }

  /** Whether the peer lives, as far as is known here. */
  hears(peer: NodeId): boolean {
    return this.liveness.isAlive(peer)
  }

  /** Whether what is sent to the peer arrives, and its answers come back. */
  answers(peer: NodeId): boolean {
    return this.liveness.answers(peer)
  }

  /** As `answers`, for who waits for the peer: from now on it is watched closely. */
  reaches(peer: NodeId): boolean {
    this.near.attend(peer)
    this.options.roused()
    return this.liveness.answers(peer)
  }

  /** Whether the peer has been silent for so long that people should know. */
  misses(peer: NodeId): boolean {
    return this.liveness.misses(peer)
  }

  /** Tells the other nodes at once. */
  setStanding(standing: Standing): void {
    this.outbox.flush()
    this.outbox.standing = standing
    for (const peer of this.options.peers()) this.outbox.to(peer)
    this.outbox.flush()
  }

  add(group: Group): void {
    this.awake.add(group)
    this.options.roused()
  }

  remove(group: Group): void {
    this.awake.delete(group)
    this.campaigns.remove(group)
  }

  tick(nowMs: number): void {
    const died = this.liveness.tick()
    this.absences.tick(died)
    // Heirs campaign with the next tick of their cores.
    if (died.length > 0) this.ticksSkipped = STRETCH_MAX
    this.tickAwake(nowMs)
    for (const group of this.campaigns.admit()) {
      group.replica.node.campaignIfTimedOut()
      this.options.ready(group)
    }
    const isBeat = --this.ticksToBeat === 0
    if (isBeat) {
      this.ticksToBeat = this.options.heartbeatTicks
      this.beat(nowMs)
    }
    if (this.options.news.takeFresh() || isBeat) this.tellNews()
    this.flush()
  }

  /** A message came that is no beat. */
  heard(from: NodeId): void {
    this.liveness.heard(from)
  }

  received(from: NodeId, beat: NodeBeat): void {
    const { bootId, standing, heartbeats, answers, clock, pause, close } = beat
    if (clock !== undefined) this.options.clockHeard(from, clock)
    this.standings.heard(from, standing)
    this.absences.heard(from, this.liveness.beat(from, bootId))
    if (clock !== undefined) this.liveness.echoed(from, clock.echoMicros)
    if (pause > 0) {
      this.liveness.pauses(from, this.extraTicks(pause))
      this.near.heard(from, close)
      // From now on the peer counts each interval without a beat as silence.
      if (close) this.options.roused()
    }
    const nowMs = this.options.clock.monotonicMs()
    for (let at = 0; at < heartbeats.shards.length; at++)
      this.heartbeatArrived(from, heartbeats, at, nowMs)
    for (let at = 0; at < answers.shards.length; at++) this.answerArrived(from, answers, at, nowMs)
    const { news } = this.options
    if (news.received(from, beat)) this.outbox.to(from).news = news.to(from)
    if (heartbeats.shards.length > 0 && this.isCalm && !this.leadsPlacement) this.beatAlong()
    this.flush()
  }

  /**
   * Something happened to the shard, caused by the replica `by` (`NONE`: by this node). Call this
   * before the core hears of it.
   */
  stir(group: Group, by: ReplicaId = NONE): void {
    this.wake(group, by)
    this.options.roused()
  }

  /** The answer to a heartbeat that was too unusual to be answered at once. */
  answer({ replica }: Group, { to, term, context }: Message): void {
    const peer = replica.nodeOf(to)
    if (peer === undefined) return
    this.outbox.to(peer).answers.add(replica.shard, replica.replica, to, term, 0, context, false)
  }

  /** Sends the round that reads of this group have begun. */
  takeRound(group: Group): void {
    if (group.replica.node.roundToTake !== 0) this.take(group)
  }

  /** `HeartbeatSink`: of the group that is being taken. */
  heartbeat(to: ReplicaId, commit: number): void {
    const { replica, rest } = this.taking!
    const peer = replica.nodeOf(to)
    if (peer === undefined || peer === this.options.self) return
    const { node, shard } = replica
    const { heartbeats } = this.outbox.to(peer)
    const { takingRound: round, takingClosed: closed } = this
    // A member that is not heard may still hear, and must not sleep while it lacks entries.
    const shallSleep = rest.askedRound !== 0 && commit === node.lastIndex
    heartbeats.add(shard, node.id, to, node.term, commit, round, shallSleep)
    heartbeats.addClosed(closed, closed === 0 ? 0 : node.lastIndex)
  }

  /** Sends what has gathered. */
  flush(): void {
    this.outbox.flush()
  }

  /**
   * So many ticks of the node make one of its Raft cores: more where many are awake. So their
   * timeouts grow with the lines in which messages wait (docs/decisions/0046). Leases do not
   * grow, as they go by the clock.
   */
  private get stretch(): number {
    return Math.min(Math.ceil(this.awake.size / MANY_REPLICAS), STRETCH_MAX)
  }

  private tickAwake(nowMs: number): void {
    const isForCores = ++this.ticksSkipped >= this.stretch
    if (isForCores) this.ticksSkipped = 0
    for (const group of this.awake) {
      const { replica } = group
      if (isForCores) this.tickCore(group, nowMs)
      replica.tick(nowMs)
      if (replica.node.hasReady()) this.options.ready(group)
    }
  }

  private tickCore(group: Group, nowMs: number): void {
    const { node, shard } = group.replica
    node.countTick(nowMs)
    // All shards depend on placement: it does not wait behind them.
    if (shard === PLACEMENT_SHARD) node.campaignIfTimedOut()
    else if (node.isTimedOut) this.campaigns.timedOut(group)
  }

  private beat(nowMs: number): void {
    this.noteStillness()
    this.beatPeers()
    for (const group of this.awake) {
      const { node } = group.replica
      if (!node.isLeader || this.restsNow(group) || this.skips(group)) continue
      node.beginRound(nowMs)
      const { rest } = group
      if (rest.askedRound === 0 && this.mayAsk(rest)) rest.askedRound = node.roundToTake
      this.take(group)
    }
  }

  /** Whether the group is still, and this is none of the beats that it needs. */
  private skips({ rest }: Group): boolean {
    return rest.stillBeats > STILL_AFTER && !this.near.isFarInterval
  }

  /** Only placement may be still: the others sleep when they have nothing to do. */
  private noteStillness(): void {
    const placement = this.options.groups.get(PLACEMENT_SHARD)
    if (placement === undefined) return
    const { rest, replica } = placement
    const { lastIndex } = replica.node
    rest.stillBeats = lastIndex === rest.lastIndex ? rest.stillBeats + 1 : 0
    rest.lastIndex = lastIndex
  }

  /**
   * The leader of placement beats, and nothing else goes on: this node beats in the same wake. Its
   * next beat would come a tick after the leader's, so as a rule this one takes its place.
   */
  private beatAlong(): void {
    this.near.skipToFar()
    this.beatPeers()
    this.ticksToBeat = this.options.heartbeatTicks + 1
    this.options.settled()
  }

  private beatPeers(): void {
    const peers = [...this.options.peers()]
    const { near, liveness, outbox } = this
    near.beginInterval(peers.length, this.nodesOfAwake(peers.length))
    for (const peer of peers) {
      const close = near.isClose(peer)
      const pause = near.pauseOf(peer)
      liveness.watch(peer, close, this.extraTicks(pause))
      if (!near.takeDue(peer)) continue
      const beat = outbox.to(peer)
      beat.clock = this.options.clockFor(peer)
      beat.pause = pause
      beat.close = close
    }
  }

  /** How much longer than others a node may be silent that beats every `pause` intervals. */
  private extraTicks(pause: number): number {
    return 2 * (pause - 1) * this.options.heartbeatTicks
  }

  /** Nodes with replicas of the shards that are awake here, this one among them. */
  private nodesOfAwake(peers: number): ReadonlySet<NodeId> {
    const nodes = new Set<NodeId>()
    for (const group of this.awake) {
      if (nodes.size > peers) break
      if (group.rest.stillBeats > STILL_AFTER) continue
      const { replica } = group
      const { voters, votersOutgoing, learners } = replica.node.confState
      for (const ids of [voters, votersOutgoing, learners]) {
        for (const id of ids) {
          const node = replica.nodeOf(id)
          if (node !== undefined) nodes.add(node)
        }
      }
    }
    return nodes
  }

  private tellNews(): void {
    const { news, peers } = this.options
    for (const peer of peers()) {
      const tidings = this.hears(peer) ? news.to(peer) : undefined
      if (tidings !== undefined) this.outbox.to(peer).news = tidings
    }
  }

  private mayAsk({ quietBeats }: Rest): boolean {
    const { sleepAfterBeats } = this.options
    return sleepAfterBeats > 0 && quietBeats > sleepAfterBeats
  }

  /** Counts quiet beats of a group that is led here, and lets it sleep when its followers do. */
  private restsNow(group: Group): boolean {
    const { replica, rest } = group
    const away = replica.mayRest() && group.isSettled ? this.absences.awayOf(replica) : undefined
    if (away === undefined || !replica.node.leaderMayRest(away)) {
      this.disturb(rest)
      return false
    }
    rest.quietBeats++
    if (rest.askedRound === 0) return false
    for (const id of replica.node.progress.keys()) {
      if (id !== replica.replica && !rest.sleepers.includes(id) && !away.includes(id)) return false
    }
    this.absences.sleepsWithout(replica, away)
    replica.node.fallAsleep()
    this.sleep(group)
    return true
  }

  private take(group: Group): void {
    const { node } = group.replica
    this.taking = group
    this.takingRound = node.roundToTake
    this.takingClosed = group.replica.closesUpTo()
    node.takeHeartbeats(this)
    this.taking = undefined
  }

  private heartbeatArrived(
    from: NodeId,
    columns: HeartbeatColumns,
    at: number,
    nowMs: number,
  ): void {
    const group = this.groupOf(from, 'MsgHeartbeat', columns, at)
    if (group === undefined) return
    const { node } = group.replica
    const leader = columns.from[at]!
    const commit = columns.commits[at]!
    // A leader names only what this replica has acknowledged.
    if (commit > node.lastIndex) {
      this.options.outdated(group)
      return
    }
    const obeyed = node.receiveHeartbeat(leader, columns.terms[at]!, commit, nowMs)
    const closed = columns.closed[at] ?? 0
    if (obeyed && closed !== 0) group.replica.leaderClosed(closed, columns.closedIndexes[at]!)
    const asleep = obeyed && columns.asleep[at]! && node.followerMayRest(leader, commit)
    if (asleep) this.sleep(group)
    else this.wake(group, leader)
    if (obeyed) {
      const { shard, replica } = group.replica
      const round = columns.rounds[at]!
      this.outbox.to(from).answers.add(shard, replica, leader, node.term, 0, round, asleep)
    } else node.step(messageOf('MsgHeartbeat', columns, at), nowMs)
    if (node.hasReady()) this.options.ready(group)
  }

  private answerArrived(from: NodeId, columns: HeartbeatColumns, at: number, nowMs: number): void {
    const group = this.groupOf(from, 'MsgHeartbeatResp', columns, at)
    if (group === undefined) return
    const { rest, replica } = group
    const { node } = replica
    const peer = columns.from[at]!
    const term = columns.terms[at]!
    const round = columns.rounds[at]!
    const asleep = columns.asleep[at]!
    // An answer to the last asking may come twice, or late.
    if (rest.asleep && asleep && term <= node.term) return
    if (rest.asleep) this.wake(group, peer)
    if (!node.receiveHeartbeatAnswer(peer, term, round, nowMs)) {
      node.step(messageOf('MsgHeartbeatResp', columns, at), nowMs)
    } else this.noteSleeper(rest, peer, round, asleep)
    if (node.hasReady()) this.options.ready(group)
  }

  private noteSleeper(rest: Rest, peer: ReplicaId, round: number, asleep: boolean): void {
    if (rest.askedRound === 0) return
    // Round 0: it woke since it answered.
    if (!asleep && (round === 0 || round >= rest.askedRound)) this.disturb(rest)
    else if (asleep && round >= rest.askedRound && !rest.sleepers.includes(peer)) {
      rest.sleepers.push(peer)
    }
  }

  /** The group that an element is meant for; without such a group it goes to the owner. */
  private groupOf(
    from: NodeId,
    type: MessageType,
    columns: HeartbeatColumns,
    at: number,
  ): Group | undefined {
    const shard = columns.shards[at]!
    const group = this.options.groups.get(shard)
    if (group?.replica.replica === columns.to[at]) return group
    this.options.unknownReplica(from, { shard, message: messageOf(type, columns, at) })
    return undefined
  }

  private sleep(group: Group): void {
    this.disturb(group.rest)
    group.rest.asleep = true
    this.awake.delete(group)
  }

  private wake(group: Group, by: ReplicaId): void {
    const { rest, replica } = group
    // To a replica that is awake, heartbeats are an event only if they ask it to sleep.
    this.disturb(rest)
    if (!rest.asleep) return
    rest.asleep = false
    this.awake.add(group)
    this.options.roused()
    const { node } = replica
    node.wakeUp()
    if (node.isLeader || node.leader === NONE || node.leader === by) return
    const peer = replica.nodeOf(node.leader)
    if (peer === undefined) return
    const { answers } = this.outbox.to(peer)
    answers.add(replica.shard, replica.replica, node.leader, node.term, 0, 0, false)
  }

  /** Something happened: the quiet time begins anew. */
  private disturb(rest: Rest): void {
    rest.quietBeats = 0
    rest.askedRound = 0
    rest.sleepers.length = 0
  }
}

/** The message that an element stands for. */
function messageOf(type: MessageType, columns: HeartbeatColumns, at: number): Message {
  return message(type, {
    from: columns.from[at]!,
    to: columns.to[at]!,
    term: columns.terms[at]!,
    commit: columns.commits[at]!,
    context: columns.rounds[at]!,
  })
}
