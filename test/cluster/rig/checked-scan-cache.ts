/** Tiny scan caches with a faulty file, whose pages are compared with the engine's. */
import assert from 'node:assert/strict'
import type { SeededRandom } from '../../../src/base/random.ts'
import type { ScanCacheLimits } from '../../../src/config/memory.ts'
import type { ScanCache } from '../../../src/server/store/scan-cache/scan-cache.ts'
import { NO_CACHE, type ListIndex } from '../../../src/shard/reads/index-listing.ts'
import type { OrderedPage } from '../../../src/shard/reads/ordered-scan.ts'
import type { File } from '../../../src/storage/file-system.ts'

export class ScanCacheCheck {
  /** The pages that have used a block. */
  pages = 0
  readonly limits: ScanCacheLimits
  private readonly random: SeededRandom
  private readonly faultChance: number

  constructor(random: SeededRandom) {
    this.random = random
    const pick = (values: number[]): number => values[random.integer(0, 2)]!
    this.limits = {
      memoryBytes: pick([8_000, 50_000, 500_000]),
      diskBytes: pick([10_000, 100_000, 2_000_000]),
      blockRows: pick([1, 3, 8]),
    }
    this.faultChance = pick([0, 0.002, 0.05])
  }

  /** Some reads fail or return a wrong byte, and some writes fail or are lost. */
  faulty(file: File): File {
    const isDue = (): boolean => this.random.float() < this.faultChance
    const fail = (): Promise<never> => Promise.reject(new Error('EIO'))
    const read: File['read'] = async (into, position) => {
      const count = await (isDue() ? fail() : file.read(into, position))
      if (isDue()) into[this.random.integer(0, into.length - 1)]! ^= 1
      return count
    }
    const write: File['write'] = (bytes, position) =>
      isDue()
        ? this.random.float() < 0.2
          ? fail()
          : Promise.resolve()
        : file.write(bytes, position)
    return { read, write, sync: () => file.sync(), close: () => file.close() } as File
  }

  /** Reads each page that has used a block again, from the same engine snapshot. */
  watch(cache: ScanCache): void {
    const open = cache.open.bind(cache)
    const isEager = this.random.float() < 0.8
    const counted = (): number => this.pages++
    cache.open = (keyspace) => {
      const index = open(keyspace)
      if (index === undefined) return undefined
      // Few workloads repeat a read twice, so most first reads count as second ones.
      if (isEager) index['contents'].seen.add = () => true
      const page = index.page.bind(index)
      index.page = function* (read, isHeadOf) {
        const seen = { reverse: false, hasBlocks: false }
        const noting = (list: ListIndex): ListIndex =>
          function* (range) {
            const listing = yield* list(range)
            seen.reverse = range.reverse
            seen.hasBlocks ||= index.heldBytes > 0
            return listing
          }
        const cached = yield* page((list) => read(noting(list)), isHeadOf)
        if (!seen.hasBlocks) return cached
        assertSame(cached as OrderedPage, (yield* NO_CACHE.page(read)) as OrderedPage, seen.reverse)
        counted()
        return cached
      }
      return index
    }
  }
}

/** Their work budgets may end the pages at different positions. Up to both, they must be equal. */
function assertSame(cached: OrderedPage, stored: OrderedPage, reverse: boolean): void {
  const isCovered = (position: string): boolean =>
    [cached, stored].every(
      ({ completeTo: end }) => end === undefined || (reverse ? position >= end : position <= end),
    )
  // The rows of a count may have only their keys.
  const isCount = [...cached.rows, ...stored.rows].some(({ timestamp }) => timestamp === 0)
  const rowsOf = ({ rows, positions }: OrderedPage): unknown[] =>
    rows
      .map((row, at) => ({ position: positions?.[at] ?? row.key, ...(isCount ? {} : row) }))
      .filter(({ position }) => isCovered(position))
  assert.deepEqual(rowsOf(cached), rowsOf(stored), 'the scan cache has changed a page')
}
