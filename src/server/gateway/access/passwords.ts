/**
 * Hashes and verifies passwords. A scrypt hash takes 16 MiB and about 50 ms of a thread, so
 * verifications run one at a time from a bounded queue. The queue is fair across source addresses:
 * they alternate, and on overflow the address with the most entries loses one. A brute-force client
 * therefore cannot starve other logins.
 */
import { timingSafeEqual } from 'node:crypto'
import { invalid, RingKvError } from '../../../base/errors.ts'
import type { PasswordHash } from '../../../placement/state/access.ts'
import type { Secrets } from '../../../security/secrets.ts'
import type { LoginAttempt, LoginLimiter } from './login-limiter.ts'

const WAITING_MAX = 32
const SALT_BYTES = 16
const PASSWORD_CHARS_MIN = 8
const PASSWORD_CHARS_MAX = 1024
/** Compared against when the user has no password hash, so that timing does not reveal it. */
const DUMMY_HASH: PasswordHash = { salt: '00'.repeat(SALT_BYTES), hash: '00'.repeat(32) }

interface QueuedAttempt {
  /** The caller's address, without its port. */
  readonly from: string
  readonly begin: () => void
  readonly reject: (error: RingKvError) => void
}

export class Passwords {
  private readonly secrets: Secrets
  private readonly limiter: LoginLimiter
  private waiting: readonly QueuedAttempt[] = []
  /** The address whose attempt is being verified, or was verified last. */
  private lastServed = ''
  private isBusy = false

  constructor(secrets: Secrets, limiter: LoginLimiter) {
    this.secrets = secrets
    this.limiter = limiter
  }

  /**
   * Hashes a new password. The caller is authenticated, so this bypasses the login queue.
   * @throws RingKvError INVALID_ARGUMENT
   */
  async hashOf(password: string): Promise<PasswordHash> {
    if (password.length < PASSWORD_CHARS_MIN || password.length > PASSWORD_CHARS_MAX) {
      throw invalid(
        `a password must have ${PASSWORD_CHARS_MIN} to ${PASSWORD_CHARS_MAX} characters`,
      )
    }
    const salt = this.secrets.random(SALT_BYTES)
    return { salt, hash: await this.secrets.hash(password, salt) }
  }

  /**
   * @param stored undefined = there is no such user, or it has no password
   * @throws RingKvError OVERLOADED if the queue is full, or after too many failures
   */
  async isCorrect(
    password: string,
    stored: PasswordHash | undefined,
    attempt: LoginAttempt,
  ): Promise<boolean> {
    const { salt, hash } = stored ?? DUMMY_HASH
    this.limiter.check(attempt)
    await this.enqueue(attempt.from)
    try {
      // Attempts that were ahead in the queue may have used up the limit.
      this.limiter.check(attempt)
      const computed = await this.secrets.hash(password.slice(0, PASSWORD_CHARS_MAX), salt)
      const isSame = timingSafeEqual(Buffer.from(computed, 'hex'), Buffer.from(hash, 'hex'))
      const isCorrect = isSame && stored !== undefined
      if (isCorrect) this.limiter.succeeded(attempt)
      else this.limiter.failed(attempt)
      return isCorrect
    } finally {
      this.isBusy = false
      this.next()
    }
  }

  /** @throws RingKvError OVERLOADED */
  private enqueue(from: string): Promise<void> {
    return new Promise((begin, reject) => {
      this.waiting = [...this.waiting, { from, begin, reject }]
      if (this.isBusy) this.limiter.limit.waits++
      this.next()
      if (this.waiting.length > WAITING_MAX) this.shedOne()
    })
  }

  private next(): void {
    if (this.isBusy) return
    const next = this.waiting.find(({ from }) => from !== this.lastServed) ?? this.waiting[0]
    if (next === undefined) return
    this.waiting = this.waiting.filter((each) => each !== next)
    this.isBusy = true
    this.lastServed = next.from
    next.begin()
  }

  /** Rejects the newest attempt of the address with the most queued attempts. */
  private shedOne(): void {
    const count = (address: string) => this.waiting.filter(({ from }) => from === address).length
    const greediest = this.waiting.reduce((a, b) => (count(b.from) >= count(a.from) ? b : a))
    this.waiting = this.waiting.filter((each) => each !== greediest)
    greediest.reject(this.limiter.limit.refuse())
  }
}
