/** Reads one page of a scan (shard/reads/scan.ts) from a snapshot of the engine. */
import { assert } from '../../base/assert.ts'
import type { ReadReply } from '../../shard/messages/request.ts'
import type { ScanPlan } from '../../shard/reads/scan.ts'
import { reachedEnd, type Engine, type EngineSnapshot } from '../../storage/engine.ts'

/** A scan asks for so many rows more than it wants: tombstones and newer rows drop out. */
const SCAN_SLACK_ROWS = 32
/** Rows have so many bytes besides their values. */
const SCAN_SLACK_BYTES = 1 << 18

/**
 * Reads the engine as it is now, once: the page has at most the rows that this brings. The caller
 * goes on where the page says `next`.
 */
export async function scanPage(
  plan: ScanPlan,
  engine: Engine,
  rowsWanted: number,
  bytesWanted: number,
): Promise<ReadReply> {
  // An engine that has failed refuses this, too: in here that is the scan's failure, not its
  // caller's.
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
  assert(complete.kind === 'page', 'a scan page wants rows that it was given')
  return complete
}
