/** The rows of a block, and their encoding in the file. It never outlives the process. */
import { ByteWriter, MalformedBytes } from '../../../base/bytes.ts'
import type { Key, KeyspaceId, Segment, Timestamp, Token } from '../../../base/ids.ts'
import type { ListedRow } from '../../../shard/reads/page-rows.ts'
import { decodeIndexRow } from '../../../shard/rows/index-rows.ts'
import type { Row } from '../../../storage/engine.ts'
import { hashOfKey } from './write-marks.ts'

export interface BlockRow extends ListedRow {
  /** The row's engine key, with one character for each byte. */
  readonly name: string
  /** See `WriteMarks`. */
  readonly hash: number
  head: string | undefined
}

const writer = new ByteWriter()

export function nameOf(engineKey: Buffer): string {
  return engineKey.toString('latin1')
}

export function engineKeyOf(name: string): Buffer {
  return Buffer.from(name, 'latin1')
}

export function blockRowOf(stored: Row): BlockRow {
  const { segment, keyspace, token, key, fields, expiry } = decodeIndexRow(stored)
  const [name, hash] = [nameOf(stored.key), hashOfKey(keyspace, key)]
  const [head, fetched] = [undefined, undefined]
  return { segment, keyspace, token, key, fields, expiry, name, hash, head, fetched }
}

/** Appends rows from index `from` on, until one limit is reached. */
export function encodeBlock(
  rows: readonly BlockRow[],
  from: number,
  limits: { readonly rows: number; readonly bytes: number },
): { readonly bytes: Buffer; readonly count: number } {
  writer.reset()
  const end = Math.min(rows.length, from + limits.rows)
  let at = from
  for (; at < end && writer.size < limits.bytes; at++) {
    const { segment, token, key, fields, expiry, name, hash, head = '' } = rows[at]!
    writer.u32be(segment).u32be(token).u32be(hash).u64be(expiry)
    for (const text of [key, fields, name, head]) writer.u32be(text.length).rawLatin1(text)
  }
  // A block without rows still needs a place of its own in the file.
  return { bytes: writer.u8(0).finish(), count: at - from }
}

/** @param isCurrent whether the head with this hash is unchanged; the others are left out */
export function decodeBlock(
  bytes: Buffer,
  keyspace: KeyspaceId,
  isCurrent: (hash: number) => boolean,
): BlockRow[] {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  // Slices of one string cost far less than a native call for each.
  const all = bytes.toString('latin1')
  let at = 0
  const u32 = (): number => {
    if (at + 4 > bytes.length) throw new MalformedBytes('a block of the scan cache is truncated')
    return view.getUint32((at += 4) - 4)
  }
  const text = (length = u32()): string => all.slice(at, (at += length))
  const rows: BlockRow[] = []
  while (at < bytes.length - 1) {
    const segment = u32() as Segment
    const token = u32() as Token
    const hash = u32()
    const expiry = (u32() * 2 ** 32 + u32()) as Timestamp
    const key = text() as Key
    const fields = text()
    const name = text()
    const stored = text()
    const head = stored !== '' && isCurrent(hash) ? stored : undefined
    rows.push({
      segment,
      keyspace,
      token,
      key,
      fields,
      expiry,
      name,
      hash,
      head,
      fetched: undefined,
    })
  }
  return rows
}
