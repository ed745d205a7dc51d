/**
 * Keeps the excess of the transactions on one key in the client, where waiting costs nothing. Each
 * that is sent reads the key, loses and asks for a reservation. Thousands of those a second would
 * saturate the client and the node, while the holder of the key waits behind them.
 *
 * - Under sustained load, a new request for a reservation waits while an earlier one has been open
 *   for long. The first read is sent, because the transaction may turn out to only read.
 * - A burst passes before any request is that old. Its first reads are in the node's queue, and
 *   are set aside while many requests are open, so that other calls pass them.
 */
import type { Call } from './call.ts'

/** That many open requests keep a key busy while the next transactions read it. */
const OPEN_MAX = 1024
/** Only a request far back in the key's queue is open for this many milliseconds. */
const STANDING_MS = 1000
/** The calls that are resumed for each request that ends, so that their number can grow again. */
const RESUMED_PER_END = 2

interface KeyState {
  /** The requests for a reservation that have no response, each with the time when it was sent. */
  readonly open: Map<object, number>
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

  /** A request for a reservation has been sent. */
  sent(call: Call): void {
    const key: KeyState = this.keys.get(nameOf(call)) ?? { open: new Map(), waiting: new Map() }
    this.keys.set(nameOf(call), key)
    key.open.set(call.attempt, this.options.nowMs())
  }

  ended(call: Call, attempt: object): void {
    const key = this.keys.get(nameOf(call))
    if (key?.open.delete(attempt) === true) this.advance(nameOf(call), key, RESUMED_PER_END)
  }

  /** Returns whether it keeps this request for a reservation, which has not been sent yet. */
  delays(call: Call, lateMs: number): boolean {
    const { keys, holdsOthers, skippedCommit } = call.request.reserve!
    // A repeated request has a place in the queue. One for several keys may wait for any of them.
    const isNew = skippedCommit === true || call.mayBeQueued
    if (!isNew || holdsOthers === true || keys?.length !== 1 || call === this.resumed) return false
    const key = this.keys.get(nameOf(call))
    const isBehind = key !== undefined && (key.waiting.size > 0 || this.isStanding(key))
    return isBehind && keep(key, call, lateMs)
  }

  /** Returns whether it keeps this call, which is about to leave a node's queue. */
  setsAside(call: Call, lateMs: number): boolean {
    const { reserve, batchGet } = call.request
    if (!reserve && batchGet?.inTransaction !== true) return false
    const key = this.keys.get(nameOf(call))
    return key !== undefined && key.open.size >= OPEN_MAX && keep(key, call, lateMs)
  }

  /** Transactions that only read make no request whose end would resume the next ones. */
  tick(): void {
    for (const [name, key] of this.keys) this.advance(name, key, key.open.size > 0 ? 0 : OPEN_MAX)
  }

  private isStanding({ open }: KeyState): boolean {
    const [oldestMs = Infinity] = open.values()
    return this.options.nowMs() - oldestMs > STANDING_MS
  }

  private advance(name: string, key: KeyState, count: number): void {
    let room = this.isStanding(key) ? 0 : Math.min(count, OPEN_MAX - key.open.size)
    for (const [call, lateMs] of key.waiting) {
      const isInTime = !call.finished && this.options.nowMs() < lateMs
      if (isInTime && room-- <= 0) break
      key.waiting.delete(call)
      call.isQueued = false
      if (isInTime) this.options.resume((this.resumed = call))
      else this.options.reject(call)
      this.resumed = undefined
    }
    if (key.open.size + key.waiting.size === 0) this.keys.delete(name)
  }
}

function keep({ waiting }: KeyState, call: Call, lateMs: number): true {
  waiting.set(call, lateMs)
  return (call.isQueued = true)
}

function nameOf({ keyspace, key }: Call): string {
  return `${keyspace}/${key}`
}
