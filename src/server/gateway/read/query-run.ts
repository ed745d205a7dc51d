/**
 * When a page of a query or a count runs, and at which timestamp.
 *
 * An index lists only the newest versions, so a query also reads every document that has changed
 * since its timestamp. If it waited with that timestamp, a queue would make each query more costly,
 * and would then grow at a rate that the cluster normally serves. Queries therefore wait here,
 * before they have a timestamp, and only as many run as finish promptly.
 */
import { rejectionError, type RingKvError } from '../../../base/errors.ts'
import { timestamp, type Timestamp } from '../../../base/ids.ts'
import type { ScanPage } from '../codec/read-codec.ts'
import type { GatewayContext } from '../shared/context.ts'
import { Turns, type Turn } from '../shared/turns.ts'
import { QueryTimestamps } from './query-timestamps.ts'

/** This many pages of a collection may always run at once. */
const RUNNING_MIN = 16
/** A prompt page takes at most this many milliseconds plus two round trips to the farthest node. */
const PROMPT_MS = 50
/** A turn ends after this many milliseconds, since its page may wait for a lock or a leader. */
const TURN_MS_MAX = 1_000
const NO_TURN =
  'too many queries of this collection are ahead of this one: retry with backoff; ' +
  '"kvctl status" shows whether they wait for a shard'

/** What the runs of one kind of request share. */
export class QueryRuns {
  readonly context: GatewayContext
  readonly timestamps: QueryTimestamps
  /** By collection. */
  readonly turns: Turns<string>

  constructor(context: GatewayContext) {
    this.context = context
    this.timestamps = new QueryTimestamps(context)
    const nextLimit = this.nextLimit.bind(this)
    this.turns = new Turns(context.router.options, RUNNING_MIN, { turnMsMax: TURN_MS_MAX, nextLimit })
  }

  /** A prompt page lets one more run at once, as far as there is demand, and a slow one fewer. */
  private nextLimit(limit: number, tookMs: number, demand: number): number {
    const isPrompt = tookMs <= PROMPT_MS + (2 * this.context.options.farthestLinkMicros()) / 1000
    return Math.max(RUNNING_MIN, Math.min(limit + (isPrompt ? 1 : -1), 2 * demand))
  }
}

interface Waiter {
  readonly page: ScanPage
  readonly peer: string
  readonly startMs: number
  readonly deadlineMs: number
  fail(error: RingKvError): void
}

/** One request, whose page may start several times. */
export class QueryRun {
  /** Set while the page reads at an earlier timestamp, expecting no change up to this one. */
  currentAt: Timestamp | undefined
  private readonly runs: QueryRuns
  private readonly arrivedAt: Timestamp
  private readonly floor: Timestamp
  private hasStarted = false
  private turn: Turn | undefined

  /** @param floor the least timestamp that the client accepts; not above `arrivedAt` */
  constructor(runs: QueryRuns, arrivedAt: Timestamp, floor: Timestamp) {
    this.runs = runs
    this.arrivedAt = arrivedAt
    this.floor = floor
  }

  /** Calls `start` in the request's turn, or fails it. A count without an index needs no turn. */
  whenDue(waiter: Waiter, start: () => void): void {
    const { keyspace, query } = waiter.page
    if (query === undefined) {
      start()
      return
    }
    this.turn = this.runs.turns.turnOf(`${keyspace}/${query.prefix}`)
    this.turn.wait(waiter.peer, waiter, (refusal) => {
      if (refusal) waiter.fail(rejectionError(refusal.code, NO_TURN, refusal.details))
      else start()
    })
  }

  /** Call each time the page starts to read. Only the first time may get an earlier timestamp. */
  timestampFor(page: ScanPage): Timestamp {
    const at = this.now()
    const { timestamps } = this.runs
    const earlier = this.hasStarted ? undefined : timestamps.earlier({ ...page, at }, this.floor)
    this.hasStarted = true
    this.currentAt = earlier && at
    return earlier ?? at
  }

  mispredicted(): void {
    this.runs.timestamps.mispredicted(this.now())
    this.currentAt = undefined
  }

  succeeded(): void {
    if (this.currentAt !== undefined) this.runs.timestamps.predicted()
    this.endTurn()
  }

  endTurn(): void {
    this.turn?.end()
  }

  private now(): Timestamp {
    return timestamp(Math.max(this.runs.context.options.clock.now(), this.arrivedAt))
  }
}
