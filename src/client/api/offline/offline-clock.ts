/**
 * The time of an offline session: the last known cluster time, extrapolated with the device's wall
 * clock. A device whose clock is wrong by years still has good times, as long as the clock runs
 * evenly. They order edits under `lww` and tell when values expire, but do not identify edits.
 */
import { uptime } from 'node:os'
import { systemClock } from '../../../base/clock.ts'
import { invalid } from '../../../base/errors.ts'
import { ElapsedClock } from '../../dispatch/elapsed-clock.ts'
import { replay, type KeyState, type LoggedEdit, type Moment } from './offline-log.ts'

/** Network delay explains an offset of up to this much, in microseconds. */
const JITTER_MICROS = 1e6
/** Two clocks that part by more than this have not just drifted, in microseconds. */
const STEP_MICROS = 5e6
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

export class OfflineClock {
  state: OfflineClockState
  private readonly wallMicros: () => number
  /** A program's own clock may run at any pace, so its steps prove nothing. */
  private readonly isSystemClock: boolean
  private readonly elapsed = new ElapsedClock(systemClock, () => uptime() * 1000)
  /** The last reading of this process, minus the elapsed time at that moment. */
  private elapsedOffset: number | undefined

  constructor(
    given: (() => number) | undefined,
    state: OfflineClockState = { reading: 0, wall: 0, last: 0 },
  ) {
    const wallMicros = given ?? (() => systemClock.wallMicros())
    this.isSystemClock = given === undefined
    this.wallMicros = () => inRange(Math.max(0, Math.floor(wallMicros())))
    this.state = state
  }

  /** Records a reading of cluster time. Dates that a fast clock has issued no longer count. */
  synchronize(reading: number): void {
    const { wall, elapsed } = this.moment()
    this.state = { reading, wall, last: Math.min(this.state.last, reading) }
    this.elapsedOffset = reading - elapsed
  }

  moment(): Moment {
    return { wall: this.wallMicros(), elapsed: Math.floor(this.elapsed.monotonicMs() * 1000) }
  }

  /** Corrects the edits since the last reading of cluster time. It must precede `synchronize`. */
  corrected(state: KeyState, reading: number): KeyState {
    // A clock that is ahead now may have been right at the edit, so no offset is subtracted.
    const offset = reading - this.now()
    const behind = offset > JITTER_MICROS ? offset : 0
    const { wall, elapsed } = this.moment()
    // The elapsed time misses the pause of a virtual machine, but two readings show it.
    const missed = reading - elapsed - (this.elapsedOffset ?? Infinity)
    const detectsSteps = this.isSystemClock && missed <= STEP_MICROS
    const log = state.log.map(({ made, ...given }): LoggedEdit => {
      const [byWall, byElapsed] = made ? [wall - made.wall, elapsed - made.elapsed] : [0, 0]
      const age = made ? Math.max(byWall, byElapsed) : Infinity
      const since = given.since && Math.max(given.since, reading - age - AGE_MARGIN_MICROS)
      const edit = { ...given, since }
      if (edit.op !== 'put' || edit.ttl === undefined) return edit
      const cap = Math.min(reading + edit.ttl, Number.MAX_SAFE_INTEGER)
      // A clock that was set forward after the edit hides that it was behind.
      const wasSet = detectsSteps && byWall - byElapsed > STEP_MICROS
      const expiry = Math.max(edit.expiry! + behind, wasSet ? cap - byElapsed : 0)
      return { ...edit, expiry: Math.min(expiry, cap), ttl: undefined }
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
