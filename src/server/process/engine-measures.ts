/**
 * Reads RocksDB's stall time and compaction debt for a scrape. The engine answers from its thread
 * pool, which a stalled disk can block; the scrape then reports the previous values.
 */
import type { Scheduler } from '../../base/clock.ts'
import { inTime } from '../../base/sleep.ts'
import type { EngineMeasures } from '../../metrics/measures.ts'
import type { Engine } from '../../storage/engine.ts'

const WAIT_MS = 500
/** RocksDB reports the total only in this line of its statistics. */
const STALL_LINE = /^Cumulative stall: (\d+):(\d+):([\d.]+) H:M:S/m

export class EngineMeter {
  private readonly engine: Pick<Engine, 'property'>
  private readonly scheduler: Scheduler
  private latest: EngineMeasures = { stallSeconds: 0, compactionDebtBytes: 0 }
  private reading: Promise<void> | undefined

  constructor(engine: Pick<Engine, 'property'>, scheduler: Scheduler) {
    this.engine = engine
    this.scheduler = scheduler
  }

  async measure(): Promise<EngineMeasures> {
    const reading = (this.reading ??= this.read()
      // The node learns of an engine failure from its own calls.
      .catch(() => undefined)
      .finally(() => (this.reading = undefined)))
    await inTime(this.scheduler, WAIT_MS, reading)
    return this.latest
  }

  private async read(): Promise<void> {
    const [statistics, debt] = await Promise.all([
      this.engine.property('rocksdb.dbstats'),
      this.engine.property('rocksdb.estimate-pending-compaction-bytes'),
    ])
    const [, hours = 0, minutes = 0, seconds = 0] = STALL_LINE.exec(statistics ?? '') ?? []
    this.latest = {
      stallSeconds: Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds),
      compactionDebtBytes: Number(debt ?? 0),
    }
  }
}
