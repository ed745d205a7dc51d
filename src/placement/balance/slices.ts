/**
 * Cooperative time slicing for long computations. The generator yields every few milliseconds at
 * most, and the caller may then run other work. The result does not depend on when it is resumed.
 */
export type Slices<Result> = Generator<undefined, Result, undefined>

/** Runs all slices without pausing. */
export function runToCompletion<Result>(work: Slices<Result>): Result {
  for (;;) {
    const { done, value } = work.next()
    if (done === true) return value
  }
}

/** Decides when to yield by counting steps, since deterministic code has no clock. */
export class WorkBudget {
  private readonly stepsPerSlice: number
  private steps = 0

  /** @param stepsPerSlice steps between two yields; a step takes on the order of ten nanoseconds */
  constructor(stepsPerSlice = 100_000) {
    this.stepsPerSlice = stepsPerSlice
  }

  add(steps: number): void {
    this.steps += steps
  }

  /** Whether it is time to yield. If so, the count restarts. */
  isSpent(): boolean {
    if (this.steps < this.stepsPerSlice) return false
    this.steps = 0
    return true
  }
}
