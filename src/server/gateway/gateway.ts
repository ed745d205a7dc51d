/**
 * The gateway: the client-facing entry point of a node. Any node can serve any request. The gateway
 * receives requests from streaming sessions and unary calls, authorizes them, and dispatches them
 * to the handler for their kind. Sessions can subscribe to updates of the shard map and of shard
 * leaders.
 */
import { RingKvError } from '../../base/errors.ts'
import { unknownRequest } from '../../base/version.ts'
import { bindToScope, currentScope, runInScope } from '../../flow/request-scope.ts'
import { MIGRATING } from '../../migrations/cluster.ts'
import { NO_MAP } from '../common/cluster/cluster-state.ts'
import { asRingKvError } from '../../net/wire/error-codec.ts'
import { DocumentQueue } from './codec/document-queue.ts'
import { decodeBounds, LENGTH_ONLY } from './codec/list-codec.ts'
import { WRITE_KINDS, type WriteKind } from '../../net/wire/operation-table.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import type { Identity } from '../../net/grpc/caller.ts'
import { NotInMap } from '../../net/wire/request-context.ts'
import type {
  Requester,
  SessionHandler,
  SessionRequester,
} from '../../net/session/request-handler.ts'
import { WRITES } from './codec/operations.ts'
import { REQUESTS } from './access/request-table.ts'
import { GatewayContext, MAP_PROPAGATION_MS, type GatewayOptions } from './shared/context.ts'
import { GatewayConflicts } from './read/conflicts.ts'
import { readHistory } from './read/history.ts'
import { readReceipts } from './read/receipts.ts'
import { readListRange } from './lists/list-reads.ts'
import { ListWaits } from './lists/list-waits.ts'
import { MeteredRequest, type RequestObserver } from './metered-request.ts'
import { OneShotReservations } from './txn/one-shot-reservations.ts'
import { GatewayReservations } from './txn/reservations.ts'
import { GatewayReads } from './read/reads.ts'
import { GatewayTransactions } from './txn/transactions.ts'
import type { StalledWatch } from './watch/stalled-watches.ts'
import { GatewayWatches, shuttingDownError } from './watch/watches.ts'
import { acknowledge } from './txn/acknowledge.ts'
import { GatewayWrites, type WriteBody } from './write/writes.ts'
import { CpuFeed } from './cpu-feed.ts'
import type { RouteFeed } from './route-feed.ts'

/**
 * Interval at which a request that arrived during startup checks whether the node is ready, in
 * milliseconds.
 */
const READY_POLL_MS = 25
/**
 * The timeout left to a request that has waited until its deadline, in milliseconds. 0 would select
 * the default timeout.
 */
const TIMEOUT_MS_MIN = 0.5
const MAP_MAY_BE_OLD =
  "this node's cluster map may be old, and lacks the keyspace or index: try another node"

type RequestBody = NonNullable<wire.Request['body']>

type Handler<Body> = (from: Requester, request: wire.Request, body: Body) => void

type RequestHandlers = {
  readonly [Body in RequestBody]: Handler<NonNullable<wire.Request[Body]>>
}

/** The handlers that keep state between requests. */
interface StatefulHandlers {
  readonly watches: GatewayWatches
  readonly listWaits: ListWaits
  readonly reservations: GatewayReservations
  readonly oneShots: OneShotReservations
}

export class Gateway implements SessionHandler {
  private readonly context: GatewayContext
  private readonly watches: GatewayWatches
  private readonly listWaits: ListWaits
  private readonly reservations: GatewayReservations
  private readonly oneShots: OneShotReservations
  private readonly documents: DocumentQueue
  private readonly handlers: RequestHandlers
  readonly cpu = new CpuFeed()
  private readonly routes: RouteFeed
  private readonly observer: RequestObserver
  private readonly sessions = new Set<SessionRequester>()
  /** The node is shutting down gracefully. */
  private isDraining = false
  private isRejecting = false
  /** A majority of the other nodes is unreachable from this one. */
  private isCutOff = false

  constructor(options: GatewayOptions, routes: RouteFeed, observer: RequestObserver) {
    this.observer = observer
    this.context = new GatewayContext(options)
    this.watches = new GatewayWatches(this.context)
    this.listWaits = new ListWaits(this.context)
    this.reservations = new GatewayReservations(this.context)
    this.oneShots = new OneShotReservations(this.context)
    this.documents = new DocumentQueue(this.context.cluster, this.context.waitOptions('documents'))
    const { watches, listWaits, reservations, oneShots } = this
    this.handlers = handlersOf(this.context, { watches, listWaits, reservations, oneShots })
    this.routes = routes
  }

  /** Ends all watches and list waits at shutdown. */
  close(): void {
    this.watches.close()
    this.listWaits.drain()
  }

  /**
   * Starts a graceful shutdown: redirects clients to other nodes, but keeps serving their requests.
   */
  drain(): void {
    this.isDraining = true
    for (const session of this.sessions) session.notifyLeaving()
    this.watches.drain()
    this.listWaits.drain()
  }

  /** While this node is partitioned from the majority, clients prefer other nodes. */
  setCutOff(isCutOff: boolean): void {
    if (isCutOff) this.watches.cutOffMs = this.context.options.monotonic.monotonicMs()
    if (isCutOff === this.isCutOff) return
    this.isCutOff = isCutOff
    for (const session of this.sessions) session.notifyCutOff(isCutOff)
  }

  /** Ends the sessions and watches of users whose permissions have changed or were revoked. */
  permissionsChanged(users: ReadonlySet<string>): void {
    this.disconnectUnless((identity) => !users.has(identity?.user ?? ''))
  }

  /** Call once per second. Ends sessions and watches whose certificate or token has expired. */
  tick(): void {
    this.listWaits.tick()
    this.reservations.forgetExpired()
    this.oneShots.forgetExpired()
    this.context.sendLastMarks()
    const { access } = this.context.options
    if (access.isSecure) this.disconnectUnless((identity) => access.isStillValid(identity))
  }

  private disconnectUnless(isValid: (identity: Identity | undefined) => boolean): void {
    for (const session of [...this.sessions])
      if (!isValid(session.identity)) session.forceReauthentication()
    this.watches.disconnectUnless(({ identity }) => isValid(identity))
    this.listWaits.disconnectUnless(({ identity }) => isValid(identity))
  }

  /** Rejects every request from now on. */
  rejectAll(): void {
    this.isRejecting = true
  }

  /** Number of sessions that their clients have not closed. */
  get sessionCount(): number {
    return this.sessions.size
  }

  get watchCount(): number {
    return this.watches.count
  }

  stalledWatches(): readonly StalledWatch[] {
    return this.watches.stalled.list()
  }

  /** The longest time since the client of a watch was last up to date, in milliseconds. */
  watchLagMs(): number {
    return this.watches.lagMs()
  }

  opened(session: SessionRequester): void {
    this.sessions.add(session)
    if (this.isDraining) session.notifyLeaving()
    if (this.isCutOff) session.notifyCutOff(true)
    if (!this.isAuthenticated(session)) return
    const { access } = this.context.options
    if (session.wantsRoutes)
      this.routes.add(session, (keyspace) => access.seesKeyspace(session.identity, keyspace))
    // This ends the first frame, with which a client starts to send. It must have the routes.
    if (session.wantsCpuState) this.cpu.add(session)
  }

  private isAuthenticated({ identity }: SessionRequester): boolean {
    return this.context.options.access.isStillValid(identity)
  }

  closed(session: SessionRequester): void {
    this.sessions.delete(session)
    this.routes.remove(session)
    this.cpu.remove(session)
    this.watches.forget(session)
    this.reservations.sessionClosed(session.client)
  }

  request(from: Requester, request: wire.Request): void {
    // A watch is identified by its sender across requests, so the sender must not be wrapped. It
    // writes nothing. The duration of a list wait is not a latency either.
    if (request.body === 'watch' || request.body === 'listWait') {
      this.handleRequest(from, request)
      return
    }
    const metered = new MeteredRequest(this.observer, from, request)
    runInScope(metered, () => this.handleRequest(this.context.writerOf(metered), request))
  }

  private handleRequest(from: Requester, request: wire.Request): void {
    if (this.isRejecting) {
      this.reject(from, request, shuttingDownError())
      return
    }
    if (!this.isReady) {
      this.awaitReady(from, request, this.context.deadlineOf(request))
      return
    }
    try {
      this.dispatch(from, request)
    } catch (error) {
      if (error instanceof NotInMap) this.awaitMap(from, request, error)
      else this.reject(from, request, error)
    }
  }

  private reject(from: Requester, request: wire.Request, error: unknown): void {
    // Every other kind of request counts its own result.
    if (request.body === 'watch' || request.body === 'listWait')
      this.observer.meters.requests.countError(
        REQUESTS[request.body].metric,
        asRingKvError(error).code,
      )
    this.context.respondError(from, request.id, error)
  }

  /** Reduces the request's timeout by the time it has spent waiting. */
  private deductWait(request: wire.Request, deadlineMs: number): void {
    const remainingMs = deadlineMs - this.context.options.monotonic.monotonicMs()
    request.timeoutMs = Math.max(TIMEOUT_MS_MIN, remainingMs)
  }

  /**
   * The keyspace or index may just have been created through another node, so the request waits
   * briefly for the update, and then for any newer map that a peer has reported. Only a node that
   * has no reason to doubt its map says that the name is unknown.
   */
  private awaitMap(from: Requester, request: wire.Request, missing: NotInMap): void {
    const { cluster, options } = this.context
    const deadlineMs = this.context.deadlineOf(request)
    const remainingMs = (): number => Math.max(0, deadlineMs - options.monotonic.monotonicMs())
    const isFound = (): boolean => missing.isIn(cluster)
    this.whenMap(isFound, Math.min(missing.waitMs ?? MAP_PROPAGATION_MS, remainingMs()), () => {
      const { newestPeerVersion } = cluster
      const isDecided = (): boolean =>
        isFound() || (cluster.view.version >= newestPeerVersion && !this.isCutOff)
      // The other half of the time is for another node.
      this.whenMap(isDecided, Math.min(MAP_PROPAGATION_MS, remainingMs() / 2), () => {
        this.deductWait(request, deadlineMs)
        try {
          if (isDecided()) this.dispatch(from, request)
          else this.reject(from, request, new RingKvError('NO_QUORUM', MAP_MAY_BE_OLD))
        } catch (error) {
          // The keyspace may have arrived ahead of its index.
          if (error instanceof NotInMap && isFound()) this.awaitMap(from, request, error)
          else this.reject(from, request, error)
        }
      })
    })
  }

  /** Calls `run` once `condition` holds for the cluster map, or after `withinMs`. */
  private whenMap(condition: () => boolean, withinMs: number, run: () => void): void {
    if (condition()) {
      run()
      return
    }
    const { cluster, router } = this.context
    const resume = bindToScope(() => {
      stop()
      timer.cancel()
      run()
    })
    const stop = cluster.onChange(() => {
      if (condition()) resume()
    })
    const timer = router.options.scheduler.after(withinMs, resume)
  }

  /** Whether this node has the shard map, cluster time and the access control state. */
  private get isReady(): boolean {
    const { cluster, options } = this.context
    const hasMap = cluster.view.shards.size > 0 && !cluster.isMigrating
    return hasMap && options.timeKnown() && options.access.isReady
  }

  /** Holds a request that arrived during startup until the node is ready or the deadline passes. */
  private awaitReady(from: Requester, request: wire.Request, deadlineMs: number): void {
    const { router, options } = this.context
    const pauseMs = Math.min(READY_POLL_MS, deadlineMs - options.monotonic.monotonicMs())
    router.options.scheduler.after(Math.max(0, pauseMs), () => {
      if (this.isReady) {
        this.deductWait(request, deadlineMs)
        this.handleRequest(from, request)
      } else if (options.monotonic.monotonicMs() < deadlineMs)
        this.awaitReady(from, request, deadlineMs)
      else this.reject(from, request, new RingKvError('NO_QUORUM', this.notReadyReason()))
    })
  }

  private notReadyReason(): string {
    const { cluster, options } = this.context
    if (cluster.isMigrating) return MIGRATING
    if (cluster.view.shards.size === 0) return NO_MAP
    return options.timeKnown()
      ? 'this node has not received the access rules yet: the placement group may be unreachable'
      : 'this node has not synchronized its clock with the other nodes yet: none of them is reachable'
  }

  private dispatch(from: Requester, request: wire.Request): void {
    const { body } = request
    if (body === undefined) {
      throw new RingKvError(
        'UNIMPLEMENTED',
        unknownRequest('a request with a missing or unknown body'),
      )
    }
    const { access } = this.context.options
    if (access.isSecure) access.checkRequest(from, request)
    const scope = currentScope()
    if (this.documents.isNeededFor(request, scope?.size)) {
      const deadlineMs = this.context.deadlineOf(request)
      this.documents.add(request, () => {
        this.deductWait(request, deadlineMs)
        this.handleRequest(from, request)
      })
      return
    }
    if (scope instanceof MeteredRequest) scope.mapVersion = this.context.cluster.view.version
    // `RequestHandlers` guarantees that the handler matches the body's type.
    const handle = this.handlers[body] as Handler<unknown>
    handle(from, request, request[body])
  }
}

/** The dispatch table from request kind to handler. */
function handlersOf(
  context: GatewayContext,
  { watches, listWaits, reservations, oneShots }: StatefulHandlers,
): RequestHandlers {
  const { cluster } = context
  const reads = new GatewayReads(context)
  const writes = new GatewayWrites(context)
  const transactions = new GatewayTransactions(context, oneShots)
  const conflicts = new GatewayConflicts(context)
  const write = (kind: WriteKind): Handler<WriteBody> => {
    const decode = WRITES[kind]
    return (from, request, body) => writes.write(from, request, body, decode(cluster, body))
  }
  const singleWrites = Object.fromEntries(WRITE_KINDS.map((kind) => [kind, write(kind)]))
  return {
    get: reads.get.bind(reads),
    batchGet: reads.batchGet.bind(reads),
    scan: reads.scan.bind(reads),
    query: reads.query.bind(reads),
    count: reads.count.bind(reads),
    queryPartition: reads.query.bind(reads),
    countPartition: reads.count.bind(reads),
    ...(singleWrites as Record<WriteKind, Handler<WriteBody>>),
    listLength: (from, request, body) => readListRange(context, from, request, body, LENGTH_ONLY),
    listRange: (from, request, body) =>
      readListRange(context, from, request, body, decodeBounds(body)),
    listWait: listWaits.wait.bind(listWaits),
    deleteRange: writes.deleteRange.bind(writes),
    batchPut: writes.batchPut.bind(writes),
    transact: transactions.transact.bind(transactions),
    begin: transactions.begin.bind(transactions),
    commit: transactions.commit.bind(transactions),
    resolve: transactions.resolve.bind(transactions),
    acknowledge: (from, request, body) => acknowledge(context, from, request, body),
    reserve: reservations.reserve.bind(reservations),
    renew: reservations.renew.bind(reservations),
    release: reservations.release.bind(reservations),
    conflicts: conflicts.read.bind(conflicts),
    history: (from, request, body) => readHistory(context, from, request, body),
    receipts: (from, request, body) => readReceipts(context, from, request, body),
    watch: watches.poll.bind(watches),
  }
}
