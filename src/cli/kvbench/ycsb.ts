/**
 * The core workloads of the Yahoo! Cloud Serving Benchmark: what share of the operations is what.
 * Keys are zipfian, as there: a few get most of the load.
 */
import type { Workload } from './plan.ts'

/** `modify`: read a key, and write it when the answer has come. */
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

/** The next step of the workload. @param at from 0 to 1, drawn anew for each */
export function stepOf(workload: Workload, at: number): Step {
  const mix = MIXES[workload] ?? []
  let from = 0
  for (const [share, step] of mix) {
    from += share
    if (at < from) return step
  }
  return mix.at(-1)![1]
}
