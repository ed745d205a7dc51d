/**
 * A client session with one node that bypasses the SDK and sockets: requests go to the gateway as
 * decoded protobuf messages. There are no retries, so a test sees exactly what the gateway returns.
 * Ids are sequential, and an error response is thrown as `RingKvError`.
 */
import { errorCodeOfWire, RingKvError } from '../../../src/base/errors.ts'
import type { Identity } from '../../../src/net/grpc/caller.ts'
import { encodeMessage, wire } from '../../../src/net/wire/protobuf.ts'
import type { SessionHandler, SessionRequester } from '../../../src/net/session/request-handler.ts'

type Body = Omit<wire.Request.$Properties, 'id'>

/** What the client needs from the rig. */
export interface ClientHost {
  /** The gateway of the node; undefined while it is down. */
  gateway(): SessionHandler | undefined
  /** Calls `lost` when the node goes down. */
  onDown(lost: () => void): void
  wallMicros(): number
}

/** The node went down before it responded. */
export class ConnectionLost extends Error {
  override readonly name = 'ConnectionLost'
}

const ID_TTL_MICROS = 60_000_000

export class RigClient implements SessionRequester {
  readonly client: string
  readonly actor = 'ada'
  readonly peer = 'rig'
  readonly wantsRoutes = false
  readonly wantsCpuState = false
  readonly connected = true
  /** The caller's identity in a secure cluster. */
  identity: Identity | undefined
  /** Number of times that a node has ended this session. */
  dismissals = 0
  private readonly host: ClientHost
  private readonly waiting = new Map<number, (exchange: wire.Response) => void>()
  private lastRequest = 0
  private lastSequence = 0

  constructor(host: ClientHost, number: number) {
    this.host = host
    this.client = number.toString(16).padStart(32, '0')
  }

  respond(id: number, response: wire.Response.$Properties): void {
    // Round-trip through the wire encoding, as for a real client.
    const exchange = wire.Response.decode(encodeMessage(wire.Response, { ...response, id }))
    const waiting = this.waiting.get(id)
    if (waiting === undefined) throw new Error(`request ${id} got two responses`)
    this.waiting.delete(id)
    waiting(exchange)
  }

  pushRoutes(): void {
    // This client does not subscribe to routes.
  }

  notifyLeaving(): void {
    // This client has no other node to fail over to.
  }

  notifyCutOff(): void {
    // This client has no other node to fail over to.
  }

  notifyCpuState(): void {
    // This client has no other node to choose.
  }

  forceReauthentication(): void {
    this.dismissals++
  }

  /** A header with a new operation id. */
  header(): wire.WriteHeader.$Properties {
    const sequence = ++this.lastSequence
    const expiry = this.host.wallMicros() + ID_TTL_MICROS
    return { id: { sequence, expiry }, lowWater: 0, resent: false }
  }

  /** @throws RingKvError, ConnectionLost */
  async ask(body: Body): Promise<wire.Response> {
    const exchange = await this.exchange(body)
    if (exchange.error) {
      throw new RingKvError(errorCodeOfWire(exchange.error.code ?? 0), exchange.error.message ?? '')
    }
    return exchange
  }

  /** Like `ask`, but returns an error response instead of throwing it. */
  async exchange(body: Body): Promise<wire.Response> {
    const id = ++this.lastRequest
    const gateway = this.host.gateway()
    if (gateway === undefined) throw new ConnectionLost()
    return new Promise<wire.Response>((resolve, reject) => {
      this.host.onDown(() => reject(new ConnectionLost()))
      this.waiting.set(id, resolve)
      gateway.request(this, wire.Request.decode(encodeMessage(wire.Request, { ...body, id })))
    })
  }

  async put(key: string, value: string, header = this.header()): Promise<number> {
    const exchange = await this.ask({
      put: { header, key: Buffer.from(key), value: { string: value } },
    })
    return exchange.written!.timestamp ?? 0
  }

  /** The key's text, or undefined if it is absent. `at` 0 reads the newest version. */
  async get(key: string, at = 0): Promise<string | undefined> {
    const exchange = await this.ask({ get: { key: Buffer.from(key), at } })
    return exchange.get!.row?.value?.string ?? undefined
  }

  /** Puts all keys atomically. */
  async putAll(texts: Readonly<Record<string, string>>, header = this.header()): Promise<boolean> {
    const then = Object.entries(texts).map(([key, value]) => ({
      put: { key: Buffer.from(key), value: { string: value } },
    }))
    const exchange = await this.ask({ transact: { header, then } })
    return exchange.transact!.succeeded ?? false
  }
}
