/** The `ListWait` requests that are open on this gateway, with one queue for each list. */
import type { Timer } from '../../../base/clock.ts'
import { rejectionError, RingKvError } from '../../../base/errors.ts'
import { REQUEST_BYTES } from '../../flow/memory/pools.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import {
  DEFAULT_KEYSPACE_NAME,
  keyOf,
  keyspaceOf,
  unknownKeyspace,
} from '../../../net/wire/request-context.ts'
import type { GatewayContext } from '../shared/context.ts'
import { ListWaitQueue, type ListWaiter } from './list-wait-queue.ts'
import { qualifiedKey } from '../shared/shard-fragments.ts'
import { PollerPool } from '../watch/shard-poller-set.ts'
import { shuttingDownError } from '../watch/watches.ts'
import type { Requester } from '../../../net/session/request-handler.ts'
import type { Call, Response } from '../shared/call.ts'

/** Maximum duration of one wait, in milliseconds. It bounds the state kept for a silent client. */
const WAIT_MS_MAX = 30_000

export class ListWaits {
  private readonly context: GatewayContext
  private readonly pool: PollerPool
  private readonly queues = new Map<string, ListWaitQueue>()
  private readonly senders = new Map<ListWaiter, Requester>()
  private isDraining = false

  constructor(context: GatewayContext) {
    this.context = context
    this.pool = new PollerPool(context, 'lists/')
    context.cluster.onChange(({ keyspaces, droppedKeyspaces }) => {
      if (keyspaces.length + droppedKeyspaces.length > 0) this.checkNames()
    })
  }

  /** @throws RingKvError KEYSPACE_UNKNOWN, KEY_INVALID, OVERLOADED, SHUTTING_DOWN */
  async wait(call: Call, body: wire.ListWaitRequest.$Properties): Promise<Response> {
    const { context, from } = call
    if (this.isDraining) throw shuttingDownError()
    const keyspace = keyspaceOf(context.cluster, body.keyspace).id
    const key = keyOf(context.cluster, body.key)
    const keyspaceName = body.keyspace || DEFAULT_KEYSPACE_NAME
    const list = { keyspace, keyspaceName, key, token: context.tokenOf(keyspace, key) }
    const bytes = REQUEST_BYTES + key.length
    const { listWaits } = context.options.pools
    if (!listWaits.take(bytes)) throw this.overloaded()
    const name = qualifiedKey(keyspace, key)
    const queue = this.queues.getOrInsertComputed(name, () => new ListWaitQueue(this.pool, list))
    const ready = await call.until<boolean>((done) => {
      const waiter: ListWaiter = {
        get isConnected() {
          return from.connected
        },
        finish: (result) => {
          if (!this.senders.delete(waiter)) return
          timer.cancel()
          listWaits.release(bytes)
          queue.waiters.delete(waiter)
          if (queue.waiters.size === 0) {
            this.queues.delete(name)
            queue.close()
          }
          done(result)
        },
      }
      const timer = this.limitTime(waiter, queue, call.remainingMs, body.waitMs || WAIT_MS_MAX)
      this.senders.set(waiter, from)
      queue.add(waiter)
    })
    return { listWait: { ready } }
  }

  /** Call once per second. Ends the waits of clients that have disconnected. */
  tick(): void {
    for (const waiter of this.senders.keys()) if (!waiter.isConnected) waiter.finish(false)
  }

  /** Ends the waits of callers whose credentials are no longer valid. */
  disconnectUnless(isValid: (from: Requester) => boolean): void {
    const message = 'your credentials are no longer valid, or your permissions have changed'
    for (const [waiter, from] of this.senders)
      if (!isValid(from)) waiter.finish(rejectionError('UNAUTHENTICATED', message))
  }

  /** Ends all waits at shutdown. Clients continue on another node. */
  drain(): void {
    this.isDraining = true
    for (const waiter of this.senders.keys()) waiter.finish(shuttingDownError())
  }

  /**
   * Ends the waits in keyspaces that have lost their names. A client's next wait finds the new one.
   */
  private checkNames(): void {
    const { cluster } = this.context
    for (const { list, waiters } of this.queues.values()) {
      const holder = cluster.keyspace(list.keyspaceName)
      if (holder?.id === list.keyspace) continue
      const result = holder === undefined ? unknownKeyspace(cluster, list.keyspaceName) : false
      for (const waiter of waiters) waiter.finish(result)
    }
  }

  /**
   * Ends the wait after `waitMs`. However short that is, the list is read once, for which the
   * request's whole timeout is available.
   */
  private limitTime(
    waiter: ListWaiter,
    queue: ListWaitQueue,
    timeoutMs: number,
    waitMs: number,
  ): Timer {
    const { scheduler } = this.context.router.options
    const endMs = Math.min(waitMs, WAIT_MS_MAX, timeoutMs)
    const timeOut = (): void => waiter.finish(queue.isKnown ? false : unreadable())
    let timer = scheduler.after(endMs, () => {
      queue.whenKnown(timeOut)
      if (this.senders.has(waiter))
        timer = scheduler.after(Math.min(timeoutMs, WAIT_MS_MAX) - endMs, timeOut)
    })
    return { cancel: () => timer.cancel() }
  }

  private overloaded(): RingKvError {
    return this.context.options.meters.limits.listWaits.refuse(
      `this node has reached its limit of clients that wait for lists (${this.senders.size}): use another node, or raise its --memory`,
    )
  }
}

function unreadable(): RingKvError {
  return new RingKvError('NO_QUORUM', "the leader of the list's shard did not respond in time")
}
