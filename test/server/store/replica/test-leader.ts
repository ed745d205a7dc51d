/**
 * A shard leader for tests: real leader components, state machine and engine on top of a fake Raft
 * core. Proposals are applied when the test calls `commit`.
 */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { HybridClock } from '../../../../src/base/hybrid-clock.ts'
import {
  keyOfText,
  nodeId,
  timestamp,
  type NodeId,
  type ReplicaId,
  type ShardId,
  replicaId,
} from '../../../../src/base/ids.ts'
import { createLimits } from '../../../../src/flow/limits.ts'
import { Meters } from '../../../../src/metrics/meters.ts'
import { NONE, type ConfChange, type ProgressView } from '../../../../src/raft/index.ts'
import type {
  CommandCall,
  CommandOutcome,
  ReadCall,
  ReadOutcome,
} from '../../../../src/server/common/calls/calls.ts'
import { CommitBacklog } from '../../../../src/server/common/calls/commit-backlog.ts'
import type { NodeConditions } from '../../../../src/server/store/replica/node-conditions.ts'
import { KeyIndex } from '../../../../src/server/store/indexes/key-index.ts'
import type { ReplicaEnvironment } from '../../../../src/server/store/replica/environment.ts'
import { HeadLoads } from '../../../../src/server/store/replica/read/head-loads.ts'
import { IntentMemory } from '../../../../src/server/store/replica/limits/intent-memory.ts'
import { HotKeys } from '../../../../src/server/store/replica/hot-keys.ts'
import { ShardLeader } from '../../../../src/server/store/replica/shard-leader.ts'
import type {
  LeaderRaft,
  ReplicaContext,
} from '../../../../src/server/store/replica/replica-context.ts'
import type { ReplicaEvent } from '../../../../src/server/store/replica/replica-event.ts'
import { OpenCounts } from '../../../../src/shard/reads/known-positions.ts'
import { ExportSearches } from '../../../../src/server/store/replica/read/export-searches.ts'
import { ReceivedHeadsBudget } from '../../../../src/server/store/replica/received-heads.ts'
import { WatchedShards } from '../../../../src/server/store/replica/watch/watched-shards.ts'
import type { ShardMachine } from '../../../../src/shard/machine.ts'
import { APPLY_LIMITS } from '../../../../src/shard/evaluation/apply-limits.ts'
import { decodeBatch, encodeCommand } from '../../../../src/shard/entries/command-codec.ts'
import {
  EVALUATION_VERSION,
  type Batch,
  type Command,
} from '../../../../src/shard/messages/command.ts'
import type { Read } from '../../../../src/shard/messages/request.ts'
import { MemoryStore } from '../../../storage/memory/memory-engine.ts'
import { FakeTime } from '../../../client/fake-time.ts'
import {
  commit,
  CONF_STATE,
  KEYSPACE,
  LIMITS,
  ORDERED,
  ORDERED_RULES,
  operationId,
  prepare,
  put,
  RULES,
  SHARD,
  prepareTimestampOf,
  TestShard,
  write,
} from '../../../shard/replica.ts'
import { testPools } from '../../services/intake/support.ts'

type Settings = NodeConditions['settings']

export const SETTINGS: Settings = {
  limits: LIMITS,
  evaluationVersion: EVALUATION_VERSION,
  keyspaces: new Map([
    [KEYSPACE, RULES],
    [ORDERED, ORDERED_RULES],
  ]),
  reservationMaxMs: 5000,
  wasDropped: () => false,
}

/**
 * The highest evaluation version to decode, so that tests can inspect entries of future versions.
 */
const NEWEST_DECODED = EVALUATION_VERSION + 1

interface Proposed {
  readonly index: number
  readonly term: number
  readonly data: Buffer
  readonly batch: Batch
}

/** A fake Raft core that is the leader of its term. */
export class TestCore implements LeaderRaft {
  isLeader = true
  term = 1
  lastIndex = 0
  readonly id = replicaId(1)
  readonly leadTransferee = NONE
  readonly progress = new Map<ReplicaId, ProgressView>()
  readonly transferLeader = sinon.fake<[ReplicaId], undefined>()
  /** Membership changes that were proposed. */
  readonly changes: ConfChange[] = []
  readonly confState = CONF_STATE
  /** Whether the lease is valid. */
  isLeased = true
  acceptsRounds = true
  /** If set, proposals are rejected for this reason. */
  rejection: 'uncommitted-limit' | 'not-leader' | undefined
  /** Uncommitted entries. */
  readonly entries: Proposed[] = []
  /** All batches that were ever proposed. */
  readonly batches: Batch[] = []
  /** The contexts of the requested ReadIndex rounds. */
  readonly rounds: number[] = []

  hasLease(): boolean {
    return this.isLeased
  }

  readIndex(context: number): boolean {
    this.rounds.push(context)
    return this.acceptsRounds
  }

  proposeConfChange(change: ConfChange): ReturnType<LeaderRaft['proposeConfChange']> {
    this.changes.push(change)
    return { index: ++this.lastIndex, term: this.term }
  }

  propose(data: Uint8Array): ReturnType<LeaderRaft['propose']> {
    if (this.rejection !== undefined) return this.rejection
    const at = { index: ++this.lastIndex, term: this.term }
    const batch = decodeBatch(Buffer.from(data), NEWEST_DECODED)
    this.entries.push({ ...at, data: Buffer.from(data), batch })
    this.batches.push(batch)
    return at
  }
}

type Overrides = Partial<Pick<ReplicaEnvironment, 'readMode' | 'batchBytesMax'>> & {
  readonly conditions?: Partial<NodeConditions>
}

/** A replica of `SHARD` on node 1. */
export class TestReplicaContext implements ReplicaContext {
  readonly load = { lockWait: () => undefined }
  readonly shard = SHARD
  readonly raft = new TestCore()
  readonly state = new TestShard()
  readonly time = new FakeTime()
  readonly clock = new HybridClock(this.time)
  readonly engine = new MemoryStore().open()
  readonly conditions: { -readonly [Name in keyof NodeConditions]: NodeConditions[Name] }
  readonly environment: ReplicaEnvironment
  readonly events: ReplicaEvent[] = []
  readonly wake = sinon.fake<[ShardId], unknown>()
  readonly fatal = sinon.fake<[unknown], unknown>()
  leaderNode: NodeId | undefined = nodeId(2)

  constructor({ conditions, ...overrides }: Overrides = {}) {
    this.conditions = {
      settings: SETTINGS,
      isTimeKnown: true,
      isTimeGuessed: false,
      latestTimeMicros: Infinity,
      pipelining: { entriesInFlightMax: 1, slowLinkMicros: 0 },
      outcomes: { hasRoom: () => true },
      isAnyDiskShort: false,
      isDiskNearlyOut: false,
      isDiskShort: () => this.conditions.isAnyDiskShort,
      clockStepMs: () => -Infinity,
      isResuming: () => false,
      isLive: () => false,
      isDown: () => false,
      mayLead: () => false,
      ...conditions,
    }
    const pools = testPools({}, { clock: this.time, scheduler: this.time })
    this.environment = {
      self: nodeId(1),
      engine: this.engine,
      engines: { read: this.engine, page: this.engine, background: this.engine },
      keyIndex: new KeyIndex(this.engine, () => undefined),
      scanCache: { open: () => undefined },
      clock: this.clock,
      monotonic: this.time,
      scheduler: this.time,
      readMode: 'lease',
      batchBytesMax: 1_000,
      rewriteBytes: 0,
      applyLimits: APPLY_LIMITS,
      newestEvaluation: EVALUATION_VERSION,
      conditions: this.conditions,
      logTruncator: { durablyApplied: () => undefined },
      transferLog: { admits: () => true },
      snapshots: { hasCatchUp: () => false, progressOf: () => undefined, refusalOf: () => '' },
      watched: new WatchedShards(pools),
      pools,
      exportSearches: new ExportSearches(),
      openCounts: new OpenCounts(),
      transport: { sendStoredHeads: () => undefined },
      receivedHeads: new ReceivedHeadsBudget(),
      commitBacklog: new CommitBacklog(),
      headLoads: new HeadLoads(),
      intents: new IntentMemory(pools.intents, createLimits().intents, this.time, this.time),
      hotKeys: new HotKeys(),
      meters: new Meters(),
      wake: this.wake,
      emit: (event) => this.events.push(event),
      splitOff: () => false,
      fatal: this.fatal,
      ...overrides,
    }
    // The no-op entry of the leader's term.
    this.state.replica.apply(undefined, this.raft.term)
    this.raft.lastIndex = this.machine.appliedIndex
  }

  get machine(): ShardMachine {
    return this.state.machine
  }

  afterApply(): void {
    throw new Error('the entries of this replica never pause')
  }

  nodeOf(replica: ReplicaId): NodeId | undefined {
    return this.machine.descriptor.replicas.find((member) => member.replica === replica)?.node
  }
}

export type TestCall = Omit<CommandCall, 'onOutcome'> & {
  readonly onOutcome: sinon.SinonSpy<[CommandOutcome], unknown>
}

export type TestRead = Omit<ReadCall, 'onReadOutcome'> & {
  readonly onReadOutcome: sinon.SinonSpy<[ReadOutcome], unknown>
}

export function callOf(command: Command, overrides: Partial<CommandCall> = {}): TestCall {
  return {
    command,
    bytes: encodeCommand(command),
    mustLog: false,
    rangeEpoch: 1,
    mapVersion: undefined,
    deadlineMs: Infinity,
    ...overrides,
    onOutcome: sinon.fake<[CommandOutcome], unknown>(),
  }
}

/** By default a read of the newest version of `k`. */
export function readOf(read: Partial<Read> = {}, deadlineMs = Infinity): TestRead {
  const get = { kind: 'get', keyspace: KEYSPACE, keys: [keyOfText('k')], at: timestamp(0) }
  return {
    read: { ...get, ...read } as Read,
    rangeEpoch: 1,
    mapVersion: undefined,
    deadlineMs,
    onReadOutcome: sinon.fake<[ReadOutcome], unknown>(),
  }
}

/** A one-word summary of a call's only outcome; `open` until there is one. */
export function outcomeOf(call: TestCall | TestRead): string {
  const onOutcome = 'onOutcome' in call ? call.onOutcome : call.onReadOutcome
  if (!onOutcome.called) return 'open'
  sinon.assert.calledOnce(onOutcome)
  const [outcome] = onOutcome.firstCall.args
  if (outcome.kind === 'rejected') return outcome.code
  const { reply } = outcome
  return reply.kind === 'participant' ? reply.response.kind : reply.kind
}

/** A serving leader whose shard contains the key `k`. */
export class TestLeader extends TestReplicaContext {
  readonly leader: ShardLeader

  constructor(overrides: Overrides = {}) {
    super(overrides)
    this.leader = new ShardLeader(this)
    this.submit(write(operationId(1), put('k', 'first')))
    this.turn()
    this.commit()
  }

  submit(command: Command, overrides?: Partial<CommandCall>): TestCall {
    const call = callOf(command, overrides)
    this.leader.submit(call)
    return call
  }

  read(read?: Partial<Read>, deadlineMs?: number): TestRead {
    const call = readOf(read, deadlineMs)
    this.leader.read(call)
    return call
  }

  /** Simulates the end of an event loop turn. */
  turn(): void {
    this.leader.closeBatch()
  }

  /** Commits and applies all proposed entries, or only the first `count`. */
  commit(count = Infinity): void {
    const { entries } = this.raft
    for (const { index, term, data } of entries.splice(0, count)) {
      const { replica } = this.state
      const replies = replica.apply(data, term)
      assert.equal(this.machine.appliedIndex, index)
      this.leader.completeEntry(index, term, replies, replica.released)
      if (replica.child !== undefined) this.leader.onSplit()
      this.leader.applied(replica.released.length > 0)
    }
  }

  /**
   * Prepares a transaction that locks `k` in both keyspaces. Returns a function that commits it.
   */
  lock(): () => void {
    const id = operationId(100)
    const writes = [put('k', 'locked'), put('k', 'locked', { keyspace: ORDERED })]
    const call = this.submit(prepare(id, writes))
    this.turn()
    this.commit()
    const [outcome] = call.onOutcome.firstCall.args
    assert(outcome.kind === 'reply')
    const at = prepareTimestampOf(outcome.reply)
    return () => {
      this.submit(commit(id, at))
      this.turn()
      this.commit()
    }
  }

  /** Confirms the last ReadIndex round at the given log index. */
  confirmRound(index = this.machine.appliedIndex): void {
    this.leader.readsConfirmed([{ context: this.raft.rounds.at(-1)!, index }])
  }

  /** Makes this replica step down. */
  depose(): void {
    this.raft.isLeader = false
    this.leader.end()
  }
}
