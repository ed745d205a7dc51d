/**
 * The time of an offline session: the last known cluster time, extrapolated with the device's wall
 * clock. A device whose clock is wrong by years still has good times, as long as the clock runs
 * evenly. They order edits under `lww` and tell when values expire, but do not identify edits.
 */
import { invalid } from '../../../base/errors.ts'

export interface OfflineClockState {
  /** The last known cluster time, in microseconds; 0 = none. */
  readonly reading: number
  /** The device's wall clock at that moment, in microseconds. */
  readonly wall: number
  /** The date of the last edit. */
  readonly last: number
}

export class OfflineClock {
  state: OfflineClockState
  private readonly wallMicros: () => number

  constructor(
    wallMicros: () => number,
    state: OfflineClockState = { reading: 0, wall: 0, last: 0 },
  ) {
    this.wallMicros = () => inRange(Math.max(0, Math.floor(wallMicros())))
    this.state = state
  }

  /** Records a reading of cluster time. Dates that a fast clock has issued no longer count. */
  synchronize(reading: number): void {
    this.state = { reading, wall: this.wallMicros(), last: Math.min(this.state.last, reading) }
  }

  now(): number {
    const { reading, wall } = this.state
    return reading === 0 ? this.wallMicros() : reading + Math.max(0, this.wallMicros() - wall)
  }

  /** The date for an edit: after `seen`, and after every earlier edit. */
  nextDate(seen: number): number {
    const last = inRange(Math.max(this.now(), this.state.last + 1, seen + 1))
    this.state = { ...this.state, last }
    return last
  }
}

function inRange(micros: number): number {
  if (Number.isSafeInteger(micros)) return micros
  throw invalid(`the device's clock is out of range (${micros}): correct it`)
}
