/** All parts of the gateway share this: time, ids, routing, and the way of errors to clients. */
import { assert } from '../../base/assert.ts'
import type { Clock } from '../../base/clock.ts'
import { RingKvError } from '../../base/errors.ts'
import type { HybridClock } from '../../base/hybrid-clock.ts'
import {
  type Key,
  type KeyspaceId,
  type OperationId,
  type Timestamp,
  type Token,
} from '../../base/ids.ts'
import { EXPIRY_MICROS_MAX, OperationIds } from '../../base/operation-ids.ts'
import { tokenOf } from '../../base/token.ts'
import { asRingKvError, encodeError } from '../../net/wire/error-codec.ts'
import { decodeHeader, type WriteHeader } from '../../net/wire/operation-id-codec.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import { actorOf } from '../../net/wire/request-context.ts'
import type { Requester } from '../../net/session/request-handler.ts'
import type { ShardMap } from '../../placement/map.ts'
import type { CommitLine } from '../calls/commit-line.ts'
import type { ClusterState } from '../cluster/cluster-state.ts'
import type { AccessControl } from '../access/access-control.ts'
import { boundId } from '../access/bound-ids.ts'
import type { ShardRouter } from '../routing/shard-router.ts'
import type { TransactionRunner } from './transaction-runner.ts'
import { UnaryWriter } from './unary-writer.ts'

/** 24 days. A timer of more than 2^31 ms would fire at once. */
const TIMEOUT_MS_MAX = 24 * 86_400_000
const EXPIRY_ADVICE = 'expired values stop counting by themselves, usually within a minute or two'

export interface GatewayOptions {
  readonly cluster: ClusterState
  readonly access: AccessControl
  readonly router: ShardRouter
  readonly transactions: TransactionRunner
  readonly commits: CommitLine
  readonly clock: HybridClock
  /** Whether this node knows how late it is. */
  readonly timeKnown: () => boolean
  /** Whether it only guesses: no node that it hears has seen a majority of clocks agree. */
  readonly timeGuessed: () => boolean
  /** How far `clock` may be behind after a suspend of the machine, microseconds. */
  readonly possibleLagMicros: () => number
  /** Its wall clock is the time that nodes agree on, not what this machine shows. */
  readonly monotonic: Clock
  readonly requestTimeoutMs: number
  /** Bytes of open client requests on this node. Each watch keeps one request open. */
  readonly requestsMax: number
  readonly clusterId: string
  /** Names this gateway in ids that it mints: 32 random hexadecimal digits, new at every start. */
  readonly clientId: string
  /** A request has failed by a bug of this program. */
  readonly onBug: (error: unknown) => void
}

/** Identity of one write request. */
export interface Identified {
  readonly id: OperationId
  readonly lowWater: number
  readonly resent: boolean
  readonly author: string
  /** The id, if the gateway minted it: the client must hear of it. */
  readonly minted: OperationId | undefined
}

export class GatewayContext {
  readonly options: GatewayOptions
  /** For unary calls that bring no id. */
  private readonly ids: OperationIds

  constructor(options: GatewayOptions) {
    this.options = options
    const { clientId, monotonic, clock } = options
    this.ids = new OperationIds(Buffer.from(clientId, 'hex'), monotonic, () => clock.peek())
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

  deadlineOf(request: { readonly timeoutMs?: number | null }): number {
    const timeoutMs = Math.min(request.timeoutMs ?? 0, TIMEOUT_MS_MAX)
    const now = this.options.monotonic.monotonicMs()
    return now + (timeoutMs === 0 ? this.options.requestTimeoutMs : timeoutMs)
  }

  /**
   * The error for a client's timestamp that lies too far ahead. A node that guesses the time cannot
   * judge that: the timestamp may be one that the cluster gave out.
   */
  aheadOfTime(message: string): RingKvError {
    return this.options.timeGuessed()
      ? new RingKvError('NO_QUORUM', 'this node does not know the time: it hears too few others')
      : new RingKvError('CLOCK_AHEAD', message)
  }

  /** The sender of a write as `identify` needs it. Every answer must go through it. */
  writerOf(from: Requester): Requester {
    return from.client === '' ? new UnaryWriter(from, this.ids) : from
  }

  /**
   * @param from what `writerOf` has given
   * @throws RingKvError INVALID_ARGUMENT, CLOCK_AHEAD, NO_QUORUM
   */
  identify(
    from: Requester,
    header: wire.WriteHeader.$Properties | null | undefined,
    actor: string | null | undefined,
  ): Identified {
    const decoded: WriteHeader = decodeHeader(header, from.client)
    const author = from.client === '' ? actorOf(actor) : from.actor
    const { lowWater, resent } = decoded
    if (decoded.id !== undefined) {
      return { id: this.storedId(from, decoded.id), lowWater, resent, author, minted: undefined }
    }
    assert(from instanceof UnaryWriter, 'a write without an id on a session')
    const sent = from.mint()
    const minted = this.ids.operationId(sent)
    const id = this.storedId(from, minted)
    return { id, lowWater: this.ids.lowWater(sent), resent: false, author, minted }
  }

  /**
   * The id under which shards store an operation of this caller. Every id from a request must pass
   * through here.
   * @throws RingKvError CLOCK_AHEAD, NO_QUORUM
   */
  storedId(from: Requester, id: OperationId): OperationId {
    const { access, clock, cluster } = this.options
    if (id.expiry > clock.peek() + EXPIRY_MICROS_MAX) {
      throw this.aheadOfTime(
        'the operation id expires more than 10 minutes from now; mint its expiry from a cluster clock reading',
      )
    }
    if (!access.isSecure) return id
    return boundId(id, from.identity!.user, cluster.view.clusterVersion.idBinding)
  }

  /** @throws RingKvError KEYSPACE_UNKNOWN if the keyspace was dropped */
  tokenOf(keyspace: KeyspaceId, key: Key): Token {
    const rules = this.cluster.rules(keyspace)
    if (rules === undefined) {
      throw new RingKvError('KEYSPACE_UNKNOWN', `keyspace ${keyspace} was dropped`)
    }
    return tokenOf(keyspace, key, rules.partition)
  }

  /** @throws RingKvError CLOCK_AHEAD, NO_QUORUM if a client wants to read too far ahead */
  checkReadTime(at: Timestamp): void {
    const { clock, cluster } = this.options
    if (!clock.isNear(at, cluster.limits.clockMaxAheadMicros)) {
      throw this.aheadOfTime(
        `time ${at} is more than ${cluster.limits.clockMaxAheadMicros / 1000} ms ahead of this node; read at a time the cluster gave out`,
      )
    }
  }

  /** @param operation the id of the request, so that an unknown outcome says what to resolve */
  respondError(from: Requester, id: number, error: unknown, operation?: OperationId): void {
    const known = asRingKvError(error)
    if (known.code === 'INTERNAL') this.options.onBug(error)
    from.respond(id, { error: this.encodeError(known, operation) })
  }

  /** Adds what a client needs: the names of keyspaces, and the id of what may have happened. */
  encodeError(error: RingKvError, operation?: OperationId): wire.Error.$Properties {
    const names = (keyspace: KeyspaceId): string => this.cluster.keyspaceName(keyspace)
    // The shard's own text is replicated state, and must be the same in every release.
    if (error.code === 'QUOTA_EXCEEDED') {
      return { ...encodeError(error), message: `${error.message}; ${EXPIRY_ADVICE}` }
    }
    return operation !== undefined && error.code === 'OUTCOME_UNKNOWN'
      ? encodeError(new RingKvError(error.code, error.message, { operation }), names)
      : encodeError(error, names)
  }
}
