/** Shared fixtures for the tests of the Raft driver and its components. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import {
  nodeId,
  replicaId,
  segment,
  shardId,
  type NodeId,
  type ShardId,
} from '../../../../src/base/ids.ts'
import { APPLY_LIMITS } from '../../../../src/shard/evaluation/apply-limits.ts'
import { testPools } from '../../services/intake/support.ts'
import { Meters } from '../../../../src/metrics/meters.ts'
import type { RaftEnvelope } from '../../../../src/net/peer/transport.ts'
import type { RawNode, Ready } from '../../../../src/raft/index.ts'
import {
  APPEND_THREAD,
  APPLY_THREAD,
  message,
  type Entry,
  type Message,
  type MessageType,
  type Snapshot,
} from '../../../../src/raft/messages.ts'
import { LeaderAnnouncer } from '../../../../src/server/common/peers/leader-announcer.ts'
import { PeerHeartbeats } from '../../../../src/server/common/peers/peer-heartbeats.ts'
import { RoundTrips } from '../../../../src/server/flow/signals/round-trips.ts'
import { RaftDriver } from '../../../../src/server/store/multiraft/raft-driver.ts'
import type { Replica } from '../../../../src/server/store/multiraft/replica.ts'
import type { ReplicatedState } from '../../../../src/server/store/multiraft/replicated-state.ts'
import { MemoryStore } from '../../../storage/memory/memory-engine.ts'
import { RaftLog, type LogItem } from '../../../../src/storage/raft-log.ts'
import { FakeTime } from '../../../client/fake-time.ts'
import { hard } from '../../../storage/log-fixture.ts'

export const SELF = replicaId(1)
export const PEER = replicaId(2)

/** A scripted Raft core: each call of `ready` returns the next prepared Ready. */
export class ScriptedCore {
  readonly stepped: Message[] = []
  readonly term = 1
  readonly vote = SELF
  readonly commit = 0
  readonly tick = sinon.fake()
  readonly queuedRound = 0
  readonly lastIndex = 1
  private readonly script: Ready[] = []

  work(...messages: Message[]): void {
    this.script.push({
      softState: undefined,
      hardState: undefined,
      readStates: [],
      entries: [],
      snapshot: undefined,
      committedEntries: [],
      messages,
      mustSync: false,
    })
  }

  hasReady(): boolean {
    return this.script.length > 0
  }

  ready(): Ready {
    return this.script.shift()!
  }

  step(incoming: Message): undefined {
    this.stepped.push(incoming)
  }

  setLowPriority(): void {
    // Only the script starts campaigns.
  }
}

class CountingState implements ReplicatedState {
  appliedIndex = 1
  stagedIndex = 1
  readonly pendingRows = 1
  readonly pendingBytes = 0
  mayDeferApply = false

  prefetch(): undefined {
    return undefined
  }

  apply(entry: Entry): undefined {
    this.appliedIndex = entry.index
  }

  stage(): void {
    this.stagedIndex = this.appliedIndex
  }

  written(): void {
    // This fake stores nothing.
  }

  beforeCheckpoint(): void {
    // This fake stores nothing.
  }
}

export function replicaOf(shard: ShardId, core: ScriptedCore) {
  return {
    shard,
    id: SELF,
    raft: core as unknown as RawNode,
    state: new CountingState(),
    nodeOf: (replica: number) => nodeId(replica),
    recordSender: sinon.fake(),
    closeBatch: sinon.fake(),
    roleChanged: sinon.fake(),
    readsConfirmed: sinon.fake(),
    applied: sinon.fake(),
    applyConfChange: sinon.fake(),
    tick: sinon.fake(),
    canHibernate: () => true,
    closeTimestamp: () => 0,
    receiveClosedTimestamp: sinon.fake(),
    durablyApplied: sinon.fake(),
    close: sinon.fake(),
  } satisfies Replica
}

export function entries(first: number, count: number): Entry[] {
  return Array.from({ length: count }, (_, i) => ({
    term: 1,
    index: first + i,
    type: 'normal' as const,
    data: Buffer.from(`${first + i}`),
  }))
}

export const toPeer = (type: MessageType, index = 0): Message =>
  message(type, { from: SELF, to: PEER, term: 1, index })

export const toSelf = (index: number): Message =>
  message('MsgStorageAppendResp', { from: APPEND_THREAD, to: SELF, term: 1, index })

/** A storage message for the log. Term 0 means that it has no hard state. */
export function append(
  fields: Partial<Pick<Message, 'term' | 'vote' | 'commit' | 'entries' | 'snapshot'>>,
  ...responses: Message[]
): Message {
  return message('MsgStorageAppend', { from: SELF, to: APPEND_THREAD, responses, ...fields })
}

/** A message that tells the apply thread to apply entry `index`. */
export function applied(index: number): Message {
  return message('MsgStorageApply', { from: SELF, to: APPLY_THREAD, entries: entries(index, 1) })
}

/** A driver with one replica and a scripted core, over a log whose writes the test completes. */
export class DriverRig {
  readonly shard = shardId(1)
  readonly time = new FakeTime()
  readonly core = new ScriptedCore()
  readonly replica = replicaOf(this.shard, this.core)
  readonly sent: string[] = []
  readonly appends: {
    readonly items: readonly LogItem[]
    readonly done: PromiseWithResolvers<void>
  }[] = []
  readonly fatal = sinon.fake<[unknown], unknown>()
  readonly unknownReplica = sinon.fake<[RaftEnvelope], unknown>()
  readonly snapshotOffered = sinon.fake<[NodeId, Replica, Message], unknown>()
  readonly installSnapshot = sinon.stub<[Replica, Snapshot], Promise<Replica>>()
  readonly driver: RaftDriver

  constructor() {
    const raftLog = sinon.createStubInstance(RaftLog)
    raftLog.shard.returns({
      initialState: () => ({ hardState: hard(1, 0, 1) }),
    } as unknown as ReturnType<RaftLog['shard']>)
    raftLog.append.callsFake((items) => {
      const done: PromiseWithResolvers<void> = Promise.withResolvers()
      this.appends.push({ items, done })
      return done.promise
    })
    this.driver = this.driverOver(raftLog)
    this.driver.add(this.replica)
  }

  driverOver(raftLog: RaftLog): RaftDriver {
    const ticker = {
      catchUp: () => undefined,
      expedite: () => undefined,
      extendWait: () => undefined,
    } as never
    return new RaftDriver({
      clock: this.time,
      scheduler: this.time,
      transport: {
        sendRaft: (to, { message: { type, index } }) => this.sent.push(`${type} ${index} to ${to}`),
      },
      raftLog,
      engine: new MemoryStore().open(),
      meters: new Meters(),
      work: { raftRan: () => undefined },
      applyLimits: APPLY_LIMITS,
      pools: testPools(),
      self: nodeId(1),
      gathersLeaders: () => false,
      ticker,
      linkCheck: { holds: () => false },
      peerHeartbeats: new PeerHeartbeats({
        transport: { sendPeerHeartbeat: () => undefined },
        ticker,
        roundTrips: new RoundTrips({ monotonicMs: () => 0 }),
        bootId: 'boot',
        peers: new Set(),
        heartbeatTicks: 2,
        electionTicks: 10,
        clockSync: {
          sampleFor: () => assert.fail('there is no peer'),
          receiveSample: () => undefined,
        },
        announcements: new LeaderAnnouncer({ bootId: 'boot', onAnnouncement: () => undefined }),
        recoveryEpoch: () => 0,
        mapVersion: () => 0,
      }),
      electionTicks: 10,
      hibernateAfterIntervals: 0,
      maxPendingBytes: 1 << 20,
      engineWriteDelayMs: 10,
      checkpointBytes: 1 << 20,
      owner: () => ({
        unknownReplica: this.unknownReplica,
        snapshotOffered: this.snapshotOffered,
        snapshotSegment: () => segment(9),
        installSnapshot: this.installSnapshot,
        snapshotSent: () => undefined,
      }),
      fatal: this.fatal,
    })
  }
}
