/**
 * Sets V8's garbage collector up for a node (docs/decisions/0044). Its defaults suit a browser: a
 * process that was quiet for some seconds gets a heap with hardly any room, and forgets its
 * optimised code. Load that came then met a full collection several times a second.
 *
 * V8 reads these flags each time that it needs them, so they may be set while it runs.
 */
import { getHeapStatistics, setFlagsFromString } from 'node:v8'

const FLAGS = [
  // Parallel threads cost more than they save on few cores (docs/decisions/0024).
  '--no-parallel-scavenge',
  // The young generation has its full size again after one collection.
  '--semi-space-growth-factor=16',
  // Shapes of objects stay known while no request has one: optimised code would go with them.
  '--retain-maps-for-n-gc=1000000',
  // The collections that shrink a quiet heap drop the shapes all the same. They cannot be switched
  // off in a running process, only be put off: by 24 days at most (docs/decisions/0049).
  '--gc-memory-reducer-start-delay-ms=2147483647',
]

/** Old garbage may take about this share of the node's memory before it is collected. */
const GARBAGE_SHARE = 0.2
/** Bounds of how much the heap grows between two full collections. */
const PERCENT_MIN = 30
const PERCENT_MAX = 200

/** Call once, before the heap has grown. */
export function setUpCollector(): void {
  for (const flag of FLAGS) setFlagsFromString(flag)
}

/** Call now and then: V8 takes the room as a share of the heap, and the heap changes. */
export function leaveRoomForGarbage(memoryBytes: number): void {
  const percent = growthPercent(getHeapStatistics().used_heap_size, memoryBytes)
  setFlagsFromString(`--heap-growing-percent=${percent}`)
}

/**
 * It is no less while memory is tight. V8 counts new buffers against the same room, so large values
 * would then cause several full collections a second.
 */
export function growthPercent(heapBytes: number, memoryBytes: number): number {
  const percent = Math.round((100 * GARBAGE_SHARE * memoryBytes) / heapBytes)
  return Math.max(PERCENT_MIN, Math.min(PERCENT_MAX, percent))
}
