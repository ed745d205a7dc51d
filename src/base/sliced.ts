/** Long work that is divided into slices, so that it does not stall the event loop. */
import type { Scheduler } from './clock.ts'

/** Shards per slice: about a millisecond of work. */
export const SHARDS_PER_SLICE = 500

/** Work that yields whenever the event loop should get a turn. */
export type Sliced<Result> = Generator<void, Result, void>

type Turns = Pick<Scheduler, 'endOfTurn'>

/** Runs one slice now, and each further one in a turn of its own. */
export function runSliced<Result>(
  scheduler: Turns,
  work: Sliced<Result>,
  done: (result: Result) => void,
  failed: (error: unknown) => void,
): void {
  try {
    const step = work.next()
    if (step.done === true) done(step.value)
    else scheduler.endOfTurn(() => runSliced(scheduler, work, done, failed))
  } catch (error) {
    failed(error)
  }
}

export function resultOfSliced<Result>(scheduler: Turns, work: Sliced<Result>): Promise<Result> {
  return new Promise((resolve, reject) => runSliced(scheduler, work, resolve, reject))
}

/** Runs all slices without pausing. */
export function runToCompletion<Result>(work: Sliced<Result>): Result {
  for (;;) {
    const { done, value } = work.next()
    if (done === true) return value
  }
}
