/**
 * Decodes the results of reads and writes. Everything is copied out of the frame, so results can be
 * retained.
 */
import { keyOfBytes, keyString } from '../../base/ids.ts'
import { RingKvError } from '../../base/errors.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import type { WriteOutcome } from '../../versions/version.ts'
import { isDocument, rootOf, type JsonData } from './documents.ts'
import {
  copyValue,
  decodeValue,
  isList,
  typedValue,
  type Scalar,
  type Value,
  type ValueType,
} from './values.ts'

/** A key's value and the metadata of its version. */
export interface Entry<V = Value> {
  /** The key's value. */
  readonly value: V
  /**
   * The opaque causal context of this version. Pass it as `context` to a later write of the same
   * key to detect writes in between. It may be persisted.
   */
  readonly context: Uint8Array
  /**
   * Write timestamp of the version, in microseconds since 1970. It increases with every write of
   * the key.
   */
  readonly timestamp: number
  /** The `actor` of the client that wrote the version; empty if it had none. */
  readonly author: string
  /** Expiry time, in microseconds since 1970; 0 means never. */
  readonly expiry: number
}

/** An entry with its key, as returned by scans. */
export interface KeyedEntry<V = Value> extends Entry<V> {
  /**
   * The key as text. Bytes that are not UTF-8 are escaped as `\xHH`; use `keyBytes` for such keys.
   */
  readonly key: string
  /** The exact bytes of the key. */
  readonly keyBytes: Uint8Array
}

/** The result of a write. */
export interface WriteResult<V = Value> {
  /**
   * `APPLIED`: written as requested. `MERGED`: combined with the stored value, see `value`. `WON`
   * or `LOST`: the `lww` policy decided for or against this write.
   */
  readonly outcome: WriteOutcome
  /**
   * Timestamp of the key's newest version after the write, in microseconds. It never decreases and
   * is unique per version of the key, so it can serve as a fencing token.
   */
  readonly timestamp: number
  /**
   * The value produced by an increment, a list edit, a patch or a merge, or the list of the
   * elements that a `pop` operation took. `undefined` for other writes, and if the request was
   * retried and the value is no longer stored.
   */
  readonly value: V | undefined
  /**
   * The context for a next write that is based on the value that this one sent. If something else
   * was stored (a merged value, `LOST`, any edit), or a retry no longer finds the version, that
   * write fails with `CONFLICT`: continue from `stored`, or read the key. It is absent
   * without the `read` permission.
   */
  readonly context?: Uint8Array
  /**
   * The key's new value after a merge, a patch, an increment or a list edit, with the context for a
   * next write that is based on it. Absent if `value` or `context` is.
   */
  readonly stored?: { readonly value: V; readonly context: Uint8Array }
}

export type WireRow = wire.Row.$Properties
export type WireWritten = wire.WriteResponse.$Properties

const OUTCOMES: readonly WriteOutcome[] = ['APPLIED', 'APPLIED', 'MERGED', 'WON', 'LOST']

/** `undefined` for a key without a value. */
export function decodeRow(row: WireRow | null | undefined): Entry | undefined {
  const value = decodeValue(row?.value)
  if (row === null || row === undefined || value === undefined) return undefined
  return {
    value,
    context: new Uint8Array(row.context ?? []),
    timestamp: row.timestamp ?? 0,
    author: row.author ?? '',
    expiry: row.expiry ?? 0,
  }
}

export function copyEntry(entry: Entry): Entry {
  return { ...entry, value: copyValue(entry.value), context: entry.context.slice() }
}

/** The `keyBytes` of rows that were read without values. A spread copy of a row shares them. */
const keysWithoutValues = new WeakSet<Uint8Array>()

/** Decodes a scan row. A row without a value (keys only) gets an empty string. */
export function decodeKeyedRow(row: WireRow): KeyedEntry {
  const key = row.key ?? new Uint8Array()
  const keyBytes = new Uint8Array(key)
  const value = decodeValue(row.value)
  if (value === undefined) keysWithoutValues.add(keyBytes)
  return {
    key: keyString(keyOfBytes(key)),
    keyBytes,
    value: value ?? '',
    context: new Uint8Array(row.context ?? []),
    timestamp: row.timestamp ?? 0,
    author: row.author ?? '',
    expiry: row.expiry ?? 0,
  }
}

/** The row as a read with `keysOnly` returns it. */
export function withoutValue(row: KeyedEntry): KeyedEntry {
  const keyBytes = row.keyBytes.slice()
  keysWithoutValues.add(keyBytes)
  return { ...row, keyBytes, value: '' }
}

/** Whether `value` is the empty string that stands for a value that was not read. */
export function isPlaceholder(keyBytes: Uint8Array, value: unknown): boolean {
  return value === '' && keysWithoutValues.has(keyBytes)
}

export function decodeWritten(written: WireWritten): WriteResult {
  const outcome = decodeOutcome(written.outcome)
  const timestamp = written.timestamp ?? 0
  const value = decodeValue(written.value)
  if (!written.context?.length) return { outcome, timestamp, value }
  const context = new Uint8Array(written.context)
  if (value === undefined || !written.valueContext?.length)
    return { outcome, timestamp, value, context }
  const ofValue = new Uint8Array(written.valueContext)
  return { outcome, timestamp, value, context, stored: { value, context: ofValue } }
}

export function decodeOutcome(outcome: wire.WriteOutcome | null | undefined): WriteOutcome {
  return OUTCOMES[outcome ?? 0] ?? 'APPLIED'
}

/** The value as int; throws `TYPE_MISMATCH` for another type. */
export function expectInt(key: string, value: Value): bigint {
  return typeof value === 'bigint' ? value : mismatch(key, value, 'int')
}

/** The value as text; throws `TYPE_MISMATCH` for another type. */
export function expectString(key: string, value: Value): string {
  return typeof value === 'string' ? value : mismatch(key, value, 'string')
}

/** The value as list; throws `TYPE_MISMATCH` for another type. */
export function expectList(key: string, value: Value): readonly Scalar[] {
  return isList(value) ? value : mismatch(key, value, 'list')
}

/** The root of a document; throws `TYPE_MISMATCH` for another type. */
export function expectJson(key: string, value: Value): JsonData {
  return isDocument(value) ? rootOf(value) : mismatch(key, value, 'json')
}

function mismatch(key: string, value: Value, wanted: ValueType | 'json'): never {
  throw new RingKvError(
    'TYPE_MISMATCH',
    `the key "${key}" holds a value of type ${typedValue(value).type}, not ${wanted}`,
  )
}
