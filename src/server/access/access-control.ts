/**
 * Knows who calls this node, and what they may do. It goes by the users and roles that came with
 * the map, and asks nobody. In an insecure cluster everybody may do everything.
 */
import { RingKvError } from '../../base/errors.ts'
import type { Identify, Identity, Shown } from '../../net/grpc/caller.ts'
import { REVOKED } from '../../net/grpc/revocations.ts'
import type { Requester } from '../../net/session/request-handler.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import {
  RULES_BEFORE_USERS,
  type AccessRules,
  type PasswordHash,
  type User,
} from '../../placement/access.ts'
import { gateProblem } from '../../placement/gates.ts'
import { Rights } from '../../placement/rights.ts'
import type { TokenKey } from '../../placement/token-keys.ts'
import { readToken, signToken } from '../../security/access-token.ts'
import { RevokedSet, type CertificateId } from '../../security/certificate-id.ts'
import type { Secrets } from '../../security/secrets.ts'
import type { ClusterState } from '../cluster/cluster-state.ts'
import type { Certificates } from './certificates.ts'
import { Demand } from './demand.ts'
import { LoginLimiter } from './login-limiter.ts'
import { Passwords } from './passwords.ts'
import { Refusals } from './refusals.ts'
import { REQUEST_RIGHTS } from './request-rights.ts'

export interface AccessControlOptions {
  readonly cluster: ClusterState
  readonly clusterId: string
  /** Milliseconds since 1970. */
  readonly nowMs: () => number
  /** Undefined = the cluster is insecure. */
  readonly secrets: Secrets | undefined
  /** Hears of revoked certificates, and knows those from before the last start. */
  readonly certificates?: Certificates | undefined
  /** Users whose rights or password have changed, or who are gone: what they have open must end. */
  readonly changed: (users: ReadonlySet<string>) => void
}

const TOKEN_LIFE_MS = 15 * 60_000
/** After this time every node has heard of a new key, or is cut off. */
const KEY_NEWS_MS = 60_000
const NO_KEY_RETRY_MS = 1_000

export class AccessControl {
  readonly refusals = new Refusals()
  readonly isSecure: boolean
  /** Undefined = not known yet, or the cluster is insecure. */
  rules: AccessRules | undefined
  private readonly options: AccessControlOptions
  private readonly passwords: Passwords | undefined
  private byUser = new Map<string, Demand>()
  /** They stay: a node that has just started may hear an older list first. */
  private readonly revoked = new RevokedSet<CertificateId>()

  constructor(options: AccessControlOptions) {
    const { cluster, secrets } = options
    this.options = options
    this.isSecure = secrets !== undefined
    this.passwords =
      secrets === undefined ? undefined : new Passwords(secrets, new LoginLimiter(options.nowMs))
    if (this.isSecure) cluster.onChange(() => this.follow(rulesOf(cluster)))
  }

  /** Whether requests can be judged: a node that has just started knows no users yet. */
  get isReady(): boolean {
    return !this.isSecure || this.rules !== undefined
  }

  /** Who that is. Whoever shows nothing good is nobody, and is refused at the first request. */
  readonly identify: Identify = (shown: Shown): Identity => {
    const { certificate, untilMs, token, certificateId } = shown
    if (token !== '') return this.bearer(token)
    if (this.isRevoked(certificateId)) return nobody(new RingKvError('UNAUTHENTICATED', REVOKED))
    if (certificate !== undefined && untilMs > this.options.nowMs()) {
      return { user: certificate, untilMs, certificateId, since: undefined, problem: undefined }
    }
    return nobody(
      new RingKvError(
        'UNAUTHENTICATED',
        'this cluster is secure: show a certificate that it trusts, or log in with a password',
      ),
    )
  }

  /**
   * What the caller may do.
   * @throws RingKvError UNAUTHENTICATED if it is no user, or no longer
   */
  demandOf(identity: Identity | undefined): Demand {
    const demand = this.byUser.get(identity?.user ?? '')
    if (demand === undefined || !this.isCurrent(identity!, demand)) throw this.stranger(identity)
    if (identity!.untilMs <= this.options.nowMs()) {
      throw new RingKvError('UNAUTHENTICATED', 'what you have shown has expired: connect again')
    }
    return demand
  }

  /** @throws RingKvError UNAUTHENTICATED, PERMISSION_DENIED */
  checkRequest(from: Requester, request: wire.Request): void {
    const { body } = request
    if (body === undefined) return
    try {
      // The check of a body takes that body: see `REQUEST_RIGHTS`.
      const check = REQUEST_RIGHTS[body] as (may: Demand, body: unknown) => void
      check(this.demandOf(from.identity), request[body])
    } catch (error) {
      if (error instanceof RingKvError) {
        this.refusals.tell({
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

  /** Whether what the caller has open may go on. */
  stands(identity: Identity | undefined): boolean {
    if (!this.isSecure) return true
    if (!this.isReady) return identity?.problem === undefined
    const demand = this.byUser.get(identity?.user ?? '')
    return (
      demand !== undefined &&
      this.isCurrent(identity!, demand) &&
      identity!.untilMs > this.options.nowMs()
    )
  }

  /**
   * @param from address of who asks, without its port
   * @throws RingKvError UNAUTHENTICATED, OVERLOADED
   */
  async login(
    user: string,
    password: string,
    from: string,
  ): Promise<{ token: string; lifeMs: number }> {
    if (this.passwords === undefined) {
      throw new RingKvError(
        'INVALID_ARGUMENT',
        'this cluster is insecure: there is no need to log in',
      )
    }
    if (this.signingKey() === undefined) throw noKey()
    const before = this.userNamed(user)
    const isRight = await this.passwords.isRight(password, before?.password, { user, from })
    // The user may have been dropped, or have got another password, meanwhile.
    const now = this.userNamed(user)
    if (!isRight || now === undefined || now.since !== before?.since) {
      throw new RingKvError('UNAUTHENTICATED', 'there is no such user with this password')
    }
    const key = this.signingKey()
    if (key === undefined) throw noKey()
    const untilMs = this.options.nowMs() + TOKEN_LIFE_MS
    const cluster = this.options.clusterId
    const token = signToken({ cluster, user, since: now.since, untilMs }, key)
    return { token, lifeMs: TOKEN_LIFE_MS }
  }

  /**
   * What placement keeps of a user's password, if this is the one.
   * @param from address of who asks, without its port
   * @throws RingKvError PERMISSION_DENIED, OVERLOADED
   */
  async provenHashOf(user: string, password: string, from: string): Promise<PasswordHash> {
    const known = this.userNamed(user)?.password
    const isRight = await this.passwords?.isRight(password, known, { user, from })
    if (isRight === true) return known!
    throw new RingKvError(
      'PERMISSION_DENIED',
      known === undefined
        ? `"${user}" has no password: who manages users gives one by "kvctl user passwd ${user}"`
        : `that is not the password that "${user}" has now`,
    )
  }

  /**
   * What placement keeps of a password; undefined for an empty one.
   * @throws RingKvError INVALID_ARGUMENT
   */
  async hashOf(password: string) {
    return password === '' ? undefined : this.passwords?.hashOf(password)
  }

  private userNamed(user: string): User | undefined {
    return this.rules?.users.find(({ name }) => name === user)
  }

  /** The newest one that all nodes know by now. */
  private signingKey(): TokenKey | undefined {
    const keys = this.rules?.tokenKeys ?? []
    const knownMs = this.options.nowMs() - KEY_NEWS_MS
    return keys.find(({ madeAt }) => madeAt / 1000 <= knownMs) ?? keys.at(-1)
  }

  private bearer(token: string): Identity {
    const { clusterId, nowMs } = this.options
    if (!this.isReady) {
      const message = 'this node does not know the users yet: it is starting'
      return nobody(new RingKvError('NO_QUORUM', message))
    }
    try {
      const claims = readToken(token, this.rules?.tokenKeys ?? [], clusterId, nowMs())
      return { ...claims, problem: undefined }
    } catch (error) {
      if (!(error instanceof RingKvError)) throw error
      return nobody(error)
    }
  }

  private stranger(identity: Identity | undefined): RingKvError {
    if (identity?.problem !== undefined) return identity.problem
    if (this.isRevoked(identity?.certificateId)) return new RingKvError('UNAUTHENTICATED', REVOKED)
    const user = identity?.user ?? ''
    const why = this.byUser.has(user)
      ? `the password of "${user}" was changed, or all tokens are void: log in again`
      : `"${user}" is no user of this cluster (see kvctl user add)`
    return new RingKvError('UNAUTHENTICATED', why)
  }

  /**
   * A certificate can be revoked. A token is void when its user has got another password, or is
   * another one of the same name, and when its key may have been stolen.
   */
  private isCurrent({ since, certificateId, key }: Identity, { rights }: Demand): boolean {
    if (since !== undefined) {
      const { tokenKeys = [] } = this.rules ?? {}
      return since === rights.user.since && tokenKeys.some(({ id }) => id === key)
    }
    return !this.isRevoked(certificateId)
  }

  private isRevoked(id: CertificateId | undefined): boolean {
    if (id === undefined) return false
    return this.revoked.covers(id) || this.options.certificates?.isRevoked(id) === true
  }

  private follow(rules: AccessRules | undefined): void {
    if (rules === this.rules || rules === undefined) return
    const before = this.byUser
    const revokedBefore = this.rules?.revoked
    this.rules = rules
    this.byUser = new Map(
      rules.users.map((user) => [user.name, new Demand(new Rights(user, rules))]),
    )
    if (rules.revoked !== revokedBefore) {
      this.revoked.add(rules.revoked)
      this.options.certificates?.revoke(rules.revoked)
    }
    const changed = new Set<string>()
    for (const [name, { rights }] of before) {
      if (this.byUser.get(name)?.rights.text !== rights.text) changed.add(name)
    }
    if (changed.size > 0) this.options.changed(changed)
  }
}

/** Undefined = they are not known yet. */
function rulesOf({ view }: ClusterState): AccessRules | undefined {
  const { access, clusterVersion, shards } = view
  // A new cluster gets its version before its first shards.
  if (access !== undefined || shards.size === 0) return access
  const canKeepUsers = gateProblem('change-access', clusterVersion.number) === undefined
  return canKeepUsers ? undefined : RULES_BEFORE_USERS
}

/** A node that starts knows none, and there is none for some seconds after all tokens were void. */
function noKey(): RingKvError {
  const details = { retryAfterMs: NO_KEY_RETRY_MS }
  return new RingKvError('OVERLOADED', 'nobody can log in for some seconds: try again', details)
}

function nobody(problem: RingKvError): Identity {
  return { user: '', untilMs: Infinity, since: undefined, problem }
}
