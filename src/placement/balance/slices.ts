/**
 * Decides when sliced work yields by counting steps, since deterministic code has no clock. The
 * result of the work does not depend on when it is resumed.
 */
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
