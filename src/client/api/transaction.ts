/**
 * An interactive transaction (docs/design/05-transactions.md "Interactive transactions live in the
 * client"): reads are served as of one timestamp T with the transaction's own writes on top; writes
 * are kept here until commit, which sends what was read (to be validated) and what is to be written
 * in one message. The server keeps nothing in between, so a transaction that is dropped leaves
 * nothing behind.
 */
import { RingKvError } from '../../base/errors.ts'
import { keyBytes, keyOfBytes, keyString, keyText, type Key } from '../../base/ids.ts'
import { partitionOf, type PartitionRule } from '../../base/token.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import type { ClientCore } from './core.ts'
import {
  decodeKeyedRow,
  decodeRow,
  expectInt,
  expectList,
  expectString,
  type Entry,
  type KeyedEntry,
} from '../wire/entries.ts'
import { boundsOf, shownKeyspace, toKey, type KeyInput, type KeyRange } from '../wire/keys.ts'
import { KnownKeys, RANGE_KEYS } from './known-keys.ts'
import { encodeOperation, type WriteOperation } from './operations.ts'
import { invalid, type CallOptions, type OverwriteOptions, type PutOptions } from './options.ts'
import { isBlind, valueAfter } from './overlay.ts'
import { decodePartitionRule } from '../dispatch/routes.ts'
import type { WireRequest, WireResponse } from '../dispatch/session.ts'
import type { Scalar, ScalarInput, ValueInput } from '../wire/values.ts'

/** Rows that one scan inside a transaction may see (docs/design/05-transactions.md). */
const SCAN_ROWS_MAX = 1000
const READ_KEYS = new KnownKeys<KeyspaceOption>('a read in a transaction', { keyspace: 1 })
const SCAN_KEYS = new KnownKeys<TransactionScan>('a scan in a transaction', {
  ...RANGE_KEYS,
  keyspace: 1,
  partitionOf: 1,
})
const STEP_KEYS = new KnownKeys<KeyspaceOption>('a step of a transaction', { keyspace: 1 })
const NO_BYTES = new Uint8Array(0)
const NO_RULE =
  'the node that answered does not say how the keyspace is partitioned, so a scan cannot show own writes: use a newer server'

interface KeyspaceOption {
  /** Default that of `connect`. */
  readonly keyspace?: string
}

/** Which keys of one partition to scan. */
export interface TransactionScan extends KeyspaceOption, KeyRange {
  /** Any key of the partition. */
  readonly partitionOf: KeyInput
}

interface PointRead {
  /** Version timestamp; 0 = the key has no version. */
  readonly timestamp: number
  readonly entry: Entry | undefined
}

interface BufferedWrites {
  readonly keyspace: string
  readonly key: Key
  readonly operations: WriteOperation[]
}

export class Transaction {
  private readonly core: ClientCore
  private readonly deadlineMs: number
  private readonly signal: AbortSignal | undefined
  private begun: Promise<number> | undefined
  /** A read has been answered: a busy node has let this attempt in. */
  private hasRead = false
  private ended = false
  private readonly points = new Map<
    string,
    { keyspace: string; key: Key; read: Promise<PointRead> }
  >()
  private readonly readKeys: wire.ReadKey.$Properties[] = []
  private readonly readRanges: wire.ReadRange.$Properties[] = []
  private readonly buffered = new Map<string, BufferedWrites>()
  private readonly operations: WriteOperation[] = []
  /** Which keyspaces the names have meant so far, by their ids. */
  private readonly keyspaceIds = new Map<string, number>()

  /** @internal Made by `RingKv.transact`. */
  constructor(core: ClientCore, deadlineMs: number, signal: AbortSignal | undefined) {
    this.core = core
    this.deadlineMs = deadlineMs
    this.signal = signal
  }

  // ---- reads ------------------------------------------------------------------------------------

  /**
   * The key's value as of the transaction's time, own writes included; `undefined` if it has none.
   * An entry written by this transaction itself has timestamp 0 and an empty context.
   */
  async get(keyInput: KeyInput, options: KeyspaceOption = {}): Promise<Entry | undefined> {
    this.assertOpen()
    READ_KEYS.require(withoutCallOptions(options))
    const key = toKey(keyInput)
    const keyspace = this.core.keyspaceOf(options)
    const own = this.buffered.get(pointId(keyspace, key))
    const from = own === undefined ? -1 : own.operations.findLastIndex(isBlind)
    if (own !== undefined && from >= 0) return overlay(key, undefined, own.operations.slice(from))
    const { entry } = await this.readPoint(keyspace, key)
    // Looked up again: the program may have written while the read was under way.
    const now = this.buffered.get(pointId(keyspace, key))
    return now === undefined ? entry : overlay(key, entry, now.operations)
  }

  /** As `get`, for an int; `undefined` if there is none, `TYPE_MISMATCH` for another type. */
  async getInt(key: KeyInput, options: KeyspaceOption = {}): Promise<bigint | undefined> {
    const entry = await this.get(key, options)
    return entry && expectInt(keyText(toKey(key)), entry.value)
  }

  /** As `get`, for text; `undefined` if there is none, `TYPE_MISMATCH` for another type. */
  async getString(key: KeyInput, options: KeyspaceOption = {}): Promise<string | undefined> {
    const entry = await this.get(key, options)
    return entry && expectString(keyText(toKey(key)), entry.value)
  }

  /** As `get`, for a list; `undefined` if there is none, `TYPE_MISMATCH` for another type. */
  async getList(
    key: KeyInput,
    options: KeyspaceOption = {},
  ): Promise<readonly Scalar[] | undefined> {
    const entry = await this.get(key, options)
    return entry && expectList(keyText(toKey(key)), entry.value)
  }

  /** As `get` for several keys at once; one result per key, in the order given. */
  getMany(keys: readonly KeyInput[], options: KeyspaceOption = {}): Promise<(Entry | undefined)[]> {
    return Promise.all(keys.map((key) => this.get(key, options)))
  }

  /**
   * The rows of one partition in key order, own writes included. The commit checks that no row in
   * the range was added, changed or removed meanwhile. At most 1 000 rows (`TXN_TOO_LARGE`).
   */
  async scan(options: TransactionScan): Promise<KeyedEntry[]> {
    this.assertOpen()
    SCAN_KEYS.require(withoutCallOptions(options))
    const keyspace = this.core.keyspaceOf(options)
    const partitionKey = toKey(options.partitionOf, 'partitionOf')
    const { start, end } = boundsOf(options)
    const { rows, rule } = await this.scanRange(keyspace, partitionKey, start, end)
    return this.overlayRows(rows, rule, keyspace, partitionKey, start, end)
  }

  // ---- writes: kept here until commit -----------------------------------------------------------

  /** Sets the key's value. Throws at once if an argument is wrong. */
  put(
    key: KeyInput,
    value: ValueInput,
    options: Omit<PutOptions, 'timeoutMs' | 'signal'> = {},
  ): void {
    this.write({ ...options, op: 'put', key, value })
  }

  /** Removes the key's value. */
  delete(key: KeyInput, options: Omit<OverwriteOptions, 'timeoutMs' | 'signal'> = {}): void {
    this.write({ ...options, op: 'delete', key })
  }

  /** Adds to the key's int, from 0 if there is none. */
  increment(key: KeyInput, by: bigint | number = 1n, options: KeyspaceOption = {}): void {
    this.write({ ...options, op: 'increment', key, by })
  }

  /** Adds elements at the end of the key's list. */
  listAppend(key: KeyInput, elements: readonly ScalarInput[], options: KeyspaceOption = {}): void {
    this.write({ ...options, op: 'append', key, elements })
  }

  /** Adds elements at the front of the key's list, in the order given. */
  listPrepend(key: KeyInput, elements: readonly ScalarInput[], options: KeyspaceOption = {}): void {
    this.write({ ...options, op: 'prepend', key, elements })
  }

  /** Removes every element equal to one of those given. */
  listRemove(key: KeyInput, elements: readonly ScalarInput[], options: KeyspaceOption = {}): void {
    this.write({ ...options, op: 'remove', key, elements })
  }

  // ---- for the runner ---------------------------------------------------------------------------

  /** @internal No use of the transaction is allowed from here on. */
  end(): void {
    this.ended = true
  }

  /** @internal The request that commits. Without writes it only validates the reads. */
  commitRequest(withWrites: boolean): wire.CommitRequest.$Properties {
    const { defaults, dispatcher } = this.core
    const writes = withWrites
      ? this.operations.map((op) => encodeOperation(op, defaults.keyspace, dispatcher.clusterClock))
      : []
    return { reads: [...this.readKeys], ranges: [...this.readRanges], writes }
  }

  // ---- details ----------------------------------------------------------------------------------

  private write(given: WriteOperation): void {
    this.assertOpen()
    const operation = withoutCallOptions(given)
    const { defaults, dispatcher } = this.core
    // Encoding checks the arguments; commit encodes again.
    encodeOperation(operation, defaults.keyspace, dispatcher.clusterClock)
    const key = toKey(operation.key)
    const keyspace = this.core.keyspaceOf(operation)
    this.operations.push(operation)
    const id = pointId(keyspace, key)
    const own = this.buffered.get(id)
    if (own === undefined) this.buffered.set(id, { keyspace, key, operations: [operation] })
    else own.operations.push(operation)
  }

  private assertOpen(): void {
    if (this.ended) throw invalid('this transaction has ended; use it only inside its closure')
  }

  private begin(): Promise<number> {
    this.begun ??= this.core.invoke(
      { kind: 'read', request: { begin: { floor: this.core.dispatcher.newestTimestamp } } },
      this.deadlineMs,
      this.signal,
      (response) => response.begin?.timestamp ?? 0,
    )
    return this.begun
  }

  private readPoint(keyspace: string, key: Key): Promise<PointRead> {
    const id = pointId(keyspace, key)
    const known = this.points.get(id)
    if (known !== undefined) return known.read
    const read = this.fetchPoint(keyspace, key)
    this.points.set(id, { keyspace, key, read })
    return read
  }

  /** A read as of this transaction's time. */
  private async read<Result>(
    request: WireRequest,
    keyspace: string,
    key: Key,
    decode: (response: WireResponse) => Result,
  ): Promise<Result> {
    const invocation = { kind: 'read', request, keyspace, key, completes: this.hasRead } as const
    try {
      const result = await this.core.invoke(invocation, this.deadlineMs, this.signal, decode)
      this.hasRead = true
      return result
    } catch (error) {
      if (!(error instanceof RingKvError) || error.code !== 'SNAPSHOT_TOO_OLD') throw error
      // The key can be read at a later time, so the transaction runs again.
      const message = `the transaction took longer than history is kept: ${error.message}`
      throw new RingKvError('RETRY', message)
    }
  }

  private async fetchPoint(keyspace: string, key: Key): Promise<PointRead> {
    const at = await this.begin()
    const bytes = keyBytes(key)
    const request = { get: { keyspace, key: bytes, at } }
    return this.read(request, keyspace, key, ({ get }) => {
      const timestamp = get?.row?.timestamp ?? 0
      const keyspaceId = this.sameKeyspace(keyspace, get?.keyspaceId)
      this.readKeys.push({ keyspace, key: bytes, timestamp, readAt: at, keyspaceId })
      return { timestamp, entry: decodeRow(get?.row) }
    })
  }

  private async scanRange(
    keyspace: string,
    partitionKey: Key,
    start: Key,
    end: Key,
  ): Promise<{ readonly rows: KeyedEntry[]; readonly rule: PartitionRule | undefined }> {
    const at = await this.begin()
    const bounds = {
      keyspace,
      partitionOf: keyBytes(partitionKey),
      start: keyBytes(start),
      end: keyBytes(end),
    }
    const found: KeyedEntry[] = []
    let cursor: Uint8Array = NO_BYTES
    let rule: PartitionRule | undefined
    let keyspaceId = 0
    do {
      const request = { scan: { ...bounds, at, cursor, limit: SCAN_ROWS_MAX } }
      cursor = await this.read(request, keyspace, partitionKey, ({ scan }) => {
        keyspaceId = this.sameKeyspace(keyspace, scan?.keyspaceId)
        if (scan?.partition) rule = decodePartitionRule(scan.partition)
        for (const row of scan?.rows ?? []) found.push(decodeKeyedRow(row))
        return new Uint8Array(scan?.cursor ?? NO_BYTES)
      })
      if (found.length > SCAN_ROWS_MAX || (found.length === SCAN_ROWS_MAX && cursor.length > 0)) {
        throw new RingKvError(
          'TXN_TOO_LARGE',
          `a scan inside a transaction may see at most ${SCAN_ROWS_MAX} rows; narrow its range`,
        )
      }
    } while (cursor.length > 0)
    const rows = found.map(({ keyBytes: key, timestamp }) => ({ key, timestamp }))
    this.readRanges.push({ ...bounds, rows, readAt: at, keyspaceId })
    return { rows: found, rule }
  }

  /**
   * All reads by one name must be of one keyspace, which may be dropped and made again meanwhile.
   */
  private sameKeyspace(keyspace: string, id: number | null | undefined): number {
    const found = id ?? 0
    const known = this.keyspaceIds.get(keyspace)
    if (known === undefined) this.keyspaceIds.set(keyspace, found)
    else if (known !== found) {
      const name = shownKeyspace(keyspace)
      const message = `the keyspace "${name}" was dropped and made again while the transaction ran`
      throw new RingKvError('RETRY', message)
    }
    return found
  }

  /**
   * Puts own writes on top of the rows. The partition is judged by the rule that came with the
   * rows: the client's own copy of the rule may be outdated.
   */
  private async overlayRows(
    rows: readonly KeyedEntry[],
    rule: PartitionRule | undefined,
    keyspace: string,
    partitionKey: Key,
    start: Key,
    end: Key,
  ): Promise<KeyedEntry[]> {
    const byKey = new Map(rows.map((row) => [keyOfBytes(row.keyBytes), row]))
    for (const own of this.buffered.values()) {
      const { key } = own
      const inside = key >= start && (end === '' || key < end)
      if (own.keyspace !== keyspace || !inside) continue
      if (rule === undefined) throw new RingKvError('UNIMPLEMENTED', NO_RULE)
      if (partitionOf(key, rule) !== partitionOf(partitionKey, rule)) continue
      const entry = await this.get(keyBytes(key), { keyspace })
      if (entry === undefined) byKey.delete(key)
      else byKey.set(key, { ...entry, key: keyString(key), keyBytes: keyBytes(key) })
    }
    return [...byKey].sort(([left], [right]) => (left < right ? -1 : 1)).map(([, row]) => row)
  }
}

function pointId(keyspace: string, key: Key): string {
  return `${keyspace}\0${key}`
}

function overlay(
  key: Key,
  base: Entry | undefined,
  operations: readonly WriteOperation[],
): Entry | undefined {
  const value = valueAfter(keyText(key), base?.value, operations)
  if (value === undefined) return undefined
  return { value, context: NO_BYTES, timestamp: 0, author: '', expiry: 0 }
}

/**
 * Programs pass one options object to plain calls and to the steps of a transaction. Its timeout
 * and signal do not change what a step reads or writes, so they cause only a warning.
 */
function withoutCallOptions<Options extends object>(options: Options): Options {
  if (!('timeoutMs' in options || 'signal' in options)) return options
  const { timeoutMs, signal, ...rest } = options as CallOptions
  STEP_KEYS.warn({ timeoutMs, signal })
  return rest as Options
}
