/**
 * Authentication and RBAC authorization for callers of this node. Callers authenticate by mTLS
 * certificate or bearer token. All checks are local, against the users and roles that are
 * replicated with the cluster view. An insecure cluster allows every request.
 */
import { invalid, RingKvError } from '../../../base/errors.ts'
import type { Limit } from '../../../flow/limits.ts'
import type { Identify, Identity, CallerCredentials } from '../../../net/grpc/caller.ts'
import { REVOKED } from '../../../net/grpc/revocations.ts'
import type { Requester } from '../../../net/session/request-handler.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { AccessRules, PasswordHash, User } from '../../../placement/state/access.ts'
import { UserPermissions } from '../../../placement/state/permissions.ts'
import type { TokenKey } from '../../../placement/state/token-keys.ts'
import { readToken, signToken } from '../../../security/access-token.ts'
import { RevokedSet, type CertificateId } from '../../../security/certificate-id.ts'
import type { Secrets } from '../../../security/secrets.ts'
import type { ClusterState } from '../../common/cluster/cluster-state.ts'
import type { Certificates } from '../../common/context/certificates.ts'
import { Authorizer } from './authorizer.ts'
import { LoginLimiter } from './login-limiter.ts'
import { Passwords } from './passwords.ts'
import { AccessDenials } from './access-denials.ts'
import { specOf } from './request-table.ts'

export interface AccessControlOptions {
  readonly cluster: ClusterState
  readonly clusterId: string
  /** Wall-clock time in milliseconds since the Unix epoch. */
  readonly nowMs: () => number
  readonly logins: Limit
  /** Undefined = the cluster is insecure. */
  readonly secrets?: Secrets | undefined
  /**
   * Is notified of revoked certificates, and remembers revocations from before the last restart.
   */
  readonly certificates?: Certificates | undefined
  /**
   * Called with the users that were dropped or whose permissions or password changed. Their open
   * streams must be closed.
   */
  readonly changed: (users: ReadonlySet<string>) => void
}

const TOKEN_TTL_MS = 15 * 60_000
/** Time after which every node has received a new token key, unless it is partitioned. */
const KEY_PROPAGATION_MS = 60_000
const NO_KEY_RETRY_MS = 1_000

export class AccessControl {
  readonly denials = new AccessDenials()
  readonly isSecure: boolean
  /** Undefined = not known yet, or the cluster is insecure. */
  rules: AccessRules | undefined
  private readonly options: AccessControlOptions
  private readonly passwords: Passwords | undefined
  private byUser = new Map<string, Authorizer>()
  /**
   * Entries are never removed, because a node that has just started may receive an older list
   * first.
   */
  private readonly revoked = new RevokedSet<CertificateId>()

  constructor(options: AccessControlOptions) {
    const { cluster, secrets } = options
    this.options = options
    this.isSecure = secrets !== undefined
    this.passwords =
      secrets === undefined
        ? undefined
        : new Passwords(secrets, new LoginLimiter(options.nowMs, options.logins))
    if (this.isSecure) cluster.onChange(() => this.updateRules(cluster.view.access))
  }

  /**
   * Whether requests can be authorized. A node that has just started does not know the users yet.
   */
  get isReady(): boolean {
    return !this.isSecure || this.rules !== undefined
  }

  /**
   * Authenticates a caller. Invalid credentials yield an anonymous identity whose first request is
   * rejected.
   */
  readonly identify: Identify = (credentials: CallerCredentials): Identity => {
    const { certificate, untilMs, token, certificateId, issuedMs } = credentials
    if (token !== '') return this.bearer(token)
    if (this.isRevoked(certificateId))
      return unauthenticated(new RingKvError('UNAUTHENTICATED', REVOKED))
    if (certificate !== undefined && untilMs > this.options.nowMs()) {
      return {
        user: certificate,
        untilMs,
        certificateId,
        issuedMs,
        since: undefined,
        problem: undefined,
      }
    }
    return unauthenticated(
      new RingKvError(
        'UNAUTHENTICATED',
        'authentication required: present a client certificate that the cluster trusts, or log in with a password',
      ),
    )
  }

  /**
   * The authorizer for the caller's permissions.
   * @throws RingKvError UNAUTHENTICATED if the caller is not, or is no longer, a valid user
   */
  authorizerFor(identity: Identity | undefined): Authorizer {
    const authorizer = this.byUser.get(identity?.user ?? '')
    if (authorizer === undefined || !this.isCurrent(identity!, authorizer))
      throw this.authenticationError(identity)
    if (identity!.untilMs <= this.options.nowMs()) {
      throw new RingKvError('UNAUTHENTICATED', 'your credentials have expired: connect again')
    }
    return authorizer
  }

  /**
   * Why the caller is not a valid user; undefined if it is one. Until the node knows the users, a
   * trusted certificate is enough.
   */
  authenticationProblem(identity: Identity | undefined): RingKvError | undefined {
    if (!this.isSecure) return undefined
    if (!this.isReady) return identity?.problem
    try {
      this.authorizerFor(identity)
      return undefined
    } catch (error) {
      if (error instanceof RingKvError) return error
      throw error
    }
  }

  /** @throws RingKvError UNAUTHENTICATED, PERMISSION_DENIED */
  checkRequest(from: Requester, request: wire.Request): void {
    const { body } = request
    if (body === undefined) return
    try {
      specOf(body).authorize(this.authorizerFor(from.identity), request[body], this.options.cluster)
    } catch (error) {
      if (error instanceof RingKvError) {
        this.denials.notify({
          user: from.identity?.user ?? '',
          address: from.peer,
          action: `kv.${body}`,
          code: error.code,
          reason: error.message,
        })
      }
      throw error
    }
  }

  /** Also those that were dropped. */
  userNames(): string[] {
    const { users = [], dropped = [] } = this.rules ?? {}
    return [...users, ...dropped].map(({ name }) => name)
  }

  /** Whether the caller's open sessions and streams may continue. */
  isStillValid(identity: Identity | undefined): boolean {
    if (!this.isSecure) return true
    if (!this.isReady) return identity?.problem === undefined
    const authorizer = this.byUser.get(identity?.user ?? '')
    return (
      authorizer !== undefined &&
      this.isCurrent(identity!, authorizer) &&
      identity!.untilMs > this.options.nowMs()
    )
  }

  /** Whether the caller may list the collections of the keyspace. */
  seesKeyspace(identity: Identity | undefined, keyspace: string): boolean {
    if (!this.isSecure) return true
    if (!this.isReady || !this.isStillValid(identity)) return false
    return this.byUser.get(identity!.user)!.seesCollection(keyspace)
  }

  /**
   * @param from the caller's address, without its port
   * @throws RingKvError UNAUTHENTICATED, OVERLOADED
   */
  async login(
    user: string,
    password: string,
    from: string,
  ): Promise<{ token: string; lifeMs: number }> {
    if (this.passwords === undefined) {
      throw invalid('this cluster is insecure: there is no need to log in')
    }
    if (this.signingKey() === undefined) throw noSigningKeyError()
    const before = this.userNamed(user)
    const isCorrect = await this.passwords.isCorrect(password, before?.password, { user, from })
    // The user may have been dropped, or its password changed, while the hash was computed.
    const current = this.userNamed(user)
    if (!isCorrect || current === undefined || current.since !== before?.since) {
      throw new RingKvError('UNAUTHENTICATED', 'invalid user name or password')
    }
    const key = this.signingKey()
    if (key === undefined) throw noSigningKeyError()
    const untilMs = this.options.nowMs() + TOKEN_TTL_MS
    const cluster = this.options.clusterId
    const token = signToken({ cluster, user, since: current.since, untilMs }, key)
    return { token, lifeMs: TOKEN_TTL_MS }
  }

  /**
   * Verifies a user's password, and returns its stored hash.
   * @param from the caller's address, without its port
   * @throws RingKvError PERMISSION_DENIED, OVERLOADED
   */
  async verifiedHashOf(user: string, password: string, from: string): Promise<PasswordHash> {
    const known = this.userNamed(user)?.password
    const isCorrect = await this.passwords?.isCorrect(password, known, { user, from })
    if (isCorrect === true) return known!
    throw new RingKvError(
      'PERMISSION_DENIED',
      known === undefined
        ? `user "${user}" has no password: an administrator can set one with "kvctl user passwd ${user}"`
        : `the current password of user "${user}" is incorrect`,
    )
  }

  /**
   * Hashes a new password for storage; undefined for an empty one.
   * @throws RingKvError INVALID_ARGUMENT
   */
  async hashOf(password: string) {
    return password === '' ? undefined : this.passwords?.hashOf(password)
  }

  private userNamed(user: string): User | undefined {
    return this.rules?.users.find(({ name }) => name === user)
  }

  /** The newest key that has had time to reach all nodes, or else the oldest key. */
  private signingKey(): TokenKey | undefined {
    const keys = this.rules?.tokenKeys ?? []
    const propagatedBeforeMs = this.options.nowMs() - KEY_PROPAGATION_MS
    return keys.find(({ madeAt }) => madeAt / 1000 <= propagatedBeforeMs) ?? keys.at(-1)
  }

  private bearer(token: string): Identity {
    const { clusterId, nowMs } = this.options
    if (!this.isReady) {
      const message = 'this node is starting and has not loaded the users yet'
      return unauthenticated(new RingKvError('NO_QUORUM', message))
    }
    try {
      const claims = readToken(token, this.rules?.tokenKeys ?? [], clusterId, nowMs())
      return { ...claims, problem: undefined }
    } catch (error) {
      if (!(error instanceof RingKvError)) throw error
      return unauthenticated(error)
    }
  }

  private authenticationError(identity: Identity | undefined): RingKvError {
    if (identity?.problem !== undefined) return identity.problem
    if (this.isRevoked(identity?.certificateId)) return new RingKvError('UNAUTHENTICATED', REVOKED)
    const user = identity?.user ?? ''
    const outdated =
      identity?.since === undefined
        ? `the certificate dates from before an earlier user "${user}" was dropped: issue a new one`
        : `the password of "${user}" was changed, or all tokens were invalidated: log in again`
    const why = this.byUser.has(user)
      ? outdated
      : `"${user}" is not a user of this cluster (see kvctl user add)`
    return new RingKvError('UNAUTHENTICATED', why)
  }

  /**
   * Whether the credentials are still valid. Both kinds become invalid when the user is recreated.
   * A certificate can also be revoked. A token ends when its user's password changes, or when its
   * signing key is dropped.
   */
  private isCurrent(
    { since, certificateId, issuedMs = 0, key }: Identity,
    { permissions }: Authorizer,
  ): boolean {
    if (since !== undefined) {
      const { tokenKeys = [] } = this.rules ?? {}
      return since === permissions.user.since && tokenKeys.some(({ id }) => id === key)
    }
    const { certificatesFrom = 0 } = permissions.user
    return issuedMs * 1000 >= certificatesFrom && !this.isRevoked(certificateId)
  }

  private isRevoked(id: CertificateId | undefined): boolean {
    if (id === undefined) return false
    return this.revoked.covers(id) || this.options.certificates?.isRevoked(id) === true
  }

  private updateRules(rules: AccessRules | undefined): void {
    if (rules === this.rules || rules === undefined) return
    const before = this.byUser
    const revokedBefore = this.rules?.revoked
    this.rules = rules
    this.byUser = new Map(
      rules.users.map((user) => [user.name, new Authorizer(new UserPermissions(user, rules))]),
    )
    if (rules.revoked !== revokedBefore) {
      this.revoked.add(rules.revoked)
      this.options.certificates?.revoke(rules.revoked)
    }
    const changed = new Set<string>()
    for (const [name, { permissions }] of before) {
      if (this.byUser.get(name)?.permissions.fingerprint !== permissions.fingerprint)
        changed.add(name)
    }
    if (changed.size > 0) this.options.changed(changed)
  }
}

/**
 * There is no signing key while a node starts, and for a few seconds after all tokens were
 * invalidated.
 */
function noSigningKeyError(): RingKvError {
  const details = { retryAfterMs: NO_KEY_RETRY_MS }
  return new RingKvError('OVERLOADED', 'login is unavailable for a few seconds: try again', details)
}

function unauthenticated(problem: RingKvError): Identity {
  return { user: '', untilMs: Infinity, since: undefined, problem }
}
