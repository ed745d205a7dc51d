/**
 * Sizes V8's heap for a server. With the defaults, which suit a browser, a process that was idle
 * for a few seconds has almost no headroom, and the next burst of load causes several full
 * collections per second.
 *
 * V8 reads these flags on each use, so they can be set at run time.
 */
import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import type { Scheduler } from '../../base/clock.ts'
import type { Config } from '../../config/config.ts'
import { heapLimitFor, heapOption, partsWithinHeap } from '../../config/heap.ts'
import type { NodeLog } from '../../base/node-log.ts'

/**
 * Approximate fraction of the node's memory that old-generation garbage may take before a
 * collection.
 */
const GARBAGE_SHARE = 0.2
/** Limits of the heap growth between two full collections, in percent. */
const PERCENT_MIN = 30
const PERCENT_MAX = 200
const CHECK_INTERVAL_MS = 5_000

/**
 * Reduces the caches and tables if they would not fit in the heap. That happens only if Node.js was
 * started without kvd's launcher, or with a limit of the administrator's.
 */
export function fitToHeap(config: Config, log: NodeLog): Config {
  const heapLimit = getHeapStatistics().heap_size_limit
  const parts = partsWithinHeap(config, heapLimit)
  if (parts === undefined) return config
  const advice = `start the kvd command itself, or give Node.js ${heapOption(heapLimitFor(config))}`
  log('warn', `the caches are reduced to fit V8's heap limit: ${advice}`, { heapLimit, ...parts })
  return Object.freeze({ ...config, ...parts })
}

/** Periodically adjusts the heap growth factor, until the process exits. */
export function startHeapTuning(scheduler: Scheduler, memoryBytes: number): void {
  // While requests queue, V8 concludes that their objects live long, and from then on allocates
  // them in the old generation. There they keep rows and buffers alive until a full collection.
  setFlagsFromString('--no-allocation-site-pretenuring')
  updateHeapGrowth(memoryBytes)
  scheduler.every(CHECK_INTERVAL_MS, () => updateHeapGrowth(memoryBytes))
}

/** V8's flags belong to the process, and so does this. */
let isGarbageLimited = false

/**
 * Makes V8 collect as often as is bearable. It counts new buffers against the same allowance, so
 * large values then cause several full collections per second.
 */
export function limitGarbage(isLimited: boolean, memoryBytes: number): void {
  if (isLimited === isGarbageLimited) return
  isGarbageLimited = isLimited
  updateHeapGrowth(memoryBytes)
}

/** V8 takes the growth as a percentage of the heap, so it must be updated as the heap changes. */
function updateHeapGrowth(memoryBytes: number): void {
  const percent = growthPercent(
    getHeapStatistics().used_heap_size,
    isGarbageLimited ? 0 : memoryBytes,
  )
  setFlagsFromString(`--heap-growing-percent=${percent}`)
}

/** The allowed heap growth in percent. */
export function growthPercent(usedBytes: number, memoryBytes: number): number {
  const percent = Math.round((100 * GARBAGE_SHARE * memoryBytes) / usedBytes)
  return Math.max(PERCENT_MIN, Math.min(PERCENT_MAX, percent))
}
