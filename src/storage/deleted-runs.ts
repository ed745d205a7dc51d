/**
 * Finds and compacts the runs of deleted rows that slow reads down.
 *
 * A RocksDB iterator steps over every deleted row until a compaction drops it. The binding gives it
 * no bound either, so it also steps over those between the end of its range and the next live row.
 * A reverse read also passes those above its range, because it starts with a forward seek.
 * RocksDB compacts only under write load, and the binding neither counts skipped rows nor exposes
 * compaction by deletions. A slow read is therefore the signal, which also works after a restart.
 *
 * A read is also slow when the machine is busy or the disk is cold. Before its span is compacted,
 * it must hold far more bytes than its live rows, and be slow again when it is compared with a
 * control.
 */
import type { Clock } from '../base/clock.ts'
import {
  BLOB_MIN_BYTES,
  rangeAfter,
  reachedEnd,
  type Engine,
  type Row,
  type ScanRange,
} from './engine.ts'

/** A read is slow beyond this time, in which an iterator steps over about 1,200 deleted rows. */
const SLOW_MS = 0.5
/** Each returned row adds this much to that time. */
const ROW_MS = 0.005
/** The span must have this many bytes beyond `LIVE_FACTOR` times those of its live rows. */
const DEAD_BYTES_MIN = 32 << 10
const LIVE_FACTOR = 4
/** How often a read must be slower than the control. */
const CONFIRMATIONS = 3
/** An iterator may look this many live rows beyond the last one that it returns. */
const LOOK_AHEAD = 2
/** At most one read is examined in this time, in milliseconds. */
const INTERVAL_MS = 100
/** After a compaction, the next one waits for this multiple of its duration. */
const REST_FACTOR = 4

/** Every key starts with a table byte between these. */
const FIRST_KEY = Buffer.from([0x00])
const LAST_KEY = Buffer.from([0xff])
/** The first rows of the engine are replica states, which are rarely deleted. */
const CONTROL: ScanRange = { gte: FIRST_KEY, lt: LAST_KEY, limit: 1 }

export interface DeletedRunsOptions extends Pick<Engine, 'iterate' | 'approximateSize'> {
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly sleep: (delayMs: number) => Promise<void>
  /**
   * Resolves to false if the disk has too little free space.
   * @param rewritesLastLevel otherwise a table that overlaps no other reaches the last level with
   *   its deleted rows. It rewrites the tables that the call has just written too.
   */
  readonly compact: (gte: Buffer, lt: Buffer, rewritesLastLevel: boolean) => Promise<boolean>
}

interface Span extends ScanRange {
  readonly bytes: number
}

interface SlowRead {
  /** With the limit at which it stopped. */
  readonly range: ScanRange
  readonly excessMs: number
}

export class DeletedRuns {
  private readonly options: DeletedRunsOptions
  /** The slowest read since one was last examined. */
  private slowest: SlowRead | undefined
  private isWorking = false

  constructor(options: DeletedRunsOptions) {
    this.options = options
  }

  /** Times `read`, which iterates over `range`. */
  async observe(range: ScanRange, read: () => Promise<Row[]>): Promise<Row[]> {
    // Its values would count as dead bytes.
    if (range.keysOnly === true) return read()
    const { clock } = this.options
    const startMs = clock.monotonicMs()
    const rows = await read()
    const excessMs = clock.monotonicMs() - startMs - allowedMs(rows)
    if (excessMs > (this.slowest?.excessMs ?? 0)) {
      const limit = range.limit ?? rows.length + 1
      this.slowest = { range: { ...range, limit, bytesOf: undefined }, excessMs }
      // The engine keeps a failure for its next caller, and rejects once it is closed.
      if (!this.isWorking) this.work().catch(() => undefined)
    }
    return rows
  }

  private async work(): Promise<void> {
    const { clock, sleep } = this.options
    this.isWorking = true
    try {
      while (this.slowest !== undefined) {
        await sleep(INTERVAL_MS)
        const { range } = this.slowest
        this.slowest = undefined
        const span = await this.deadSpanOf(range)
        if (span === undefined || !(await this.isSlow(range))) continue
        const startMs = clock.monotonicMs()
        await this.drop(span, range)
        await sleep((clock.monotonicMs() - startMs) * REST_FACTOR)
      }
    } finally {
      this.isWorking = false
    }
  }

  private async drop(span: Span, range: ScanRange): Promise<void> {
    const { compact } = this.options
    if (!(await compact(span.gte, span.lt, false))) return
    const left = await this.deadSpanOf(range)
    // A much smaller run consists of rows that were deleted meanwhile.
    if (left !== undefined && 2 * left.bytes > span.bytes) await compact(left.gte, left.lt, true)
  }

  /** The keys that an iterator passes for this read, if most of their bytes are not live rows. */
  private async deadSpanOf(range: ScanRange): Promise<Span | undefined> {
    const { iterate, approximateSize } = this.options
    const { reverse } = range
    const rows = await iterate(range)
    const rest = reachedEnd(range, rows) ? undefined : rangeAfter(range, rows.at(-1)!)
    const beyond = reverse
      ? { gte: FIRST_KEY, lt: rest?.lt ?? range.gte }
      : { gte: rest?.gte ?? range.lt, lt: LAST_KEY }
    const ahead = await iterate({ ...beyond, reverse, limit: LOOK_AHEAD })
    const stop = ahead[LOOK_AHEAD - 1]?.key
    const above = reverse ? await iterate({ gte: range.lt, lt: LAST_KEY, limit: 1 }) : []
    const span = reverse
      ? { gte: stop ?? FIRST_KEY, lt: above[0]?.key ?? LAST_KEY }
      : { gte: range.gte, lt: stop ?? LAST_KEY }
    const liveBytes = tableBytes(rows) + tableBytes(ahead)
    const bytes = await approximateSize(span.gte, span.lt)
    return bytes >= DEAD_BYTES_MIN + LIVE_FACTOR * liveBytes ? { ...span, bytes } : undefined
  }

  private async isSlow(range: ScanRange): Promise<boolean> {
    const { clock, iterate } = this.options
    let [readMs, controlMs] = [Infinity, Infinity]
    for (let round = 0; round < CONFIRMATIONS; round++) {
      const startMs = clock.monotonicMs()
      await iterate(CONTROL)
      const middleMs = clock.monotonicMs()
      const rows = await iterate(range)
      controlMs = Math.min(controlMs, middleMs - startMs)
      readMs = Math.min(readMs, clock.monotonicMs() - middleMs - allowedMs(rows))
    }
    return readMs > controlMs
  }
}

function allowedMs(rows: readonly Row[]): number {
  return SLOW_MS + rows.length * ROW_MS
}

/** Size estimates omit the values in blob files. */
function tableBytes(rows: readonly Row[]): number {
  let bytes = 0
  for (const { key, value } of rows)
    bytes += key.length + (value.length < BLOB_MIN_BYTES ? value.length : 0)
  return bytes
}
