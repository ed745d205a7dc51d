/**
 * A test replica: a shard machine on a synchronous engine of sorted rows. Fetches are served
 * immediately unless a test handles them itself, and the engine is written only when the test
 * flushes.
 */
import assert from 'node:assert/strict'
import {
  keyOfText,
  keyspaceId,
  nodeId,
  replicaId,
  segment,
  shardId,
  timestamp,
  token,
  TOKEN_END,
  type Key,
  type KeyspaceId,
  type OperationId,
  type Segment,
  type Timestamp,
} from '../../src/base/ids.ts'
import { NO_MEMBERS } from '../../src/raft/index.ts'
import { decodeBatch, encodeBatch, encodeCommand } from '../../src/shard/entries/command-codec.ts'
import {
  EVALUATION_VERSION,
  type Batch,
  type Command,
  type CommandOf,
  type KeyspaceRules,
  type Limits,
  type WriteOperation,
} from '../../src/shard/messages/command.ts'
import type { Descriptor } from '../../src/shard/descriptor.ts'
import type { ReleasedLocks } from '../../src/shard/evaluation/entry-context.ts'
import { HeadCacheBudget } from '../../src/shard/state/head-cache-budget.ts'
import { metaKey } from '../../src/shard/rows/keys.ts'
import {
  joined,
  lacksOutline,
  targetOf,
  type LargeFormat,
} from '../../src/shard/rows/large-rows.ts'
import { evaluateOlderWrite } from '../../src/migrations/older-writes.ts'
import { ShardMachine } from '../../src/shard/machine.ts'
import type { ConfirmResult } from '../../src/shard/reads/confirm.ts'
import type { PointsResult } from '../../src/shard/reads/reads.ts'
import type { CommandReply, ReadRow } from '../../src/shard/messages/request.ts'
import type { FetchRange, RowFetch } from '../../src/shard/reads/row-fetch.ts'
import type { EngineReads } from '../../src/shard/reads/page-rows.ts'
import type { ScanPage, ScanRead } from '../../src/shard/reads/scan.ts'
import { rowBytes, type NeedsValue, type Row, type ScanRange } from '../../src/storage/engine.ts'
import { WriteBatch } from '../../src/storage/write-batch.ts'
import {
  NO_PLAN,
  type Participant,
  type Plan,
  type RangeCheck,
  type ReadCheck,
} from '../../src/txn/types.ts'
import type { Version } from '../../src/versions/version.ts'
import type { Value } from '../../src/versions/value.ts'

export const KEYSPACE = keyspaceId(1)
export const SHARD = shardId(7)
/** The right-hand shard of its splits. */
export const CHILD = shardId(70)
export const SECOND = 1_000_000
/** The start time of the tests. */
export const T0 = 1_700_000_000 * SECOND

export const LIMITS: Limits = {
  keyBytes: 64,
  valueBytes: 4096,
  clockActors: 8,
  transactionOperations: 16,
  transactionBytes: 16_384,
  transactionParticipants: 4,
  clockMaxAheadMicros: 500_000,
}

export const RULES: KeyspaceRules = {
  id: KEYSPACE,
  partition: { kind: 'key' },
  policy: 'auto',
  retentionMicros: 3600 * SECOND,
  full: undefined,
}

/** A keyspace that is a single partition, for range scans. */
export const ORDERED = keyspaceId(2)
export const ORDERED_RULES: KeyspaceRules = { ...RULES, id: ORDERED, partition: { kind: 'all' } }

const ALL_RULES: ReadonlyMap<KeyspaceId, KeyspaceRules> = new Map([
  [KEYSPACE, RULES],
  [ORDERED, ORDERED_RULES],
])

export function descriptorOf(range = { start: 0, end: TOKEN_END }): Descriptor {
  return {
    shard: SHARD,
    range,
    epoch: { config: 1, range: 1 },
    replicas: [{ replica: replicaId(1), node: nodeId(1), role: 'voter' }],
    incarnation: 'first',
    nextReplica: replicaId(2),
    settled: true,
  }
}

export const CONF_STATE = { ...NO_MEMBERS, voters: [replicaId(1)] }

/** Large values from this size on, with their outlines in the head rows. */
export const outlined = (bytes: number): LargeFormat => ({ bytes, hasOutlines: true })
/** Large values from this size on, with bare pointers in the head rows. */
export const bare = (bytes: number): LargeFormat => ({ bytes, hasOutlines: false })

/** Sorted rows, with the reads that a fetch needs. */
export class SyncEngine {
  private rows = new Map<string, Buffer>()
  private sorted: string[] | undefined

  get(key: Buffer, needsValue?: NeedsValue): Buffer | undefined {
    const value = this.rows.get(key.toString('latin1'))
    const target = value && targetOf(key, value)
    if (target === undefined || needsValue?.(key, value!) === false) return value
    return joined(
      { key, value: value! },
      this.get(target.key) ?? assert.fail('a pointer without its row'),
    )
  }

  /** All rows as stored, with large-value pointers unresolved. */
  stored(): Row[] {
    return [...this.rows].map(([key, value]) => ({ key: Buffer.from(key, 'latin1'), value }))
  }

  read({ gte, lt, needsValue }: ScanRange, limit = Infinity): Row[] {
    this.sorted ??= [...this.rows.keys()].sort()
    const [from, to] = [gte.toString('latin1'), lt.toString('latin1')]
    const keys = this.sorted.filter((key) => key >= from && key < to).slice(0, limit)
    return keys
      .map((key) => Buffer.from(key, 'latin1'))
      .map((key) => ({ key, value: this.get(key, needsValue)! }))
  }

  /** Serves the reads of `reads`, with the page limits of a real engine. */
  run<Result>(reads: EngineReads<Result>): Result {
    let step = reads.next()
    while (step.done !== true) {
      const { value: request } = step
      const ranges =
        'length' in request
          ? request
          : request.keys.map((gte) => ({
              gte,
              lt: Buffer.concat([gte, Buffer.alloc(1)]),
              needsValue: request.needsValue,
            }))
      step = reads.next(ranges.map((range) => this.iterate(range)))
    }
    return step.value
  }

  iterate(range: ScanRange): Row[] {
    const rows = range.reverse === true ? this.read(range).reverse() : this.read(range, range.limit)
    const page: Row[] = []
    let bytes = 0
    for (const row of rows.slice(0, range.limit)) {
      page.push(row)
      bytes += rowBytes(row)
      if (bytes >= (range.maxBytes ?? Infinity)) break
    }
    return page
  }

  readAll(ranges: readonly FetchRange[]): Row[][] {
    return ranges.map((range) => this.read(range, range.limit))
  }

  write(batch: WriteBatch): void {
    batch.forEach({
      put: (key, value) => {
        this.rows.set(key.toString('latin1'), value)
      },
      delete: (key) => {
        this.rows.delete(key.toString('latin1'))
      },
      deleteRange: (start, end) => {
        const [from, to] = [start.toString('latin1'), end.toString('latin1')]
        for (const key of this.rows.keys()) if (key >= from && key < to) this.rows.delete(key)
      },
    })
    this.sorted = undefined
  }

  get size(): number {
    return this.rows.size
  }

  copy(): SyncEngine {
    const copy = new SyncEngine()
    copy.rows = new Map(this.rows)
    return copy
  }
}

export interface ReplicaOptions {
  readonly cacheBytes?: number
  readonly segment?: Segment
  readonly descriptor?: Descriptor
}

/** A version written by the store, with a string of `size` characters. */
export function version(at: number, size = 10): Version {
  return {
    timestamp: timestamp(at),
    clock: { actors: ['@x'], counters: [at], dropped: 0 },
    dot: { actor: '@x', counter: at },
    author: '',
    expiry: timestamp(0),
    value: text('v'.repeat(size)),
  }
}

export class TestReplica {
  machine: ShardMachine
  engine = new SyncEngine()
  budget: HeadCacheBudget
  released: readonly ReleasedLocks[] = []
  /** False on a follower. */
  needsReplies = true
  /** The right-hand shard, if the last entry was a split. */
  child: ShardMachine | undefined
  private sequence = 0

  constructor(options: ReplicaOptions = {}) {
    this.budget = new HeadCacheBudget(options.cacheBytes ?? 1 << 20)
    this.machine = ShardMachine.empty(
      {
        segment: options.segment ?? segment(3),
        descriptor: options.descriptor ?? descriptorOf(),
        confState: CONF_STATE,
        appliedIndex: 0,
        appliedTerm: 0,
      },
      this.budget,
      evaluateOlderWrite,
    )
    this.flush()
  }

  /** Applies an encoded log entry, serving its fetches from the engine. */
  apply(entry: Buffer | undefined, term = 1): readonly CommandReply[] {
    const index = this.machine.appliedIndex + 1
    const batch = entry && decodeBatch(entry)
    for (let tries = 0; tries < 4; tries++) {
      const result = this.machine.apply(index, term, batch, { needsReplies: this.needsReplies })
      if (result.kind === 'applied') {
        this.released = result.released
        this.child = result.child
        return result.replies
      }
      assert(result.kind === 'needs')
      this.fill(result.fetch)
    }
    assert.fail('apply asks for rows again and again')
  }

  fill(fetch: RowFetch): void {
    while (!fetch.filled) {
      const values = fetch.keys.map((key) =>
        this.engine.get(key, (_, stored) => fetch.needsValue(key, stored)),
      )
      fetch.fill(values, this.engine.readAll(fetch.ranges))
    }
  }

  stage(): WriteBatch {
    const batch = new WriteBatch()
    this.sequence += 1
    this.machine.stage(this.sequence, batch)
    return batch
  }

  written(batch: WriteBatch): void {
    this.engine.write(batch)
    this.machine.cleanUpTo(this.sequence)
  }

  flush(): void {
    this.written(this.stage())
  }

  /** The replica that a restart would load from the engine's current rows. */
  restarted(cacheBytes = 1 << 20): TestReplica {
    const replica = new TestReplica({ cacheBytes })
    replica.engine = this.engine.copy()
    replica.budget = new HeadCacheBudget(cacheBytes)
    const { shard, segment: own } = this.machine
    const tables = ShardMachine.loadBounds(shard, own).map((bounds) => replica.engine.read(bounds))
    replica.machine = ShardMachine.load(
      this.engine.get(metaKey(shard))!,
      tables,
      replica.budget,
      evaluateOlderWrite,
    )
    return replica
  }

  /**
   * The replica of the right-hand shard of the last split, on the same engine. By default both
   * halves are flushed in one batch.
   */
  childReplica(written = true): TestReplica {
    assert(this.child !== undefined, 'nothing was split off')
    const replica = new TestReplica()
    replica.engine = this.engine
    replica.budget = this.budget
    replica.machine = this.child
    replica.sequence = this.sequence + 1
    if (!written) return replica
    const batch = this.stage()
    replica.machine.stage(this.sequence, batch)
    this.written(batch)
    replica.machine.cleanUpTo(this.sequence)
    return replica
  }

  /** Sweeps up to `lists` garbage lists. Returns the number of rows deleted. */
  sweep(lists = Infinity): number {
    const { garbage } = this.machine
    this.flush()
    const before = this.engine.size
    for (let sweep = garbage.begin(); sweep !== undefined; sweep = garbage.begin()) {
      const rows = this.engine.read(sweep.bounds, lists)
      const end = rows.findIndex((row) => !garbage.take(sweep, row))
      if (end < 0 && rows.length < lists) garbage.takenAll(sweep)
      for (const key of garbage.requestHeads(sweep))
        garbage.fill(sweep, [this.engine.get(key, lacksOutline)])
      garbage.finish(sweep)
      this.flush()
      if (lists !== Infinity) break
    }
    return before - this.engine.size
  }

  newest(keys: readonly Key[], now: number, rules = RULES): PointsResult {
    const read = { kind: 'get', keyspace: rules.id, keys, at: timestamp(0) } as const
    return this.reading((fetch) => this.machine.getNewest(read, rules, timestamp(now), fetch))
  }

  at(keys: readonly Key[], at: number, rules = RULES): PointsResult {
    const read = { kind: 'get', keyspace: rules.id, keys, at: timestamp(at) } as const
    return this.reading((fetch) => this.machine.getAt(read, rules, fetch))
  }

  confirm(reads: readonly ReadCheck[], ranges: readonly RangeCheck[], now: number): ConfirmResult {
    return this.reading((fetch) =>
      this.machine.confirm(reads, ranges, ALL_RULES, timestamp(now), fetch),
    )
  }

  /** One page of a scan. */
  scan(read: ScanRead, at: number): ScanPage {
    const planned = this.machine.planScan(read, timestamp(at))
    assert(planned.kind === 'plan', `scan: ${planned.kind}`)
    return this.engine.run(planned.plan.page())
  }

  private reading<Result extends { readonly kind: string }>(
    ask: (fetch: RowFetch | undefined) => Result,
  ): Result {
    let result = ask(undefined)
    for (let tries = 0; result.kind === 'needs' && tries < 4; tries++) {
      const { fetch } = result as unknown as { fetch: RowFetch }
      this.fill(fetch)
      result = ask(fetch)
    }
    assert.notEqual(result.kind, 'needs')
    return result
  }
}

/** Builds entries as a leader does, with increasing timestamps, and applies them to one replica. */
export class TestShard {
  replica: TestReplica
  /** Lower bound on the next entry's write timestamp. */
  now = T0
  readonly entries: Buffer[] = []
  batchFields: Partial<Batch> = {}

  constructor(options: ReplicaOptions = {}) {
    this.replica = new TestReplica(options)
  }

  get machine(): ShardMachine {
    return this.replica.machine
  }

  entry(...commands: Command[]): Buffer {
    const { lastTimestamp, maxCommitTimestamp, descriptor } = this.machine
    this.now = Math.max(this.now, lastTimestamp + 1, maxCommitTimestamp + 1)
    for (const command of commands) {
      if (command.kind === 'commit') this.now = Math.max(this.now, command.at + 1)
    }
    const header = {
      writeTimestamp: timestamp(this.now),
      readBound: timestamp(this.now + 100_000),
      rangeEpoch: descriptor.epoch.range,
      evaluationVersion: EVALUATION_VERSION,
      limits: LIMITS,
      keyspaces: [RULES, ORDERED_RULES],
      ...this.batchFields,
    }
    this.now += commands.length
    const entry = encodeBatch(header, commands.map(encodeCommand))
    this.entries.push(entry)
    return entry
  }

  /** Applies the commands as one entry and returns their replies. */
  run(...commands: Command[]): readonly CommandReply[] {
    return this.replica.apply(this.entry(...commands))
  }

  one(command: Command): CommandReply {
    const [reply] = this.run(command)
    assert(reply !== undefined)
    return reply
  }

  /** Flushes everything and restarts the replica. */
  restart(): void {
    this.replica.flush()
    this.replica = this.replica.restarted()
  }

  /** Advances the GC point to the present. */
  collect(keyspace = KEYSPACE): void {
    this.one({ kind: 'collect', keyspace, point: timestamp(this.now) })
  }

  /** Advances shard time. */
  pass(micros: number): void {
    this.now += micros
    this.one({ kind: 'raise-read-bound' })
  }

  row(name: string, rules = RULES): ReadRow {
    const result = this.replica.newest([keyOfText(name)], this.now, rules)
    assert(result.kind === 'rows', `read of ${name}: ${result.kind}`)
    return result.rows[0]!
  }

  rowAt(name: string, at: number, rules = RULES): ReadRow {
    const result = this.replica.at([keyOfText(name)], at, rules)
    assert(result.kind === 'rows', `read of ${name} at ${at}: ${result.kind}`)
    return result.rows[0]!
  }

  /** The key's current value, as text. */
  value(name: string, rules = RULES): string | undefined {
    return plain(this.row(name, rules).value)
  }
}

/** A command that splits the shard at its current epoch. */
export function split(
  { descriptor }: ShardMachine,
  token: number,
  parts: Partial<Extract<Command, { kind: 'split' }>> = {},
): Command {
  const { epoch } = descriptor
  return { kind: 'split', child: CHILD, token, epoch, shares: [], ...parts }
}

export const text = (value: string): Value => ({ type: 'string', value })
export const int = (value: number): Value => ({ type: 'int', value: BigInt(value) })

/** A value as a short text. */
export function plain(value: Value | undefined): string | undefined {
  if (value === undefined) return undefined
  if (value.type === 'list') return `[${value.value.map(plain).join()}]`
  return value.type === 'bytes' ? Buffer.from(value.value).toString('hex') : String(value.value)
}

export function operationId(
  sequence: number,
  expiry = T0 + 60 * SECOND,
  client = 'c1',
): OperationId {
  return { client: client.padEnd(32, '0'), sequence, expiry: timestamp(expiry) }
}

type PutParts = Partial<Omit<Extract<WriteOperation, { op: 'put' }>, 'op' | 'key' | 'value'>>

export function put(name: string, value: Value | string, parts: PutParts = {}): WriteOperation {
  return {
    op: 'put',
    keyspace: KEYSPACE,
    key: keyOfText(name),
    value: typeof value === 'string' ? text(value) : value,
    expiry: timestamp(0),
    context: new Uint8Array(0),
    ownDots: [],
    policy: undefined,
    ifAbsent: false,
    ...parts,
  }
}

export function remove(name: string, keyspace = KEYSPACE): WriteOperation {
  return {
    op: 'delete',
    keyspace,
    key: keyOfText(name),
    context: new Uint8Array(0),
    ownDots: [],
    policy: undefined,
  }
}

export function increment(name: string, by = 1): WriteOperation {
  return { op: 'increment', keyspace: KEYSPACE, key: keyOfText(name), by: BigInt(by) }
}

export function write(id: OperationId, operation: WriteOperation, lowWater = 0): Command {
  return { kind: 'write', id, lowWater, author: 'ada', write: operation }
}

export const PARTICIPANTS: readonly Participant[] = [
  { shard: SHARD, token: 1 as Participant['token'] },
  { shard: shardId(8), token: 2 as Participant['token'] },
]

export interface PrepareParts {
  readonly reads?: readonly ReadCheck[]
  readonly ranges?: readonly RangeCheck[]
  readonly participants?: readonly Participant[]
  readonly age?: number
  readonly lowWater?: number
  readonly succeeded?: boolean
  readonly plan?: Plan
}

export function prepare(
  id: OperationId,
  writes: readonly WriteOperation[],
  parts: PrepareParts = {},
): Command {
  return {
    kind: 'prepare',
    id,
    lowWater: parts.lowWater ?? 0,
    author: 'ada',
    age: timestamp(parts.age ?? T0),
    succeeded: parts.succeeded ?? true,
    plan: parts.plan ?? NO_PLAN,
    participants: parts.participants ?? PARTICIPANTS,
    reads: parts.reads ?? [],
    ranges: parts.ranges ?? [],
    writes,
  }
}

/** A prepare that goes last. By default, the other votes are long past and never expire. */
export function lastStep(
  id: OperationId,
  writes: readonly WriteOperation[],
  parts: PrepareParts & Partial<CommandOf<'prepare'>['last']> = {},
): Command {
  const { after = timestamp(1), leastExpiry = timestamp(0), compares = [], abortRecord } = parts
  const last = { after, leastExpiry, compares, ...(abortRecord && { abortRecord }) }
  return { ...(prepare(id, writes, parts) as CommandOf<'prepare'>), last }
}

export function commit(id: OperationId, at: number): Command {
  return { kind: 'commit', id, at: timestamp(at) }
}

export function abort(id: OperationId, participants = PARTICIPANTS): Command {
  return { kind: 'abort', id, participants, abortRecord: { code: 'RETRY', message: 'lost' } }
}

export function resolve(
  id: OperationId,
  participants: readonly Participant[] = PARTICIPANTS,
  tokens: readonly number[] = [],
): Command {
  return { kind: 'resolve', id, participants, tokens: tokens.map(token) }
}

export function readCheck(name: string, at: number, readAt: number): ReadCheck {
  return {
    keyspace: KEYSPACE,
    key: keyOfText(name),
    timestamp: timestamp(at),
    readAt: timestamp(readAt),
  }
}

export function scanOf(parts: Partial<ScanRead> = {}): ScanRead {
  return {
    kind: 'scan',
    keyspace: ORDERED,
    token: undefined,
    start: '' as Key,
    end: '' as Key,
    after: undefined,
    at: timestamp(0),
    limit: 1000,
    maxBytes: 1 << 20,
    keysOnly: false,
    ...parts,
  }
}

/** The prepare timestamp of a yes vote. */
export function prepareTimestampOf(reply: CommandReply | undefined): Timestamp {
  assert(reply?.kind === 'participant' && reply.response.kind === 'prepared', kindOf(reply))
  return reply.response.prepareTimestamp
}

/** A reply in one word. */
export function kindOf(reply: CommandReply | undefined): string {
  if (reply === undefined) return 'nothing'
  if (reply.kind === 'participant') return reply.response.kind
  return reply.kind === 'rejected' ? reply.rejection.code : reply.kind
}
