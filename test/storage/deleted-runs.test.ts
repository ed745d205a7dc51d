/** The detection of runs of deleted rows, on a model of an iterator's cost and on RocksDB. */
import assert from 'node:assert/strict'
import { setImmediate as nextTurn } from 'node:timers/promises'
import sinon from 'sinon'
import { systemClock } from '../../src/base/clock.ts'
import { DeletedRuns } from '../../src/storage/deleted-runs.ts'
import type { Row, ScanRange } from '../../src/storage/engine.ts'
import { openRocksEngine } from '../../src/storage/rocks-engine.ts'
import { WriteBatch } from '../../src/storage/write-batch.ts'
import { eventually } from '../e2e/harness/eventually.ts'
import { TemporaryDirectory } from './temporary-directory.ts'

const keyOf = (number: number): Buffer => Buffer.from([1, number >> 16, number >> 8, number])
const between = (from: number, to: number) => ({ gte: keyOf(from), lt: keyOf(to) })
const STEP_MS = 0.0004
const ROW_BYTES = 50

/** Rows 0 to 19,999, of which 100 to 9,999 are deleted. */
class Model {
  readonly compacted: [number, number][] = []
  nowMs = 0
  /** Added to every read, as on a busy machine. */
  lagMs = 0
  stepMs = STEP_MS
  /** Only a rewrite of the last level drops the deleted rows. */
  isInLastLevel = false
  hasSpace = true
  /** The rows from this number on are deleted during a compaction, which does not drop them. */
  keptFrom = 20_000
  private rows = Array.from({ length: 20_000 }, (_, at) => {
    return { key: keyOf(at), isLive: at < 100 || at >= 10_000 }
  })
  private readonly runs = new DeletedRuns({
    clock: { monotonicMs: () => this.nowMs },
    sleep: (delayMs) => Promise.resolve(void (this.nowMs += delayMs)),
    iterate: (range) => Promise.resolve(this.iterate(range)),
    approximateSize: (gte, lt) => Promise.resolve(this.within(gte, lt).length * ROW_BYTES),
    compact: (gte, lt, rewritesLastLevel) => {
      const drops = this.hasSpace && (rewritesLastLevel || !this.isInLastLevel)
      const inside = new Set(drops ? this.within(gte, lt) : [])
      for (const row of this.within(keyOf(this.keptFrom), lt)) inside.delete(row)
      this.compacted.push([gte.readUIntBE(1, 3), lt.readUIntBE(1, 3)])
      this.rows = this.rows.filter((row) => row.isLive || !inside.has(row))
      return Promise.resolve(this.hasSpace)
    },
  })

  /** Returns the time of the read, once the work that it caused is done. */
  async read(range: ScanRange): Promise<number> {
    const startMs = this.nowMs
    const observed = this.runs.observe(range, () => Promise.resolve(this.iterate(range)))
    const tookMs = this.nowMs - startMs
    await observed
    await nextTurn()
    return tookMs
  }

  private within(gte: Buffer, lt: Buffer) {
    return this.rows.filter(({ key }) => key.compare(gte) >= 0 && key.compare(lt) < 0)
  }

  /** Like RocksDB, it stops at the first live row that it does not return. */
  private iterate({ gte, lt, reverse, limit = Infinity, keysOnly }: ScanRange): Row[] {
    const ahead = reverse ? this.within(Buffer.of(0), lt).reverse() : this.within(gte, Buffer.of(2))
    const found: Row[] = []
    this.nowMs += this.lagMs
    // A reverse read seeks the first live row above its range, and steps back from there.
    if (reverse)
      this.nowMs += 2 * this.stepMs * this.within(lt, Buffer.of(2)).findIndex((row) => row.isLive)
    for (const { key, isLive } of ahead) {
      this.nowMs += this.stepMs
      if (!isLive) continue
      if (found.length === limit || key.compare(gte) < 0 || key.compare(lt) >= 0) break
      found.push({ key, value: Buffer.alloc(keysOnly ? 0 : ROW_BYTES - key.length) })
    }
    return found
  }
}

describe('a run of deleted rows', () => {
  const reads: Record<string, ScanRange> = {
    'follows its range': between(90, 100),
    'follows its last row': { ...between(90, 15_000), limit: 10 },
    'starts its range': { ...between(100, 15_000), limit: 10 },
    'is all of its range': between(200, 300),
    'precedes its range in reverse': { ...between(10_000, 10_010), reverse: true },
    'lies above its range in reverse': { ...between(90, 100), reverse: true },
    'surrounds its range in reverse': { ...between(200, 300), reverse: true },
    'ends its range in reverse': { ...between(50, 10_000), reverse: true, limit: 10 },
  }
  for (const [where, range] of Object.entries(reads)) {
    it(`is compacted, with few live rows, after a read for which it ${where}`, async () => {
      const model = new Model()
      assert((await model.read(range)) > 9000 * STEP_MS, 'the first read is fast')
      assert((await model.read(range)) < 20 * STEP_MS, 'the second read is slow')
      const [[from, to], ...others] = model.compacted as [[number, number], ...unknown[]]
      assert(from > 80 && to < 10_020 && others.length === 0, `${from} to ${to}`)
    })
  }

  it('is dropped from the last level, if a compaction has only moved it there', async () => {
    const model = new Model()
    model.isInLastLevel = true
    await model.read(between(90, 100))
    assert((await model.read(between(90, 100))) < 20 * STEP_MS, 'the second read is slow')
    assert.equal(model.compacted.length, 2)
  })

  it('is compacted once, if the disk is too full or a short new run is left', async () => {
    for (const condition of [{ hasSpace: false }, { keptFrom: 8000 }]) {
      const model = Object.assign(new Model(), condition)
      await model.read(between(90, 100))
      assert.equal(model.compacted.length, 1)
    }
  })

  it('is not suspected where a slow read has left out the values', async () => {
    const model = new Model()
    model.stepMs = 1
    await model.read({ ...between(10_000, 20_000), limit: 8000, keysOnly: true })
    assert.deepEqual(model.compacted, [])
  })

  it('is not compacted for a read that is slow for another reason', async () => {
    const model = new Model()
    model.stepMs = 1
    await model.read(between(10_000, 11_000))
    Object.assign(model, { stepMs: 0, lagMs: 50 })
    await model.read(between(90, 100))
    assert.deepEqual(model.compacted, [])
  })

  it('is dropped by RocksDB after a slow read of a snapshot', async () => {
    const directories = new TemporaryDirectory()
    const engine = await openRocksEngine({ path: directories.make(), createIfMissing: true })
    // Each interval is longer than the one before, so every read is slower than its control.
    let calls = 0
    const clock = sinon.stub(systemClock, 'monotonicMs').callsFake(() => (++calls) ** 2)
    try {
      const [puts, deletes] = [new WriteBatch(), new WriteBatch()]
      for (let at = 0; at < 10_000; at++) puts.put(keyOf(at), Buffer.of(1))
      for (let at = 1; at < 10_000; at++) deletes.delete(keyOf(at))
      for (const batch of [puts, deletes]) await engine.write(batch)
      await engine.flush()
      // Anything else that reads the clock can make one examination fail.
      await eventually('the compaction', async () => {
        const snapshot = engine.snapshot()
        const rows = await snapshot.iterate(between(0, 1)).finally(() => snapshot.close())
        assert.equal(rows.length, 1)
        const properties = await engine.property('rocksdb.aggregated-table-properties')
        return properties!.includes('# deletions=0;')
      })
    } finally {
      clock.restore()
      await engine.close()
      directories.removeAll()
    }
  })
})
