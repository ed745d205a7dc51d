/**
 * Test nodes that have only Raft cores, heartbeats and hibernation. Storage completes at once, and
 * the test delivers heartbeats and messages, one at a time if it needs to.
 */
import sinon from 'sinon'
import {
  nodeId,
  shardId,
  type NodeId,
  type ReplicaId,
  type ShardId,
} from '../../../../src/base/ids.ts'
import type { PeerHeartbeat, RaftEnvelope } from '../../../../src/net/peer/transport.ts'
import type { Message, RaftConfig } from '../../../../src/raft/index.ts'
import { LeaderAnnouncer } from '../../../../src/server/common/peers/leader-announcer.ts'
import type { Replica } from '../../../../src/server/store/multiraft/replica.ts'
import { GroupTicker } from '../../../../src/server/store/multiraft/group-ticker.ts'
import {
  Hibernation,
  HibernationState,
  type HibernatingGroup,
} from '../../../../src/server/store/multiraft/hibernation.ts'
import { RaftHeartbeats } from '../../../../src/server/store/multiraft/raft-heartbeats.ts'
import { PeerHeartbeats } from '../../../../src/server/common/peers/peer-heartbeats.ts'
import { RoundTrips } from '../../../../src/server/flow/signals/round-trips.ts'
import { conf, ELECTION_TICKS, TestReplica, TICK_MS } from '../../../raft/test-replica.ts'

export const HEARTBEAT_TICKS = 2
export const HIBERNATE_AFTER_INTERVALS = 3

const CONFIG: Partial<RaftConfig> = {
  electionTicks: ELECTION_TICKS,
  coalescedHeartbeats: true,
  checkQuorum: true,
  preVote: true,
  readMode: 'lease',
}

export interface HeartbeatGroup extends HibernatingGroup {
  readonly raft: TestReplica
  isDrained: boolean
  /** The result of the replica's `canHibernate`. */
  canHibernate: boolean
  readonly ticked: sinon.SinonSpy<[number], void>
  /** The timestamp that the replica closes as leader, in microseconds. */
  closes: number
  /** Records the closed timestamps received from the leader. */
  readonly closed: sinon.SinonSpy<[number, number], void>
}

export interface SentHeartbeat {
  readonly from: NodeId
  readonly to: NodeId
  readonly heartbeat: PeerHeartbeat
}

export interface SentMessage {
  readonly from: NodeId
  readonly to: NodeId
  readonly envelope: RaftEnvelope
}

/** One process run of one node. Replica ids equal node ids. */
export class HeartbeatNode {
  readonly id: NodeId
  readonly groups = new Map<ShardId, HeartbeatGroup>()
  readonly peerHeartbeats: PeerHeartbeats
  readonly hibernation: Hibernation<HeartbeatGroup>
  readonly unknown: RaftEnvelope[] = []
  /** Shards whose local leader has lost its quorum. */
  readonly quorumLost: ShardId[] = []
  /** Shards whose local replica has lost acknowledged entries. */
  readonly outdated: ShardId[] = []
  readonly announcer: LeaderAnnouncer
  /** The leader announcements received: leader, shard and term. */
  readonly announced: [NodeId, ShardId, number][] = []
  private readonly heartbeats: RaftHeartbeats<HeartbeatGroup>
  private readonly groupTicker: GroupTicker<HeartbeatGroup>
  private readonly cluster: HeartbeatCluster
  /** A sandbox per node, so that thousands of fakes are freed with it. */
  private readonly fakes = sinon.createSandbox()

  constructor(cluster: HeartbeatCluster, id: number, bootId: string, before?: HeartbeatNode) {
    this.cluster = cluster
    this.id = nodeId(id)
    const announced = (by: NodeId, shards: readonly ShardId[], terms: readonly number[]): void => {
      shards.forEach((shard, at) => this.announced.push([by, shard, terms[at]!]))
    }
    this.announcer = new LeaderAnnouncer({ bootId, onAnnouncement: announced })
    const { groups, id: self } = this
    const ticker = {
      catchUp: () => undefined,
      expedite: () => undefined,
      extendWait: () => undefined,
    }
    const ready = (group: HeartbeatGroup): void => this.drain(group)
    const peerHeartbeats = new PeerHeartbeats({
      transport: {
        sendPeerHeartbeat: (to, heartbeat) =>
          cluster.sentHeartbeats.push({ from: self, to, heartbeat }),
      },
      ticker: ticker as never,
      roundTrips: new RoundTrips({ monotonicMs: () => 0 }),
      bootId,
      peers: new Set(cluster.ids.filter((other) => other !== self)),
      heartbeatTicks: HEARTBEAT_TICKS,
      electionTicks: ELECTION_TICKS,
      clockSync: {
        sampleFor: () => ({
          wallMicros: 0,
          agreedMicros: 0,
          confirmed: false,
          sentMicros: 0,
          echoMicros: 0,
          heldMicros: 0,
        }),
        receiveSample: () => undefined,
      },
      announcements: this.announcer,
      recoveryEpoch: () => 0,
      mapVersion: () => 0,
    })
    this.peerHeartbeats = peerHeartbeats
    this.hibernation = new Hibernation<HeartbeatGroup>({
      self,
      groups,
      peerHeartbeats,
      ticker,
      hibernateAfterIntervals: cluster.hibernateAfterIntervals,
      gathersLeaders: () => false,
      quorumLost: (group) => this.quorumLost.push(group.replica.shard),
    })
    this.groupTicker = new GroupTicker(this.hibernation, ready)
    this.heartbeats = new RaftHeartbeats<HeartbeatGroup>({
      self,
      groups,
      peerHeartbeats,
      ready,
      clock: { monotonicMs: () => cluster.nowMs, wallMicros: () => 0 },
      hibernation: this.hibernation,
      unknownReplica: (_from, envelope) => this.unknown.push(envelope),
      entriesLost: (group) => this.outdated.push(group.replica.shard),
    })
    peerHeartbeats.attach(this.heartbeats)
    for (let shard = 1; shard <= cluster.shards; shard++) {
      this.host(shardId(shard), before?.group(shard).raft)
    }
  }

  group(shard = 1): HeartbeatGroup {
    return this.groups.get(shardId(shard))!
  }

  /** Processes the pending work of the group's Raft core. */
  drain({ raft, replica }: HeartbeatGroup): void {
    raft.nowMs = this.cluster.nowMs
    for (const message of raft.drain()) {
      if (message.type === 'MsgHeartbeatResp')
        this.heartbeats.addResponse(this.of(replica), message)
      else {
        const envelope = { shard: replica.shard, message }
        this.cluster.messages.push({ from: this.id, to: nodeId(message.to), envelope })
      }
    }
    this.heartbeats.addReadRound(this.of(replica))
    this.peerHeartbeats.outbox.flush()
  }

  tick(): void {
    for (const { raft } of this.groups.values()) raft.nowMs = this.cluster.nowMs
    this.groupTicker.tick(this.cluster.nowMs, this.peerHeartbeats.failureDetector.tick())
    this.peerHeartbeats.tick()
  }

  receive(from: NodeId, { shard, message }: RaftEnvelope): void {
    const group = this.groups.get(shard)!
    this.peerHeartbeats.failureDetector.recordMessage(from)
    this.hibernation.recordActivity(group, message.from)
    group.raft.node.step(message, this.cluster.nowMs)
    this.drain(group)
  }

  /** Simulates a local request to the shard. */
  touch(shard = 1): void {
    this.hibernation.recordActivity(this.group(shard))
    this.drain(this.group(shard))
  }

  remove(shard = 1): void {
    this.hibernation.remove(this.group(shard))
    this.groupTicker.remove(this.group(shard))
  }

  private of({ shard }: Replica): HeartbeatGroup {
    return this.groups.get(shard)!
  }

  private host(shard: ShardId, before: TestReplica | undefined): void {
    const { ids, nowMs } = this.cluster
    const raft = new TestReplica({
      id: this.id,
      conf: conf({ voters: ids }),
      entries: before?.storage.entriesStored ?? [],
      ...before?.storage.hardState,
      config: CONFIG,
    })
    raft.nowMs = nowMs
    const ticked: sinon.SinonSpy<[number], void> = this.fakes.fake()
    const closed: sinon.SinonSpy<[number, number], void> = this.fakes.fake()
    const group: HeartbeatGroup = {
      raft,
      hibernation: new HibernationState(),
      isDrained: true,
      canHibernate: true,
      ticked,
      closes: 0,
      closed,
      replica: {
        shard,
        id: raft.id,
        raft: raft.node,
        nodeOf: (replica: ReplicaId) => nodeId(replica),
        tick: ticked,
        canHibernate: () => group.canHibernate,
        closeTimestamp: () => group.closes,
        receiveClosedTimestamp: closed,
      } as unknown as Replica,
    }
    this.groups.set(shard, group)
    this.hibernation.add(group)
  }
}

export class HeartbeatCluster {
  readonly ids: readonly NodeId[]
  readonly shards: number
  readonly hibernateAfterIntervals: number
  nowMs = 1_000
  sentHeartbeats: SentHeartbeat[] = []
  messages: SentMessage[] = []
  /** Nodes that are partitioned or down. */
  readonly partitioned = new Set<NodeId>()
  private readonly nodes: HeartbeatNode[]

  constructor(shards = 1, hibernateAfterIntervals = HIBERNATE_AFTER_INTERVALS) {
    this.shards = shards
    this.hibernateAfterIntervals = hibernateAfterIntervals
    this.ids = [1, 2, 3].map(nodeId)
    this.nodes = this.ids.map((id) => new HeartbeatNode(this, id, `${id}.1`))
  }

  node(id: number): HeartbeatNode {
    return this.nodes[id - 1]!
  }

  /** Replaces the node with a new process run that has the same disk. */
  restart(id: number): HeartbeatNode {
    const node = new HeartbeatNode(this, id, `${id}.2`, this.node(id))
    this.nodes[id - 1] = node
    return node
  }

  /** Makes node 1 the leader of every shard, known to all nodes. */
  elect(): void {
    for (const group of this.node(1).groups.values()) {
      group.raft.node.campaign(this.nowMs)
      this.node(1).drain(group)
    }
    this.exchange()
  }

  /** Runs `count` ticks, delivering all messages. */
  run(count = 1): void {
    for (let i = 0; i < count; i++) {
      this.tick()
      this.exchange()
    }
  }

  /** Ticks all nodes once, without delivering messages. */
  tick(): void {
    this.nowMs += TICK_MS
    for (const node of this.nodes) if (!this.partitioned.has(node.id)) node.tick()
  }

  /**
   * Delivers the messages in flight and those that they cause, except those for which `lost` is
   * true.
   */
  exchange(lost: (sent: SentHeartbeat | SentMessage) => boolean = () => false): void {
    while (this.sentHeartbeats.length + this.messages.length > 0) {
      for (const sent of this.messages.splice(0)) {
        if (!lost(sent) && this.arrives(sent)) this.node(sent.to).receive(sent.from, sent.envelope)
      }
      for (const sent of this.sentHeartbeats.splice(0)) {
        if (!lost(sent) && this.arrives(sent)) this.deliver(sent)
      }
    }
  }

  deliver({ from, to, heartbeat }: SentHeartbeat): void {
    this.node(to).peerHeartbeats.receive(from, heartbeat)
  }

  /** Ticks until every replica on a connected node hibernates. */
  untilHibernating(): void {
    for (let ticks = 0; ticks < 100; ticks++) {
      if (
        this.ids.every(
          (id) => this.partitioned.has(id) || this.node(id).hibernation.awake.size === 0,
        )
      ) {
        return
      }
      this.run()
    }
    throw new Error('the replicas did not hibernate')
  }

  private arrives({ from, to }: { readonly from: NodeId; readonly to: NodeId }): boolean {
    return !this.partitioned.has(from) && !this.partitioned.has(to)
  }
}

/** The messages of one type that are in flight. */
export function messagesInFlight(cluster: HeartbeatCluster, type: Message['type']): SentMessage[] {
  return cluster.messages.filter(({ envelope }) => envelope.message.type === type)
}
