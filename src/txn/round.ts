/**
 * A retry schedule for sending one request to each of several participants until all have
 * responded. The network may lose, duplicate and delay requests, but every request of the commit
 * protocol is idempotent, so it is always safe to resend. Retries use exponential backoff with
 * jitter, so that a thousand transactions hit by one failure do not retry in one burst.
 *
 * A round decides only *when* to send to each participant, not what. Its owner calls `nextDue`
 * until it returns −1.
 */
import type { Random } from '../base/random.ts'

/** The timeouts and backoff of a transaction, in milliseconds of the gateway's monotonic clock. */
export interface TransactionTiming {
  /** Recovery starts if a vote takes longer than this. */
  readonly voteTimeoutMs: number
  /** Time without a response after which a request is resent. It doubles with each attempt. */
  readonly responseTimeoutMs: number
  /** Initial backoff after a reported failure. It doubles with each attempt. */
  readonly retryMinMs: number
  /** Maximum backoff between two attempts. */
  readonly retryMaxMs: number
  /**
   * How long after the deadline the gateway keeps delivering a decision. After that, it leaves the
   * transaction to the recoveries that sweeps and blocked readers start.
   */
  readonly giveUpAfterMs: number
}

/**
 * The defaults. A vote needs one round of consensus (milliseconds) and may wait in a lock queue.
 * Two seconds is ample for both, yet short enough that a dead participant blocks others only
 * briefly.
 */
export const TRANSACTION_TIMING: TransactionTiming = {
  voteTimeoutMs: 2_000,
  responseTimeoutMs: 1_000,
  retryMinMs: 10,
  retryMaxMs: 2_000,
  giveUpAfterMs: 30_000,
}

/** The number of participants for which the default timeouts are ample. */
const USUAL_PARTICIPANTS = 64
const MS_PER_PARTICIPANT = 4

/**
 * The milliseconds that every timeout of a transaction gains for its number of participants. A few
 * nodes may have to log an entry for each of them, and requests that are resent or fenced meanwhile
 * would only add to that work.
 */
export function extraTimeMs(participants: number): number {
  return Math.max(0, participants - USUAL_PARTICIPANTS) * MS_PER_PARTICIPANT
}

export function timingFor(participants: number): TransactionTiming {
  const extraMs = extraTimeMs(participants)
  if (extraMs === 0) return TRANSACTION_TIMING
  return {
    ...TRANSACTION_TIMING,
    voteTimeoutMs: TRANSACTION_TIMING.voteTimeoutMs + extraMs,
    responseTimeoutMs: TRANSACTION_TIMING.responseTimeoutMs + extraMs,
  }
}

/** Cap on the backoff exponent. Further doublings change nothing and would eventually overflow. */
const DOUBLINGS_MAX = 20

/** The schedule for one participant. */
interface Schedule {
  /** When to send. `Infinity` = it has responded, or is waiting for `failed` or `sendAt`. */
  dueMs: number
  attempts: number
  isClosed: boolean
}

export class Round {
  private readonly schedules: Schedule[]
  private open: number
  private readonly timing: TransactionTiming
  private readonly random: Random

  /** Every participant is due at `nowMs`. */
  constructor(size: number, nowMs: number, timing: TransactionTiming, random: Random) {
    this.schedules = new Array<Schedule>(size)
    for (let index = 0; index < size; index++)
      this.schedules[index] = { dueMs: nowMs, attempts: 0, isClosed: false }
    this.open = size
    this.timing = timing
    this.random = random
  }

  /** Number of participants that have not responded. */
  get openCount(): number {
    return this.open
  }

  /** When the next participant is due; `Infinity` if none is. */
  get wakeAtMs(): number {
    let earliest = Infinity
    for (const { dueMs } of this.schedules) if (dueMs < earliest) earliest = dueMs
    return earliest
  }

  attemptsOf(index: number): number {
    return this.schedules[index]?.attempts ?? 0
  }

  /**
   * Returns a participant to send to now, or −1 if there is none. If it does not respond, it is due
   * again after `responseTimeoutMs`, which doubles with each attempt.
   */
  nextDue(nowMs: number): number {
    for (let index = 0; index < this.schedules.length; index++) {
      const schedule = this.schedules[index]!
      if (schedule.dueMs > nowMs) continue
      const attempt = schedule.attempts++
      const timeoutMs = Math.min(
        doubled(this.timing.responseTimeoutMs, attempt),
        Math.max(this.timing.retryMaxMs, this.timing.responseTimeoutMs),
      )
      schedule.dueMs = nowMs + timeoutMs * (1 + 0.25 * this.random.float())
      return index
    }
    return -1
  }

  /** Marks the participant as having given its final response. Idempotent. */
  close(index: number): void {
    const schedule = this.schedules[index]
    if (schedule?.isClosed !== false) return
    schedule.isClosed = true
    schedule.dueMs = Infinity
    this.open--
  }

  /**
   * The request was not delivered or could not be served. The participant is due again after a
   * backoff.
   */
  failed(index: number, nowMs: number): void {
    const schedule = this.schedules[index]
    if (schedule?.isClosed !== false) return
    const { retryMinMs, retryMaxMs } = this.timing
    const pause = Math.min(doubled(retryMinMs, schedule.attempts - 1), retryMaxMs)
    schedule.dueMs = nowMs + pause * (0.5 + 0.5 * this.random.float())
  }

  /**
   * Schedules the next send to the participant for `dueMs`; `Infinity` = not until it is
   * rescheduled.
   */
  sendAt(index: number, dueMs: number): void {
    const schedule = this.schedules[index]
    if (schedule?.isClosed === false) schedule.dueMs = dueMs
  }
}

function doubled(pauseMs: number, times: number): number {
  return pauseMs * 2 ** Math.min(Math.max(times, 0), DOUBLINGS_MAX)
}
