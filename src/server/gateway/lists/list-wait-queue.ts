/**
 * The clients of one gateway that wait for an element of one list, in order of arrival.
 *
 * Waiting is only a read: a woken client sends the pop itself, so a client that has disappeared
 * takes nothing. All waiters share one watch of the key. To avoid a thundering herd, the queue
 * wakes one waiter per element, and counts that element as promised until the list shrinks. A
 * promise that is not kept in time lapses, and further waiters are woken.
 */
import type { Timer } from '../../../base/clock.ts'
import { RingKvError } from '../../../base/errors.ts'
import { timestamp, type Key, type KeyspaceId, type Token } from '../../../base/ids.ts'
import type { ReadRow } from '../../../shard/messages/request.ts'
import { asList } from '../../../versions/list-access.ts'
import { listLength } from '../../../versions/types/list.ts'
import { typeMismatch } from './list-reads.ts'
import { ShardPollerSet, type PollerPool } from '../watch/shard-poller-set.ts'
import type { SourceListener } from '../watch/watch-source.ts'

/** Time that a woken client has to take its element before another is woken, in milliseconds. */
const PROMISE_MS = 250
/** Timeout of a read of the list, in milliseconds. */
const READ_TIMEOUT_MS = 10_000

export interface ListWaiter {
  readonly isConnected: boolean
  /** Responds to the client, and removes the waiter from its queue. */
  finish(result: boolean | RingKvError): void
}

export interface WaitedList {
  readonly keyspace: KeyspaceId
  /** The name by which the waiters asked for the keyspace. */
  readonly keyspaceName: string
  readonly key: Key
  readonly token: Token
}

export class ListWaitQueue implements SourceListener {
  readonly waiters = new Set<ListWaiter>()
  private readonly pool: PollerPool
  readonly list: WaitedList
  /** Timestamp of the newest version seen; undefined = none has been read yet. */
  private version: number | undefined
  private length = 0
  /** Number of woken waiters that have not taken their element yet. */
  private promised = 0
  /**
   * Waiters to wake per element. It doubles while promises lapse, so that many vanished clients
   * cause only a logarithmic delay.
   */
  private fanOut = 1
  private lapseTimer: Timer | undefined
  private watch: ShardPollerSet | undefined
  private isWatching = false
  private isClosed = false
  private readonly afterFirstRead: (() => void)[] = []

  constructor(pool: PollerPool, list: WaitedList) {
    this.pool = pool
    this.list = list
  }

  /** Whether the list has been read. */
  get isKnown(): boolean {
    return this.version !== undefined
  }

  /** Calls back once the list has been read, and any waiter that it has an element for is woken. */
  whenKnown(run: () => void): void {
    if (this.isKnown) run()
    else this.afterFirstRead.push(run)
  }

  add(waiter: ListWaiter): void {
    this.waiters.add(waiter)
    if (this.waiters.size === 1) this.read()
    else this.wake()
  }

  /** Call when the last waiter has left. */
  close(): void {
    this.isClosed = true
    this.lapseTimer?.cancel()
    this.watch?.close()
  }

  changed(): void {
    const watch = this.watch!
    if (this.isClosed || !watch.hasStarted) return
    const startsNow = !this.isWatching
    this.isWatching = true
    for (const row of watch.take(Infinity)) {
      // A watch may repeat events.
      if (row.timestamp > this.version!) this.observe(row)
    }
    this.wake()
    // An element may have arrived between the first read and the start of the watch.
    if (startsNow) this.read()
  }

  failed(error: RingKvError): void {
    for (const waiter of this.waiters) waiter.finish(error)
  }

  private read(): void {
    if (this.isClosed) return
    const { router, options } = this.pool.context
    const { keyspace, key, token } = this.list
    const read = { kind: 'get', keyspace, keys: [key], at: timestamp(0) } as const
    const deadlineMs = options.monotonic.monotonicMs() + READ_TIMEOUT_MS
    router.read(token, read, deadlineMs, (reply) => {
      if (reply instanceof RingKvError) this.failed(reply)
      else this.onRead(reply.rows[0]!)
    })
  }

  private onRead(row: ReadRow): void {
    // The same version may have expired since it was last seen.
    if (row.timestamp >= (this.version ?? 0)) this.observe(row)
    this.wake()
    for (const run of this.afterFirstRead.splice(0)) run()
    if (this.isClosed || this.watch !== undefined) return
    const { keyspace, key, token } = this.list
    const from = [{ start: token, end: token + 1, resolved: timestamp(0) }]
    const keys = { keyspace, start: key, end: `${key}\x00` as Key, from }
    this.watch = new ShardPollerSet(this.pool, keys, this)
    this.watch.start()
  }

  private observe(row: ReadRow): void {
    const list = asList(row.value)
    if (list === undefined) {
      this.failed(typeMismatch('the wait', row))
      return
    }
    const length = listLength(list)
    const taken = this.length - length
    if (taken > 0) {
      this.promised = Math.min(Math.max(0, this.promised - taken), length)
      this.fanOut = 1
      this.lapseTimer?.cancel()
      this.lapseTimer = undefined
    }
    this.version = row.timestamp
    this.length = length
  }

  private wake(): void {
    for (const waiter of this.waiters) {
      if (this.promised >= this.length * this.fanOut) break
      if (waiter.isConnected) this.promised++
      waiter.finish(true)
    }
    if (this.isClosed || this.promised === 0) return
    const { scheduler } = this.pool.context.router.options
    this.lapseTimer ??= scheduler.after(PROMISE_MS, () => this.lapse())
  }

  /** Reads the list again before it wakes others, because an expiry produces no event. */
  private lapse(): void {
    this.lapseTimer = undefined
    this.promised = 0
    this.fanOut *= 2
    this.length = 0
    this.read()
  }
}
