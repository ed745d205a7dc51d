/**
 * Time enters the program here and nowhere else, so that a simulator can own it. The shell passes
 * readings into the cores inside events; no core ever asks for the time.
 */
export interface Clock {
  /**
   * Milliseconds on a clock that never goes back and is not set; fractional. For leases and
   * timeouts. It stands still while the machine is suspended: see suspend-detector.ts.
   */
  monotonicMs(): number
  /**
   * Microseconds since 1970 on the machine's wall clock, a safe integer. May jump. For the hybrid
   * clock, and to detect a suspend.
   */
  wallMicros(): number
}

/** A reading of the wall clock for people: `2027-01-31T12:00:00.000Z`. */
export function isoTime(wallMicros: number): string {
  return new Date(wallMicros / 1000).toISOString()
}

export interface Timer {
  /** After this the callback does not run. Safe to call twice, or late. */
  cancel(): void
}

/** Deferred work. Callbacks run one at a time, never inside the call that schedules them. */
export interface Scheduler {
  /** Runs once, `delayMs` from now at the earliest. */
  after(delayMs: number, run: () => void): Timer
  /**
   * Runs every `intervalMs`, the first time after half of that to one and a half; a late run is not
   * made up for.
   */
  every(intervalMs: number, run: () => void): Timer
  /**
   * Runs when the events that have arrived are handled: the end of this event-loop turn. Work that
   * is planned while such work runs comes a turn later, so that new events get in between.
   */
  endOfTurn(run: () => void): void
  /**
   * Runs after all `endOfTurn` work of this turn, even if that work plans it: it sends once what
   * the whole turn has produced. If another `afterTurn` callback plans it, it runs a turn later.
   */
  afterTurn(run: () => void): void
}

/**
 * The end of a turn: first the work, then the callbacks that send its results. All parts of a
 * process share one queue. If results waited for another turn, every hop of every request would
 * take longer.
 *
 * A callback that throws does not stop the others: they run in the next turn.
 */
export class TurnEnd {
  private readonly defer: (run: () => void) => void
  private readonly work: (() => void)[] = []
  private readonly flushes: (() => void)[] = []
  private deferred = false
  private readonly run = () => this.runAll()

  /**
   * `defer` runs its argument when the events that have arrived are handled, never inside the call.
   */
  constructor(defer: (run: () => void) => void) {
    this.defer = defer
  }

  /** As `Scheduler.endOfTurn`. */
  addWork(run: () => void): void {
    this.work.push(run)
    this.plan()
  }

  /** As `Scheduler.afterTurn`. */
  addFlush(run: () => void): void {
    this.flushes.push(run)
    this.plan()
  }

  private plan(): void {
    if (this.deferred) return
    this.deferred = true
    this.defer(this.run)
  }

  private runAll(): void {
    const { work, flushes } = this
    try {
      runDue(work)
      runDue(flushes)
    } finally {
      this.deferred = false
      if (work.length + flushes.length > 0) this.plan()
    }
  }
}

/** Runs what is in the queue now. There may be thousands: they are taken out together. */
function runDue(queue: (() => void)[]): void {
  const due = queue.length
  let begun = 0
  try {
    while (begun < due) queue[begun++]!()
  } finally {
    if (queue.length === begun) queue.length = 0
    else queue.splice(0, begun)
  }
}

/** `Clock` and `Scheduler` of the operating system and Node's event loop. */
export const systemClock: Clock = {
  monotonicMs: () => performance.now(),
  wallMicros: () => Date.now() * 1000,
}

const systemTurnEnd = new TurnEnd((run) => void setImmediate(run))

export const systemScheduler: Scheduler = {
  after(delayMs, run) {
    const timer = setTimeout(run, delayMs)
    return { cancel: () => clearTimeout(timer) }
  },
  every(intervalMs, run) {
    // At multiples of the interval, so that an idle process wakes once for all that is due every
    // second. A timer may fire a little early: rounding keeps it from running twice.
    const plan = (): NodeJS.Timeout => {
      const nowMs = performance.now()
      const next = Math.round(nowMs / intervalMs) + 1
      return setTimeout(
        () => {
          timer = plan()
          run()
        },
        next * intervalMs - nowMs,
      )
    }
    let timer = plan()
    return { cancel: () => clearTimeout(timer) }
  },
  endOfTurn(run) {
    systemTurnEnd.addWork(run)
  },
  afterTurn(run) {
    systemTurnEnd.addFlush(run)
  },
}

/** As `systemScheduler.every`, but the timer does not keep the process alive. */
export function everyInBackground(intervalMs: number, run: () => void): Timer {
  const timer = setInterval(run, intervalMs).unref()
  return { cancel: () => clearInterval(timer) }
}
