/**
 * The time of an offline session: the last known cluster time, extrapolated with the device's wall
 * clock. A device whose clock is wrong by years still has good times, as long as the clock runs
 * evenly. They order edits under `lww` and tell when values expire, but do not identify edits.
 */
import { systemClock } from '../../../base/clock.ts'
import { invalid } from '../../../base/errors.ts'
import { replay, type KeyState, type LoggedEdit } from './offline-log.ts'

/** Network delay explains an offset of up to this much, in microseconds. */
const JITTER_MICROS = 1e6
/** Added to the age of an edit for the drift of the device's clocks, in microseconds: a day. */
const AGE_MARGIN_MICROS = 24 * 3600 * 1e6

export interface OfflineClockState {
  /** The last known cluster time, in microseconds; 0 = none. */
  readonly reading: number
  /** The device's wall clock at that moment, in microseconds. */
  readonly wall: number
  /** The date of the last edit. */
  readonly last: number
}

/** A moment in this process, by both clocks of the device, in microseconds. */
export interface Moment {
  readonly wall: number
  readonly monotonic: number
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

  moment(): Moment {
    return { wall: this.wallMicros(), monotonic: Math.floor(systemClock.monotonicMs() * 1000) }
  }

  /**
   * Corrects the edits since the last reading of cluster time by the next.
   * It must precede `synchronize`.
   * @param own the writer of this process, and when it made the first of these edits
   */
  corrected(
    state: KeyState,
    reading: number,
    own: { readonly writer: string; readonly first: Moment | undefined },
  ): KeyState {
    // A clock that is ahead now may have been right at the edit, so no offset is subtracted.
    const offset = reading - this.now()
    const behind = offset > JITTER_MICROS ? offset : 0
    const { wall, monotonic } = this.moment()
    // The wall clock can be set back, and the monotonic one stops while the device sleeps.
    const age = own.first
      ? Math.max(wall - own.first.wall, monotonic - own.first.monotonic)
      : Infinity
    const madeAfter = reading - age - AGE_MARGIN_MICROS
    const log = state.log.map((given): LoggedEdit => {
      const isNew = given.writer === own.writer && given.since === this.state.reading
      const edit =
        isNew && given.since > 0 && madeAfter > given.since ? { ...given, since: madeAfter } : given
      if (edit.op !== 'put' || edit.ttl === undefined) return edit
      const expiry = Math.min(edit.expiry! + behind, reading + edit.ttl, Number.MAX_SAFE_INTEGER)
      return { ...edit, expiry, ttl: undefined }
    })
    const hasTtl = state.log.some((edit) => edit.op === 'put' && edit.ttl !== undefined)
    return { ...state, log, local: hasTtl ? replay(state.key, state.base, log) : state.local }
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
