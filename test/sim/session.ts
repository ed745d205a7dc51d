/**
 * A session between the real SDK and a real gateway over the simulated network. Frames are encoded,
 * sent as packets and decoded at the other end, as on a gRPC stream; net/session/session-client.ts
 * and session-server.ts define the contract. A stream has no gaps: when a frame is lost, the
 * session breaks.
 */
import assert from 'node:assert/strict'
import type { NodeId } from '../../src/base/ids.ts'
import type {
  Session,
  SessionEvents,
  SessionHello,
  Receiver,
} from '../../src/client/dispatch/session.ts'
import { encodeMessage, wire } from '../../src/net/wire/protobuf.ts'
import { requestReader } from '../../src/net/wire/scalar-run.ts'
import type { SessionHandler, SessionRequester } from '../../src/net/session/request-handler.ts'
import type { Endpoint, RigNetwork } from '../cluster/rig/rig-network.ts'
import type { NodeTime } from '../cluster/rig/rig-time.ts'

/** What a session needs from the cluster. */
export interface SessionHost {
  readonly network: RigNetwork
  /** The node's gateway in this boot; undefined if that boot has ended or is not up yet. */
  gatewayOf(node: NodeId, boot: NodeTime): SessionHandler | undefined
  /** The node's hybrid clock, which is sent with every frame. */
  clockOf(node: NodeId): number
  /** The sessions that are open or opening. */
  readonly sessions: Set<SimSession>
  /** The name by which a node knows the connection of a new session. */
  nextPeer(): string
}

/** Time from the loss of a frame until both ends notice. */
const BREAK_MS = 800
/** Time until a connection attempt is refused. */
const REFUSED_MS = 2
/** Time until a node notices a client that vanished without closing its session. */
const CLIENT_GONE_MS = 13_000

/** One direction of the stream. No frame after a lost one arrives. */
interface Direction {
  sent: number
  lostFrom: number
}

export class SimSession implements Session {
  private readonly host: SessionHost
  readonly client: NodeId
  readonly node: NodeId
  readonly peer: string
  private readonly time: NodeTime
  private readonly events: SessionEvents
  private readonly waiting = new Map<number, Receiver>()
  private readonly forgetBreak: () => void
  private readonly up: Direction = { sent: 0, lostFrom: Infinity }
  private readonly down: Direction = { sent: 0, lostFrom: Infinity }
  private outbox: Uint8Array[] = []
  private lastId = 0
  private ended = false
  private server: ServerEnd | undefined

  constructor(
    host: SessionHost,
    client: { readonly id: NodeId; readonly time: NodeTime },
    node: NodeId,
    hello: SessionHello,
    events: SessionEvents,
  ) {
    this.host = host
    this.client = client.id
    this.time = client.time
    this.node = node
    this.peer = host.nextPeer()
    this.events = events
    this.forgetBreak = host.network.onBreak([node], () => this.fail('connection reset'))
    host.sessions.add(this)
    this.toNode((at) => this.accepted(at, hello))
  }

  send(request: wire.Request.$Properties, receiver: Receiver): void {
    assert(!this.ended, 'a session was used after it ended')
    const id = ++this.lastId
    request.id = id
    this.outbox.push(encodeMessage(wire.Request, request))
    this.waiting.set(id, receiver)
    if (this.outbox.length === 1) this.time.afterTurn(() => this.flush())
  }

  close(): void {
    if (this.ended) return
    this.end()
    this.breakWaiting()
    const { server } = this
    if (server === undefined) return
    this.time.after(CLIENT_GONE_MS, () => server.disconnect())
    this.toNode(() => server.disconnect())
  }

  /**
   * Resets the connection: both ends notice immediately, but requests that have arrived are still
   * processed.
   */
  reset(): void {
    this.server?.disconnect()
    this.fail('connection reset')
  }

  /** Called when the node notices that the client's process is gone. */
  abandoned(): void {
    this.end()
    this.server?.disconnect()
  }

  /** Handles a frame from the node. */
  received(responses: readonly Uint8Array[], routes: readonly Uint8Array[], clock: number): void {
    if (this.ended) return
    if (clock !== 0) this.events.clock(clock)
    for (const bytes of routes) this.events.routes(wire.Routes.decode(bytes))
    for (const bytes of responses) {
      const response = wire.Response.decode(bytes)
      const receiver = this.waiting.get(response.id)
      this.waiting.delete(response.id)
      const isReleased = receiver?.copiesResponse === true && !response.error && !response.trace
      receiver?.onResponse(response)
      // The real session may reuse the buffer for its next frame.
      if (isReleased) bytes.fill(0xdb)
    }
  }

  /** Handles the node's announcement that it is shutting down. */
  nodeLeaves(): void {
    if (!this.ended) this.events.leaving()
  }

  /** Handles the node's report of whether it is partitioned from the majority. */
  nodeCutOff(isCutOff: boolean): void {
    if (!this.ended) this.events.cutOff(isCutOff)
  }

  nodeCpuState(state: wire.CpuState): void {
    if (!this.ended) this.events.cpuState?.(state)
  }

  /** Delivers a packet from the node to the client. */
  fromNode(boot: NodeTime, arrived: () => void): void {
    if (boot.isAlive) this.sendFrame(this.node, this.client, this.down, arrived)
  }

  private flush(): void {
    const frame = this.outbox
    this.outbox = []
    if (!this.ended) this.toNode(() => this.server?.requests(frame))
  }

  private toNode(arrived: (at: Endpoint) => void): void {
    this.sendFrame(this.client, this.node, this.up, arrived)
  }

  private sendFrame(
    from: NodeId,
    to: NodeId,
    direction: Direction,
    arrived: (at: Endpoint) => void,
  ): void {
    const number = direction.sent++
    this.host.network.send({
      from,
      to,
      kind: 'session',
      envelopes: [],
      arrived: (at) => {
        if (number < direction.lostFrom) arrived(at)
      },
      lost: () => {
        direction.lostFrom = Math.min(direction.lostFrom, number)
        this.broken()
      },
    })
  }

  /** Breaks the session after a delay, once a frame is lost. */
  private broken(): void {
    const { server } = this
    const delayMs = this.host.network.isUp(this.node) ? BREAK_MS : REFUSED_MS
    this.time.after(delayMs, () => this.fail('connection lost'))
    if (server !== undefined) this.time.after(delayMs, () => server.disconnect())
  }

  private accepted(at: Endpoint, hello: SessionHello): void {
    if (!this.time.isAlive) return
    const gateway = this.host.gatewayOf(this.node, at.time)
    if (gateway === undefined) {
      this.broken()
      return
    }
    this.server = new ServerEnd(this, gateway, at.time, hello, () => this.host.clockOf(this.node))
    gateway.opened(this.server)
    this.fromNode(at.time, () => {
      if (!this.ended) this.events.opened()
    })
  }

  private fail(reason: string): void {
    if (this.ended) return
    this.end()
    this.breakWaiting()
    this.events.closed(reason)
  }

  private end(): void {
    this.ended = true
    this.host.sessions.delete(this)
    this.forgetBreak()
  }

  private breakWaiting(): void {
    const receivers = [...this.waiting.values()]
    this.waiting.clear()
    for (const receiver of receivers) receiver.onBroken()
  }
}

/** The server side of the session, which lasts as long as the node's process. */
class ServerEnd implements SessionRequester {
  readonly client: string
  readonly actor: string
  readonly peer: string
  readonly wantsRoutes: boolean
  readonly wantsCpuState = true
  connected = true
  private readonly session: SimSession
  private readonly gateway: SessionHandler
  private readonly boot: NodeTime
  private readonly clock: () => number
  private readonly open = new Set<number>()
  private responses: Uint8Array[] = []
  private routes: Uint8Array[] = []

  constructor(
    session: SimSession,
    gateway: SessionHandler,
    boot: NodeTime,
    hello: SessionHello,
    clock: () => number,
  ) {
    this.session = session
    this.peer = session.peer
    this.gateway = gateway
    this.boot = boot
    this.client = Buffer.from(hello.client).toString('hex')
    this.actor = hello.actor
    this.wantsRoutes = hello.wantRoutes ?? true
    this.clock = clock
  }

  requests(frame: readonly Uint8Array[]): void {
    if (!this.connected || !this.boot.isAlive) return
    for (const bytes of frame) {
      const request = wire.Request.decode(requestReader(bytes))
      this.open.add(request.id)
      this.gateway.request(this, request)
    }
  }

  respond(id: number, response: wire.Response.$Properties): void {
    if (!this.connected || !this.boot.isAlive) return
    assert(this.open.delete(id), `request ${id} got two responses`)
    this.planFlush()
    this.responses.push(encodeMessage(wire.Response, { ...response, id }))
  }

  pushRoutes(routes: wire.Routes.$Properties): void {
    if (!this.connected || !this.boot.isAlive) return
    this.planFlush()
    this.routes.push(encodeMessage(wire.Routes, routes))
  }

  notifyLeaving(): void {
    if (!this.connected || !this.boot.isAlive) return
    this.session.fromNode(this.boot, () => this.session.nodeLeaves())
  }

  notifyCutOff(isCutOff: boolean): void {
    if (!this.connected || !this.boot.isAlive) return
    this.session.fromNode(this.boot, () => this.session.nodeCutOff(isCutOff))
  }

  notifyCpuState(state: wire.CpuState): void {
    if (!this.connected || !this.boot.isAlive) return
    this.session.fromNode(this.boot, () => this.session.nodeCpuState(state))
  }

  forceReauthentication(): void {
    throw new Error('the simulated cluster is insecure')
  }

  disconnect(): void {
    if (!this.connected) return
    this.connected = false
    if (this.boot.isAlive) this.gateway.closed(this)
  }

  private planFlush(): void {
    if (this.responses.length + this.routes.length === 0) this.boot.afterTurn(() => this.flush())
  }

  private flush(): void {
    const { responses, routes } = this
    this.responses = []
    this.routes = []
    if (!this.connected || !this.boot.isAlive) return
    const clock = this.clock()
    this.session.fromNode(this.boot, () => this.session.received(responses, routes, clock))
  }
}
