/**
 * Clock and scheduler interfaces. They are the program's only source of time, so that the simulator
 * can control it. The deterministic cores never read a clock: their callers pass readings in with
 * each event.
 */
export interface Clock {
  /**
   * Monotonic time in fractional milliseconds, for leases and timeouts. It never goes back and
   * cannot be set, but it stops while the machine is suspended (see suspend-detector.ts).
   */
  monotonicMs(): number
  /**
   * Microseconds since 1970 on the machine's wall clock, a safe integer. May jump. For the hybrid
   * clock, and to detect a suspend.
   */
  wallMicros(): number
}

/** Formats a wall-clock reading as ISO 8601, such as `2027-01-31T12:00:00.000Z`. */
export function isoTime(wallMicros: number): string {
  return new Date(wallMicros / 1000).toISOString()
}

export interface Timer {
  /** Prevents any further run of the callback. Idempotent, and safe after the timer has fired. */
  cancel(): void
}

/** Deferred work. Callbacks run one at a time, never inside the call that schedules them. */
export interface Scheduler {
  /** Runs once, `delayMs` from now at the earliest. */
  after(delayMs: number, run: () => void): Timer
  /**
   * Runs every `intervalMs`. The first run is 0.5 to 1.5 intervals from now. Missed runs are
   * skipped.
   */
  every(intervalMs: number, run: () => void): Timer
  /**
   * Runs at the end of this event-loop turn, after the pending events have been handled. Work
   * scheduled from such a callback runs one turn later, so that new events are not starved.
   */
  endOfTurn(run: () => void): void
  /**
   * Runs after all `endOfTurn` work of this turn, even if that work scheduled it, so it can flush
   * the whole turn's output at once. If another `afterTurn` callback schedules it, it runs one turn
   * later.
   */
  afterTurn(run: () => void): void
}

/**
 * The end-of-turn queue: first the work runs, then the callbacks that flush its output. The whole
 * process shares one queue. If output waited for another turn, every hop of every request would
 * take longer. The two steps are deferred separately, so that the promises which the work settles
 * can add their output in between.
 *
 * If a callback throws, the remaining ones of its step run in the next turn.
 */
export class EndOfTurnQueue {
  private readonly defer: (run: () => void) => void
  private readonly work: (() => void)[] = []
  private readonly flushes: (() => void)[] = []
  private deferred = false
  private readonly runWork = () => runDue(this.work)
  private readonly runFlushes = () => this.endTurn()

  /**
   * `defer` must run its arguments in order, after the pending events have been handled and never
   * synchronously.
   */
  constructor(defer: (run: () => void) => void) {
    this.defer = defer
  }

  /** Implements `Scheduler.endOfTurn`. */
  addWork(run: () => void): void {
    this.work.push(run)
    this.schedule()
  }

  /** Implements `Scheduler.afterTurn`. */
  addFlush(run: () => void): void {
    this.flushes.push(run)
    this.schedule()
  }

  private schedule(): void {
    if (this.deferred) return
    this.deferred = true
    this.defer(this.runWork)
    this.defer(this.runFlushes)
  }

  private endTurn(): void {
    const { work, flushes } = this
    try {
      runDue(flushes)
    } finally {
      this.deferred = false
      if (work.length + flushes.length > 0) this.schedule()
    }
  }
}

/**
 * Runs the callbacks that are queued now. There may be thousands, so they are dequeued in one step.
 */
function runDue(queue: (() => void)[]): void {
  const due = queue.length
  let started = 0
  try {
    while (started < due) queue[started++]!()
  } finally {
    if (queue.length === started) queue.length = 0
    else queue.splice(0, started)
  }
}

/** The functions of the runtime on which a `Scheduler` is built. */
export interface Timers {
  readonly monotonicMs: () => number
  readonly after: (delayMs: number, run: () => void) => Timer
  /** Runs after the pending events have been handled. */
  readonly defer: (run: () => void) => void
}

export function schedulerOf({ monotonicMs, after, defer }: Timers): Scheduler {
  const queue = new EndOfTurnQueue(defer)
  return {
    // Newer Node.js versions print a warning for a negative delay, which would break the JSON log.
    after: (delayMs, run) => after(Math.max(0, delayMs), run),
    every(intervalMs, run) {
      // Fire at multiples of the interval, so that an idle process wakes only once for all timers
      // with that interval. A timer may fire slightly early: rounding keeps it from running twice.
      const schedule = (): Timer => {
        const nowMs = monotonicMs()
        const next = Math.round(nowMs / intervalMs) + 1
        return after(next * intervalMs - nowMs, () => {
          timer = schedule()
          run()
        })
      }
      let timer = schedule()
      return { cancel: () => timer.cancel() }
    },
    endOfTurn: (run) => queue.addWork(run),
    afterTurn: (run) => queue.addFlush(run),
  }
}

/** `Clock` and `Scheduler` of the operating system and Node's event loop. */
export const systemClock: Clock = {
  monotonicMs: () => performance.now(),
  wallMicros: () => Date.now() * 1000,
}

export const systemScheduler: Scheduler = schedulerOf({
  monotonicMs: () => performance.now(),
  after(delayMs, run) {
    const timer = setTimeout(run, delayMs)
    return { cancel: () => clearTimeout(timer) }
  },
  defer: (run) => void setImmediate(run),
})

/** Like `systemScheduler.every`, but the timer does not keep the process alive. */
export function everyInBackground(intervalMs: number, run: () => void): Timer {
  const timer = setInterval(run, intervalMs).unref()
  return { cancel: () => clearInterval(timer) }
}
