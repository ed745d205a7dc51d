/**
 * The queue of the requests that wait at a limit (limits.ts). It owns their order, their deadlines,
 * their scopes and the counts. Its user only says whether there is room, and when that may have
 * changed.
 *
 * - Each waiter ends once: it starts, is refused at its deadline, or is deleted.
 * - The waiters of one connection start in order of arrival, and connections take turns. If the
 *   first waiter of a connection has no room, it holds up only that connection.
 * - No waiter starves, provided that room does not depend on its size. Otherwise small waiters
 *   could keep taking the room that a large one needs.
 * - Room is usually freed within the response of another request, or within apply, so waiters start
 *   at the end of that event loop turn. Until then `isClaimed` keeps newcomers from the room.
 */
import type { Clock, Scheduler } from '../base/clock.ts'
import { Deadlines, type Expiring } from '../base/deadlines.ts'
import { FairQueue } from './fair-queue.ts'
import type { Limit, Refusal } from './limits.ts'
import { currentScope, runInScope, type RequestScope } from './request-scope.ts'
import type { Waiter } from './waiter.ts'

export interface WaitQueueOptions {
  readonly limit: Limit
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly scheduler: Scheduler
}

interface Entry extends Expiring {
  readonly scope: RequestScope | undefined
  connection: unknown
}

export class WaitQueue<Item extends Waiter = Waiter> {
  private readonly options: WaitQueueOptions
  private readonly hasRoom: (waiter: Item) => boolean
  private readonly entries = new Map<Item, Entry>()
  private readonly order = new FairQueue<Item>()
  /** Dropped whenever the queue is empty, so that no timer is left. */
  private deadlines: Deadlines<Entry> | undefined
  private isWoken = false
  private isServing = false

  constructor(options: WaitQueueOptions, hasRoom: (waiter: Item) => boolean) {
    this.options = options
    this.hasRoom = hasRoom
  }

  get size(): number {
    return this.entries.size
  }

  has(connection: unknown): boolean {
    return this.order.has(connection)
  }

  /** Whether a waiter is about to start. A newcomer that finds room must then wait too. */
  isClaimed(): boolean {
    if (this.entries.size === 0 || this.isServing || !this.order.some(this.hasRoom)) return false
    this.wake()
    return true
  }

  /**
   * For a waiter that has found no room, or found it claimed. One that is in the queue already
   * keeps its deadline, and its position unless the connection is another.
   */
  add(waiter: Item, connection?: unknown): void {
    const known = this.entries.get(waiter)
    if (known === undefined) this.enter(waiter, connection)
    else if (known.connection === connection) return
    else {
      known.connection = connection
      this.order.delete(waiter)
      this.wake()
    }
    this.order.add(connection, waiter)
  }

  /** Ends the wait without calling the waiter. Does nothing if it is not in the queue. */
  delete(waiter: Item): void {
    // The next one of its connection may need less room.
    if (this.remove(waiter)) this.wake()
  }

  /** There may be room now. */
  wake(): void {
    if (this.isWoken || this.isServing || this.entries.size === 0) return
    this.isWoken = true
    this.options.scheduler.endOfTurn(() => {
      this.isWoken = false
      this.serve()
    })
  }

  /** Starts the waiters that have room. Only for callers that serve no request, such as timers. */
  serve(): void {
    if (this.isServing) return
    this.isServing = true
    try {
      for (let next; (next = this.order.shift(this.hasRoom)) !== undefined;) this.end(next)
    } finally {
      this.isServing = false
    }
  }

  private enter(waiter: Item, connection: unknown): void {
    const { limit, clock, scheduler } = this.options
    const expired = (): void => {
      if (this.entries.get(waiter) !== entry) return
      this.end(waiter, limit.refuse())
      this.wake()
    }
    const entry = { scope: currentScope(), connection, deadlineMs: this.untilMs(waiter), expired }
    limit.waits++
    this.entries.set(waiter, entry)
    if (entry.deadlineMs < Infinity) (this.deadlines ??= new Deadlines(clock, scheduler)).add(entry)
  }

  private untilMs({ call }: Waiter): number {
    const { limit, clock } = this.options
    const { waitShare } = limit.row
    if (call === undefined || waitShare === undefined) return Infinity
    const startMs = call.startMs ?? clock.monotonicMs()
    return startMs + (call.deadlineMs - startMs) * waitShare
  }

  private end(waiter: Item, refusal?: Refusal): void {
    const { scope } = this.entries.get(waiter)!
    this.remove(waiter)
    runInScope(scope, () => waiter.done(refusal))
  }

  private remove(waiter: Item): boolean {
    const entry = this.entries.get(waiter)
    if (entry === undefined) return false
    this.entries.delete(waiter)
    this.order.delete(waiter)
    this.deadlines?.remove(entry)
    if (this.entries.size === 0) {
      this.deadlines?.drop()
      this.deadlines = undefined
    }
    return true
  }
}
