/**
 * The request path of a node. The gateway accepts client requests and checks permissions, the
 * transaction runner coordinates multi-shard work, and the router delivers each request to its
 * shard's leader, locally or by forwarding it to a peer.
 */
import { maxSkewMicros } from '../../base/clock-skew.ts'
import type { Meters } from '../../metrics/meters.ts'
import { SlowRequests } from '../../metrics/slow-requests.ts'
import { AccessControl } from '../gateway/access/access-control.ts'
import type { NodeContext } from '../common/context/node-context.ts'
import { Gateway } from '../gateway/gateway.ts'
import type { RequestObserver } from '../gateway/shared/request-meter.ts'
import { RouteFeed } from '../gateway/route-feed.ts'
import { slowestPath, subjectOf } from '../gateway/slow-request.ts'
import { TransactionRunner } from '../gateway/shared/transaction-runner.ts'
import type { Peers } from '../common/peers/peers.ts'
import { ForwardHandler } from '../common/routing/forward-handler.ts'
import { ShardRouter } from '../common/routing/shard-router.ts'
import type { Store } from '../store/lifecycle/store.ts'

/**
 * A leader reports the stages of a forwarded request from this share of the slow-request threshold.
 * A shorter time is not why the request was slow.
 */
const REPORTED_SHARE = 0.2

export class RequestPath {
  readonly router: ShardRouter
  /** Serves the requests that peers forward to this node. */
  readonly forwarded: ForwardHandler
  readonly transactions: TransactionRunner
  readonly access: AccessControl
  /** Pushes routing updates to SDK clients. */
  readonly routes: RouteFeed
  readonly gateway: Gateway
  readonly slow: SlowRequests
  readonly meters: Meters

  constructor(context: NodeContext, peers: Peers, store: Store) {
    const { self, config, cluster, meters, clock, scheduler, log } = context
    const { time } = peers
    const slowMs = config.slowRequest === 0 ? Infinity : config.slowRequest
    this.slow = new SlowRequests((fields) => log('warn', 'slow request', fields))
    this.meters = meters
    const router = new ShardRouter({
      ...context,
      local: store,
      leaderChanged: (shard) => this.routes.leaderChanged(shard),
      isReachable: (node) => peers.canSend(node, 'forward'),
      monitor: (node) => peers.heartbeats.monitor(node),
    })
    this.router = router
    this.forwarded = new ForwardHandler({
      ...context,
      shards: store,
      reportFromMs: slowMs * REPORTED_SHARE,
      leaderOf: (shard) => router.leaderOf(shard),
      isReachable: (node) => peers.canSend(node, 'forward'),
    })
    this.transactions = new TransactionRunner({
      ...context,
      router,
      latestTimestamp: () => peers.clock.peek() + maxSkewMicros(cluster.limits),
      onViolation: (message) => log('error', message),
    })
    this.access = new AccessControl({
      ...context,
      clusterId: config.clusterId,
      nowMs: () => clock.wallMicros() / 1000,
      logins: meters.limits.logins,
      changed: (users) => this.gateway.permissionsChanged(users),
    })
    this.access.denials.listen(({ action }) => {
      if (action === 'Login') meters.failedLogins++
    })
    this.routes = new RouteFeed(cluster, router, scheduler)
    const onSlow: RequestObserver['onSlow'] = (finished, request, { identity, peer }) => {
      const { kind, code, startMs, endMs } = finished
      meters.slowRequests++
      const at = time.known ? time.wallMicros() : clock.wallMicros()
      const facts = {
        at,
        kind,
        code,
        durationMs: endMs - startMs,
        user: identity?.user ?? '',
        peer,
      }
      this.slow.add({ ...facts, ...slowestPath(finished), ...subjectOf(request, cluster) }, endMs)
    }
    this.gateway = new Gateway(
      {
        ...context,
        router,
        access: this.access,
        transactions: this.transactions,
        commitBacklog: store.commitBacklog,
        clock: peers.clock,
        possibleLagMicros: () => time.possibleLagMicros(),
        farthestLinkMicros: () => 1000 * context.signals.roundTrips.farthestMs,
        timeKnown: () => time.known,
        timeGuessed: () => time.guessed,
        monotonic: time,
        requestTimeoutMs: config.requestTimeout,
        clusterId: config.clusterId,
        clientId: context.gatewayId,
        onBug: (error) => log('error', 'a request failed with an internal error', { error }),
      },
      this.routes,
      { self, clock, meters, slowMs, onSlow },
    )
  }

  /** Call once a second. */
  everySecond(): void {
    this.gateway.tick()
  }

  /** Stops taking requests. Those in flight can still be routed until `stop`. */
  stopAccepting(): void {
    this.routes.close()
    this.transactions.close()
    this.gateway.close()
  }

  stop(): void {
    this.router.close()
    this.forwarded.close()
  }
}
