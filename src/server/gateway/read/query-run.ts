/**
 * When a page of a query or a count runs.
 *
 * An index lists only the newest versions, so a query also reads every document that has changed
 * since its timestamp. If it waited with that timestamp, a queue would make each query more costly,
 * and would then grow at a rate that the cluster normally serves. Queries therefore wait here,
 * before they have a timestamp, and only as many run as finish promptly.
 */
import type { ScanPage } from '../codec/read-codec.ts'
import type { GatewayContext } from '../shared/context.ts'
import { Turns } from '../../flow/scheduling/turns.ts'
import { QueryTimestamps } from './query-timestamps.ts'
import type { Call, Response } from '../shared/call.ts'

/** This many pages of a collection may always run at once. */
const RUNNING_MIN = 16
/** A prompt page takes at most this many milliseconds plus two round trips to the farthest node. */
const PROMPT_MS = 50
/** A turn ends after this many milliseconds, since its page may wait for a lock or a leader. */
const TURN_MS_MAX = 1_000

/** What the runs of one kind of request share. */
export class QueryRuns {
  readonly timestamps: QueryTimestamps
  private readonly context: GatewayContext
  /** By collection and partition. */
  private readonly turns: Turns<string>

  constructor(context: GatewayContext) {
    this.context = context
    this.timestamps = new QueryTimestamps(context)
    const nextLimit = this.nextLimit.bind(this)
    this.turns = new Turns(context.waitOptions('queries'), RUNNING_MIN, {
      turnMsMax: TURN_MS_MAX,
      nextLimit,
    })
  }

  /** A count without an index needs no turn. A partition must not wait for shards that are down. */
  inTurn(
    call: Call,
    { keyspace, token, query }: ScanPage,
    run: () => Promise<Response>,
  ): Promise<Response> {
    if (query === undefined) return run()
    const turn = this.turns.turnOf(`${keyspace}/${token}/${query.prefix}`)
    const running = call.whenAdmitted((done) => turn.wait(call.peer, call, done), run)
    return running.finally(() => turn.end())
  }

  /** A prompt page lets one more run at once, as far as there is demand, and a slow one fewer. */
  private nextLimit(limit: number, tookMs: number, demand: number): number {
    const isPrompt = tookMs <= PROMPT_MS + (2 * this.context.options.farthestLinkMicros()) / 1000
    return Math.max(RUNNING_MIN, Math.min(limit + (isPrompt ? 1 : -1), 2 * demand))
  }
}
