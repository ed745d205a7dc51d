/**
 * Reads ascending key ranges of one engine table in a single sequential scan. Startup loads the
 * rows of all shards this way, so a table costs one iterator per page instead of one per shard.
 */
import { scanPages, type EngineReader, type Row } from '../../../storage/engine.ts'
import type { KeyBounds } from '../../../shard/rows/keys.ts'

const PAGE_ROWS = 1000
const PAGE_BYTES = 4 * 2 ** 20

export class TableReader {
  private readonly pages: AsyncGenerator<Row[]>
  private page: readonly Row[] = []
  private position = 0
  private atEnd = false

  constructor(engine: EngineReader, bounds: KeyBounds) {
    this.pages = scanPages(engine, { ...bounds, limit: PAGE_ROWS, maxBytes: PAGE_BYTES })
  }

  /** Returns the rows of a range, which must start at or after the end of the previous one. */
  async rowsOf({ gte, lt }: KeyBounds): Promise<readonly Row[]> {
    const rows: Row[] = []
    for (;;) {
      if (this.position === this.page.length && !(await this.nextPage())) return rows
      const row = this.page[this.position]!
      if (row.key.compare(lt) >= 0) return rows
      if (row.key.compare(gte) >= 0) rows.push(row)
      this.position++
    }
  }

  private async nextPage(): Promise<boolean> {
    if (this.atEnd) return false
    const next = await this.pages.next()
    this.position = 0
    this.atEnd = next.done === true
    this.page = next.done === true ? [] : next.value
    return !this.atEnd
  }
}
