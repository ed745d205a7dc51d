/**
 * Serves `FinishImport`. For each shard it closes the hidden keyspace, counts its rows, and stores
 * the counts as the keyspace's usage (shard/commands/finish-import.ts). The rows are read at the
 * timestamp of the closing command, so a replica that serves them has applied every import.
 *
 * The cursor carries the count of an unfinished shard. A shard's totals are reported only once its
 * usage is stored; if it has split by then, its halves are counted again.
 */
import { assert } from '../../../base/assert.ts'
import { ByteWriter } from '../../../base/bytes.ts'
import { invalid, RingKvError } from '../../../base/errors.ts'
import { NEVER, timestamp, token, TOKEN_END } from '../../../base/ids.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { ClusterView } from '../../../placement/map/cluster-view.ts'
import type { TokenRange } from '../../../shard/descriptor.ts'
import { KeyspaceUsage } from '../../../shard/state/usage.ts'
import { RowCursor, RowTally } from '../../../versions/row-block.ts'
import { decodeCountCursor, encodeCountCursor, type ShardCount } from './cursors.ts'
import { checkRange, PAGE_BYTES, startOf } from './export-rows.ts'
import { hiddenKeyspace, type HiddenKeyspace } from './import-rows.ts'
import type { ShardCalls } from './shard-calls.ts'

/** @throws RingKvError INVALID_ARGUMENT, KEYSPACE_UNKNOWN, CONFLICT and routing errors */
export async function finishImport(
  view: ClusterView,
  calls: ShardCalls,
  request: wire.FinishImportRequest,
): Promise<wire.FinishImportResponse.$Properties> {
  checkRange(request)
  const { start, end, cursor } = request
  const counter = new ShardCounter(view, calls, hiddenKeyspace(view, request.keyspace))
  const query = `${request.keyspace} ${start} ${end}`
  const tally = new RowTally()
  let finishedAt = 0
  let count = cursor.length === 0 ? emptyCount(start) : decodeCountCursor(query, cursor)
  if (count.range.start < start || count.range.start >= end || count.range.end > TOKEN_END) {
    throw invalid('the cursor is outside the range')
  }
  do {
    if (count.closedAt === 0) count = await counter.close(count.range.start, end)
    else if (count.next.token < count.range.end) await counter.addPage(count)
    else {
      const storedAt = await counter.store(count)
      if (storedAt !== undefined) tally.addTotals(count.tally.totals)
      finishedAt = Math.max(finishedAt, storedAt ?? 0)
      count = emptyCount(storedAt === undefined ? count.range.start : count.range.end)
    }
  } while (count.range.start < end && calls.hasTime)
  return {
    totals: tally.totals,
    finishedAt,
    ...(count.range.start < end && { cursor: encodeCountCursor(query, count) }),
  }
}

function emptyCount(start: number): ShardCount {
  // Marked as an estimate, so that no count in a cursor can make a shard fail an assertion.
  const usage = new KeyspaceUsage(0, 0, undefined, undefined, true)
  const range = { start, end: start }
  return { range, closedAt: 0, tally: new RowTally(), usage, next: startOf(start) }
}

class ShardCounter {
  private readonly view: ClusterView
  private readonly calls: ShardCalls
  private readonly keyspace: HiddenKeyspace

  constructor(view: ClusterView, calls: ShardCalls, keyspace: HiddenKeyspace) {
    this.view = view
    this.calls = calls
    this.keyspace = keyspace
  }

  /** Closes the shard that starts at `start`. After a concurrent split, it is still not closed. */
  async close(start: number, end: number): Promise<ShardCount> {
    const range = this.rangeAt(start)
    if (range.start !== start || range.end > end) {
      throw new RingKvError(
        'NO_QUORUM',
        `tokens ${start} to ${end} are not whole shards in this node's map, which may be out of date`,
      )
    }
    const closedAt = await this.apply(range, undefined)
    return closedAt === undefined ? emptyCount(start) : { ...emptyCount(start), range, closedAt }
  }

  async addPage(count: ShardCount): Promise<void> {
    const { block, next } = await this.calls.read({
      kind: 'export',
      keyspace: this.keyspace.id,
      at: timestamp(count.closedAt),
      after: NEVER,
      liveAt: this.keyspace.hidden.asOf,
      from: count.next,
      end: count.range.end,
      maxBytes: PAGE_BYTES,
    })
    for (const row = new RowCursor(block); row.next();) {
      count.tally.addRow(row.row)
      count.usage.valueWritten(row.keyBytes + row.valueBytes(), row.expiry, NEVER)
    }
    count.next = next
  }

  /** Resolves to the command's timestamp, or undefined if the shard has split. */
  store({ range, usage }: ShardCount): Promise<number | undefined> {
    const writer = new ByteWriter()
    usage.write(writer)
    return this.apply(range, writer.finish())
  }

  private async apply(range: TokenRange, counted: Buffer | undefined): Promise<number | undefined> {
    const { id: keyspace, hidden } = this.keyspace
    const command = { kind: 'finish-import', keyspace, asOf: hidden.asOf, range, counted } as const
    // A map that still has the parent of a known shard catches up while the command is retried.
    const isWhole = (): boolean => this.rangeAt(range.start).end >= range.end
    const reply = await this.calls.apply(range.start, command, isWhole)
    if (reply === undefined) return undefined
    assert(reply.kind === 'written', 'finishing an import got another reply')
    return reply.result.timestamp
  }

  private rangeAt(at: number): TokenRange {
    const { shards } = this.view
    return shards.descriptorAt(shards.slotOf(token(at))).range
  }
}
