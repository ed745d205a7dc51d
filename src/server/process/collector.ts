/**
 * Sets V8's garbage collector up for a node (docs/decisions/0044). Its defaults suit a browser: a
 * process that was quiet for some seconds gets a heap with hardly any room, and forgets its
 * optimised code. Load that came then met a full collection several times a second.
 *
 * V8 reads these flags each time that it needs them, so they may be set while it runs.
 */
import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import { measureMemory } from 'node:vm'
import type { Scheduler } from '../../base/clock.ts'
import { QuietHeap } from './quiet-heap.ts'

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
const LOOK_MS = 5_000

/** Call once, before the heap has grown. */
export function setUpCollector(): void {
  for (const flag of FLAGS) setFlagsFromString(flag)
}

/** Looks after the heap for as long as the process runs. */
export function tendHeap(scheduler: Scheduler, memoryBytes: number): void {
  const quiet = new QuietHeap({ bytes: heapBytes, collect: collectInSteps })
  let last = performance.eventLoopUtilization()
  leaveRoomForGarbage(memoryBytes)
  scheduler.every(LOOK_MS, () => {
    leaveRoomForGarbage(memoryBytes)
    void quiet.look(performance.eventLoopUtilization(last).utilization)
    last = performance.eventLoopUtilization()
  })
}

function heapBytes(): number {
  const { total_physical_size: pages, external_memory: buffers } = getHeapStatistics()
  return pages + buffers
}

/**
 * To measure memory, V8 begins a collection within 20 s, and marks in steps. No other call asks for
 * that: `gc()` stops a large node for 200 ms. Node.js warns that this one is experimental, in a
 * line that is no JSON and would break readers of the log.
 */
export async function collectInSteps(): Promise<void> {
  const emitWarning = Reflect.get(process, 'emitWarning')
  process.emitWarning = () => undefined
  const measured = measureMemory()
  process.emitWarning = emitWarning
  await measured
}

/** V8 takes the room as a share of the heap, and the heap changes. */
function leaveRoomForGarbage(memoryBytes: number): void {
  const percent = growthPercent(getHeapStatistics().used_heap_size, memoryBytes)
  setFlagsFromString(`--heap-growing-percent=${percent}`)
}

/**
 * It is no less while memory is tight. V8 counts new buffers against the same room, so large values
 * would then cause several full collections a second.
 */
export function growthPercent(usedBytes: number, memoryBytes: number): number {
  const percent = Math.round((100 * GARBAGE_SHARE * memoryBytes) / usedBytes)
  return Math.max(PERCENT_MIN, Math.min(PERCENT_MAX, percent))
}
