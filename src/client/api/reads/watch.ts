/**
 * Watches, implemented as long polls. Each request carries a resume token, so if the connection
 * breaks or the node fails, the client can continue on another node.
 *
 * A watch without `from` sends its first request at the call. A write can overtake that request, so
 * the start that the response reports is moved back to the time of the call. If the response is
 * lost, or no node is reachable, retries start from that time less the maximum clock skew.
 */
import { types } from 'node:util'
import { backoffMs } from '../../../base/backoff.ts'
import { describeTyped } from '../../../base/describe-value.ts'
import { invalid, RingKvError } from '../../../base/errors.ts'
import { keyBytes } from '../../../base/ids.ts'
import { inTime } from '../../../base/sleep.ts'
import { compareBytes } from '../../../base/small-buffers.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { isSyncToken } from '../../../net/wire/sync-token.ts'
import { pageFailed, scannedPageOf } from '../../../net/wire/synced-watch.ts'
import type { ExpiringChange } from '../../../net/wire/expiring-watch.ts'
import {
  bytesOfRow,
  changeEvents,
  syncedEvents,
  type WatchEvents,
  type WatchHost,
} from '../../../net/wire/watch-events.ts'
import { CANCEL_TOKEN } from '../../../net/wire/watch-cancel.ts'
import { onAbort } from '../abort.ts'
import { withCallerStack } from '../caller-stack.ts'
import type { ClientCore } from '../client-core.ts'
import { decodeKeyedRow, type KeyedEntry, type WireRow } from '../../wire/entries.ts'
import { toKey, type KeyInput } from '../../wire/keys.ts'
import { millisecondsOf, type DurationInput } from '../../wire/times.ts'
import { interruptible, type Interruption } from './interruptible.ts'
import { checkTimestamp, flagOf } from '../options/options.ts'
import { boundBytes } from './scan-request.ts'
import { checkPartition } from './partition-bounds.ts'

/**
 * Options of `watch`. Set at most one of `key`, `prefix`, and `start` with `end`. Without any of
 * them, the whole keyspace is watched, or the whole partition of `partitionOf`.
 */
export interface WatchOptions {
  /** The keyspace to watch. Default: the `keyspace` option of `connect`. */
  readonly keyspace?: string | undefined
  /** Watch only this key. */
  readonly key?: KeyInput | undefined
  /** Watch only keys with this prefix. */
  readonly prefix?: KeyInput | undefined
  /** Inclusive lower bound of the watched keys. Default: none. */
  readonly start?: KeyInput | undefined
  /** Exclusive upper bound of the watched keys. Default: none. */
  readonly end?: KeyInput | undefined
  /**
   * Watch only the partition of this key, which involves a single shard. Cannot be combined with
   * `key`. Default: all partitions.
   */
  readonly partitionOf?: KeyInput | undefined
  /**
   * Where to start: the resume `token` of an event, or a timestamp in microseconds, such as that of
   * a write, after which changes are delivered. A number that is evidently in seconds or
   * milliseconds is rejected. Default: the time of the call.
   */
  readonly from?: Uint8Array | number | undefined
  /**
   * Also deliver `progress` events with the resolved timestamp, about once a second. Default:
   * true if `progressIntervalMs` is set, otherwise false.
   */
  readonly progress?: boolean | undefined
  /**
   * How often idle shards advance the resolved timestamp, from 1,000 to 30,000 ms. Each time costs
   * a log entry in every idle shard that the watch covers. Default: 30,000.
   */
  readonly progressIntervalMs?: DurationInput | undefined
  /** Ends the watch, which then throws the signal's reason. */
  readonly signal?: AbortSignal | undefined
}

/** Options of a `watch` that starts with the current rows. */
export interface SyncedWatchOptions extends WatchOptions {
  /**
   * First deliver the current rows as `put` events, in key order, and then a `synced` event. The
   * expiry of a value is then delivered as a `delete` event. `from` can only be the token of an
   * event of such a watch. Default: false.
   */
  readonly initial: boolean
}

/** A new version of a key or, in a watch with `initial`, the expiry of its value. */
export interface WatchChange<V = KeyedEntry['value']> extends Omit<KeyedEntry, 'value'> {
  /** Whether the key was written or deleted. */
  readonly type: 'put' | 'delete'
  /** The new value; `undefined` if the key was deleted. */
  readonly value: V | undefined
  /** Set on a `delete` event that reports an expiry, at `timestamp`. Its `context` is empty. */
  readonly expired?: true
  /**
   * A resume token, which may be persisted. A watch started `from` it misses nothing after this
   * event; recent events may be delivered again.
   */
  readonly token: Uint8Array
}

/** A progress event: every change at or below `resolved` has been delivered. */
export interface WatchProgress {
  /** Distinguishes progress events from changes. */
  readonly type: 'progress'
  /** The resolved timestamp, in microseconds; 0 if not known yet. */
  readonly resolved: number
  /** A resume token for this position, which may be persisted and passed as `from`. */
  readonly token: Uint8Array
  /**
   * The ranges whose shard has no reachable leader, at most 100; absent if there are none. Changes
   * in other ranges are still delivered.
   */
  readonly uncovered?: readonly UncoveredRange[]
}

/** A token range whose changes are delayed until its shard has a leader again. */
export interface UncoveredRange {
  /** Id of the shard that owns the range. */
  readonly shard: number
  /** First ring position of the range, inclusive. */
  readonly start: number
  /** Ring position at which the range ends, exclusive. */
  readonly end: number
  /** Changes in the range after this timestamp (microseconds) may not have been delivered yet. */
  readonly resolved: number
}

/** An event of `watch`, distinguished by `type`. */
export type WatchEvent<V = KeyedEntry['value']> = WatchChange<V> | WatchProgress

/** The initial rows are complete. A watch that resumes after this event does not repeat it. */
export interface WatchSynced {
  /** Distinguishes it from the other events. */
  readonly type: 'synced'
  /** The events so far include every write up to this timestamp, in microseconds. */
  readonly timestamp: number
  /** A resume token for this position, which may be persisted and passed as `from`. */
  readonly token: Uint8Array
}

/** An event of `watch` with `initial`, distinguished by `type`. */
export type SyncedWatchEvent<V = KeyedEntry['value']> = WatchEvent<V> | WatchSynced

type Change = ExpiringChange & { readonly event: Omit<WatchChange, 'token'> }
type Options = WatchOptions & Partial<SyncedWatchOptions>

interface PollResult {
  readonly changes: readonly Change[]
  readonly token: Uint8Array
  readonly resolved: number
  readonly uncovered: readonly UncoveredRange[]
}

/** Timeout of one poll, in milliseconds. Longer than a node keeps an idle poll open. */
const POLL_TIMEOUT_MS = 20_000
/**
 * How long nodes may reject a watch as OVERLOADED before it fails with that error: before its first
 * response, and after it.
 */
const OVERLOAD_AT_START_MS = 5_000
const OVERLOAD_MS = 30_000
/** Also the minimum time between two progress events. */
const PROGRESS_INTERVAL_MS_MIN = 1_000
const PROGRESS_INTERVAL_MS_MAX = 30_000
const RETRY_BASE_MS = 50
const RETRY_MAX_MS = 1_000
/**
 * How far the node that reported the time may be ahead of a leader, unless the cluster reports
 * more. It covers the default settings, for a watch that starts before any routes have arrived.
 */
const SKEW_MICROS_MIN = 2_000_000
const NO_BYTES = new Uint8Array(0)

/** See `RingKvClient.watch`. */
export function watch(
  core: ClientCore,
  options: Options,
): AsyncGenerator<SyncedWatchEvent, void, undefined> {
  return interruptible((interruption) => {
    const open = (): Promise<Opened> => openWatch(core, options, interruption)
    if (options.from !== undefined) return eventsOf(core, options, interruption, open)
    const opened = open()
    // The iteration reports the error, if there is an iteration.
    opened.catch(() => undefined)
    return eventsOf(core, options, interruption, () => opened)
  })
}

interface Opened {
  readonly source: WatchEvents<Change, PollResult>
  readonly first: Awaited<ReturnType<Opened['source']['next']>>
}

/** Sends the first request before it returns. */
async function openWatch(
  core: ClientCore,
  options: Options,
  interruption: Interruption,
): Promise<Opened> {
  const request = watchRequest(core, options)
  const isInitial = flagOf('initial', options.initial)
  if (isInitial && request.from !== 0) {
    throw invalid('with initial, a watch starts now: from can only be the token of an event')
  }
  const host = hostOf(core, request, interruption)
  const calledAt = Math.max(host.now(), core.dispatcher.newestWriteTimestamp)
  const startsBy = options.from === undefined && host.now() > 0 ? calledAt : undefined
  const source = isInitial ? syncedEvents(request, host) : changeEvents(request, host, startsBy)
  interruption.follow(options.signal)
  return { source, first: await source.next() }
}

async function* eventsOf(
  core: ClientCore,
  options: Options,
  interruption: Interruption,
  open: () => Promise<Opened>,
): AsyncGenerator<SyncedWatchEvent, void, undefined> {
  try {
    const { source, first } = await open()
    const { dispatcher } = core
    let progressDueMs = -Infinity
    /** The latest progress, if it came too soon after the last progress event. */
    let deferred: WatchEvent | undefined
    for (let response = Promise.resolve(first); ; response = source.next()) {
      // The next response may take a whole long poll, so deferred progress does not wait for it.
      if (deferred !== undefined && !(await settlesBy(core, response, progressDueMs))) {
        interruption.check()
        progressDueMs = dispatcher.nowMs() + PROGRESS_INTERVAL_MS_MIN
        yield deferred
      }
      const batch = await response
      if (batch.kind !== 'changes') {
        deferred = undefined
        interruption.check()
        if (batch.kind === 'synced') {
          yield { type: 'synced', timestamp: batch.timestamp, token: batch.token.slice() }
          continue
        }
        for (const { row, token } of batch.rows) {
          yield { ...row.event, token }
          interruption.check()
        }
        continue
      }
      const { changes, token, resolved, uncovered } = batch
      for (const change of changes) {
        interruption.check()
        const endsBatch = change === changes.at(-1)
        yield { ...change.event, token: endsBatch ? token.slice() : source.tokenAfter(change) }
      }
      interruption.check()
      if (!(options.progress ?? options.progressIntervalMs !== undefined)) continue
      const gaps = uncovered.length > 0 ? { uncovered } : {}
      const event: WatchEvent = { type: 'progress', resolved, token: token.slice(), ...gaps }
      deferred = dispatcher.nowMs() < progressDueMs ? event : undefined
      if (deferred !== undefined) continue
      progressDueMs = dispatcher.nowMs() + PROGRESS_INTERVAL_MS_MIN
      yield event
    }
  } catch (error) {
    if (!interruption.isClosedByConsumer(error)) throw withCallerStack(error)
  } finally {
    interruption.end()
  }
}

function hostOf(
  core: ClientCore,
  request: Request,
  interruption: Interruption,
): WatchHost<Change, PollResult> {
  const { dispatcher } = core
  const name = request.keyspace!
  return {
    clusterId: dispatcher.clusterId ?? '',
    scheduler: dispatcher.scheduler,
    nowMs: () => dispatcher.nowMs(),
    now: () => dispatcher.clusterClock.now(),
    ruleOf: (id) =>
      id === dispatcher.routes.keyspaceIdOf(name) ? dispatcher.routes.ruleOf(name) : undefined,
    newHolder: () => () => true,
    expired: (key, timestamp) => {
      const change = changeOf({ key, timestamp, expiry: timestamp })
      return { ...change, event: { ...change.event, expired: true } }
    },
    pollFrom: (from) => {
      const poll = new Poll(core, { ...request, from }, interruption)
      return (token, progressIntervalMs) => poll.next(token, progressIntervalMs)
    },
    scan: (page) => {
      const floor = Math.max(page.floor ?? 0, dispatcher.newestWriteTimestamp)
      const scan = { ...page, floor }
      return retrying(core, interruption, OVERLOAD_MS, () =>
        core
          .invoke(
            { kind: 'read', request: { scan } },
            dispatcher.nowMs() + POLL_TIMEOUT_MS,
            interruption.signal,
            (response) => scannedPageOf(response.scan!, changeOf),
          )
          .catch(pageFailed),
      )
    },
  }
}

/** Repeats `attempt` until it succeeds, an error is permanent, or overload has lasted too long. */
async function retrying<Result>(
  core: ClientCore,
  interruption: Interruption,
  overloadLimitMs: number,
  attempt: (failures: number, isOverloaded: boolean) => Promise<Result>,
  failed?: (isRejected: boolean) => void,
): Promise<Result> {
  const { dispatcher } = core
  let overloadedSinceMs: number | undefined
  for (let failures = 0; ;) {
    interruption.check()
    const sentMs = dispatcher.nowMs()
    try {
      return await attempt(failures, overloadedSinceMs !== undefined)
    } catch (error) {
      interruption.check()
      const isFinal = !isRetryable(error) || dispatcher.isClosed
      const isOverloaded = !isFinal && error.code === 'OVERLOADED'
      failed?.(isFinal || isOverloaded)
      overloadedSinceMs = isOverloaded ? (overloadedSinceMs ?? sentMs) : undefined
      if (isFinal || dispatcher.nowMs() - (overloadedSinceMs ?? Infinity) >= overloadLimitMs)
        throw error
    }
    const pauseMs = backoffMs(++failures, RETRY_BASE_MS, RETRY_MAX_MS, dispatcher.random)
    await core.pause(pauseMs, interruption.signal)
  }
}

/** Waits until `promise` settles or the deadline passes, and returns whether it has settled. */
async function settlesBy(
  { dispatcher }: ClientCore,
  promise: Promise<unknown>,
  deadlineMs: number,
): Promise<boolean> {
  const delayMs = Math.max(0, deadlineMs - dispatcher.nowMs())
  return (await inTime(dispatcher.scheduler, delayMs, Promise.allSettled([promise]))) !== undefined
}

/** The long-poll loop of one watch. */
class Poll {
  private token: Uint8Array = NO_BYTES
  private readonly core: ClientCore
  private request: Request
  private readonly interruption: Interruption
  /** Start timestamp for a retry, or for a first attempt that must wait for a connection. */
  private readonly retryFrom: number
  private from: number
  /** The node to poll next, if it is reachable. */
  private node: string | undefined
  /** The node that got the latest poll, and so may have state of this watch. */
  private holder: string | undefined
  private isEstablished = false

  constructor(core: ClientCore, request: Request, interruption: Interruption) {
    const { dispatcher } = core
    this.core = core
    this.request = request
    this.interruption = interruption
    const skew = Math.max(SKEW_MICROS_MIN, dispatcher.routes.maxSkewMicros)
    this.retryFrom = Math.max(0, dispatcher.clusterClock.now() - skew)
    const waits = request.from === 0 && dispatcher.openAddresses().length === 0
    this.from = waits ? this.retryFrom : request.from
    onAbort(interruption.signal, () => this.cancel())
  }

  /** Retries until a node responds, or until an error is permanent. */
  next(token: Uint8Array, progressIntervalMs: number): Promise<PollResult> {
    this.token = token
    this.request = { ...this.request, progressIntervalMs }
    const { core } = this
    return retrying(
      core,
      this.interruption,
      this.isEstablished ? OVERLOAD_MS : OVERLOAD_AT_START_MS,
      (failures, isOverloaded) => {
        // The dispatcher retries OVERLOADED until the deadline, so that must not be far away.
        const mayBeRejected = isOverloaded || (failures === 0 && !this.startsNow)
        const isBrief = !this.isEstablished && mayBeRejected
        return this.poll(
          core.dispatcher.nowMs() + (isBrief ? OVERLOAD_AT_START_MS : POLL_TIMEOUT_MS),
        )
      },
      (isRejected) => {
        if (isRejected) this.node = undefined
        // A node that rejects a new watch does not keep it.
        if (isRejected && !this.isEstablished) this.holder = undefined
        if (this.from === 0) this.from = this.retryFrom
      },
    )
  }

  /** The next request starts at "now", so the dispatcher must not resend it. */
  private get startsNow(): boolean {
    return this.token.length === 0 && this.from === 0
  }

  private async poll(deadlineMs: number): Promise<PollResult> {
    const { core, token, from } = this
    const node = nodeFor(core, this.node)
    const kind = this.startsNow ? 'once' : 'read'
    const response = await core.invoke(
      { kind, request: { watch: { ...this.request, token, from } }, node, onSent: this.onSent },
      deadlineMs,
      this.interruption.signal,
      decodePollResult,
    )
    const rule = core.dispatcher.routes.ruleOf(this.request.keyspace!)
    if (!this.isEstablished && rule !== undefined) checkPartition(this.request, rule)
    this.isEstablished = true
    return response
  }

  /** The dispatcher can send a poll to another node than the chosen one, or hedge it. */
  private readonly onSent = (address: string): void => {
    if (address !== this.holder) this.cancel()
    this.node = this.holder = address
  }

  /**
   * Frees the watch at its node, which would otherwise go on buffering, and then report the watch
   * as stalled. It is retried, since the node may be overloaded.
   */
  private cancel(): void {
    const { core, holder: node } = this
    if (node === undefined) return
    const request = { watch: { ...this.request, token: CANCEL_TOKEN } }
    const deadlineMs = core.dispatcher.nowMs() + OVERLOAD_MS
    const ignore = (): void => undefined
    core
      .invoke({ kind: 'read', request, node, isPinned: true }, deadlineMs, undefined, ignore)
      .catch(ignore)
  }
}

type Request = wire.WatchRequest.$Properties & {
  readonly token: Uint8Array
  readonly from: number
}

function watchRequest(core: ClientCore, options: Options): Request {
  const { key, prefix, start, end, partitionOf, from } = options
  const chosen = [key, prefix, start ?? end].filter((one) => one !== undefined)
  if (chosen.length > 1) throw invalid('a watch takes only one of key, prefix, or start and end')
  if (key !== undefined && partitionOf !== undefined) {
    throw invalid('a watch takes a key or partitionOf, not both')
  }
  const isToken = types.isUint8Array(from)
  const isTimestamp = typeof from === 'number' && Number.isSafeInteger(from) && from > 0
  if (from !== undefined && !isTimestamp && !isToken) {
    throw invalid(
      `from must be a token (bytes), or a number of whole microseconds, not ${describeTyped(from)}`,
    )
  }
  // On the wire an empty token means no token, so the watch would start now.
  if (isToken && from.length === 0) {
    throw invalid('the token is empty: omit it to start now, or pass the token of an event')
  }
  if (isToken && isSyncToken(from) && options.initial !== true) {
    throw invalid('the token is from the initial rows of a watch: resume with initial set')
  }
  if (isToken && compareBytes(from, CANCEL_TOKEN) === 0) {
    throw invalid('the token was not issued by a watch')
  }
  return {
    keyspace: core.keyspaceOf(options),
    key: key === undefined ? NO_BYTES : keyBytes(toKey(key)),
    prefix: boundBytes(prefix, 'the prefix'),
    start: boundBytes(start, 'start'),
    end: boundBytes(end, 'end'),
    token: isToken ? from : NO_BYTES,
    from: typeof from === 'number' ? checkTimestamp('from', from) : 0,
    watch: core.dispatcher.nextWatch(),
    ...(partitionOf === undefined
      ? {}
      : { partitionOf: keyBytes(toKey(partitionOf, 'partitionOf')) }),
    ...progressRequest(options),
  }
}

function progressRequest({ progressIntervalMs }: WatchOptions): Partial<Request> {
  if (progressIntervalMs === undefined) return {}
  const ms = millisecondsOf('progressIntervalMs', progressIntervalMs)
  if (Number.isInteger(ms) && ms >= PROGRESS_INTERVAL_MS_MIN && ms <= PROGRESS_INTERVAL_MS_MAX)
    return { progressIntervalMs: ms }
  throw invalid(
    `progressIntervalMs must be a whole number from ${PROGRESS_INTERVAL_MS_MIN} to ${PROGRESS_INTERVAL_MS_MAX}, not ${describeTyped(ms)}`,
  )
}

/**
 * Returns the node that has this watch's state while it is reachable, and otherwise a random one.
 */
function nodeFor({ dispatcher }: ClientCore, node: string | undefined): string | undefined {
  const addresses = dispatcher.openAddresses()
  if (node !== undefined && addresses.includes(node)) return node
  if (addresses.length === 0) return undefined
  return addresses[dispatcher.random.integer(0, addresses.length - 1)]
}

function decodePollResult({
  watch: response,
}: {
  watch?: wire.WatchResponse.$Properties | null
}): PollResult {
  return {
    changes: (response?.events ?? []).map(changeOf),
    token: new Uint8Array(response?.token ?? []),
    resolved: response?.resolved ?? 0,
    uncovered: (response?.uncovered ?? []).map(({ shard, start, end, resolved }) => ({
      shard: shard ?? 0,
      start: start ?? 0,
      end: end ?? 0,
      resolved: resolved ?? 0,
    })),
  }
}

function changeOf(row: WireRow): Change {
  const deleted = row.value === undefined || row.value === null
  const entry = decodeKeyedRow(row)
  const { keyBytes: key, timestamp } = entry
  return {
    keyBytes: key,
    timestamp,
    expiry: entry.expiry,
    bytes: bytesOfRow(row),
    event: deleted ? { ...entry, type: 'delete', value: undefined } : { ...entry, type: 'put' },
  }
}

/** Whether the same request may succeed later, or on another node. */
export function isRetryable(error: unknown): error is RingKvError {
  return error instanceof RingKvError && (error.retry !== 'no' || error.code === 'DEADLINE')
}
