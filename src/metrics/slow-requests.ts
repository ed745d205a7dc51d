/**
 * The slow-request log of a gateway. It keeps the latest slow requests in memory and logs them at a
 * limited rate. A log line never contains a key: logs are read by people who may not read the data.
 */
const KEPT_MAX = 100
/** At most this many lines are logged per window. */
const LINES_PER_WINDOW = 5
const WINDOW_MS = 10_000

export interface SlowRequest {
  /** Cluster time of the response, in microseconds. */
  readonly at: number
  /** The `kind` label of the request metrics. */
  readonly kind: string
  /** `OK`, or the error code. */
  readonly code: string
  readonly durationMs: number
  /** The parts of `durationMs` that are not zero, in their order. */
  readonly stages: readonly { readonly name: string; readonly ms: number }[]
  /** The shard that took longest, and the node last asked for it; 0 = none. */
  readonly shard: number
  readonly leader: number
  /** The name of the keyspace of `key`; empty if the request names no existing one. */
  readonly keyspace: string
  /** The first key of the request. Show it only to a user who may read it. */
  readonly key: Uint8Array | undefined
  /** Set for a query or count of an existing collection. `index` is empty if it names none. */
  readonly query?: {
    readonly keyspace: string
    readonly collection: string
    readonly index: string
  }
  /** Empty in an insecure cluster. */
  readonly user: string
  /** The client's address. */
  readonly peer: string
}

export class SlowRequests {
  private readonly log: (fields: Record<string, unknown>) => void
  private readonly kept: SlowRequest[] = []
  private windowEndMs = -Infinity
  private linesInWindow = 0
  /** Slow requests since the last line that were not logged. */
  private skipped = 0

  constructor(log: (fields: Record<string, unknown>) => void) {
    this.log = log
  }

  /** Oldest first. */
  latest(): readonly SlowRequest[] {
    return this.kept
  }

  /** @param nowMs monotonic time */
  add(request: SlowRequest, nowMs: number): void {
    if (this.kept.push(request) > KEPT_MAX) this.kept.shift()
    if (nowMs >= this.windowEndMs) {
      this.windowEndMs = nowMs + WINDOW_MS
      this.linesInWindow = 0
    }
    if (this.linesInWindow++ >= LINES_PER_WINDOW) {
      this.skipped++
      return
    }
    const { kind, code, durationMs, stages, shard, leader, query, user, peer } = request
    this.log({
      kind,
      code,
      ...query,
      durationMs: rounded(durationMs),
      stagesMs: Object.fromEntries(stages.map(({ name, ms }) => [name, rounded(ms)])),
      ...(shard === 0 ? {} : { slowestShard: shard }),
      ...(leader === 0 ? {} : { leader }),
      ...(user === '' ? {} : { user }),
      peer,
      ...(this.skipped === 0 ? {} : { skipped: this.skipped }),
    })
    this.skipped = 0
  }
}

function rounded(ms: number): number {
  return Math.round(ms * 10) / 10
}
