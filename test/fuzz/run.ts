/**
 * Runs one fuzz case. The decoder must accept the mutated sample or throw a typed error, within
 * bounded time and memory.
 */
import { getHeapStatistics } from 'node:v8'
import { SeededRandom } from '../../src/base/random.ts'
import { damagedSample } from './damage.ts'
import { isTyped, type Target } from './target.ts'

/** A corrupt length must not make a decoder allocate much memory. */
const GROWTH_BYTES_MAX = 64 << 20
/** Far more than any case needs, even on a busy machine. */
const CASE_MS_MAX = 5_000
const SHOWN_BYTES = 2_000

export interface Fault {
  readonly target: string
  readonly seed: number
  readonly what: string
  readonly bytes: Buffer
}

/** The same target and seed give the same input. Returns the decoder's fault, if any. */
export async function runCase(target: Target, seed: number): Promise<Fault | undefined> {
  const bytes = damagedSample(target, new SeededRandom(seed))
  const fault = (what: string): Fault => ({ target: target.name, seed, what, bytes })
  // The decoder may modify its input.
  const given = Buffer.from(bytes)
  const before = heldBytes()
  const startMs = performance.now()
  try {
    await target.decode(given)
  } catch (error) {
    if (!isTyped(error)) return fault(error instanceof Error ? error.stack! : String(error))
  }
  const ms = performance.now() - startMs
  if (ms > CASE_MS_MAX) return fault(`it took ${Math.round(ms)} ms`)
  const grown = heldBytes() - before
  return grown > GROWTH_BYTES_MAX ? fault(`it took ${grown >> 20} MiB of memory`) : undefined
}

function heldBytes(): number {
  const { used_heap_size: heap, external_memory: outside } = getHeapStatistics()
  return heap + outside
}

export function textOf({ target, seed, what, bytes }: Fault): string {
  const shown = bytes.subarray(0, SHOWN_BYTES).toString('base64')
  const again = `npm run fuzz -- --target '${target}' --seed ${seed} --cases 1`
  return `${target}: ${what}\n${bytes.length} bytes: ${shown}\nagain: ${again}`
}
