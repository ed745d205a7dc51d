/**
 * The deployment lock, which admits one administrator at a time. It is a lease stored on the hosts
 * (deploy/host/lock.sh) and renewed by its holder, so it expires soon after the holder dies.
 *
 * An unreachable host cannot exclude anyone, so the lock needs a majority of the hosts: of two
 * administrators on different sides of a partition, at most one proceeds.
 */
import { randomUUID } from 'node:crypto'
import type { Clock, Scheduler, Timer } from '../../base/clock.ts'
import { settleInParallel } from '../../base/parallel.ts'
import type { Host } from '../topology/topology.ts'
import type { Remote } from './ssh.ts'

const LEASE_MS = 60_000
const RENEW_EVERY_MS = 15_000
/**
 * The holder treats the lease as expired this much earlier, because hosts count in whole seconds.
 */
const MARGIN_MS = 5_000

/**
 * Another administrator holds the lock, or may hold it. The message gives the holder and the
 * remedy.
 */
export class LockError extends Error {
  override readonly name = 'LockError'
}

/** The description of the holder that is shown to other administrators. */
export interface Holder {
  readonly owner: string
  /** ISO 8601. */
  readonly since: string
  readonly command: string
}

export interface LockOptions {
  readonly remote: Remote
  /** All hosts of the topology, even if the command changes only some. */
  readonly hosts: readonly Host[]
  readonly parallel: number
  readonly time: Clock & Scheduler
  /** Whether to seize the lock from its holder, and to proceed without a majority of the hosts. */
  readonly takeOver: boolean
  /**
   * The token of an earlier lock that a host may still hold; it must not be shared. Undefined
   * creates one.
   */
  readonly token?: string | undefined
}

export class HostLock {
  /** Identifies this lock on the hosts. */
  readonly token: string
  private readonly options: LockOptions
  private readonly holder: Holder
  private renewedAt = { monotonicMs: -Infinity, wallMicros: 0 }
  private timer: Timer | undefined
  private taken: string | undefined

  private constructor(options: LockOptions, holder: Holder) {
    this.options = options
    this.holder = holder
    this.token = options.token ?? randomUUID()
  }

  /** @throws LockError */
  static async take(options: LockOptions, holder: Holder): Promise<HostLock> {
    const lock = new HostLock(options, holder)
    try {
      await lock.begin()
    } catch (error) {
      await lock.release()
      throw error
    }
    lock.timer = options.time.every(RENEW_EVERY_MS, () => void lock.renew())
    return lock
  }

  /** Call before each change. Throws `LockError` if the lock is lost. */
  assertHeld(): void {
    if (this.taken !== undefined) throw new LockError(`${this.taken}; aborting this command`)
    const { time } = this.options
    const { monotonicMs, wallMicros } = this.renewedAt
    // The monotonic clock stops while this machine is suspended, but the hosts' clocks do not.
    const ageMs = Math.max(
      time.monotonicMs() - monotonicMs,
      (time.wallMicros() - wallMicros) / 1000,
    )
    if (ageMs < LEASE_MS - MARGIN_MS) return
    throw new LockError('too few hosts responded to renew the lock; aborting this command')
  }

  /**
   * Releases the lock and returns whether all hosts responded. On the others it expires by itself.
   */
  async release(): Promise<boolean> {
    this.timer?.cancel()
    const { failures } = await this.runOnHosts('release', this.options.hosts)
    return failures.length === 0
  }

  private async begin(): Promise<void> {
    const { hosts, time, takeOver } = this.options
    const now = { monotonicMs: time.monotonicMs(), wallMicros: time.wallMicros() }
    const action = takeOver ? 'seize' : 'take'
    const failures: string[] = []
    // Lock the first host alone, so that of two concurrent commands one fails before locking any
    // other.
    for (const group of [hosts.slice(0, 1), hosts.slice(1)]) {
      const responses = await this.runOnHosts(action, group)
      if (responses.busy !== undefined) {
        throw new LockError(
          `${responses.busy}; if that command is no longer running, use --take-over`,
        )
      }
      failures.push(...responses.failures)
    }
    if (!this.isEnough(failures)) {
      throw new LockError(
        `too few hosts responded to acquire the lock; if no other administrator is active, use --take-over\n${failures.join('\n')}`,
      )
    }
    this.renewedAt = now
  }

  private async renew(): Promise<void> {
    const { hosts, time } = this.options
    const now = { monotonicMs: time.monotonicMs(), wallMicros: time.wallMicros() }
    const { busy, failures } = await this.runOnHosts('take', hosts)
    if (busy !== undefined) this.taken = busy
    else if (this.isEnough(failures)) this.renewedAt = now
  }

  private isEnough(failures: readonly string[]): boolean {
    const { hosts, takeOver } = this.options
    return takeOver || failures.length < hosts.length / 2
  }

  private async runOnHosts(
    action: 'take' | 'seize' | 'release',
    hosts: readonly Host[],
  ): Promise<{ readonly busy: string | undefined; readonly failures: readonly string[] }> {
    const variables = {
      ACTION: action,
      TOKEN: this.token,
      HOLDER: JSON.stringify(this.holder),
      LIFE: `${LEASE_MS / 1000}`,
    }
    const { remote, parallel } = this.options
    const results = await settleInParallel(hosts, parallel, async (host) => {
      return (await remote.run(host, { name: 'lock', variables })).trim()
    })
    let busy: string | undefined
    const failures: string[] = []
    for (const [index, result] of results.entries()) {
      const { address } = hosts[index]!
      if (result.status === 'rejected') {
        failures.push(`${address}: ${(result.reason as Error).message}`)
      } else if (result.value.startsWith('busy ')) {
        busy ??= describeHolder(result.value.slice(5), address)
      } else if (result.value !== 'held') {
        failures.push(`${address}: unexpected response ${JSON.stringify(result.value)}`)
      }
    }
    return { busy, failures }
  }
}

function describeHolder(line: string, host: string): string {
  const { owner, since, command } = JSON.parse(line) as Holder
  return `${owner} has held the lock on ${host} since ${since}: ${command}`
}
