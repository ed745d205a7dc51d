/** Estimates what the code in src/ allocates on V8's heap, with the sampling heap profiler. */
import type { HeapProfiler } from 'node:inspector'
import { Session } from 'node:inspector/promises'

const SOURCES = new URL('../../src/', import.meta.url).href
const SAMPLING = {
  samplingInterval: 16_384,
  includeObjectsCollectedByMajorGC: true,
  includeObjectsCollectedByMinorGC: true,
}

/**
 * Returns the bytes that each function allocated while `work` ran, including those that built-in
 * functions and libraries allocated for it. The contents of large buffers are not on the heap.
 */
export async function allocationsOf(work: () => Promise<unknown>): Promise<Map<string, number>> {
  const session = new Session()
  session.connect()
  await session.post('HeapProfiler.startSampling', SAMPLING)
  await work()
  const { profile } = await session.post('HeapProfiler.stopSampling')
  session.disconnect()
  const bytes = new Map<string, number>()
  const visit = (node: HeapProfiler.SamplingHeapProfileNode, caller: string | undefined): void => {
    const { url, functionName } = node.callFrame
    const isLibrary = !url.startsWith('file:') || url.includes('/node_modules/')
    const own = url.startsWith(SOURCES) ? `${url.slice(SOURCES.length)} ${functionName}` : undefined
    const owner = isLibrary ? caller : own
    if (owner !== undefined) bytes.set(owner, (bytes.get(owner) ?? 0) + node.selfSize)
    for (const child of node.children) visit(child, owner)
  }
  visit(profile.head, undefined)
  return bytes
}
