/**
 * State and helpers shared by all request handlers of the gateway: clocks and deadlines, operation
 * ids, routing, and the encoding of errors for clients.
 */
import type { Clock } from '../../../base/clock.ts'
import { RingKvError } from '../../../base/errors.ts'
import type { HybridClock } from '../../../base/hybrid-clock.ts'
import {
  keyBytes,
  type Key,
  type KeyRef,
  type KeyspaceId,
  type OperationId,
  type Timestamp,
  type Token,
} from '../../../base/ids.ts'
import { EXPIRY_MICROS_MAX, OperationIds } from '../../../base/operation-ids.ts'
import { tokenOf } from '../../../model/token.ts'
import { encodeError } from '../../../net/wire/error-codec.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { type NodeContext } from '../../common/context/node-context.ts'
import type { Written } from '../codec/write-codec.ts'
import type { Requester } from '../../../net/session/request-handler.ts'
import type { ShardMap } from '../../../placement/map/shard-map.ts'
import type { CommitBacklog } from '../../common/calls/commit-backlog.ts'
import type { ClusterState } from '../../common/cluster/cluster-state.ts'
import type { AccessControl } from '../access/access-control.ts'
import { boundId, checkSender } from '../access/bound-ids.ts'
import type { ShardRouter } from '../../common/routing/shard-router.ts'
import type { TransactionRunner } from './transaction-runner.ts'
import { Turns } from '../../flow/scheduling/turns.ts'
import { withPairedContexts } from './paired-contexts.ts'
import type { WriteOperation } from '../../../shard/messages/command.ts'
import { maxSkewMicros } from '../../../base/clock-skew.ts'
import type { LimitName } from '../../../flow/limits.ts'
import type { WaitQueueOptions } from '../../../flow/wait-queue.ts'
import { ContendedKeys } from './contended-keys.ts'
import { FormerKeyspaces, locationsIn, type KeyLocation } from './former-keyspaces.ts'

/** Maximum request timeout: 24 days. A timer of more than 2^31 ms would fire immediately. */
const TIMEOUT_MS_MAX = 24 * 86_400_000
/** How long a new keyspace or index may take to reach every node, in milliseconds. */
export const MAP_PROPAGATION_MS = 1000
const EXPIRY_ADVICE =
  'expired values stop counting toward the quota automatically, usually within a minute or two'

export interface GatewayOptions extends Pick<
  NodeContext,
  'self' | 'bootCounter' | 'cluster' | 'meters' | 'pools' | 'work'
> {
  readonly config: Pick<NodeContext['config'], 'memory'>
  readonly access: AccessControl
  readonly router: ShardRouter
  readonly transactions: TransactionRunner
  readonly commitBacklog: CommitBacklog
  readonly clock: HybridClock
  /** Whether this node has established cluster time. */
  readonly timeKnown: () => boolean
  /**
   * Whether cluster time is only an estimate: no reachable node has seen a majority of clocks
   * agree.
   */
  readonly timeGuessed: () => boolean
  /** Upper bound on how far `clock` may lag after a machine suspend, in microseconds. */
  readonly possibleLagMicros: () => number
  /**
   * The node's time source: monotonic time, and a wall clock that reports cluster time instead of
   * the local machine's time.
   */
  readonly monotonic: Clock
  readonly requestTimeoutMs: number
  /** The round trip to the farthest node without queueing, in microseconds. */
  readonly farthestLinkMicros: () => number
  readonly load: { readonly isOverloaded: boolean }
  readonly clusterId: string
  /**
   * The client id in operation ids that this gateway mints: 32 hexadecimal digits, random for each
   * process run.
   */
  readonly clientId: string
  /** Called when a request fails with an internal error. */
  readonly onBug: (error: unknown) => void
}

export class GatewayContext {
  readonly options: GatewayOptions
  readonly formerKeyspaces: FormerKeyspaces
  /** The turns of the pages that read a whole keyspace, for lack of a key index. */
  readonly walks: Turns<KeyspaceId>
  /** Mints operation ids for unary calls that supply none. */
  readonly ids: OperationIds
  readonly contended: ContendedKeys

  constructor(options: GatewayOptions) {
    this.options = options
    this.walks = new Turns(this.waitOptions('keyWalks'), 1)
    this.formerKeyspaces = new FormerKeyspaces(options.cluster.view)
    const { clientId, monotonic, clock } = options
    this.ids = new OperationIds(Buffer.from(clientId, 'hex'), monotonic, () => clock.peek())
    this.contended = new ContendedKeys(monotonic)
  }

  /** For a queue of this limit. */
  waitOptions(name: LimitName): WaitQueueOptions {
    const { clock, scheduler } = this.router.options
    return { limit: this.options.meters.limits[name], clock, scheduler }
  }

  get cluster(): ClusterState {
    return this.options.cluster
  }

  get shards(): ShardMap {
    return this.options.cluster.view.shards
  }

  get router(): ShardRouter {
    return this.options.router
  }

  /** Monotonic time, in milliseconds. */
  get nowMs(): number {
    return this.options.monotonic.monotonicMs()
  }

  deadlineOf(request: { readonly timeoutMs?: number | null }, startMs = this.nowMs): number {
    const timeoutMs = Math.min(request.timeoutMs ?? 0, TIMEOUT_MS_MAX)
    return startMs + (timeoutMs === 0 ? this.options.requestTimeoutMs : timeoutMs)
  }

  /**
   * The error for a client timestamp that is too far in the future. A node that only estimates
   * cluster time cannot blame the client, because the cluster may have issued that timestamp.
   */
  futureTimestampError(message: string): RingKvError {
    return this.options.timeGuessed()
      ? new RingKvError(
          'NO_QUORUM',
          'this node cannot determine cluster time: too few other nodes are reachable',
        )
      : new RingKvError('CLOCK_AHEAD', message)
  }

  /** Call once per second. Sends the low-water marks that no write has taken to their shards. */
  sendLastMarks(): void {
    this.router.written.tick(this.options.clock.peek(), (client) => this.ids.lowWaterOf(client))
  }

  /** Where the keys are in the other keyspaces that the operation may have reached by name. */
  formerLocations(id: OperationId, keys: readonly KeyRef[]): KeyLocation[] {
    return keys.flatMap(({ keyspace, key }) => {
      const name = this.cluster.view.keyspace(keyspace)?.name ?? ''
      return locationsIn(this.formerKeyspaces.named(name, id), key)
    })
  }

  /**
   * The id under which shards store this caller's operation; in a secure cluster it is bound to the
   * user. Every id from a request must pass through here.
   * @param sender the user who sent the operation, if the request names one
   * @throws RingKvError CLOCK_AHEAD, NO_QUORUM, PERMISSION_DENIED
   */
  storedId(from: Requester, id: OperationId, sender?: string | null): OperationId {
    const { access, clock, cluster } = this.options
    if (id.expiry > clock.peek() + EXPIRY_MICROS_MAX + maxSkewMicros(cluster.limits)) {
      throw this.futureTimestampError(
        'the operation id expires more than 10 minutes from now; derive its expiry from cluster time',
      )
    }
    if (!access.isSecure) return id
    checkSender(sender, from.identity!.user)
    return boundId(id, from.identity!.user, cluster.view.clusterVersion.idBinding)
  }

  /**
   * The result of a write as its caller gets it. It has contexts only if the caller may read the
   * key, because their clock names the key's other writers.
   */
  visibleTo({ identity }: Requester, write: WriteOperation, result: Written): Written {
    const { access, cluster } = this.options
    if (!access.isSecure) return withPairedContexts(write, result)
    const { keyspace, key } = write
    const permissions = access.isStillValid(identity) && access.authorizerFor(identity).permissions
    const mayRead =
      permissions && permissions.coversKey('read', cluster.keyspaceName(keyspace), keyBytes(key))
    return mayRead ? withPairedContexts(write, result) : { ...result, context: undefined }
  }

  /** @throws RingKvError KEYSPACE_UNKNOWN if the keyspace was dropped */
  tokenOf(keyspace: KeyspaceId, key: Key): Token {
    const rules = this.cluster.rules(keyspace)
    if (rules === undefined) {
      throw new RingKvError('KEYSPACE_UNKNOWN', `keyspace ${keyspace} was dropped`)
    }
    return tokenOf(keyspace, key, rules.partition)
  }

  /** @throws RingKvError CLOCK_AHEAD, NO_QUORUM if the read timestamp is too far in the future */
  checkReadTime(at: Timestamp): void {
    const { clock, cluster } = this.options
    if (!clock.isNear(at, maxSkewMicros(cluster.limits))) {
      throw this.futureTimestampError(
        `timestamp ${at} is more than ${maxSkewMicros(cluster.limits) / 1000} ms ahead of this node's clock; use a timestamp issued by the cluster`,
      )
    }
  }

  /**
   * Encodes an error for a client, adding keyspace names and, for an unknown outcome, the operation
   * id.
   */
  encodeError(error: RingKvError, operation?: OperationId): wire.Error.$Properties {
    const names = (keyspace: KeyspaceId): string => this.cluster.keyspaceName(keyspace)
    // The advice is added here because the shard's message is replicated state and must be
    // identical in every release.
    if (error.code === 'QUOTA_EXCEEDED') {
      return { ...encodeError(error), message: `${error.message}; ${EXPIRY_ADVICE}` }
    }
    return operation !== undefined && error.code === 'OUTCOME_UNKNOWN'
      ? encodeError(new RingKvError(error.code, error.message, { operation }), names)
      : encodeError(error, names)
  }
}
