/**
 * The gRPC layer of AdminClient: one connection per contacted node, cluster id verification, and
 * password login.
 */
import { Metadata, status, type ServiceError } from '@grpc/grpc-js'
import { realClock, realScheduler } from '../../../base/real-time.ts'
import { inTime } from '../../../base/sleep.ts'
import { VERSION } from '../../../base/version.ts'
import { hasCode, RingKvError } from '../../../base/errors.ts'
import { dial } from '../../../net/grpc/channel.ts'
import { clusterIn, expectCluster } from '../../../net/grpc/cluster-id.ts'
import type { Connection } from '../../../net/grpc/connection.ts'
import { ADMIN_SERVICE, KV_SERVICE, type Method } from '../../../net/grpc/services.ts'
import { withBearerToken } from '../../../net/grpc/caller.ts'
import type { SessionConnection, TokenSource } from '../../../net/session/session-client.ts'
import type { AdminMethod, AdminResponse } from '../../../net/wire/admin-calls.ts'
import { ERROR_TRAILER } from '../../../net/wire/error-codec.ts'
import { wire } from '../../../net/wire/protobuf.ts'
import { ClusterPin, SEEDS_AT_ONCE } from '../../dispatch/cluster-pin.ts'
import { closedError, decodeError } from '../../wire/errors.ts'
import { plainReason } from '../../wire/reasons.ts'
import { checkLogin, checkPasswords, type LoginOptions } from '../connection/login-options.ts'
import {
  credentialsProvider,
  type ClientFiles,
  type CredentialsProvider,
} from '../connection/tls.ts'

const WINDOW_BYTES = 1 << 20
const TIMEOUT_REASON = 'no response before the deadline'

/**
 * The call did not reach a usable node. `cause` is set if the node was too overloaded to log the
 * caller in, or belongs to another cluster.
 */
export class Unreachable extends Error {
  /**
   * The error to report if no node succeeds. An error from the expected cluster is more informative
   * than a cluster mismatch.
   */
  preferredTo(earlier: RingKvError | undefined): RingKvError | undefined {
    const cause = this.cause as RingKvError | undefined
    return earlier === undefined || earlier.code === 'WRONG_CLUSTER' ? (cause ?? earlier) : earlier
  }
}

/** The request was sent but no response arrived, so the node may have executed it. */
export class NoResponse extends Unreachable {}

/** The connections and the token of a client, which its admin calls use as long as they work. */
export interface SharedAccess {
  readonly connections: ReadonlyMap<string, SessionConnection>
  readonly getCredentials: CredentialsProvider
  readonly login: TokenSource | undefined
}

interface Link extends SessionConnection {
  /** Resolves when the node is known to belong to the expected cluster. */
  readonly verified: Promise<void>
  /** The calls in flight on the link. A replaced link is closed after the last one. */
  readonly calls: Set<AbortController>
}

export class AdminConnections {
  readonly cluster: ClusterPin
  /** The current link to each address. */
  private readonly links = new Map<string, Link>()
  /** All open links, including replaced ones. */
  private readonly open = new Set<Link>()
  private readonly getCredentials: CredentialsProvider
  private readonly tls: ClientFiles | undefined
  private readonly login: LoginOptions
  private readonly shared: SharedAccess | undefined
  /** Undefined = the shared token, if there is one. */
  private token: string | undefined
  /** Monotonic time at which to log in again. */
  private reloginAtMs = Infinity
  private closed = false

  /** Throws the errors of `credentialsProvider` and `ClusterPin`. */
  constructor(
    tls: ClientFiles | undefined,
    login: LoginOptions,
    cluster: ClusterPin | string | undefined,
    shared?: SharedAccess,
  ) {
    checkLogin(login, tls)
    this.cluster = cluster instanceof ClusterPin ? cluster : new ClusterPin(cluster, realScheduler)
    this.getCredentials = shared?.getCredentials ?? credentialsProvider(tls)
    this.shared = shared
    this.tls = tls
    this.login = login
    this.token = login.token
    if (login.password !== undefined && shared === undefined) this.reloginAtMs = 0
  }

  get isClosed(): boolean {
    return this.closed
  }

  /** At first contact, dials several seeds in parallel so that they vote on the cluster id. */
  contact(seeds: readonly string[]): void {
    if (this.closed || this.cluster.id !== undefined || this.links.size > 0) return
    const distinct = [...new Set(seeds)]
    this.cluster.beginVote(distinct.length)
    for (const address of distinct.slice(0, SEEDS_AT_ONCE)) this.linkTo(address)
  }

  /**
   * Exchanges the password for a token.
   * @throws Unreachable, and RingKvError UNAUTHENTICATED
   */
  async logIn(
    address: string,
    timeoutMs: number,
    connectTimeoutMs: number,
  ): Promise<AdminResponse<'Login'>> {
    const { user, password } = this.login
    const request = { user, password }
    const response = await this.callNode(
      address,
      'Login',
      request,
      timeoutMs,
      connectTimeoutMs,
    ).catch((error: unknown) => {
      if (error instanceof NoResponse) throw new Unreachable(error.message)
      // A node that has run out of time responds with NO_QUORUM.
      throw hasCode(error, 'OVERLOADED', 'NO_QUORUM')
        ? new Unreachable(error.message, { cause: error })
        : error
    })
    this.token = response.token
    this.reloginAtMs = realClock.monotonicMs() + response.lifeMs / 2
    return response
  }

  /**
   * @param connectTimeoutMs the part of `timeoutMs` within which the node must accept a new
   *   connection
   * @throws Unreachable, or the RingKvError that the node returns
   */
  async call<Name extends AdminMethod>(
    address: string,
    name: Name,
    request: object,
    timeoutMs: number,
    connectTimeoutMs: number,
  ): Promise<AdminResponse<Name>> {
    checkPasswords(request, this.tls)
    const endMs = realClock.monotonicMs() + timeoutMs
    const leftMs = (): number => endMs - realClock.monotonicMs()
    const logsIn = realClock.monotonicMs() >= this.reloginAtMs
    if (logsIn) await this.logIn(address, timeoutMs, connectTimeoutMs)
    try {
      return await this.callNode(address, name, request, leftMs(), connectTimeoutMs)
    } catch (error) {
      if (!hasCode(error, 'UNAUTHENTICATED') || this.login.password === undefined) throw error
      this.reloginAtMs = 0
      if (logsIn) throw error
      this.shared?.login?.onRejected()
      // The token was revoked, and the request was not executed.
      return await this.call(address, name, request, leftMs(), connectTimeoutMs)
    }
  }

  /** Closes all connections; calls in flight fail. Later calls dial again. */
  disconnect(): void {
    for (const link of this.open) {
      for (const call of link.calls) call.abort()
      link.connection.destroy()
    }
    this.open.clear()
    this.links.clear()
  }

  /** Calls in flight fail immediately, and so do later ones. */
  close(): void {
    this.closed = true
    this.disconnect()
    this.cluster.close()
  }

  private linkTo(address: string): Link {
    const credentials = this.getCredentials()
    const isUsable = (link: SessionConnection | undefined): boolean =>
      link?.credentials === credentials && !link.connection.wasInterrupted
    const known = this.links.get(address)
    if (isUsable(known)) return known!
    const session = this.shared?.connections.get(address)
    const shared = isUsable(session) ? session!.connection.share() : undefined
    const connection = shared ?? dial(address, credentials, WINDOW_BYTES)
    const verified = shared ? Promise.resolve() : this.verify(address, connection)
    const link = { connection, credentials, verified, calls: new Set<AbortController>() }
    verified.catch(() => this.drop(address, link))
    this.links.set(address, link)
    this.open.add(link)
    if (known !== undefined) this.closeIfUnused(address, known)
    return link
  }

  /** gRPC caches a connection failure and would fail later calls too, so the next call redials. */
  private drop(address: string, link: Link): void {
    if (this.links.get(address) === link) this.links.delete(address)
    this.closeIfUnused(address, link)
  }

  private closeIfUnused(address: string, link: Link): void {
    if (link.calls.size > 0 || this.links.get(address) === link) return
    if (this.open.delete(link)) link.connection.destroy()
  }

  private async verify(address: string, connection: Connection): Promise<void> {
    let id: string | undefined
    try {
      id = clusterIn(await sessionHeaders(connection))
    } catch (error) {
      this.cluster.unreachable(address)
      throw error
    }
    if (this.closed) throw new Unreachable(closedError().message)
    await this.cluster.admit(address, id).catch((error: unknown) => {
      throw new Unreachable((error as Error).message, { cause: error })
    })
  }

  private async callNode<Name extends AdminMethod>(
    address: string,
    name: Name,
    request: object,
    timeoutMs: number,
    connectTimeoutMs: number,
  ): Promise<AdminResponse<Name>> {
    if (this.closed) throw new Unreachable(closedError().message)
    const endMs = realClock.monotonicMs() + timeoutMs
    const link = this.linkTo(address)
    const method = ADMIN_SERVICE[name] as unknown as Method<object, AdminResponse<Name>>
    const call = new AbortController()
    link.calls.add(call)
    try {
      const verified = link.verified.then(() => true)
      if (!(await inTime(realScheduler, Math.min(connectTimeoutMs, timeoutMs), verified)))
        throw new Unreachable(TIMEOUT_REASON)
      if (!this.open.has(link)) throw new Unreachable('the connection was closed')
      const leftMs = endMs - realClock.monotonicMs()
      if (leftMs <= 0) throw new Unreachable(TIMEOUT_REASON)
      const deadline = realClock.wallMicros() / 1000 + leftMs
      const token = this.token ?? this.shared?.login?.token ?? ''
      const metadata = withBearerToken(new Metadata(), name === 'Login' ? '' : token)
      return await link.connection
        .unary(method, request, deadline, expectCluster(metadata, this.cluster.id), call.signal)
        .catch((error: unknown) => {
          if (!this.open.has(link)) throw new NoResponse('the connection was closed')
          throw asClientError(error as ServiceError)
        })
    } catch (error) {
      if (error instanceof Unreachable) this.drop(address, link)
      throw error
    } finally {
      link.calls.delete(call)
      this.closeIfUnused(address, link)
    }
  }
}

/**
 * Returns the response headers of an empty session, which name the node's cluster. A node sends
 * them immediately and requires no permission.
 * @throws Unreachable
 */
function sessionHeaders(connection: Connection): Promise<Metadata> {
  const call = connection.duplex(KV_SERVICE.Session)
  return new Promise((resolve, reject) => {
    call.on('metadata', resolve)
    call.on('status', () => resolve(new Metadata()))
    call.on('error', ({ code, details }: ServiceError) => {
      if (code !== status.UNIMPLEMENTED) reject(new Unreachable(plainReason(details)))
    })
    call.resume()
    call.end()
  })
}

function asClientError(error: ServiceError): Error {
  const [encoded] = error.metadata.get(ERROR_TRAILER)
  if (encoded !== undefined && typeof encoded !== 'string') {
    const cause = decodeError(wire.Error.decode(encoded))
    return cause.code === 'WRONG_CLUSTER' ? new Unreachable(cause.message, { cause }) : cause
  }
  const isReset = error.code === status.CANCELLED || error.details.includes('RST_STREAM')
  if (error.code === status.UNAVAILABLE || isReset)
    return new NoResponse(plainReason(error.details))
  if (error.code === status.DEADLINE_EXCEEDED) return new NoResponse(TIMEOUT_REASON)
  if (error.code === status.UNIMPLEMENTED) {
    return new RingKvError(
      'UNIMPLEMENTED',
      `this server does not support the request: upgrade it to RingKV ${VERSION} or newer`,
    )
  }
  return new RingKvError('INTERNAL', `the call failed: ${error.details}`)
}
