/**
 * Pops and partial reads of lists in an interactive transaction. They fetch only the elements that
 * they return, and add the key to the read set. A list that the transaction has already written is
 * read whole, because its buffered writes must be overlaid.
 */
import { hasCode } from '../../../base/errors.ts'
import { keyBytes, type Key } from '../../../base/ids.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { ListBounds } from '../../../versions/list-access.ts'
import { toKey, type KeyInput } from '../../wire/keys.ts'
import type { Scalar } from '../../wire/values.ts'
import { KnownKeys } from '../options/known-keys.ts'
import {
  LENGTH_ONLY,
  listBoundsOf,
  popOf,
  rangeRequest,
  type ListPositions,
  type PopEnd,
} from '../options/list-options.ts'
import type { ListPart } from '../writes/lists.ts'
import type { AnyWriteOperation } from '../writes/operations.ts'
import type { EditTry } from './key-edits.ts'
import type { KeyName } from './wanted-keys.ts'

interface InKeyspace {
  readonly keyspace?: string | undefined
}

const LENGTH_KEYS = new KnownKeys<InKeyspace>('a read in a transaction', { keyspace: 1 })
const RANGE_KEYS = new KnownKeys<InKeyspace & ListPositions>('a range read in a transaction', {
  keyspace: 1,
  start: 1,
  end: 1,
})
const POP_KEYS = new KnownKeys<InKeyspace & PopEnd>('a pop in a transaction', {
  keyspace: 1,
  from: 1,
})

/** What the list operations need from their transaction. */
export interface ListHost {
  keyspaceOf(options: InKeyspace): string
  /** The number of buffered writes of the key. */
  writesOf(keyspace: string, key: Key): number
  /** Reads at the transaction's snapshot, and adds the key to the read set. */
  readRange(keyspace: string, key: Key, range: wire.ListRangeRequest.$Properties): Promise<ListPart>
  /** Reads the whole list once, and applies the buffered writes to it. */
  readOverlaid(keyspace: string, key: Key, bounds: ListBounds): Promise<ListPart>
  edit<Result>(name: KeyName, tryOnce: EditTry<Result>): Promise<Result>
  write(operation: AnyWriteOperation): void
}

export async function lengthIn(
  host: ListHost,
  key: KeyInput,
  options: InKeyspace,
): Promise<number> {
  LENGTH_KEYS.require(options)
  return (await readPart(host, host.keyspaceOf(options), toKey(key), LENGTH_ONLY)).length
}

export async function rangeIn(
  host: ListHost,
  key: KeyInput,
  options: InKeyspace & ListPositions,
): Promise<readonly Scalar[]> {
  RANGE_KEYS.require(options)
  return (await readPart(host, host.keyspaceOf(options), toKey(key), options)).elements
}

export async function popIn(
  host: ListHost,
  keyInput: KeyInput,
  wanted: number,
  options: InKeyspace & PopEnd,
): Promise<Scalar[]> {
  POP_KEYS.require(options)
  const keyspace = host.keyspaceOf(options)
  const key = toKey(keyInput)
  const { back, count } = popOf(options, wanted)
  return host.edit({ keyspace, key }, async (isOvertaken) => {
    const { elements } = await readPart(
      host,
      keyspace,
      key,
      back ? { start: -count } : { end: count },
    )
    if (isOvertaken()) return undefined
    const from = back ? 'back' : 'front'
    if (elements.length > 0) host.write({ op: 'pop', keyspace, key: keyBytes(key), from, count })
    return { result: back ? elements.toReversed() : [...elements] }
  })
}

async function readPart(
  host: ListHost,
  keyspace: string,
  key: Key,
  positions: ListPositions,
): Promise<ListPart> {
  const bounds = listBoundsOf(positions)
  if (host.writesOf(keyspace, key) === 0) {
    try {
      const part = await host.readRange(keyspace, key, rangeRequest(keyspace, key, positions))
      if (host.writesOf(keyspace, key) === 0) return part
    } catch (error) {
      // The whole read fails in the same way, but also adds the key to the read set.
      if (!hasCode(error, 'TYPE_MISMATCH')) throw error
    }
  }
  return host.readOverlaid(keyspace, key, bounds)
}
