/**
 * Runs one watch of a client at its gateway, over all shards that it touches
 * (docs/design/05-transactions.md "Watch").
 *
 * The ring is cut into *lanes*. Each lane is a part of one shard, and asks the shard's leader for
 * changes on its own. The client asks as well. Its next answer has what the lanes have received
 * since, and a token that names what is resolved in each lane once the client has that answer. A
 * lane whose changes the client has not taken yet asks no further. So a slow client holds a bounded
 * amount here, and all other changes wait at the leaders or in history.
 *
 * A watch from now on gets its beginning once, with its first answer, which comes at once. A lane
 * whose leader answers in time begins where that leader says. Any other lane begins a little before
 * the request came, early enough that no leader's clock can be behind it. When it has a leader
 * again, changes are searched from there. Lanes that are ready deliver meanwhile.
 *
 * Nothing here has to survive: with its token the client can go on at any node.
 */
import type { Timer } from '../../base/clock.ts'
import { ERROR_TABLE, RingKvError } from '../../base/errors.ts'
import { timestamp, token, type Timestamp } from '../../base/ids.ts'
import { encodeResumeToken, type Watch } from '../../net/wire/watch-codec.ts'
import { encodeRow } from '../../net/wire/read-codec.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import type { Requester } from '../../net/session/request-handler.ts'
import type { ReadReply, ReadRow } from '../../shard/messages/request.ts'
import type { GatewayContext } from './context.ts'
import { expectReply } from './replies.ts'
import { rowBytes } from '../calls/row-bytes.ts'
import type { RoutedResult } from '../routing/routed-request.ts'

/** How long a leader may take to answer that there is nothing. */
const LANE_TIMEOUT_MS = 15_000
/**
 * How long a leader may take to say where a lane begins; the client's first answer waits for it.
 */
const START_MS = 300
/** A leader that lives answers sooner than this, also when it has nothing to say. */
const LEADER_SILENT_MS = 11_000
/** How long a lane pauses after a failure. */
const LANE_PAUSE_MS = 200
/**
 * An answer without changes waits so long after the answer before it, and at most so long after the
 * request.
 */
const PROGRESS_MS = 1_000
const ANSWER_MS = 10_000
/** A deadline that is further away than timers can be set is no deadline. */
const ENDLESS_MS = 2 ** 30
/** An answer ends with the lane that reaches this size. The rows of one lane stay together. */
const ANSWER_BYTES = 1 << 20
/** Bytes of changes that a whole watch holds. Its lanes share them, each within these bounds. */
const WATCH_BYTES = 2 ** 18
const LANE_BYTES_MIN = 2 ** 12
const LANE_BYTES_MAX = 2 ** 16
/** How many ranges without a leader one answer names. */
const UNCOVERED_MAX = 100
/** What leaders say of a shard in which nothing was ever written. */
const NOTHING_WRITTEN = 1

type Changes = Extract<ReadReply, { kind: 'changes' }>

/** A part of the ring. */
interface Lane {
  readonly start: number
  end: number
  /** The next request to the leader says what is resolved, and the number of the last answer. */
  at: Timestamp
  received: number
  /** What the client knows to be resolved; 0 = the lane has not begun. */
  told: Timestamp
  /** The last request to the leader brought an answer. */
  answered: boolean
  /**
   * Since when a request to the leader is under way, monotonic milliseconds; undefined = none is.
   */
  askedMs: number | undefined
  /** Changes that the client has not taken yet. */
  rows: readonly ReadRow[]
}

/** A request of the client that waits for an answer. */
interface Parked {
  readonly from: Requester
  readonly id: number
  readonly sinceMs: number
}

export class WatchRun {
  /** The token of the last answer. */
  token: Uint8Array = NO_TOKEN
  /** Monotonic milliseconds at which the client last asked, or was answered. */
  heardMs: number
  private readonly context: GatewayContext
  private readonly watch: Watch
  private readonly name: string
  private lanes: Lane[]
  /** A time below every stamp that any leader will give from now on. */
  private readonly beginning: Timestamp
  private laneBytes = LANE_BYTES_MIN
  private parked: Parked | undefined
  /** Runs while a parked request has a deadline. */
  private deadlineTimer: Timer | undefined
  private answeredMs = 0
  private greeted: boolean
  /** Lanes without a leader that the client was told of. */
  private toldUncovered = 0
  private error: RingKvError | undefined
  private closed = false

  /**
   * @param name unique among all watches of all gateways
   * @param resumed the client has a token of this watch
   */
  constructor(context: GatewayContext, watch: Watch, name: string, resumed: boolean) {
    this.greeted = resumed
    this.context = context
    this.watch = watch
    this.name = name
    this.heardMs = this.nowMs()
    this.beginning = beginningOf(context)
    this.lanes = watch.from.flatMap(({ start, end, resolved }) =>
      context.cluster.view.shards.overlapping({ start, end }).map((slot) => {
        const { range } = context.cluster.view.shards.descriptorAt(slot)
        return laneOf(Math.max(start, range.start), Math.min(end, range.end), resolved)
      }),
    )
  }

  /** Bytes that this watch may hold here. */
  get bytesMax(): number {
    return this.lanes.length * this.bytesOfLane
  }

  start(): void {
    this.laneBytes = this.bytesOfLane
    for (const lane of this.lanes) this.ask(lane)
  }

  get hasFailed(): boolean {
    return this.error !== undefined
  }

  /**
   * The client asks for what came since its last answer, and gets an answer by `deadlineMs` at the
   * latest.
   */
  request(from: Requester, id: number, deadlineMs = Infinity): void {
    const nowMs = this.nowMs()
    this.heardMs = nowMs
    if (this.parked !== undefined) {
      const { parked } = this
      this.parked = undefined
      const twice = new RingKvError('INVALID_ARGUMENT', 'the watch has a request open already')
      this.context.respondError(parked.from, parked.id, twice)
    }
    const parked: Parked = { from, id, sinceMs: nowMs }
    this.parked = parked
    if (deadlineMs - nowMs < ENDLESS_MS) this.endAt(parked, deadlineMs)
    this.answer()
  }

  /** At its deadline the parked request gets what there is. */
  private endAt(parked: Parked, deadlineMs: number): void {
    const { scheduler } = this.context.router.options
    this.deadlineTimer?.cancel()
    this.deadlineTimer = scheduler.after(Math.max(0, deadlineMs - this.nowMs()), () => {
      if (this.parked !== parked) return
      const unknown = this.lanes.filter(({ told }) => told === 0).length
      if (unknown === 0) this.respondAll(parked, this.nowMs())
      else {
        this.parked = undefined
        const message = `the watch could not begin in time: the leaders of ${unknown} of its ${this.lanes.length} ranges did not answer`
        this.context.respondError(parked.from, parked.id, new RingKvError('NO_QUORUM', message))
      }
    })
  }

  /** Called now and then, as answers also go out to say only what is resolved. */
  tick(nowMs: number): void {
    if (this.parked !== undefined) this.heardMs = nowMs
    this.answer()
  }

  close(): void {
    this.closed = true
    this.deadlineTimer?.cancel()
    // Maybe the client does not hear it any more, but a request that is never answered counts as
    // under way for ever.
    if (this.parked !== undefined) this.fail(ended())
    this.lanes = []
  }

  private get bytesOfLane(): number {
    const share = Math.floor(WATCH_BYTES / Math.max(1, this.lanes.length))
    return Math.min(LANE_BYTES_MAX, Math.max(LANE_BYTES_MIN, share))
  }

  private nowMs(): number {
    return this.context.options.monotonic.monotonicMs()
  }

  // ---- lanes

  private ask(lane: Lane): void {
    if (this.closed) return
    const { keyspace, start, end } = this.watch
    lane.askedMs = this.nowMs()
    this.context.router.send({
      token: lane.start,
      command: undefined,
      read: {
        kind: 'changes',
        keyspace,
        range: { start: lane.start, end: lane.end },
        start,
        end,
        at: lane.at,
        watcher: `${this.name}/${lane.start}`,
        received: lane.received,
        maxBytes: this.laneBytes,
      },
      deadlineMs: lane.askedMs + (lane.told === 0 ? START_MS : LANE_TIMEOUT_MS),
      resent: false,
      step: false,
      done: (result) => this.asked(lane, result),
    })
  }

  private asked(lane: Lane, result: RoutedResult): void {
    if (this.closed) return
    lane.askedMs = undefined
    const reply = expectReply(result, 'changes')
    if (!(reply instanceof RingKvError)) this.received(lane, reply)
    else if (result.kind === 'failed' && ERROR_TABLE[result.code].retry !== 'no') {
      this.missed(lane, result.retryAfterMs)
    } else this.fail(reply)
  }

  /** The lane's leader did not answer, or not now: it is asked again. */
  private missed(lane: Lane, retryAfterMs: number): void {
    const { scheduler } = this.context.router.options
    lane.answered = false
    if (lane.told === 0) lane.at = lane.told = this.beginning
    scheduler.after(Math.max(LANE_PAUSE_MS, retryAfterMs), () => this.ask(lane))
    this.answer()
  }

  private received(lane: Lane, { rows, readAt, sent, end }: Changes): void {
    lane.answered = true
    if (end < lane.end) this.split(lane, end)
    if (lane.told === 0) lane.told = readAt
    lane.at = readAt
    lane.received = sent
    lane.rows = rows
    this.answer()
    // Without rows there is nothing that the client has to take first.
    if (rows.length === 0) this.ask(lane)
  }

  /** The shard ends before the lane: the rest of it is watched where it is now. */
  private split(lane: Lane, end: number): void {
    const rest = laneOf(end, lane.end, lane.told)
    lane.end = end
    this.lanes.splice(this.lanes.indexOf(lane) + 1, 0, rest)
    this.ask(rest)
  }

  /** Answers the parked request with this error. */
  end(error: RingKvError): void {
    this.fail(error)
  }

  private fail(error: RingKvError): void {
    this.error = error
    this.answer()
  }

  // ---- the client

  private answer(): void {
    const { parked, error } = this
    if (parked === undefined) return
    if (error !== undefined) {
      this.parked = undefined
      this.context.respondError(parked.from, parked.id, error)
      return
    }
    // Before every lane has begun, a token would say of some that they begin later. That takes
    // START_MS at most.
    if (this.lanes.some(({ told }) => told === 0)) return
    const nowMs = this.nowMs()
    if (!this.greeted) {
      // The first answer says where the watch begins, so that the client has a token before any
      // event comes.
      this.greeted = true
      this.respond(parked, [], nowMs)
      return
    }
    const filled = this.lanes.filter(({ rows }) => rows.length > 0)
    const news = this.lanes.some(({ at, told }) => at > told)
    const uncovered = this.lanes.filter((lane) => isUncovered(lane, nowMs)).length
    const changed = news || uncovered !== this.toldUncovered
    const due = nowMs - this.answeredMs >= PROGRESS_MS && changed
    if (filled.length === 0 && !due && nowMs - parked.sinceMs < ANSWER_MS) return
    this.respondAll(parked, nowMs)
  }

  /** Answers with everything that has come, and with what is resolved by that. */
  private respondAll(parked: Parked, nowMs: number): void {
    const filled: Lane[] = []
    const events: wire.Row.$Properties[] = []
    let bytes = 0
    for (const lane of this.lanes) {
      // A lane that does not fit any more waits for the next request.
      if (bytes >= ANSWER_BYTES && lane.rows.length > 0) continue
      if (lane.rows.length > 0) {
        filled.push(lane)
        for (const row of lane.rows) {
          bytes += rowBytes(row)
          events.push(encodeRow(row))
        }
      }
      lane.told = lane.at
      lane.rows = NO_ROWS
    }
    this.respond(parked, events, nowMs)
    for (const lane of filled) this.ask(lane)
  }

  private respond(parked: Parked, events: wire.Row.$Properties[], nowMs: number): void {
    this.parked = undefined
    this.deadlineTimer?.cancel()
    this.answeredMs = this.heardMs = nowMs
    const ranges = this.lanes.map(({ start, end, told }) => ({ start, end, resolved: told }))
    this.token = encodeResumeToken(this.watch.keyspace, ranges)
    const { shards } = this.context.cluster.view
    let resolved = Infinity
    for (const { told } of this.lanes) resolved = Math.min(resolved, told)
    const uncovered = this.lanes.filter((lane) => isUncovered(lane, nowMs))
    this.toldUncovered = uncovered.length
    parked.from.respond(parked.id, {
      watch: {
        events,
        token: this.token,
        resolved: resolved === NOTHING_WRITTEN ? 0 : resolved,
        uncovered: uncovered.slice(0, UNCOVERED_MAX).map(({ start, end, told }) => ({
          shard: shards.byToken(token(start))?.shard ?? 0,
          start,
          end,
          resolved: told,
        })),
        uncoveredCount: uncovered.length,
      },
    })
  }
}

/** The lane's leader is not known to be there. */
function isUncovered({ answered, askedMs }: Lane, nowMs: number): boolean {
  return !answered || (askedMs !== undefined && nowMs - askedMs >= LEADER_SILENT_MS)
}

/**
 * Every node's wall clock is within `clockMaxAheadMs` of the others, behind as well as ahead. A
 * leader never stamps below its wall clock.
 */
function beginningOf({ options, cluster }: GatewayContext): Timestamp {
  const apart = 2 * cluster.limits.clockMaxAheadMicros
  return timestamp(Math.max(NOTHING_WRITTEN, options.monotonic.wallMicros() - apart))
}

const NO_ROWS: readonly ReadRow[] = []
const NO_TOKEN = new Uint8Array(0)

function laneOf(start: number, end: number, resolved: Timestamp): Lane {
  return {
    start: token(start),
    end,
    at: resolved,
    received: 0,
    told: resolved,
    answered: false,
    askedMs: undefined,
    rows: NO_ROWS,
  }
}

function ended(): RingKvError {
  return new RingKvError('SHUTTING_DOWN', 'the watch has ended here: go on from its token')
}
