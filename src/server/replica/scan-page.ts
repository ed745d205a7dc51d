/** Reads one page of a scan (shard/reads/scan.ts) from an engine snapshot. */
import { assert } from '../../base/assert.ts'
import type { ReadReply } from '../../shard/messages/request.ts'
import type { ScanPlan } from '../../shard/reads/scan.ts'
import { reachedEnd, type Engine, type EngineSnapshot } from '../../storage/engine.ts'

/**
 * Extra rows to read, because tombstones and rows newer than the read timestamp are filtered out.
 */
const SCAN_SLACK_ROWS = 32
/** Extra bytes to read, for the overhead of rows beyond their values. */
const SCAN_SLACK_BYTES = 1 << 18

/**
 * Reads the current engine state in a single pass, so the page may be short. The caller continues
 * from the page's `next` position.
 */
export async function scanPage(
  plan: ScanPlan,
  engine: Engine,
  rowsWanted: number,
  bytesWanted: number,
): Promise<ReadReply> {
  // A failed engine throws here too. Inside this async function, that fails the scan rather than
  // its caller.
  const snapshot = engine.snapshot()
  try {
    return await pageOf(plan, snapshot, rowsWanted, bytesWanted)
  } finally {
    await snapshot.close()
  }
}

async function pageOf(
  plan: ScanPlan,
  snapshot: EngineSnapshot,
  rowsWanted: number,
  bytesWanted: number,
): Promise<ReadReply> {
  const maxBytes = bytesWanted + SCAN_SLACK_BYTES
  const needsValue = (key: Buffer): boolean => plan.needsValue(key)
  const range = { ...plan.bounds, limit: rowsWanted + SCAN_SLACK_ROWS, maxBytes, needsValue }
  const rows = await snapshot.iterate(range)
  const exhausted = reachedEnd(range, rows)
  const page = plan.page(rows, exhausted)
  if (page.kind === 'page') return page
  const history = await Promise.all(page.ranges.map((range) => snapshot.iterate(range)))
  const complete = plan.page(rows, exhausted, history)
  assert(complete.kind === 'page', 'a scan page requests history rows that it was already given')
  return complete
}
