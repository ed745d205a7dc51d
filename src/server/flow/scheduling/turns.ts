/**
 * Limits how many pages of one kind a gateway reads at once, where each would slow the others down.
 * Connections take turns, and the pages of a connection start in order of arrival.
 */
import type { Timer } from '../../../base/clock.ts'
import type { Refusal } from '../../../flow/limits.ts'
import { WaitQueue, type WaitQueueOptions } from '../../../flow/wait-queue.ts'
import type { TimedCall, Waiter } from '../../../flow/waiter.ts'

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
  private readonly options: WaitQueueOptions
  private readonly limit: number
  private readonly rules: TurnRules

  /** @param limit that of a new queue */
  constructor(options: WaitQueueOptions, limit: number, rules: TurnRules = {}) {
    this.rules = rules
    this.options = options
    this.limit = limit
  }

  get size(): number {
    return this.queues.size
  }

  /** The caller must `wait` for the turn at once, and `end` it. */
  turnOf(name: Name): Turn {
    const queue =
      this.queues.get(name) ??
      new TurnQueue(this.options, this.limit, () => this.queues.delete(name))
    this.queues.set(name, queue)
    return new Turn(queue, this.options, this.rules)
  }
}

class TurnQueue {
  limit: number
  /** With their connections. */
  readonly running = new Map<Turn, string>()
  /** The turns that run or wait. */
  readonly all = new Set<Turn>()
  readonly waiting: WaitQueue
  private readonly onEmpty: () => void

  constructor(options: WaitQueueOptions, limit: number, onEmpty: () => void) {
    this.waiting = new WaitQueue(options, () => this.running.size < this.limit)
    this.limit = limit
    this.onEmpty = onEmpty
  }

  /**
   * A connection that reads its responses slowly keeps its turns for long. While one has most of
   * them, each other connection may therefore have one beyond the limit.
   */
  admits(peer: string): boolean {
    const { running, limit } = this
    if (running.size < limit) return !this.waiting.isClaimed()
    if (running.size >= 2 * limit || this.waiting.has(peer)) return false
    const counts = new Map<string, number>()
    for (const each of running.values()) counts.set(each, (counts.get(each) ?? 0) + 1)
    return !counts.has(peer) && Math.max(...counts.values()) > Math.max(1, limit / 2)
  }

  remove(turn: Turn): void {
    if (!this.all.delete(turn)) return
    this.running.delete(turn)
    if (this.all.size === 0) this.onEmpty()
    this.waiting.wake()
  }
}

export class Turn {
  private readonly queue: TurnQueue
  private readonly options: WaitQueueOptions
  private readonly rules: TurnRules
  private waiter: Waiter | undefined
  private running: { readonly sinceMs: number; readonly timer: Timer | undefined } | undefined

  constructor(queue: TurnQueue, options: WaitQueueOptions, rules: TurnRules) {
    this.rules = rules
    this.queue = queue
    this.options = options
  }

  /** Calls `done` once: when the turn begins, which may be now, or when the queue refuses it. */
  wait(peer: string, call: TimedCall, done: (refusal?: Refusal) => void): void {
    const { queue } = this
    const waited = (refusal?: Refusal): void => {
      if (refusal === undefined) this.begin(peer)
      else this.end()
      done(refusal)
    }
    queue.all.add(this)
    if (queue.admits(peer)) waited()
    else queue.waiting.add((this.waiter = { call, done: waited }), peer)
  }

  /** Ends the turn, or the wait for it. A further call does nothing. */
  end(): void {
    const { queue, running } = this
    if (this.waiter !== undefined) queue.waiting.delete(this.waiter)
    if (running !== undefined) {
      this.running = undefined
      running.timer?.cancel()
      const tookMs = this.options.clock.monotonicMs() - running.sinceMs
      queue.limit = this.rules.nextLimit?.(queue.limit, tookMs, queue.all.size) ?? queue.limit
    }
    queue.remove(this)
  }

  private begin(peer: string): void {
    const { clock, scheduler } = this.options
    const { turnMsMax } = this.rules
    const timer = turnMsMax === undefined ? undefined : scheduler.after(turnMsMax, () => this.end())
    this.running = { sinceMs: clock.monotonicMs(), timer }
    this.queue.running.set(this, peer)
  }
}
