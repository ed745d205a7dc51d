/**
 * Password authentication for sessions. The client logs in, presents the resulting bearer token,
 * and renews it at any node before it expires.
 */
import type { Timer } from '../../../base/clock.ts'
import { realClock, realScheduler } from '../../../base/real-time.ts'
import { hasCode, RingKvError } from '../../../base/errors.ts'
import type { TokenSource } from '../../../net/session/session-client.ts'
import type { ClusterPin } from '../../dispatch/cluster-pin.ts'
import { closedError, retryAfterMs } from '../../wire/errors.ts'
import { onAbort } from '../abort.ts'
import { AdminConnections, Unreachable } from '../admin/admin-connections.ts'
import { checkLogin, type LoginOptions } from './login-options.ts'
import type { ClientFiles } from './tls.ts'
import { diagnoseTlsError } from './tls-diagnosis.ts'

/** The fraction of a token's lifetime after which it is renewed. */
const RENEWED_AT = 0.6
/** Time limit of one renewal, over all nodes that it tries; milliseconds. */
const RENEWAL_TIMEOUT_MS = 20_000
/** Longest wait for a node to accept the connection while others are left to try, milliseconds. */
const CONNECT_TIMEOUT_MS_MAX = 3_000
/** Minimum interval between two logins, milliseconds. */
const RETRY_MS = 1_000
/** Minimum interval between logins after the cluster has rejected the password, milliseconds. */
const RETRY_REJECTED_MS = 5_000
/** A login's timeout is divided among at most this many nodes, so that each gets enough time. */
const SHARES_MAX = 3

/** What `connect` shares with the login. */
export interface LoginContext {
  readonly cluster?: ClusterPin
  /** Aborts the first login. */
  readonly signal?: AbortSignal | undefined
}

/** Provides a valid token to a client's sessions for the lifetime of the client. */
export class SessionToken implements TokenSource {
  token: string
  /** Addresses to try before the seeds when the token is renewed, the most promising first. */
  knownAddresses: () => readonly string[] = () => []
  private readonly seeds: readonly string[]
  private readonly connections: AdminConnections
  private readonly listeners = new Set<(token: string) => void>()
  private readonly hasPassword: boolean
  private timer: Timer | undefined
  /** `rejected`: the password was rejected, and no login has succeeded since. */
  private state: 'valid' | 'renewing' | 'rejected' = 'valid'
  private loggedInMs = 0

  private constructor(
    seeds: readonly string[],
    connections: AdminConnections,
    login: LoginOptions,
  ) {
    this.seeds = seeds
    this.connections = connections
    this.token = login.token ?? ''
    this.hasPassword = login.password !== undefined
  }

  /**
   * Logs in if there is a password. Returns undefined if there is neither a password nor a token.
   * Throws `UNAUTHENTICATED` if the password is wrong, `NO_QUORUM` if no node responds in time,
   * `WRONG_CLUSTER` if only nodes of another cluster do, and `OVERLOADED` if all nodes are busy
   * with other logins.
   */
  static async begin(
    addresses: readonly string[],
    tls: ClientFiles | undefined,
    login: LoginOptions,
    timeoutMs: number,
    { cluster, signal }: LoginContext = {},
  ): Promise<SessionToken | undefined> {
    checkLogin(login, tls)
    if (login.password === undefined && login.token === undefined) return undefined
    const connections = new AdminConnections(tls, login, cluster)
    const session = new SessionToken(addresses, connections, login)
    if (login.password === undefined) return session
    const unsubscribe = signal && onAbort(signal, () => session.close())
    try {
      connections.contact(addresses)
      await session.renew(timeoutMs)
    } catch (error) {
      session.close()
      signal?.throwIfAborted()
      throw hasCode(error, 'NO_QUORUM') ? await diagnoseTlsError(error, addresses, tls) : error
    } finally {
      unsubscribe?.()
    }
    return session
  }

  onRenewed(listener: (token: string) => void): () => void {
    this.listeners.add(listener)
    return () => this.listeners.delete(listener)
  }

  /**
   * The cluster may have invalidated all tokens, so log in again unless the password was rejected.
   */
  onRejected(): boolean {
    if (!this.hasPassword || this.connections.isClosed) return false
    if (this.state === 'valid') {
      this.state = 'renewing'
      this.renewAfter(Math.max(0, this.loggedInMs + RETRY_MS - realClock.monotonicMs()))
    }
    return this.state === 'renewing'
  }

  close(): void {
    this.timer?.cancel()
    this.connections.close()
  }

  private async renew(timeoutMs: number): Promise<void> {
    const deadlineMs = realClock.monotonicMs() + timeoutMs
    const addresses = [...new Set([...this.knownAddresses(), ...this.seeds])]
    const failures: string[] = []
    let rejection: RingKvError | undefined
    for (const [index, address] of addresses.entries()) {
      const leftMs = deadlineMs - realClock.monotonicMs()
      if (leftMs <= 0) break
      // A hung node must leave time for the others. A node that accepts the connection gets more
      // time, because password hashing is slow on a busy node.
      const shares = Math.min(addresses.length - index, SHARES_MAX)
      const connectTimeoutMs =
        shares === 1 ? leftMs : Math.min(leftMs / shares, CONNECT_TIMEOUT_MS_MAX)
      const loginMs = leftMs / Math.min(shares, 2)
      try {
        const { token, lifeMs } = await this.connections.logIn(address, loginMs, connectTimeoutMs)
        this.setToken(token, lifeMs)
        return
      } catch (error) {
        if (this.connections.isClosed) throw closedError()
        if (!(error instanceof Unreachable)) throw error
        rejection = error.preferredTo(rejection)
        failures.push(`${address}: ${error.message}`)
      }
    }
    throw (
      rejection ??
      new RingKvError(
        'NO_QUORUM',
        `no node responded to the login (${failures.join('; ')}). ` +
          'Check that the cluster is running at these addresses',
      )
    )
  }

  private setToken(token: string, lifeMs: number): void {
    this.token = token
    this.state = 'valid'
    this.loggedInMs = realClock.monotonicMs()
    // The next login is minutes away.
    this.connections.disconnect()
    for (const listener of this.listeners) listener(token)
    this.renewAfter(lifeMs * RENEWED_AT)
  }

  private renewAfter(delayMs: number): void {
    if (this.connections.isClosed) return
    this.timer?.cancel()
    this.timer = realScheduler.after(delayMs, () => {
      if (this.state === 'valid') this.state = 'renewing'
      this.renew(RENEWAL_TIMEOUT_MS).catch((error: unknown) => this.renewalFailed(error))
    })
  }

  /** A rejected password is reported by the requests that need the token. */
  private renewalFailed(error: unknown): void {
    const known = error instanceof RingKvError ? error : undefined
    if (known?.retry === 'no' && known.code !== 'WRONG_CLUSTER') this.state = 'rejected'
    const pauseMs = this.state === 'rejected' ? RETRY_REJECTED_MS : RETRY_MS
    this.renewAfter(Math.max(pauseMs, known === undefined ? 0 : retryAfterMs(known)))
  }
}
