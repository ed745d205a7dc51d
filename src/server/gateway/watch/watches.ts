/**
 * The registry of this gateway's client watches. A client long-polls, each time with the resume
 * token of the last response. As long as it polls this gateway, the watch keeps its state and
 * buffered events. A request with any other token restarts the watch from that token.
 */
import { maxSkewMicros } from '../../../base/clock-skew.ts'
import type { Timer } from '../../../base/clock.ts'
import { rejectionError, RingKvError } from '../../../base/errors.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { REQUEST_BYTES } from '../../flow/memory/pools.ts'
import type { Requester } from '../../../net/session/request-handler.ts'
import { DEFAULT_KEYSPACE_NAME } from '../../../net/wire/request-context.ts'
import { CANCEL_TOKEN } from '../../../net/wire/watch-cancel.ts'
import { TOKEN_RANGES_MAX } from '../../../net/wire/watch-token.ts'
import { decodeWatch, type Watch } from '../codec/watch-codec.ts'
import { fingerprintOf, MARK_RANGES, type TokenMark } from '../../../net/wire/watch-token-mark.ts'
import type { Pool, WaitingPool } from '../../flow/memory/pool.ts'
import { progressIntervalMs } from '../../common/calls/watch-protocol.ts'
import type { GatewayContext } from '../shared/context.ts'
import { PollerPool } from './shard-poller-set.ts'
import { StalledWatches } from './stalled-watches.ts'
import { ClientWatch, type WatchHost } from './client-watch.ts'
import { WatchSources } from './watch-sources.ts'
import type { Call, Response } from '../shared/call.ts'

const TICK_MS = 250
/**
 * Maximum number of progress-only responses per tick. It is exceeded only if serving all watches
 * would take more than `TICKS_FOR_ALL` ticks.
 */
const PROGRESS_RESPONSES_PER_TICK = 256
const TICKS_FOR_ALL = 32
/** A watch is removed when its client has not polled for this long, in milliseconds. */
const IDLE_TIMEOUT_MS = 30_000
/** A client that leaves within this time after the node was cut off has failed over. */
const FAILOVER_MS = 15_000
/** Bytes of one range in a resume token. */
const TOKEN_RANGE_BYTES = 13
/** How far ahead of this node's clock a watch may always start, in microseconds. */
const FROM_AHEAD_MICROS = 60_000_000

interface WatchEntry {
  readonly clientWatch: ClientWatch
  readonly bytes: number
  /** The name by which the client opened the keyspace. */
  readonly name: string
  /** Monotonic time at which this node received the watch. */
  readonly createdMs: number
}

export class GatewayWatches implements WatchHost {
  readonly context: GatewayContext
  readonly window: WaitingPool
  readonly stalled = new StalledWatches()
  /** The last monotonic time at which this node was cut off, which makes clients leave it. */
  cutOffMs = -Infinity
  private readonly budget: Pool
  private readonly sources: WatchSources
  private readonly clientWatches = new Map<Requester, Map<number, WatchEntry>>()
  private readonly clusterFingerprint: number
  private timer: Timer | undefined
  private size = 0
  /** Starts at a random value, so that two gateways are unlikely to issue the same token. */
  private nonce: number
  private isDraining = false

  constructor(context: GatewayContext, budget = context.options.pools.watches) {
    this.context = context
    this.budget = budget
    this.window = context.options.pools.deliveries
    this.sources = new WatchSources(new PollerPool(context))
    this.clusterFingerprint = fingerprintOf(context.options.clusterId)
    this.nonce = fingerprintOf(context.options.clientId)
  }

  /** Number of registered watches. */
  get count(): number {
    return this.size
  }

  get progressMs(): number {
    return progressIntervalMs(this.size)
  }

  lagMs(): number {
    const { nowMs } = this.context
    let lagMs = Math.max(0, ...this.stalled.list().map(({ sinceMs }) => nowMs - sinceMs))
    for (const clientWatches of this.clientWatches.values())
      for (const { clientWatch } of clientWatches.values())
        lagMs = Math.max(lagMs, clientWatch.lagMs(nowMs))
    return lagMs
  }

  newMark(): TokenMark {
    return { cluster: this.clusterFingerprint, nonce: ++this.nonce }
  }

  /**
   * @throws RingKvError KEYSPACE_UNKNOWN, KEY_INVALID, INVALID_ARGUMENT, CLOCK_AHEAD, NO_QUORUM,
   * OVERLOADED, SHUTTING_DOWN, SNAPSHOT_TOO_OLD, WRONG_CLUSTER
   */
  poll(call: Call, body: wire.WatchRequest.$Properties): Promise<Response> {
    const { from } = call
    if (this.isDraining) throw shuttingDownError()
    const watchId = body.watch ?? 0
    this.stalled.delete(from, watchId)
    if (from.client !== '' && sameBytes(CANCEL_TOKEN, body.token)) {
      this.remove(from, watchId)
      return Promise.resolve({ watch: {} })
    }
    const existing = this.clientWatches.get(from)?.get(watchId)?.clientWatch
    const continues =
      existing?.hasReportedFailure === false && sameBytes(existing.token, body.token)
    return call.until((done) => {
      const clientWatch = continues ? existing : this.create(from, watchId, body)
      const deadlineMs = call.request.timeoutMs > 0 ? call.deadlineMs : Infinity
      call.dropBody()
      clientWatch.request(call, done, deadlineMs)
      if (clientWatch.hasReportedFailure) this.remove(from, watchId)
    })
  }

  /** Removes the watches of a client that has disconnected. */
  forget(from: Requester): void {
    for (const watchId of [...(this.clientWatches.get(from)?.keys() ?? [])])
      this.remove(from, watchId)
  }

  /** Ends the watches of callers whose credentials are no longer valid. */
  disconnectUnless(isValid: (from: Requester) => boolean): void {
    const error = rejectionError(
      'UNAUTHENTICATED',
      'your credentials are no longer valid, or your permissions have changed',
    )
    for (const [from, clientWatches] of [...this.clientWatches]) {
      if (isValid(from)) continue
      for (const { clientWatch } of [...clientWatches.values()]) clientWatch.failed(error)
      this.forget(from)
    }
  }

  /** Ends all watches for a graceful shutdown. Clients resume on another node with their tokens. */
  drain(): void {
    this.isDraining = true
    const error = shuttingDownError()
    for (const clientWatches of this.clientWatches.values())
      for (const { clientWatch } of clientWatches.values()) clientWatch.failed(error)
    this.close()
  }

  close(): void {
    for (const from of [...this.clientWatches.keys()]) this.forget(from)
  }

  private create(
    from: Requester,
    watchId: number,
    body: wire.WatchRequest.$Properties,
  ): ClientWatch {
    const { context, budget } = this
    const watch = decodeWatch(context.cluster, body, this.clusterFingerprint)
    this.checkStartTimestamp(body.from ?? 0)
    this.checkNotBeforeRestore(watch, body)
    this.remove(from, watchId)
    const bytes = this.bytesOf(watch, body)
    if (!budget.take(bytes)) {
      throw context.options.meters.limits.watches.refuse(
        `this node has reached its limit of watches (${this.size}): close some, use another node, or raise its --memory`,
      )
    }
    const clientWatch = new ClientWatch(this, watch, (body.token ?? NO_TOKEN).length > 0)
    this.size++
    context.options.meters.requests.kinds.watch.succeeded++
    const clientWatches = this.clientWatches.getOrInsertComputed(
      from,
      () => new Map<number, WatchEntry>(),
    )
    const name = body.keyspace || DEFAULT_KEYSPACE_NAME
    clientWatches.set(watchId, { clientWatch, bytes, name, createdMs: clientWatch.activeMs })
    this.timer ??= context.router.options.scheduler.every(TICK_MS, () => this.tick())
    this.sources.add(clientWatch)
    return clientWatch
  }

  /** The bytes that the watch's open request is charged against the node's request memory. */
  private bytesOf({ start, end }: Watch, body: wire.WatchRequest.$Properties): number {
    const isOneToken = (body.key?.length ?? 0) + (body.partitionOf?.length ?? 0) > 0
    const ranges = isOneToken ? 1 : Math.min(this.context.shards.size, TOKEN_RANGES_MAX)
    return REQUEST_BYTES + start.length + end.length + (MARK_RANGES + ranges) * TOKEN_RANGE_BYTES
  }

  /**
   * A start slightly in the future is accepted, because another node's clock may be ahead.
   * @throws RingKvError CLOCK_AHEAD, NO_QUORUM
   */
  private checkStartTimestamp(from: number): void {
    const ahead = from - this.context.options.clock.peek()
    if (ahead <= Math.max(FROM_AHEAD_MICROS, maxSkewMicros(this.context.cluster.limits))) return
    throw this.context.futureTimestampError(
      `a watch from ${from} would start ${Math.round(ahead / 1e6)} s in the future; timestamps are in microseconds since 1970`,
    )
  }

  /**
   * The rows of a restore are not events, so the client would miss that they replaced what it has
   * read. A token identifies its keyspace and needs no such check.
   * @throws RingKvError SNAPSHOT_TOO_OLD
   */
  private checkNotBeforeRestore({ keyspace }: Watch, body: wire.WatchRequest.$Properties): void {
    const from = (body.token?.length ?? 0) > 0 ? 0 : (body.from ?? 0)
    const readableFrom = this.context.cluster.rules(keyspace)?.readableFrom ?? 0
    if (from === 0 || from >= readableFrom) return
    throw rejectionError(
      'SNAPSHOT_TOO_OLD',
      `the keyspace was restored at ${readableFrom}, and has no changes from ${from}: scan it again`,
    )
  }

  /** Ends a watch whose keyspace has lost its name. A drop is reported by the leaders. */
  private checkName({ clientWatch, name }: WatchEntry): void {
    const { cluster } = this.context
    const { keyspace } = clientWatch.keys
    if (cluster.keyspace(name)?.id === keyspace || cluster.view.isDropped(keyspace)) return
    const message = 'the watched keyspace was renamed or replaced: start a new watch'
    clientWatch.failed(rejectionError('KEYSPACE_UNKNOWN', message))
  }

  private tick(): void {
    const { nowMs } = this.context
    this.sources.tick(nowMs)
    this.window.tick(nowMs)
    const due: ClientWatch[] = []
    for (const [from, clientWatches] of this.clientWatches) {
      for (const [watchId, entry] of clientWatches) {
        const { clientWatch } = entry
        this.checkName(entry)
        if (clientWatch.tick(nowMs)) due.push(clientWatch)
        const isIdle = nowMs - clientWatch.activeMs >= IDLE_TIMEOUT_MS
        if (isIdle && from.connected) this.recordStall(from, watchId, entry)
        if (!from.connected || clientWatch.hasReportedFailure || isIdle) this.remove(from, watchId)
      }
    }
    // Watches that started together are due together, and responding to all at once would stall the
    // event loop.
    const count = Math.max(PROGRESS_RESPONSES_PER_TICK, Math.ceil(this.size / TICKS_FOR_ALL))
    if (due.length > count) due.sort((a, b) => a.respondedMs - b.respondedMs)
    for (const clientWatch of due.slice(0, count)) clientWatch.reportProgress()
  }

  private recordStall(from: Requester, watchId: number, entry: WatchEntry): void {
    const { keys, activeMs } = entry.clientWatch
    const { createdMs } = entry
    // A node also counts as cut off while it starts, which says nothing about later watches.
    if (this.cutOffMs >= createdMs && activeMs - this.cutOffMs < FAILOVER_MS) return
    this.stalled.add({
      from,
      watchId,
      keyspace: keys.keyspace,
      start: keys.start,
      sinceMs: activeMs,
    })
  }

  private remove(from: Requester, watchId: number): void {
    const clientWatches = this.clientWatches.get(from)
    const existing = clientWatches?.get(watchId)
    if (clientWatches === undefined || existing === undefined) return
    existing.clientWatch.close()
    this.sources.remove(existing.clientWatch)
    this.size--
    this.budget.release(existing.bytes)
    clientWatches.delete(watchId)
    if (clientWatches.size === 0) this.clientWatches.delete(from)
    if (this.clientWatches.size > 0) return
    this.timer?.cancel()
    this.timer = undefined
  }
}

const NO_TOKEN = new Uint8Array(0)

export function shuttingDownError(): RingKvError {
  return new RingKvError('SHUTTING_DOWN', 'this node is shutting down: retry on another node')
}

function sameBytes(token: Uint8Array, other: Uint8Array | null | undefined): boolean {
  return token.length > 0 && Buffer.compare(token, other ?? NO_TOKEN) === 0
}
