/**
 * A shard's leader for tests: its real parts, state machine and engine, over a Raft core that does
 * what the test says. What the leader proposes is applied when the test calls `commit`.
 */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { HybridClock } from '../../../src/base/hybrid-clock.ts'
import {
  keyOfText,
  nodeId,
  timestamp,
  type NodeId,
  type ReplicaId,
  type ShardId,
  replicaId,
} from '../../../src/base/ids.ts'
import { NONE, type ConfChange, type ProgressView } from '../../../src/raft/index.ts'
import type {
  CommandCall,
  CommandOutcome,
  ReadCall,
  ReadOutcome,
} from '../../../src/server/calls/calls.ts'
import { CommitLine } from '../../../src/server/calls/commit-line.ts'
import type { Conditions } from '../../../src/server/replica/conditions.ts'
import type { ReplicaEnvironment } from '../../../src/server/replica/environment.ts'
import { ShardLeader } from '../../../src/server/replica/leader.ts'
import type { LeaderCore, LedReplica } from '../../../src/server/replica/led-replica.ts'
import type { ReplicaNews } from '../../../src/server/replica/news.ts'
import { WatchedShards } from '../../../src/server/replica/watched-shards.ts'
import type { ShardMachine } from '../../../src/shard/machine.ts'
import { decodeBatch, encodeCommand } from '../../../src/shard/entries/command-codec.ts'
import {
  EVALUATION_VERSION,
  type Batch,
  type Command,
} from '../../../src/shard/messages/command.ts'
import type { Read } from '../../../src/shard/messages/request.ts'
import { MemoryStore } from '../../../src/storage/memory/memory-engine.ts'
import { FakeTime } from '../../client/fake-time.ts'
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
  stampOf,
  TestShard,
  write,
} from '../../shard/replica.ts'

type Settings = Conditions['settings']

export const SETTINGS: Settings = {
  limits: LIMITS,
  evaluationVersion: EVALUATION_VERSION,
  keyspaces: new Map([
    [KEYSPACE, RULES],
    [ORDERED, ORDERED_RULES],
  ]),
  wasDropped: () => false,
}

/** Entries of newer rules can be looked at. */
const NEWEST_DECODED = 9

interface Proposed {
  readonly index: number
  readonly term: number
  readonly data: Buffer
  readonly batch: Batch
}

/** A Raft core in a term that it leads. */
export class TestCore implements LeaderCore {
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
  /** Whether its lease holds. */
  isLeased = true
  takesRounds = true
  /** Why the next proposals are not taken. */
  refusal: 'uncommitted-limit' | 'not-leader' | undefined
  /** Entries that are not committed. */
  readonly entries: Proposed[] = []
  /** All batches that were ever proposed. */
  readonly batches: Batch[] = []
  /** Contexts of the heartbeat rounds that were asked for. */
  readonly rounds: number[] = []

  hasLease(): boolean {
    return this.isLeased
  }

  readIndex(context: number): boolean {
    this.rounds.push(context)
    return this.takesRounds
  }

  proposeConfChange(change: ConfChange): ReturnType<LeaderCore['proposeConfChange']> {
    this.changes.push(change)
    return { index: ++this.lastIndex, term: this.term }
  }

  propose(data: Uint8Array): ReturnType<LeaderCore['propose']> {
    if (this.refusal !== undefined) return this.refusal
    const at = { index: ++this.lastIndex, term: this.term }
    const batch = decodeBatch(Buffer.from(data), NEWEST_DECODED)
    this.entries.push({ ...at, data: Buffer.from(data), batch })
    this.batches.push(batch)
    return at
  }
}

type Parts = Partial<Pick<ReplicaEnvironment, 'readMode' | 'batchBytesMax'>> & {
  readonly conditions?: Partial<Conditions>
}

/** A replica of `SHARD` on node 1. */
export class TestLedReplica implements LedReplica {
  readonly shard = SHARD
  readonly node = new TestCore()
  readonly state = new TestShard()
  readonly time = new FakeTime()
  readonly clock = new HybridClock(this.time)
  readonly engine = new MemoryStore().open()
  readonly conditions: { -readonly [Name in keyof Conditions]: Conditions[Name] }
  readonly environment: ReplicaEnvironment
  readonly told: ReplicaNews[] = []
  readonly wake = sinon.fake<[ShardId], unknown>()
  readonly fatal = sinon.fake<[unknown], unknown>()
  leaderNode: NodeId | undefined = nodeId(2)

  constructor({ conditions, ...parts }: Parts = {}) {
    this.conditions = {
      settings: SETTINGS,
      isTimeKnown: true,
      isTimeGuessed: false,
      outcomeBytesMax: 100_000,
      isAnyDiskShort: false,
      isDiskNearlyOut: false,
      isDiskShort: () => this.conditions.isAnyDiskShort,
      clockStepMs: () => -Infinity,
      isResuming: () => false,
      lives: () => false,
      mayLead: () => false,
      ...conditions,
    }
    this.environment = {
      self: nodeId(1),
      engine: this.engine,
      clock: this.clock,
      monotonic: this.time,
      readMode: 'lease',
      batchBytesMax: 1_000,
      newestEvaluation: EVALUATION_VERSION,
      conditions: this.conditions,
      keeper: { durablyApplied: () => undefined },
      watched: new WatchedShards(),
      commits: new CommitLine(),
      wake: this.wake,
      tell: (news) => this.told.push(news),
      splitOff: () => false,
      fatal: this.fatal,
      ...parts,
    }
    // The first entry of its term.
    this.state.replica.apply(undefined, this.node.term)
    this.node.lastIndex = this.machine.appliedIndex
  }

  get machine(): ShardMachine {
    return this.state.machine
  }

  nodeOf(replica: ReplicaId): NodeId | undefined {
    return this.machine.descriptor.replicas.find((member) => member.replica === replica)?.node
  }
}

export type TestCall = Omit<CommandCall, 'answered'> & {
  readonly answered: sinon.SinonSpy<[CommandOutcome], unknown>
}

export type TestRead = Omit<ReadCall, 'readAnswered'> & {
  readonly readAnswered: sinon.SinonSpy<[ReadOutcome], unknown>
}

export function callOf(command: Command, parts: Partial<CommandCall> = {}): TestCall {
  return {
    command,
    bytes: encodeCommand(command),
    log: false,
    rangeEpoch: 1,
    deadlineMs: Infinity,
    ...parts,
    answered: sinon.fake<[CommandOutcome], unknown>(),
  }
}

/** By default a read of the newest version of `k`. */
export function readOf(read: Partial<Read> = {}, deadlineMs = Infinity): TestRead {
  const get = { kind: 'get', keyspace: KEYSPACE, keys: [keyOfText('k')], at: timestamp(0) }
  return {
    read: { ...get, ...read } as Read,
    rangeEpoch: 1,
    deadlineMs,
    readAnswered: sinon.fake<[ReadOutcome], unknown>(),
  }
}

/** What the one answer to a call says, in one word; `open` before it has come. */
export function answerTo(call: TestCall | TestRead): string {
  const answered = 'answered' in call ? call.answered : call.readAnswered
  if (!answered.called) return 'open'
  sinon.assert.calledOnce(answered)
  const [outcome] = answered.firstCall.args
  if (outcome.kind === 'refused') return outcome.code
  const { reply } = outcome
  return reply.kind === 'participant' ? reply.answer.kind : reply.kind
}

/** A leader that serves. Its shard has the key `k`. */
export class TestLeader extends TestLedReplica {
  readonly leader: ShardLeader

  constructor(parts: Parts = {}) {
    super(parts)
    this.leader = new ShardLeader(this)
    this.submit(write(operationId(1), put('k', 'first')))
    this.turn()
    this.commit()
  }

  submit(command: Command, parts?: Partial<CommandCall>): TestCall {
    const call = callOf(command, parts)
    this.leader.submit(call)
    return call
  }

  read(read?: Partial<Read>, deadlineMs?: number): TestRead {
    const call = readOf(read, deadlineMs)
    this.leader.read(call)
    return call
  }

  /** The end of a turn of the event loop. */
  turn(): void {
    this.leader.closeBatch()
  }

  /** Commits and applies what was proposed, or only the first `count` entries of it. */
  commit(count = Infinity): void {
    const { entries } = this.node
    for (const { index, term, data } of entries.splice(0, count)) {
      const { replica } = this.state
      const replies = replica.apply(data, term)
      assert.equal(this.machine.appliedIndex, index)
      this.leader.answer(index, term, replies, replica.released)
      if (replica.child !== undefined) this.leader.wasSplit()
      this.leader.applied(replica.released.length > 0)
    }
  }

  /** Lets a transaction hold locks on `k`, in both keyspaces. Returns what commits it. */
  lock(): () => void {
    const id = operationId(100)
    const writes = [put('k', 'locked'), put('k', 'locked', { keyspace: ORDERED })]
    const call = this.submit(prepare(id, writes))
    this.turn()
    this.commit()
    const [outcome] = call.answered.firstCall.args
    assert(outcome.kind === 'reply')
    const at = stampOf(outcome.reply)
    return () => {
      this.submit(commit(id, at))
      this.turn()
      this.commit()
    }
  }

  /** The last heartbeat round is confirmed, as of an index of the log. */
  confirmRound(index = this.machine.appliedIndex): void {
    this.leader.readsConfirmed([{ context: this.node.rounds.at(-1)!, index }])
  }

  /** Another replica leads. */
  depose(): void {
    this.node.isLeader = false
    this.leader.end()
  }
}
