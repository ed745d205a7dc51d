/**
 * Watches. The client asks one node again and again for changes, and says each time which it has
 * already. So if the connection breaks or the node dies, it can ask another node for the same.
 *
 * A watch without `from` begins with its first answer. If that answer is lost, or no node can be
 * reached, the client keeps the time of its first try: later tries begin there, not at their own
 * "now".
 */
import { inspect } from 'node:util'
import { backoffMs } from '../../base/backoff.ts'
import { RingKvError } from '../../base/errors.ts'
import { keyBytes } from '../../base/ids.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import { CANCEL_TOKEN } from '../../net/wire/watch-cancel.ts'
import { onAbort } from './abort.ts'
import type { ClientCore } from './core.ts'
import { decodeKeyedRow, type KeyedEntry, type WireRow } from '../wire/entries.ts'
import { toKey, type KeyInput } from '../wire/keys.ts'
import { interruptible, type Interruption } from './interruptible.ts'
import { invalid } from './options.ts'
import { boundBytes } from './scan.ts'

/** What to watch. Without anything: the whole keyspace. */
export interface WatchOptions {
  /** Default that of `connect`. */
  readonly keyspace?: string
  /** Only this key. */
  readonly key?: KeyInput
  /** Only keys with this prefix. */
  readonly prefix?: KeyInput
  /** First key, inclusive. */
  readonly start?: KeyInput
  /** Exclusive. */
  readonly end?: KeyInput
  /**
   * Where to begin: after the event with this token, or after this hybrid timestamp in microseconds
   * (of a write, say). Default: now.
   */
  readonly from?: Uint8Array | number
  /** Also say, about once a second, up to which timestamp everything has come. Default false. */
  readonly progress?: boolean
  /** Ends the watch. */
  readonly signal?: AbortSignal
}

/** A new version of a key. There is no event when a value expires: each brings its `expiry`. */
export interface WatchChange extends Omit<KeyedEntry, 'value'> {
  readonly type: 'put' | 'delete'
  /** `undefined`: the key was deleted. */
  readonly value: KeyedEntry['value'] | undefined
  /**
   * A watch from this token misses nothing that comes after this event; the event itself may come
   * again. May be stored.
   */
  readonly token: Uint8Array
}

/** Everything that was or ever will be written at or below `resolved` has come. */
export interface WatchProgress {
  readonly type: 'progress'
  /** Hybrid timestamp, microseconds; 0 = not known yet. */
  readonly resolved: number
  readonly token: Uint8Array
  /**
   * Ranges whose shard has no leader that answers, if there are any, at most 100. Changes of other
   * ranges still come.
   */
  readonly uncovered?: readonly UncoveredRange[]
}

/** A range of the ring whose changes come later, when its shard has a leader again. */
export interface UncoveredRange {
  readonly shard: number
  /** Ring positions, the end exclusive. */
  readonly start: number
  readonly end: number
  /** Some changes after this timestamp have not come yet. */
  readonly resolved: number
}

export type WatchEvent = WatchChange | WatchProgress

interface Answer {
  readonly changes: readonly Omit<WatchChange, 'token'>[]
  readonly token: Uint8Array
  readonly resolved: number
  readonly uncovered: readonly UncoveredRange[]
}

/** Longer than a node lets a request wait when there is nothing to say. */
const ANSWER_MS = 20_000
/**
 * How long nodes may reject a watch as OVERLOADED before it fails with that error: before its first
 * response, and after it.
 */
const OVERLOAD_AT_START_MS = 5_000
const OVERLOAD_MS = 30_000
const CANCEL_MS = 2_000
const RETRY_BASE_MS = 50
const RETRY_MAX_MS = 1_000
/**
 * How far the node that told the time may be ahead of a leader: a little over twice the default
 * limit for the difference between clocks.
 */
const CLOCKS_APART_MICROS = 2_000_000
const NO_BYTES = new Uint8Array(0)

/** See `RingKv.watch`. */
export function watch(
  core: ClientCore,
  options: WatchOptions,
): AsyncGenerator<WatchEvent, void, undefined> {
  return interruptible((interruption) => eventsOf(core, options, interruption))
}

async function* eventsOf(
  core: ClientCore,
  options: WatchOptions,
  interruption: Interruption,
): AsyncGenerator<WatchEvent, void, undefined> {
  const poll = new Poll(core, watchRequest(core, options), interruption)
  try {
    interruption.follow(options.signal)
    for (;;) {
      const before = poll.token
      const { changes, token, resolved, uncovered } = await poll.next()
      for (const change of changes) {
        interruption.check()
        yield { ...change, token: before }
      }
      interruption.check()
      if (options.progress !== true) continue
      yield { type: 'progress', resolved, token, ...(uncovered.length > 0 ? { uncovered } : {}) }
    }
  } catch (error) {
    if (!interruption.isLeaving(error)) throw error
  } finally {
    interruption.end()
  }
}

/** The requests of one watch. */
class Poll {
  token: Uint8Array
  private readonly core: ClientCore
  private readonly request: Request
  private readonly interruption: Interruption
  /** A try that is not the first, or that has to wait for a connection, begins here. */
  private readonly beginning: number
  private from: number
  private node: string | undefined
  private isEstablished = false

  constructor(core: ClientCore, request: Request, interruption: Interruption) {
    const { dispatcher } = core
    this.core = core
    this.request = request
    this.interruption = interruption
    this.token = request.token
    this.beginning = Math.max(0, dispatcher.clusterClock.now() - CLOCKS_APART_MICROS)
    const waits = request.from === 0 && dispatcher.openAddresses().length === 0
    this.from = waits ? this.beginning : request.from
    onAbort(interruption.signal, () => this.cancel())
  }

  /** Retries until a node responds, or until an error is permanent. */
  async next(): Promise<Answer> {
    const { core, interruption } = this
    const { dispatcher } = core
    const patienceMs = this.isEstablished ? OVERLOAD_MS : OVERLOAD_AT_START_MS
    let overloadedSinceMs: number | undefined
    for (let failures = 0; ;) {
      interruption.check()
      const sentMs = dispatcher.nowMs()
      // The dispatcher retries OVERLOADED until the deadline, so that must not be far away.
      const mayBeRejected = overloadedSinceMs !== undefined || (failures === 0 && !this.startsNow)
      const isBrief = !this.isEstablished && mayBeRejected
      try {
        return await this.ask(sentMs + (isBrief ? OVERLOAD_AT_START_MS : ANSWER_MS))
      } catch (error) {
        interruption.check()
        const isFinal = !mayPass(error) || dispatcher.isClosed
        const isOverloaded = !isFinal && error.code === 'OVERLOADED'
        // A node that rejects a watch does not keep it.
        if (isFinal || isOverloaded) this.node = undefined
        overloadedSinceMs = isOverloaded ? (overloadedSinceMs ?? sentMs) : undefined
        if (isFinal || dispatcher.nowMs() - (overloadedSinceMs ?? Infinity) >= patienceMs)
          throw error
      }
      if (this.from === 0) this.from = this.beginning
      const pauseMs = backoffMs(++failures, RETRY_BASE_MS, RETRY_MAX_MS, dispatcher.random)
      await core.pause(pauseMs, interruption.signal)
    }
  }

  /** The next request means "now", so the dispatcher must not send it again. */
  private get startsNow(): boolean {
    return this.token.length === 0 && this.from === 0
  }

  private async ask(deadlineMs: number): Promise<Answer> {
    const { core, token, from } = this
    this.node = nodeFor(core, this.node)
    const kind = this.startsNow ? 'once' : 'read'
    const answer = await core.invoke(
      { kind, request: { watch: { ...this.request, token, from } }, node: this.node },
      deadlineMs,
      this.interruption.signal,
      decodeAnswer,
    )
    this.token = answer.token
    this.isEstablished = true
    return answer
  }

  /** Frees the watch at its node. Best effort: a node also forgets a watch that is not polled. */
  private cancel(): void {
    const { core, node } = this
    const { dispatcher } = core
    if (node === undefined || !dispatcher.openAddresses().includes(node)) return
    const request = { watch: { ...this.request, token: CANCEL_TOKEN } }
    const ignore = (): void => undefined
    core
      .invoke({ kind: 'once', request, node }, dispatcher.nowMs() + CANCEL_MS, undefined, ignore)
      .catch(ignore)
  }
}

type Request = wire.WatchRequest.$Properties & {
  readonly token: Uint8Array
  readonly from: number
}

function watchRequest(core: ClientCore, options: WatchOptions): Request {
  const { key, prefix, start, end, from } = options
  const chosen = [key, prefix, start ?? end].filter((one) => one !== undefined)
  if (chosen.length > 1) throw invalid('give a watch a key, a prefix, or start and end')
  const isTimestamp = typeof from === 'number' && Number.isSafeInteger(from) && from > 0
  if (from !== undefined && !isTimestamp && !(from instanceof Uint8Array)) {
    throw invalid(
      `from must be a token (bytes), or a number of whole microseconds, not ${inspect(from)}`,
    )
  }
  // On the wire an empty token means none at all, and the watch would begin now.
  if (from instanceof Uint8Array && from.length === 0) {
    throw invalid('the token is empty: leave it out to begin now, or give one of an event')
  }
  if (from instanceof Uint8Array && Buffer.compare(from, CANCEL_TOKEN) === 0) {
    throw invalid('the token is not one that a watch gave out')
  }
  return {
    keyspace: core.keyspaceOf(options),
    key: key === undefined ? NO_BYTES : keyBytes(toKey(key)),
    prefix: boundBytes(prefix, 'the prefix'),
    start: boundBytes(start, 'start'),
    end: boundBytes(end, 'end'),
    token: from instanceof Uint8Array ? from : NO_BYTES,
    from: typeof from === 'number' ? from : 0,
    watch: core.dispatcher.nextWatch(),
  }
}

/** The node that remembers this watch, as long as it can be reached; then any other. */
function nodeFor({ dispatcher }: ClientCore, node: string | undefined): string | undefined {
  const addresses = dispatcher.openAddresses()
  if (node !== undefined && addresses.includes(node)) return node
  if (addresses.length === 0) return undefined
  return addresses[dispatcher.random.integer(0, addresses.length - 1)]
}

function decodeAnswer({
  watch: answer,
}: {
  watch?: wire.WatchResponse.$Properties | null
}): Answer {
  return {
    changes: (answer?.events ?? []).map(changeOf),
    token: new Uint8Array(answer?.token ?? []),
    resolved: answer?.resolved ?? 0,
    uncovered: (answer?.uncovered ?? []).map(({ shard, start, end, resolved }) => ({
      shard: shard ?? 0,
      start: start ?? 0,
      end: end ?? 0,
      resolved: resolved ?? 0,
    })),
  }
}

function changeOf(row: WireRow): Omit<WatchChange, 'token'> {
  const deleted = row.value === undefined || row.value === null
  const entry = decodeKeyedRow(row)
  return deleted ? { ...entry, type: 'delete', value: undefined } : { ...entry, type: 'put' }
}

/** Whether the same request may succeed later, or on another node. */
function mayPass(error: unknown): error is RingKvError {
  return error instanceof RingKvError && (error.retry !== 'no' || error.code === 'DEADLINE')
}
