/**
 * The gateway: every node answers every client (docs/design/01-architecture.md). It takes requests
 * from sessions and unary calls, decodes and checks them, and hands them to the part that knows
 * their kind. Sessions that ask for it are told where shards and leaders are.
 */
import { RingKvError } from '../../base/errors.ts'
import { unknownRequest } from '../../base/version.ts'
import { bindToScope } from '../../base/request-scope.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import type { Identity } from '../../net/grpc/caller.ts'
import { UnheardKeyspace } from '../../net/wire/request-context.ts'
import type {
  Requester,
  SessionHandler,
  SessionRequester,
} from '../../net/session/request-handler.ts'
import {
  decodeDelete,
  decodeIncrement,
  decodeListEdit,
  decodePut,
} from '../../net/wire/write-codec.ts'
import type { WriteOperation } from '../../shard/messages/command.ts'
import { GatewayContext, type GatewayOptions } from './context.ts'
import { GatewayConflicts } from './conflicts.ts'
import { readHistory } from './history.ts'
import { GatewayReads } from './reads.ts'
import { GatewayTransactions } from './transactions.ts'
import { GatewayWatches, stopping } from './watches.ts'
import { GatewayWrites, type WriteBody } from './writes.ts'
import type { RouteFeed } from './route-feed.ts'

/** How often a request that came before the shard map looks whether it is there. */
const MAP_PAUSE_MS = 25
/** How long news of a keyspace may be on their way from placement to a gateway. */
const KEYSPACE_NEWS_MS = 1000
/** A request that has waited until its deadline keeps so much, as 0 would mean no deadline. */
const TIMEOUT_MS_MIN = 0.5

type RequestBody = NonNullable<wire.Request['body']>

type Handler<Body> = (from: Requester, request: wire.Request, body: Body) => void

type RequestHandlers = {
  readonly [Body in RequestBody]: Handler<NonNullable<wire.Request[Body]>>
}

export class Gateway implements SessionHandler {
  private readonly context: GatewayContext
  private readonly watches: GatewayWatches
  private readonly handlers: RequestHandlers
  private readonly routes: RouteFeed
  private readonly sessions = new Set<SessionRequester>()
  /** The node stops soon. */
  private leaving = false
  private refusing = false
  /** Most other nodes do not answer this one. */
  private isCutOff = false

  constructor(options: GatewayOptions, routes: RouteFeed) {
    this.context = new GatewayContext(options)
    this.watches = new GatewayWatches(this.context)
    this.handlers = handlersOf(this.context, this.watches)
    this.routes = routes
  }

  /** The node stops. */
  close(): void {
    this.watches.close()
  }

  /** The node stops soon: it sends its clients to other nodes, and still answers their requests. */
  leave(): void {
    this.leaving = true
    for (const session of this.sessions) session.sayLeaving()
    this.watches.leave()
  }

  /** Clients ask other nodes, if they can, while most of those do not answer this one. */
  setCutOff(isCutOff: boolean): void {
    if (isCutOff === this.isCutOff) return
    this.isCutOff = isCutOff
    for (const session of this.sessions) session.sayCutOff(isCutOff)
  }

  /** What these users have open must end: they may do something else now, or nothing. */
  rightsChanged(users: ReadonlySet<string>): void {
    this.dismiss((identity) => !users.has(identity?.user ?? ''))
  }

  /** Call once a second: ends what was opened by a certificate or a token that has expired. */
  tick(): void {
    const { access } = this.context.options
    if (access.isSecure) this.dismiss((identity) => access.stands(identity))
  }

  private dismiss(stands: (identity: Identity | undefined) => boolean): void {
    for (const session of [...this.sessions]) if (!stands(session.identity)) session.dismiss()
    this.watches.dismiss(({ identity }) => stands(identity))
  }

  /** Every request is refused from now on. */
  refuse(): void {
    this.refusing = true
  }

  /** Sessions that their clients have not ended. */
  get sessionCount(): number {
    return this.sessions.size
  }

  opened(session: SessionRequester): void {
    this.sessions.add(session)
    if (this.leaving) session.sayLeaving()
    if (this.isCutOff) session.sayCutOff(true)
    if (session.wantsRoutes && this.isUser(session)) this.routes.add(session)
  }

  private isUser({ identity }: SessionRequester): boolean {
    return this.context.options.access.stands(identity)
  }

  closed(session: SessionRequester): void {
    this.sessions.delete(session)
    this.routes.remove(session)
    this.watches.forget(session)
  }

  request(from: Requester, request: wire.Request): void {
    // A watch is known by its sender, from request to request. It writes nothing.
    this.take(request.body === 'watch' ? from : this.context.writerOf(from), request)
  }

  private take(from: Requester, request: wire.Request): void {
    if (this.refusing) {
      this.context.respondError(from, request.id, stopping())
      return
    }
    if (!this.isReady) {
      this.awaitMap(from, request, this.context.deadlineOf(request))
      return
    }
    try {
      this.dispatch(from, request)
    } catch (error) {
      if (error instanceof UnheardKeyspace) this.awaitKeyspace(from, request, error.keyspace)
      else this.context.respondError(from, request.id, error)
    }
  }

  /** The request has waited: takes that off its time. */
  private spendTime(request: wire.Request, deadlineMs: number): void {
    const leftMs = deadlineMs - this.context.options.monotonic.monotonicMs()
    request.timeoutMs = Math.max(TIMEOUT_MS_MIN, leftMs)
  }

  /**
   * The keyspace may have been made through another node a moment ago: the request waits a little
   * for the news.
   */
  private awaitKeyspace(from: Requester, request: wire.Request, name: string): void {
    const { cluster, router, options } = this.context
    const deadlineMs = this.context.deadlineOf(request)
    const goOn = bindToScope(() => {
      stop()
      timer.cancel()
      this.spendTime(request, deadlineMs)
      try {
        this.dispatch(from, request)
      } catch (error) {
        this.context.respondError(from, request.id, error)
      }
    })
    const stop = cluster.onChange(() => {
      if (cluster.keyspace(name) !== undefined) goOn()
    })
    const remainingMs = deadlineMs - options.monotonic.monotonicMs()
    const waitMs = Math.min(KEYSPACE_NEWS_MS, remainingMs)
    const timer = router.options.scheduler.after(waitMs, goOn)
  }

  /** Whether this node knows the shards and the time. */
  private get isReady(): boolean {
    const { cluster, options } = this.context
    return cluster.view.shards.size > 0 && options.timeKnown() && options.access.isReady
  }

  /** The node has just started: the request waits until it is ready, within its deadline. */
  private awaitMap(from: Requester, request: wire.Request, deadlineMs: number): void {
    const { cluster, router, options } = this.context
    const pauseMs = Math.min(MAP_PAUSE_MS, deadlineMs - options.monotonic.monotonicMs())
    router.options.scheduler.after(Math.max(0, pauseMs), () => {
      if (this.isReady) {
        this.spendTime(request, deadlineMs)
        this.take(from, request)
      } else if (options.monotonic.monotonicMs() < deadlineMs)
        this.awaitMap(from, request, deadlineMs)
      else {
        const message =
          cluster.view.shards.size === 0
            ? 'this node does not know the shard map yet: the cluster is still starting, or placement is unreachable'
            : 'this node has not compared its clock with the other nodes yet: none of them can be reached'
        this.context.respondError(from, request.id, new RingKvError('NO_QUORUM', message))
      }
    })
  }

  private dispatch(from: Requester, request: wire.Request): void {
    const { body } = request
    if (body === undefined) {
      throw new RingKvError(
        'UNIMPLEMENTED',
        unknownRequest('a request without a body, or with a new one'),
      )
    }
    const { access } = this.context.options
    if (access.isSecure) access.checkRequest(from, request)
    // The handler of a body takes that body: see `RequestHandlers`.
    const handle = this.handlers[body] as Handler<unknown>
    handle(from, request, request[body])
  }
}

/** Which part of the gateway handles which request. */
function handlersOf(context: GatewayContext, watches: GatewayWatches): RequestHandlers {
  const { cluster } = context
  const reads = new GatewayReads(context)
  const writes = new GatewayWrites(context)
  const transactions = new GatewayTransactions(context)
  const conflicts = new GatewayConflicts(context)
  const write = <Body extends WriteBody>(decode: (body: Body) => WriteOperation): Handler<Body> => {
    return (from, request, body) => writes.write(from, request, body, decode(body))
  }
  return {
    get: reads.get.bind(reads),
    batchGet: reads.batchGet.bind(reads),
    scan: reads.scan.bind(reads),
    put: write((body) => decodePut(cluster, body)),
    delete: write((body) => decodeDelete(cluster, body)),
    increment: write((body) => decodeIncrement(cluster, body)),
    listAppend: write((body) => decodeListEdit(cluster, 'append', body)),
    listPrepend: write((body) => decodeListEdit(cluster, 'prepend', body)),
    listRemove: write((body) => decodeListEdit(cluster, 'remove', body)),
    deleteRange: writes.deleteRange.bind(writes),
    batchPut: writes.batchPut.bind(writes),
    transact: transactions.transact.bind(transactions),
    begin: transactions.begin.bind(transactions),
    commit: transactions.commit.bind(transactions),
    resolve: transactions.resolve.bind(transactions),
    conflicts: conflicts.read.bind(conflicts),
    history: (from, request, body) => readHistory(context, from, request, body),
    watch: watches.ask.bind(watches),
  }
}
