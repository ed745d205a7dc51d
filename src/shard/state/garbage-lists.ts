/**
 * A time-ordered index of future garbage, for MVCC GC. Each write batch that supersedes a version,
 * or writes a tombstone or an expiring value, also writes a list of those rows. A sweep later reads
 * the lists in time order instead of scanning for garbage, which is scattered by key among many
 * live rows.
 *
 * A list is due when the GC point has reached all of its rows: a history row at the timestamp that
 * superseded its last version, a tombstone at its own timestamp, and an expiring value at its
 * expiry. A history row is listed once and is immutable, so it is deleted without being read. A
 * head may have been overwritten by then, so the sweep reads it first.
 *
 * Expiring values are bucketed by how distant their expiry is, so that many different expiries
 * produce few lists. A value with a distant expiry is listed for an earlier check and then listed
 * again. Otherwise an overwritten value would stay listed until an expiry that no longer matters.
 *
 * The lists are also the index of the change feed (reads/listed-keys.ts). A history entry reveals
 * that its key changed. A head that superseded nothing is listed too, as
 * `created`, so that every version has an entry in a list that is due at or above its timestamp.
 *
 * Lists are local to a replica, and their grouping depends on when it wrote its batches. Taken
 * together they cover the same rows on every replica.
 */
import { LazyMap } from '../../base/lazy-map.ts'
import { ByteReader, ByteWriter, MalformedBytes } from '../../base/bytes.ts'
import {
  timestamp,
  token,
  type Key,
  type KeyspaceId,
  type Timestamp,
  type Token,
} from '../../base/ids.ts'
import type { AnyVersion } from '../../versions/outline.ts'
import { rangeContains, type TokenRange } from '../descriptor.ts'
import type { HeadEntry } from './head-entry.ts'
import { readKey, readMember, readTimestamp } from '../rows/field-codecs.ts'

const LIST_FORMAT = 1
/** A list is closed once it has this many bytes. */
const LIST_BYTES = 16_384
/**
 * Age, in microseconds, at which an expiring value is first checked. It is checked again whenever
 * its age doubles.
 */
const FIRST_CHECK_MICROS = 3_600_000_000
/**
 * Check times are rounded up to a step: about 1/`STEPS` of the time remaining, and at least about
 * `STEP_MICROS_MIN`.
 */
const STEPS = 8
const STEP_MICROS_MIN = 1_000_000

/**
 * The index is the encoded value. A `pointer` is a history row whose large row is deleted with it.
 * Nothing is deleted for a `created` head.
 */
const KINDS = ['history', 'head', 'pointer', 'created'] as const
type Kind = (typeof KINDS)[number]
export type HistoryKind = Exclude<Kind, 'head' | 'created'>

export interface ListedRow {
  readonly kind: Kind
  readonly token: Token
  readonly key: Key
  /** Timestamp of the head, or of the oldest version in the history row. */
  readonly timestamp: Timestamp
}

export interface GarbageList {
  readonly keyspace: KeyspaceId
  readonly due: Timestamp
  readonly bytes: Buffer
}

/** @throws MalformedBytes if the bytes are not a garbage list */
export function decodeGarbageList(bytes: Buffer): ListedRow[] {
  const reader = readerOfRows(bytes)
  const rows: ListedRow[] = []
  while (!reader.done) {
    rows.push({
      kind: readMember(reader, KINDS, 'kind in a garbage list'),
      token: token(reader.u32be()),
      key: readKey(reader),
      timestamp: readTimestamp(reader),
    })
  }
  return rows
}

function readerOfRows(bytes: Buffer): ByteReader {
  const reader = new ByteReader(bytes)
  const format = reader.u8()
  if (format !== LIST_FORMAT) throw new MalformedBytes(`unknown garbage list format ${format}`)
  return reader
}

/** Whether the list schedules checks of heads. Such a list has no other kind of entry. */
export function listsHeads(bytes: Buffer): boolean {
  return bytes[0] === LIST_FORMAT && bytes[1] === KINDS.indexOf('head')
}

/**
 * The part of a list whose tokens are in `range`, encoded as a list; undefined if it is empty.
 * @throws MalformedBytes if the bytes are not a garbage list
 */
export function partOfGarbageList(bytes: Buffer, range: TokenRange): Buffer | undefined {
  const reader = readerOfRows(bytes)
  const writer = new ByteWriter(bytes.length).u8(LIST_FORMAT)
  // A split copies the lists of all retained history, so the rows are not decoded.
  while (!reader.done) {
    const start = reader.skip(1)
    const rowToken = token(reader.u32be())
    reader.skip(reader.varint())
    reader.varint()
    if (rangeContains(range, rowToken)) writer.raw(bytes.subarray(start, reader.offset))
  }
  return writer.size > 1 ? writer.finish() : undefined
}

/**
 * When to check a head next, after `after`. Undefined if the head stays until it is overwritten.
 */
export function dueOfHead(version: AnyVersion, after: Timestamp): Timestamp | undefined {
  const { expiry, value } = version
  // A value that expired before it was committed is equivalent to a tombstone.
  if (value === undefined || (expiry !== 0 && expiry <= version.timestamp)) return version.timestamp
  if (expiry === 0) return undefined
  const age = Math.max(after - version.timestamp, FIRST_CHECK_MICROS / 2)
  const target = Math.min(version.timestamp + 2 * age, expiry)
  const left = Math.max(target - after, STEPS * STEP_MICROS_MIN)
  const step = 2 ** Math.floor(Math.log2(left / STEPS))
  return timestamp(Math.min(Math.ceil(target / step) * step, Number.MAX_SAFE_INTEGER))
}

/** A list that is being written. */
class OpenList {
  readonly keyspace: KeyspaceId
  readonly writer = new ByteWriter(1024).u8(LIST_FORMAT)
  due: number

  constructor(keyspace: KeyspaceId, due: number) {
    this.keyspace = keyspace
    this.due = due
  }

  add(kind: Kind, rowToken: Token, key: Key, at: Timestamp): void {
    writeRow(this.writer, kind, rowToken, key, at)
  }

  get isFull(): boolean {
    return this.writer.size >= LIST_BYTES
  }
}

/** Collects the garbage lists of one write batch. */
export class ListWriter {
  /** Lists of superseded versions and created heads, by keyspace. */
  private readonly superseded = new LazyMap<KeyspaceId, OpenList>()
  /** Lists of heads to check, by keyspace and due time. */
  private readonly later = new LazyMap<string, OpenList>()
  private readonly full: OpenList[] = []
  /**
   * The list that received the last superseded version. Consecutive ones usually share a keyspace.
   */
  private current: OpenList | undefined

  get isEmpty(): boolean {
    return this.superseded.size + this.later.size + this.full.length === 0
  }

  /** The total size of the lists. */
  get bytes(): number {
    if (this.isEmpty) return 0
    const lists = [...this.full, ...this.superseded.values(), ...this.later.values()]
    return lists.reduce((sum, { writer }) => sum + writer.size, 0)
  }

  history(kind: HistoryKind, entry: HeadEntry, at: Timestamp, supersededAt: Timestamp): void {
    const list = this.listOf(entry.keyspace)
    if (supersededAt > list.due) list.due = supersededAt
    list.add(kind, entry.token, entry.key, at)
    if (list.isFull) this.close(list)
  }

  created(entry: HeadEntry, at: Timestamp): void {
    const list = this.listOf(entry.keyspace)
    if (at > list.due) list.due = at
    list.add('created', entry.token, entry.key, at)
    if (list.isFull) this.close(list)
  }

  head(entry: HeadEntry): void {
    const { keyspace, token: rowToken, key } = entry
    if (!entry.hasHead || entry.isSimple) return
    const version = entry.version!
    const due = dueOfHead(version, version.timestamp)
    if (due !== undefined) this.scheduleCheck(keyspace, rowToken, key, version.timestamp, due)
  }

  /**
   * Schedules a check of the key's head with timestamp `at` for when the GC point reaches `due`.
   */
  scheduleCheck(
    keyspace: KeyspaceId,
    rowToken: Token,
    key: Key,
    at: Timestamp,
    due: Timestamp,
  ): void {
    const name = due <= at ? `${keyspace}` : `${keyspace}/${due}`
    let list = this.later.get(name)
    if (list === undefined) this.later.set(name, (list = new OpenList(keyspace, due)))
    if (due > list.due) list.due = due
    list.add('head', rowToken, key, at)
    if (!list.isFull) return
    this.later.delete(name)
    this.full.push(list)
  }

  *lists(): Generator<GarbageList> {
    for (const list of this.full) yield finish(list)
    for (const list of this.superseded.values()) yield finish(list)
    for (const list of this.later.values()) yield finish(list)
  }

  private listOf(keyspace: KeyspaceId): OpenList {
    if (this.current?.keyspace === keyspace) return this.current
    let list = this.superseded.get(keyspace)
    if (list === undefined) this.superseded.set(keyspace, (list = new OpenList(keyspace, 0)))
    this.current = list
    return list
  }

  private close(list: OpenList): void {
    this.superseded.delete(list.keyspace)
    this.current = undefined
    this.full.push(list)
  }
}

function writeRow(writer: ByteWriter, kind: Kind, rowToken: Token, key: Key, at: Timestamp): void {
  writer.u8(KINDS.indexOf(kind)).u32be(rowToken).latin1(key).varint(at)
}

function finish({ keyspace, due, writer }: OpenList): GarbageList {
  return { keyspace, due: timestamp(due), bytes: writer.finish() }
}
