/**
 * Keeps the excess of the requests for a reservation of one key in the client, where waiting costs
 * nothing. Thousands of those a second would saturate the client and the node, while the holder of
 * the key waits behind them. Reads are never kept, because their transaction may only read.
 *
 * - Under sustained load, a new request waits while an earlier one has been open for long.
 * - A burst passes before any request is that old, so the number of open ones is limited too.
 * - Many clients together can fill the leader's queue. A request that it has refused waits here,
 *   instead of polling.
 */
import type { Call } from './call.ts'
import { lateMsOf } from './call-queues.ts'

/** A burst up to this size waits at the leader, which can use all of its time. */
const OPEN_MAX = 2048
/** Only a request far back in the key's queue is open for this many milliseconds. */
const STANDING_MS = 1000
/** The calls that are resumed for each request that ends, so that their number can grow again. */
const RESUMED_PER_END = 2

interface KeyState {
  /** The calls that are on their way to a node or await its response, each with the time since. */
  readonly open: Map<Call, number>
  /** In order of arrival, each with the time from which it is too late to send it. */
  readonly waiting: Map<Call, number>
}

interface ContendedKeysOptions {
  readonly nowMs: () => number
  readonly resume: (call: Call) => void
  /** Fails a call that has too little time left. */
  readonly reject: (call: Call) => void
}

export class ContendedKeys {
  /** Has only the keys with open or waiting calls. */
  private readonly keys = new Map<string, KeyState>()
  private readonly options: ContendedKeysOptions
  private resumed: Call | undefined

  constructor(options: ContendedKeysOptions) {
    this.options = options
  }

  /** Returns whether it keeps this request for a reservation, which is about to be sent. */
  delays(call: Call): boolean {
    const { keys, holdsOthers, skippedCommit } = call.request.reserve!
    // A request for several keys may wait for any of them.
    if (holdsOthers === true || keys?.length !== 1 || call === this.resumed) return false
    const key = this.keys.get(nameOf(call))
    if (key?.open.has(call) === true) return false
    // A repeated request has a place in the queue.
    const isNew = call.sends === 0 && (skippedCommit === true || call.mayBeQueued)
    const isBehind = isNew && key !== undefined && (key.waiting.size > 0 || this.roomOf(key) <= 0)
    if (!isBehind && call.lastError?.code !== 'OVERLOADED') return false
    this.stateOf(call).waiting.set(call, lateMsOf(call, this.options.nowMs()))
    return true
  }

  isWaiting(call: Call): boolean {
    return this.keys.get(nameOf(call))?.waiting.has(call) === true
  }

  /** A request is on its way to a node. It replaces an earlier one to a node that is silent. */
  opened(call: Call): void {
    const { open } = this.stateOf(call)
    open.delete(call)
    open.set(call, this.options.nowMs())
  }

  /** @param wasServed whether the leader has responded without an error, and so has room */
  ended(call: Call, wasServed: boolean): void {
    const key = this.keys.get(nameOf(call))
    if (key?.open.delete(call) === true)
      this.advance(nameOf(call), key, wasServed ? RESUMED_PER_END : 0)
  }

  /** Rejects late calls, and resumes one of each key that has no request whose end would. */
  tick(): void {
    for (const [name, key] of this.keys) this.advance(name, key, key.open.size > 0 ? 0 : 1)
  }

  private stateOf(call: Call): KeyState {
    return this.keys.getOrInsertComputed(nameOf(call), () => ({
      open: new Map(),
      waiting: new Map(),
    }))
  }

  private roomOf({ open }: KeyState): number {
    const [oldestMs = Infinity] = open.values()
    return this.options.nowMs() - oldestMs > STANDING_MS ? 0 : OPEN_MAX - open.size
  }

  private advance(name: string, key: KeyState, count: number): void {
    let room = Math.min(count, this.roomOf(key))
    for (const [call, lateMs] of key.waiting) {
      const isInTime = !call.finished && this.options.nowMs() < lateMs
      if (isInTime && room-- <= 0) break
      key.waiting.delete(call)
      if (isInTime) this.options.resume((this.resumed = call))
      else this.options.reject(call)
      this.resumed = undefined
    }
    if (key.open.size + key.waiting.size === 0) this.keys.delete(name)
  }
}

function nameOf({ keyspace, key }: Call): string {
  return `${keyspace}/${key}`
}
