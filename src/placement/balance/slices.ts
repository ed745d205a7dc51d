/** Steps between two yields; a step takes on the order of ten nanoseconds. */
const STEPS_PER_SLICE = 100_000

/**
 * Decides when sliced work yields by counting steps, since deterministic code has no clock. The
 * result of the work does not depend on when it is resumed.
 */
export class WorkBudget {
  private steps = 0

  add(steps: number): void {
    this.steps += steps
  }

  /** Whether it is time to yield. If so, the count restarts. */
  isSpent(): boolean {
    if (this.steps < STEPS_PER_SLICE) return false
    this.steps = 0
    return true
  }
}
