/**
 * The operation mixes of the Yahoo! Cloud Serving Benchmark (YCSB) core workloads. As in YCSB, keys
 * follow a Zipfian distribution.
 */
import type { Workload } from './plan.ts'

/** `modify` is a read-modify-write: it reads a key and then writes it. */
export type Step = 'read' | 'update' | 'read-latest' | 'insert' | 'scan' | 'modify'

const MIXES: Partial<Record<Workload, readonly (readonly [share: number, step: Step])[]>> = {
  'ycsb-a': [
    [0.5, 'read'],
    [0.5, 'update'],
  ],
  'ycsb-b': [
    [0.95, 'read'],
    [0.05, 'update'],
  ],
  'ycsb-c': [[1, 'read']],
  'ycsb-d': [
    [0.95, 'read-latest'],
    [0.05, 'insert'],
  ],
  'ycsb-e': [
    [0.95, 'scan'],
    [0.05, 'insert'],
  ],
  'ycsb-f': [
    [0.5, 'read'],
    [0.5, 'modify'],
  ],
}

export const YCSB_ZIPF = 0.99

export function isYcsb(workload: Workload): boolean {
  return workload in MIXES
}

/** Picks the next step of the workload. @param at a fresh random number from 0 to 1 */
export function stepOf(workload: Workload, at: number): Step {
  const mix = MIXES[workload] ?? []
  let from = 0
  for (const [share, step] of mix) {
    from += share
    if (at < from) return step
  }
  return mix.at(-1)![1]
}
