/**
 * Timestamps for offline edits: the last known cluster time, extrapolated with the device's wall
 * clock. A device whose clock is wrong by years still produces good timestamps, as long as the
 * clock runs evenly. Timestamps strictly increase, also across export and import.
 */
import { RingKvError } from '../../../base/errors.ts'

export interface OfflineClockState {
  /** The last known cluster time, in microseconds; 0 = none. */
  readonly reading: number
  /** The device's wall clock at that moment, microseconds. */
  readonly wall: number
  /** The last timestamp that was issued. */
  readonly last: number
}

export class OfflineClock {
  private reading: number
  private wall: number
  private last: number
  private readonly wallMicros: () => number

  constructor(
    wallMicros: () => number,
    state: OfflineClockState = { reading: 0, wall: 0, last: 0 },
  ) {
    this.wallMicros = () => Math.max(0, Math.floor(wallMicros()))
    this.reading = state.reading
    this.wall = state.wall
    this.last = state.last
  }

  get state(): OfflineClockState {
    const { reading, wall, last } = this
    return { reading, wall, last }
  }

  /** Records a reading of cluster time. */
  synchronize(reading: number): void {
    this.reading = reading
    this.wall = this.wallMicros()
  }

  /**
   * Allows timestamps above `reading` to be issued again, because their edits get new timestamps.
   */
  setBack(reading: number): void {
    this.last = Math.min(this.last, reading)
  }

  now(): number {
    const wall = this.wallMicros()
    return this.reading === 0 ? wall : this.reading + Math.max(0, wall - this.wall)
  }

  /** Issues a timestamp for an edit: above `minTimestamp` and above every earlier one. */
  nextTimestamp(minTimestamp: number): number {
    const nextTimestamp = Math.max(this.now(), this.last + 1, minTimestamp + 1)
    if (!Number.isSafeInteger(nextTimestamp)) {
      throw new RingKvError(
        'CLOCK_AHEAD',
        `the device's clock is out of range (${nextTimestamp}): correct it`,
      )
    }
    this.last = nextTimestamp
    return nextTimestamp
  }
}
