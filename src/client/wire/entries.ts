/**
 * Decodes the results of reads and writes. Everything is copied out of the frame, so results can be
 * retained.
 */
import { keyOfBytes, keyString } from '../../base/ids.ts'
import { RingKvError } from '../../base/errors.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import type { WriteOutcome } from '../../versions/version.ts'
import {
  decodeValue,
  isList,
  typedValue,
  type Scalar,
  type Value,
  type ValueType,
} from './values.ts'

/** A key's value and the metadata of its version. */
export interface Entry {
  /** The key's value. */
  readonly value: Value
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
export interface KeyedEntry extends Entry {
  /**
   * The key as text. Bytes that are not UTF-8 are escaped as `\xHH`; use `keyBytes` for such keys.
   */
  readonly key: string
  /** The exact bytes of the key. */
  readonly keyBytes: Uint8Array
}

/** The result of a write. */
export interface WriteResult {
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
   * The value produced by an increment, a list edit or a merge, or the list of the elements that a
   * `pop` operation took. `undefined` for other writes, and if the request was retried and the
   * value is no longer stored.
   */
  readonly value: Value | undefined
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

/** Decodes a scan row. A row without a value (keys only) gets an empty string. */
export function decodeKeyedRow(row: WireRow): KeyedEntry {
  const key = row.key ?? new Uint8Array()
  return {
    key: keyString(keyOfBytes(key)),
    keyBytes: new Uint8Array(key),
    value: decodeValue(row.value) ?? '',
    context: new Uint8Array(row.context ?? []),
    timestamp: row.timestamp ?? 0,
    author: row.author ?? '',
    expiry: row.expiry ?? 0,
  }
}

export function decodeWritten(written: WireWritten): WriteResult {
  return {
    outcome: decodeOutcome(written.outcome),
    timestamp: written.timestamp ?? 0,
    value: decodeValue(written.value),
  }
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

function mismatch(key: string, value: Value, wanted: ValueType): never {
  throw new RingKvError(
    'TYPE_MISMATCH',
    `the key "${key}" holds a value of type ${typedValue(value).type}, not ${wanted}`,
  )
}
