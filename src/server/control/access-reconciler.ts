/**
 * Reconciles a secure cluster's access rules on the placement leader. It creates the initial user,
 * rotates the token signing key, and drops expired invitations and revocations. The initial user
 * authenticates by certificate, so there is never a default password.
 */
import type { HybridClock } from '../../base/hybrid-clock.ts'
import { INITIAL_USER, type AccessChange } from '../../placement/state/access.ts'
import { newTokenKey } from '../../placement/state/token-keys.ts'
import type { Secrets } from '../../security/secrets.ts'
import type { PlacementReplica } from '../store/placement/placement-replica.ts'

/**
 * Key rotation interval. It far exceeds a token's lifetime, so every valid token is signed by one
 * of the two newest keys.
 */
const KEY_ROTATION_MICROS = 24 * 3_600 * 1_000_000
/**
 * Delay before a new key is created after all tokens were invalidated. By then every node has
 * received the revocation and disconnected the certificate's holder, which therefore cannot learn
 * the new key.
 */
const DISCONNECT_GRACE_MICROS = 10_000_000

export class AccessReconciler {
  private readonly clock: HybridClock
  private readonly secrets: Secrets | undefined
  private isProposing = false
  /** When this leader first saw that all tokens were invalidated; undefined if a key exists. */
  private invalidatedAt: number | undefined

  /** @param secrets undefined = the cluster is insecure */
  constructor(clock: HybridClock, secrets: Secrets | undefined) {
    this.clock = clock
    this.secrets = secrets
  }

  /** Call once a second on the placement leader. */
  tick(replica: PlacementReplica): void {
    if (this.secrets === undefined || this.isProposing) return
    const change = this.dueChange(this.secrets, replica)
    if (change === undefined) return
    this.isProposing = true
    void replica.propose({ kind: 'change-access', change }).then(() => (this.isProposing = false))
  }

  private dueChange(secrets: Secrets, { machine }: PlacementReplica): AccessChange | undefined {
    const { access } = machine.view
    const now = this.clock.peek()
    const newKey = () => newTokenKey((bytes) => secrets.random(bytes), now)
    if (access === undefined) return { kind: 'begin', admin: INITIAL_USER.name, key: newKey() }
    const [newest] = access.tokenKeys
    this.invalidatedAt = newest === undefined ? (this.invalidatedAt ?? now) : undefined
    const isDue =
      this.invalidatedAt === undefined
        ? newest!.madeAt + KEY_ROTATION_MICROS <= now
        : this.invalidatedAt + DISCONNECT_GRACE_MICROS <= now
    if (isDue) return { kind: 'new-key', after: newest?.id ?? '', key: newKey() }
    const { invitations, revoked } = access
    const hasExpired = [...invitations, ...revoked].some(({ until }) => until <= now)
    return hasExpired ? { kind: 'forget-expired', at: now } : undefined
  }
}
