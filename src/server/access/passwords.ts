/**
 * Makes and compares the hashes of passwords. Each takes 16 MiB and some 50 ms of a thread, so one
 * is made at a time, and only a few may wait. Addresses take turns, and the one with most waiting
 * has to give way: whoever guesses all the time keeps nobody else from logging in.
 */
import { timingSafeEqual } from 'node:crypto'
import { RingKvError } from '../../base/errors.ts'
import type { PasswordHash } from '../../placement/access.ts'
import type { Secrets } from '../../security/secrets.ts'
import type { LoginAttempt, LoginLimiter } from './login-limiter.ts'

const WAITING_MAX = 32
const RETRY_AFTER_MS = 1_000
const SALT_BYTES = 16
const PASSWORD_CHARS_MIN = 8
const PASSWORD_CHARS_MAX = 1024
/** What the password of nobody is compared with, so that it takes as long. */
const NOBODY: PasswordHash = { salt: '00'.repeat(SALT_BYTES), hash: '00'.repeat(32) }

interface Waiting {
  /** Address of who asks, without its port. */
  readonly from: string
  readonly begin: () => void
  readonly refuse: (error: RingKvError) => void
}

export class Passwords {
  private readonly secrets: Secrets
  private readonly limiter: LoginLimiter
  private waiting: readonly Waiting[] = []
  /** Whose hash is being made, or was made last. */
  private served = ''
  private isBusy = false

  constructor(secrets: Secrets, limiter: LoginLimiter) {
    this.secrets = secrets
    this.limiter = limiter
  }

  /**
   * For administrators, who wait for no guests.
   * @throws RingKvError INVALID_ARGUMENT
   */
  async hashOf(password: string): Promise<PasswordHash> {
    if (password.length < PASSWORD_CHARS_MIN || password.length > PASSWORD_CHARS_MAX) {
      throw new RingKvError(
        'INVALID_ARGUMENT',
        `a password has ${PASSWORD_CHARS_MIN} to ${PASSWORD_CHARS_MAX} characters`,
      )
    }
    const salt = this.secrets.random(SALT_BYTES)
    return { salt, hash: await this.secrets.hash(password, salt) }
  }

  /**
   * @param known undefined = there is no such user, or it has no password
   * @throws RingKvError OVERLOADED if the queue is full, or after too many failures
   */
  async isRight(
    password: string,
    known: PasswordHash | undefined,
    attempt: LoginAttempt,
  ): Promise<boolean> {
    const { salt, hash } = known ?? NOBODY
    this.limiter.check(attempt)
    await this.turnOf(attempt.from)
    try {
      // Attempts that were ahead in the queue may have used up the limit.
      this.limiter.check(attempt)
      const tried = await this.secrets.hash(password.slice(0, PASSWORD_CHARS_MAX), salt)
      const isSame = timingSafeEqual(Buffer.from(tried, 'hex'), Buffer.from(hash, 'hex'))
      const isRight = isSame && known !== undefined
      if (isRight) this.limiter.succeeded(attempt)
      else this.limiter.failed(attempt)
      return isRight
    } finally {
      this.isBusy = false
      this.next()
    }
  }

  /** @throws RingKvError OVERLOADED */
  private turnOf(from: string): Promise<void> {
    return new Promise((begin, refuse) => {
      this.waiting = [...this.waiting, { from, begin, refuse }]
      this.next()
      if (this.waiting.length > WAITING_MAX) this.refuseOne()
    })
  }

  private next(): void {
    if (this.isBusy) return
    const next = this.waiting.find(({ from }) => from !== this.served) ?? this.waiting[0]
    if (next === undefined) return
    this.waiting = this.waiting.filter((each) => each !== next)
    this.isBusy = true
    this.served = next.from
    next.begin()
  }

  /** The last one of the address that has most waiting. */
  private refuseOne(): void {
    const count = (address: string) => this.waiting.filter(({ from }) => from === address).length
    const greediest = this.waiting.reduce((a, b) => (count(b.from) >= count(a.from) ? b : a))
    this.waiting = this.waiting.filter((each) => each !== greediest)
    const error = new RingKvError('OVERLOADED', 'too many log in here at once: try again soon', {
      retryAfterMs: RETRY_AFTER_MS,
    })
    greediest.refuse(error)
  }
}
