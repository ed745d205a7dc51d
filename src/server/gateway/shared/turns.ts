/**
 * Limits how many pages of one kind a gateway reads at once, where each would slow the others down.
 * The connections share a `FairQueue`, and the pages of a connection start in order of arrival.
 */
import type { Timer } from '../../../base/clock.ts'
import { bindToScope } from '../../../base/request-scope.ts'
import { acquire, type Refusal } from '../../common/memory/acquire.ts'
import { FairQueue } from '../../../base/fair-queue.ts'

type Time = Parameters<typeof acquire>[1]

/** Optional rules for the turns of all queues. */
interface TurnRules {
  /** A turn ends after this many milliseconds, even if its request still waits for something. */
  readonly turnMsMax?: number
  /** The queue's limit after a turn that took this long, given how many turns run or wait. */
  readonly nextLimit?: (limit: number, tookMs: number, demand: number) => number
}

/** Has a queue for each name that is in use. */
export class Turns<Name> {
  private readonly queues = new Map<Name, TurnQueue>()
  private readonly time: Time
  private readonly limit: number
  private readonly rules: TurnRules

  /** @param limit that of a new queue */
  constructor(time: Time, limit: number, rules: TurnRules = {}) {
    this.rules = rules
    this.time = time
    this.limit = limit
  }

  get size(): number {
    return this.queues.size
  }

  /** The caller must `wait` for the turn at once, and `end` it. */
  turnOf(name: Name): Turn {
    const queue = this.queues.get(name) ?? new TurnQueue(this.limit, () => this.queues.delete(name))
    this.queues.set(name, queue)
    return new Turn(queue, this.time, this.rules)
  }
}

class TurnQueue {
  limit: number
  /** With their connections. */
  readonly running = new Map<Turn, string>()
  /** The turns that run or wait. */
  readonly all = new Set<Turn>()
  private readonly waiting = new FairQueue<() => void>()
  private readonly onEmpty: () => void

  constructor(limit: number, onEmpty: () => void) {
    this.limit = limit
    this.onEmpty = onEmpty
  }

  /**
   * A connection that reads its responses slowly keeps its turns for long. While one has most of
   * them, each other connection may therefore have one beyond the limit.
   */
  admits(peer: string): boolean {
    const { running, limit } = this
    if (running.size < limit) return true
    if (running.size >= 2 * limit || this.waiting.has(peer)) return false
    const counts = new Map<string, number>()
    for (const each of running.values()) counts.set(each, (counts.get(each) ?? 0) + 1)
    return !counts.has(peer) && Math.max(...counts.values()) > Math.max(1, limit / 2)
  }

  /** Returns a function that ends the wait. */
  enqueue(peer: string, start: () => void): () => void {
    this.waiting.add(peer, start)
    return () => this.waiting.delete(start)
  }

  remove(turn: Turn): void {
    if (!this.all.delete(turn)) return
    this.running.delete(turn)
    if (this.all.size === 0) this.onEmpty()
    while (this.waiting.size > 0 && this.running.size < this.limit) this.waiting.shift()!()
  }
}

export class Turn {
  private readonly queue: TurnQueue
  private readonly time: Time
  private readonly rules: TurnRules
  private cancelWait: (() => void) | undefined
  private running: { readonly sinceMs: number; readonly timer: Timer | undefined } | undefined

  constructor(queue: TurnQueue, time: Time, rules: TurnRules) {
    this.rules = rules
    this.queue = queue
    this.time = time
  }

  /** Calls `done` once: when the turn begins, which may be now, or when `acquire` gives up. */
  wait(peer: string, call: Parameters<typeof acquire>[2], done: (refusal?: Refusal) => void): void {
    const { queue, time } = this
    queue.all.add(this)
    if (queue.admits(peer)) {
      queue.running.set(this, peer)
      this.begin(done)
      return
    }
    const enqueue = (start: () => void) => queue.enqueue(peer, start)
    this.cancelWait = acquire(enqueue, time, call, (refusal) => {
      if (refusal) {
        this.end()
        done(refusal)
        return
      }
      queue.running.set(this, peer)
      // Not within the response of another request.
      time.scheduler.endOfTurn(bindToScope(() => this.begin(done)))
    })
  }

  /** Ends the turn, or the wait for it. A further call does nothing. */
  end(): void {
    const { queue, running } = this
    this.cancelWait?.()
    if (running !== undefined) {
      this.running = undefined
      running.timer?.cancel()
      const tookMs = this.time.clock.monotonicMs() - running.sinceMs
      queue.limit = this.rules.nextLimit?.(queue.limit, tookMs, queue.all.size) ?? queue.limit
    }
    queue.remove(this)
  }

  private begin(start: () => void): void {
    const { clock, scheduler } = this.time
    const { turnMsMax } = this.rules
    const timer = turnMsMax === undefined ? undefined : scheduler.after(turnMsMax, () => this.end())
    this.running = { sinceMs: clock.monotonicMs(), timer }
    start()
  }
}
