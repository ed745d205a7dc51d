/** Relates the memory settings to the limit of V8's heap, at which V8 aborts the process. */
import type { Config } from './config.ts'

const MIB = 2 ** 20
/** Heap bytes that no setting accounts for: code, replicas, the cluster map. */
const BASE_BYTES = 128 * MIB
/** Heap bytes per accounted byte. The sizes are estimates, and the collector needs free space. */
const HEADROOM = 1.5

/** The settings whose memory is on the heap. The log cache and the engine's memory are not. */
type HeapParts = Pick<Config, 'cacheHeads' | 'outcomesMax' | 'requestsMax'>

function bytesOf({ cacheHeads, outcomesMax, requestsMax }: HeapParts): number {
  return HEADROOM * (cacheHeads + outcomesMax + requestsMax)
}

/** The heap limit for a configuration, in bytes: `memory`, or more for explicitly larger parts. */
export function heapLimitFor(config: HeapParts & Pick<Config, 'memory'>): number {
  return Math.max(config.memory, BASE_BYTES + bytesOf(config))
}

export function heapOption(limitBytes: number): string {
  return `--max-old-space-size=${Math.ceil(limitBytes / MIB)}`
}

/** The parts scaled down to fit a heap of `limitBytes`; undefined if they fit as they are. */
export function partsWithinHeap(parts: HeapParts, limitBytes: number): HeapParts | undefined {
  const share = Math.max(limitBytes - BASE_BYTES, limitBytes / 4) / bytesOf(parts)
  if (share >= 1) return undefined
  const scaled = (bytes: number): number =>
    Math.max(Math.min(bytes, MIB), Math.floor(bytes * share))
  return {
    cacheHeads: scaled(parts.cacheHeads),
    outcomesMax: scaled(parts.outcomesMax),
    requestsMax: scaled(parts.requestsMax),
  }
}
