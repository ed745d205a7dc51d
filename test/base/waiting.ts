import { systemClock, systemScheduler } from '../../src/base/clock.ts'
import { createLimits } from '../../src/base/limits.ts'
import type { WaitQueueOptions } from '../../src/base/wait-queue.ts'
import { EventQueue } from '../storage/event-queue.ts'

/** The options of a queue whose waiters may wait for half of their time. */
export function waitOptions(overrides: Partial<WaitQueueOptions> = {}): WaitQueueOptions {
  const { reads: limit } = createLimits()
  return { limit, clock: systemClock, scheduler: systemScheduler, ...overrides }
}
