/**
 * Lengthens the timeouts of an overloaded node. Its peers' messages are probably late because of
 * that load, and an election would only add to it. Leases are measured with the clock, and do not
 * change.
 */

const FACTOR = 3
/** Election timeouts for which a report of overload holds. */
const HOLD_ELECTIONS = 4

export class TimeoutStretch {
  private readonly holdTicks: number
  private ticksLeft = 0
  private ticksSkipped = 0

  constructor(electionTicks: number) {
    this.holdTicks = HOLD_ELECTIONS * electionTicks
  }

  reportOverload(): void {
    this.ticksLeft = this.holdTicks
  }

  /** Advances by one tick. Returns whether it counts toward timeouts. */
  tick(): boolean {
    if (this.ticksLeft === 0) return true
    this.ticksLeft--
    this.ticksSkipped = (this.ticksSkipped + 1) % FACTOR
    return this.ticksSkipped === 0
  }
}
