/**
 * Keeps the requests that renew or end a lease from waiting behind their own client's other
 * requests. Those queue in the client, in the socket and, in the order of their session, on the
 * node, for as long as their timeouts allow. While the client has requests open, the requests of
 * leases therefore use sessions of their own.
 */
import { Client } from '../api/client.ts'
import type { Runtime } from './runtime.ts'

/** How long after the first dial a request may wait for the first session, in milliseconds. */
const DIAL_MS = 3_000

type Dispatcher = Client['core']['dispatcher']

interface Sibling {
  readonly dispatcher: Dispatcher
  /** Resolves when a session has opened, or after `DIAL_MS`. */
  readonly dialed: Promise<void>
}

const siblings = new WeakMap<Dispatcher, Sibling>()

/**
 * The client through which to send one request that renews or ends a lease of `kv`.
 * @param waitMs how long the request can wait for a new session
 */
export async function clientForLease(
  kv: Client,
  runtime: Runtime,
  waitMs: number,
): Promise<Client> {
  return kv.core.dispatcher.hasRequests ? separateClient(kv, runtime, waitMs) : kv
}

/** Like `clientForLease`, for a transaction: `kv` may become busy between its requests. */
export async function separateClient(
  kv: Client,
  runtime: Runtime,
  waitMs: number,
): Promise<Client> {
  const { dispatcher: main, defaults } = kv.core
  if (main.isClosed) return kv
  const { dispatcher, dialed } = siblings.get(main) ?? dial(main, runtime)
  await runtime.race(dialed, runtime.nowMs() + waitMs, undefined)
  // A node may refuse another connection.
  const isRefused = dispatcher.openAddresses().length === 0 && main.openAddresses().length > 0
  return isRefused || !dispatcher.clusterClock.known ? kv : new Client(dispatcher, defaults)
}

function dial(main: Dispatcher, runtime: Runtime): Sibling {
  const dispatcher = main.sibling(Buffer.from(runtime.uniqueId(), 'hex'))
  const dialed = new Promise<void>((resolve) => {
    const timer = runtime.after(DIAL_MS, resolve)
    const end = (): void => {
      timer.cancel()
      resolve()
    }
    dispatcher.whenOpen(end)
    dispatcher.onClose(end)
  })
  const sibling = { dispatcher, dialed }
  siblings.set(main, sibling)
  return sibling
}
