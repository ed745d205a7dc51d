import { systemClock, systemScheduler } from '../../src/base/clock.ts'
import { createLimits } from '../../src/flow/limits.ts'
import type { WaitQueueOptions } from '../../src/flow/wait-queue.ts'

/** The options of a queue whose waiters may wait for half of their time. */
export function waitOptions(overrides: Partial<WaitQueueOptions> = {}): WaitQueueOptions {
  const { reads: limit } = createLimits()
  return { limit, clock: systemClock, scheduler: systemScheduler, ...overrides }
}

export function poolOptions(time = {}) {
  return { ...waitOptions(time), limits: createLimits() }
}

/** A clock and a scheduler whose tasks run synchronously, in `pass`. */
export function manualTime() {
  let nowMs = 0
  const tasks = new Set<{ readonly atMs: number; readonly run: () => void }>()
  const after = (delayMs: number, run: () => void) => {
    const task = { atMs: nowMs + delayMs, run }
    tasks.add(task)
    return { cancel: () => void tasks.delete(task) }
  }
  const pass = (ms: number): void => {
    const endMs = nowMs + ms
    for (;;) {
      const [next] = [...tasks].filter(({ atMs }) => atMs <= endMs).sort((a, b) => a.atMs - b.atMs)
      if (next === undefined) break
      tasks.delete(next)
      nowMs = Math.max(nowMs, next.atMs)
      next.run()
    }
    nowMs = endMs
  }
  const scheduler = {
    ...systemScheduler,
    after,
    endOfTurn: (run: () => void) => void after(0, run),
  }
  return { clock: { monotonicMs: () => nowMs }, scheduler, pass, tasks }
}
