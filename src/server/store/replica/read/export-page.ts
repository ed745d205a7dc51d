/**
 * Reads one page of an export from a replica: the keys that are live at a timestamp, or every
 * version in an interval. The state as of that timestamp must be immutable (shard-read.ts).
 */
import { ByteWriter } from '../../../../base/bytes.ts'
import { keyText, type Key } from '../../../../base/ids.ts'
import { truncated } from '../../../../base/text.ts'
import type { TokenRange } from '../../../../shard/descriptor.ts'
import type { ShardMachine } from '../../../../shard/machine.ts'
import type { ExportPosition, ExportRead } from '../../../../shard/messages/request.ts'
import { SnapshotPlan } from '../../../../shard/reads/export.ts'
import { reachedEnd, type EngineReader } from '../../../../storage/engine.ts'
import { BLOCK_BYTES_MAX, RowCursor, writeRow } from '../../../../versions/row-block.ts'
import {
  rejected,
  snapshotTooOld,
  type CallRejection,
  type ReadOutcome,
} from '../../../common/calls/calls.ts'
import { readChangePage } from './changes-page.ts'
import type { ReplicaEnvironment } from '../environment.ts'

type NodeParts = Pick<ReplicaEnvironment, 'engine' | 'exportSearches'>

interface Page {
  readonly block: Buffer
  /** Undefined = the page reaches the end of the range. */
  readonly next: ExportPosition | undefined
}

/** Number of history lookups in flight. It is small because each may return a large value. */
const LOOKUPS_AT_ONCE = 8
/** Maximum length of a key in an error message. */
const KEY_CHARS_MAX = 100
const NO_KEY = '' as Key

/** Whether a transaction that is still prepared may commit a version that the export needs. */
export function isExportLocked(machine: ShardMachine, read: ExportRead): boolean {
  const isInside = ({ token }: { token: number }): boolean =>
    token >= read.from.token && token < read.end
  return machine.locks.exclusiveInside(read.keyspace, isInside, read.at) !== undefined
}

/** Plans the page and takes its engine snapshot in the caller's event-loop turn. */
export async function exportPage(
  machine: ShardMachine,
  node: NodeParts,
  read: ExportRead,
): Promise<ReadOutcome> {
  const range = { start: read.from.token, end: Math.min(read.end, machine.descriptor.range.end) }
  const readPage = read.after === 0 ? snapshotPage : changesPage
  const page = rejectionOf(machine, read) ?? (await readPage(machine, node, read, range))
  if ('code' in page) return page
  const tooLarge = oversizedRow(page.block)
  if (tooLarge !== undefined) return tooLarge
  const next = page.next ?? { token: range.end, key: NO_KEY, since: undefined }
  return { kind: 'read', reply: { kind: 'export', block: page.block, next, readAt: read.at } }
}

function rejectionOf(machine: ShardMachine, read: ExportRead): CallRejection | undefined {
  const { keyspace, after, at, liveAt, from } = read
  const { range } = machine.descriptor
  if (from.token < range.start || from.token >= range.end) {
    return rejected('STALE_EPOCH', 'the requested keys are no longer in this shard')
  }
  if (machine.wasDropped(keyspace)) {
    return rejected('KEYSPACE_UNKNOWN', `keyspace ${keyspace} was dropped and its rows are deleted`)
  }
  if ((after || at) < machine.replacedAt) {
    return rejected(
      'SNAPSHOT_TOO_OLD',
      `shard ${machine.shard} was recovered from a lost quorum at ${machine.replacedAt}, and may lack earlier writes`,
    )
  }
  const gcPoint = machine.gcPoint(keyspace)
  return (after || liveAt) < gcPoint ? snapshotTooOld(after || liveAt, gcPoint) : undefined
}

/** A list can grow beyond what one request can import. A backup of it could not be restored. */
function oversizedRow(block: Buffer): CallRejection | undefined {
  if (block.length <= BLOCK_BYTES_MAX) return undefined
  for (const row = new RowCursor(block); row.next();) {
    const bytes = row.end - row.start
    if (bytes <= BLOCK_BYTES_MAX) continue
    return rejected(
      'VALUE_TOO_LARGE',
      `key "${truncated(keyText(row.key), KEY_CHARS_MAX)}" has ${bytes} bytes with its value, and a backup holds at most ${BLOCK_BYTES_MAX}: shrink or delete it`,
    )
  }
  return undefined
}

async function snapshotPage(
  machine: ShardMachine,
  { engine }: NodeParts,
  read: ExportRead,
  range: TokenRange,
): Promise<Page> {
  const plan = new SnapshotPlan(machine.internals, read, range)
  const snapshot = engine.snapshot()
  try {
    return await readSnapshot(plan, snapshot, read.maxBytes)
  } finally {
    await snapshot.close()
  }
}

async function readSnapshot(
  plan: SnapshotPlan,
  snapshot: EngineReader,
  maxBytes: number,
): Promise<Page> {
  const rows = await snapshot.iterate(plan.heads)
  const { heads, isComplete } = plan.merge(rows, reachedEnd(plan.heads, rows))
  const writer = new ByteWriter(
    rows.reduce((sum, row) => sum + row.value.length + row.key.length, 64),
  )
  let done = 0
  while (done < heads.length && writer.size < maxBytes) {
    if (plan.lookupOf(heads[done]!) === undefined) {
      plan.write(writer, heads[done++]!)
      continue
    }
    const group = heads.slice(done, done + LOOKUPS_AT_ONCE)
    const found = await Promise.all(
      group
        .map((head) => plan.lookupOf(head))
        .map(async (range) => range && snapshot.iterate(range)),
    )
    for (const [i, head] of group.entries()) {
      if (writer.size >= maxBytes) break
      plan.write(writer, head, found[i]?.[0])
      done++
    }
  }
  const block = writer.finish()
  if (isComplete && done === heads.length) return { block, next: undefined }
  const { token, key } = heads[done - 1]!
  return { block, next: { token, key: `${key}\x00` as Key, since: undefined } }
}

async function changesPage(
  machine: ShardMachine,
  { engine, exportSearches }: NodeParts,
  { keyspace, after, at, from, maxBytes }: ExportRead,
  range: TokenRange,
): Promise<Page | CallRejection> {
  const writer = new ByteWriter()
  if (machine.nothingSince(after)) return { block: writer.finish(), next: undefined }
  const { incarnation } = machine.descriptor
  const filter = { keyspace, range, start: NO_KEY, end: NO_KEY }
  const query = { filter, since: after, until: at, from, maxBytes }
  const page = await readChangePage(machine, engine, exportSearches, query)
  if (page.kind === 'too-old') return snapshotTooOld(after, page.gcPoint)
  for (const { key, version } of page.changes) writeRow(writer, key, version, incarnation)
  return { block: writer.finish(), next: page.next }
}
