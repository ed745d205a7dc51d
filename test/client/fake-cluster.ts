/**
 * Scripted nodes behind the session interface. Every request is recorded as it was on arrival.
 * Timestamp requests (probes, begin) get an automatic response unless the node is silent, and
 * low-water marks always do.
 */
import { SeededRandom } from '../../src/base/random.ts'
import { ERROR_TABLE, type ErrorCode } from '../../src/base/errors.ts'
import { RELEASE } from '../../src/base/release.ts'
import { Client } from '../../src/client/api/client.ts'
import { Dispatcher } from '../../src/client/dispatch/dispatcher.ts'
import { resolveConnectOptions, type ConnectOptions } from '../../src/client/api/options/options.ts'
import type {
  OpenSession,
  Receiver,
  Session,
  SessionEvents,
  WireRequest,
  WireResponse,
  WireRoutes,
} from '../../src/client/dispatch/session.ts'
import type { wire } from '../../src/net/wire/protobuf.ts'
import { FakeTime } from './fake-time.ts'

/** One request as a node received it. */
export interface Arrival {
  readonly address: string
  readonly request: WireRequest
  readonly reply: (response: WireResponse) => void
  readonly reject: (code: ErrorCode, message?: string) => void
}

/** How a node handles a request. Without a response the request stays open. */
export type Behavior = (arrival: Arrival) => void

export class FakeNode {
  readonly address: string
  up = true
  silent = false
  readonly sessions: FakeSession[] = []

  constructor(address: string) {
    this.address = address
  }

  /** Closes all connections immediately; new ones are refused until `up` is set again. */
  crash(): void {
    this.up = false
    for (const session of this.sessions.splice(0)) session.fail('connection reset')
  }
}

class FakeSession implements Session {
  private readonly open = new Map<number, Receiver>()
  private readonly cluster: FakeCluster
  private readonly node: FakeNode
  readonly events: SessionEvents
  /** Tests raise it to simulate a frame that is still in transit. */
  receivedBytes = 0
  wantsRoutes = true
  private lastId = 0
  private ended = false

  constructor(cluster: FakeCluster, node: FakeNode, events: SessionEvents) {
    this.cluster = cluster
    this.node = node
    this.events = events
  }

  send(request: WireRequest, receiver: Receiver): void {
    const id = ++this.lastId
    this.open.set(id, receiver)
    if (request.acknowledge?.marks) {
      // `close` waits for this response, and no simulated time passes meanwhile.
      queueMicrotask(() => this.respond(id, { acknowledge: {} }))
      return
    }
    const copy = structuredClone(request)
    this.cluster.time.endOfTurn(() => {
      if (!this.ended && !this.node.silent) this.cluster.arrive(this.node.address, copy, this, id)
    })
  }

  respond(id: number, response: WireResponse): void {
    const receiver = this.open.get(id)
    if (receiver === undefined || this.ended) return
    this.events.clock(this.cluster.time.wallMicros())
    this.open.delete(id)
    receiver.onResponse(response)
  }

  get isOpen(): boolean {
    return !this.ended
  }

  close(): void {
    if (this.ended) return
    this.ended = true
    this.breakOpen()
  }

  fail(reason: string): void {
    if (this.ended) return
    this.ended = true
    this.breakOpen()
    this.events.closed(reason)
  }

  private breakOpen(): void {
    const receivers = [...this.open.values()]
    this.open.clear()
    for (const receiver of receivers) receiver.onBroken()
  }
}

export class FakeCluster {
  readonly time = new FakeTime()
  readonly nodes = new Map<string, FakeNode>()
  /** All requests except timestamp requests, oldest first. */
  readonly arrivals: Arrival[] = []
  /** The requests for a snapshot timestamp. */
  begins: WireRequest[] = []
  behaviour: Behavior = () => undefined
  /** Decides when a timestamp request gets its response. */
  delayProbe: (respond: () => void, begin: NonNullable<WireRequest['begin']>) => void = (respond) =>
    respond()
  /** Pushed to every new session. */
  routes: WireRoutes | undefined
  /** The seed addresses of a client. Default: all. */
  seeds: readonly string[] | undefined

  constructor(addresses: readonly string[]) {
    for (const address of addresses) this.nodes.set(address, new FakeNode(address))
  }

  node(address: string): FakeNode {
    return this.nodes.get(address)!
  }

  readonly openSession: OpenSession = (address, { wantRoutes = true }, events) => {
    const node = this.nodes.get(address)
    const session = new FakeSession(this, node ?? new FakeNode(address), events)
    session.wantsRoutes = wantRoutes
    this.time.endOfTurn(() => {
      if (node?.up !== true) {
        session.fail('connection refused')
        return
      }
      node.sessions.push(session)
      events.opened()
      if (this.routes !== undefined && wantRoutes) events.routes(this.routes)
    })
    return session
  }

  arrive(address: string, request: WireRequest, session: FakeSession, id: number): void {
    if (request.begin) {
      const timestamp = Math.max(request.begin.floor ?? 0, this.time.wallMicros())
      if ((request.begin.floor ?? 0) > 0 || request.timeoutMs !== 3000) this.begins.push(request)
      this.delayProbe(
        () =>
          session.respond(id, { begin: { timestamp, clusterVersion: RELEASE.supported.newest } }),
        request.begin,
      )
      return
    }
    const arrival: Arrival = {
      address,
      request,
      reply: (response) => session.respond(id, response),
      reject: (code, message = '') => {
        session.respond(id, { error: { code: ERROR_TABLE[code].wire, name: code, message } })
      },
    }
    this.arrivals.push(arrival)
    this.behaviour(arrival)
  }

  /** A connected client. */
  async client(options: ConnectOptions = {}, seed = 1): Promise<Client> {
    const defaults = resolveConnectOptions(options)
    const dispatcher = new Dispatcher({
      clock: this.time,
      scheduler: this.time,
      random: new SeededRandom(seed),
      openSession: this.openSession,
      seeds: this.seeds ?? [...this.nodes.keys()],
      actor: defaults.actor,
      clientId: new Uint8Array(16).fill(seed),
    })
    await this.time.settle()
    return new Client(dispatcher, defaults)
  }
}

/** Runs a call while simulated time passes, and returns its outcome. */
export async function outcomeOf<Result>(
  time: FakeTime,
  call: Promise<Result>,
  passMs = 0,
): Promise<{ result?: Result; error?: Error }> {
  const ended = call.then(
    (result) => ({ result }),
    (error: unknown) => ({ error: error as Error }),
  )
  await time.pass(passMs)
  return ended
}

/** The response to the point reads of a transaction. */
export function rowsRead(rows: wire.Row.$Properties[], readAt: number): WireResponse {
  return { batchGet: { rows, readAt, valid: { from: 0, until: readAt } } }
}

/** The write header of a request of any kind. */
export function headerOf(request: WireRequest) {
  const write =
    request.put ??
    request.delete ??
    request.increment ??
    request.listAppend ??
    request.transact ??
    request.commit
  return write!.header!
}
