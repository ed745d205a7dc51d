/**
 * The writer's lock, a lease made of create-only files with increasing numbers. The highest number
 * is the current state; taking, renewing and releasing each create the next one. No clocks are
 * compared: a contender watches the lock, and takes it over if it is not renewed for a whole lease.
 *
 * The lock prevents duplicate work. The repository stays intact without it, since a paused writer
 * can always wake up after losing it (docs/internals/repository.md "Concurrent writers").
 */
import { z } from 'zod'
import { isoTime, type Timer } from '../../base/clock.ts'
import { printable } from '../../base/printable.ts'
import { BackupError, isBackupError } from '../errors.ts'
import { sleep, type Runtime } from '../runtime.ts'
import { LOCKS, padded } from './paths.ts'
import type { Repository } from './repository.ts'

const RENEW_MS = 4000
export const LEASE_MS = 15_000
const POLL_MS = 500

const HOLDER = z.object({
  host: z.string(),
  pid: z.int().min(1),
  /**
   * Where `pid` is valid, since containers and machines can share a host name. A stored lock may
   * lack it.
   */
  pidNamespace: z.string().optional(),
  command: z.string(),
})
const LOCK = z.object({
  /** Null if the lock was released. */
  holder: HOLDER.extend({ since: z.int().min(0) }).nullable(),
})

type Holder = z.infer<typeof HOLDER>
type LockFile = z.infer<typeof LOCK>

/** The process that wants the lock. */
export interface Contender extends Holder {
  /** Whether a process in the contender's PID namespace is running. */
  readonly isRunning: (pid: number) => boolean
}

export class WriterLock {
  private readonly repository: Repository
  private readonly runtime: Runtime
  private readonly content: LockFile
  private number: number
  private timer: Timer | undefined
  private renewal: Promise<void> = Promise.resolve()
  private state: 'held' | 'lost' | 'released' = 'held'

  private constructor(repository: Repository, runtime: Runtime, content: LockFile, number: number) {
    this.repository = repository
    this.runtime = runtime
    this.content = content
    this.number = number
    this.scheduleRenewal()
  }

  /** Throws a `locked` error that names the holder if another writer is alive. */
  static async acquire(
    repository: Repository,
    runtime: Runtime,
    self: Contender,
  ): Promise<WriterLock> {
    const { host, pid, pidNamespace, command } = self
    const content = {
      holder: { host, pid, pidNamespace, command, since: runtime.clock.wallMicros() },
    }
    let watched: { readonly number: number; readonly sinceMs: number } | undefined
    for (;;) {
      const number = Math.max(0, ...(await lockNumbers(repository)))
      const holder = number === 0 ? null : await holderOf(repository, number)
      const isVisible = holder?.host === host && holder.pidNamespace === pidNamespace
      const isFree = holder === null || (isVisible && !self.isRunning(holder.pid))
      const nowMs = runtime.clock.monotonicMs()
      if (!isFree && watched !== undefined && watched.number !== number) {
        throw new BackupError(
          'locked',
          `${repository.store.location} is in use by ${describe(holder)}; a repository has one writer at a time`,
        )
      }
      if (!isFree && watched === undefined) {
        runtime.notify(`checking whether ${describe(holder)} still holds the lock`)
        watched = { number, sinceMs: nowMs }
      }
      if (isFree || nowMs - watched!.sinceMs >= LEASE_MS) {
        if (await advance(repository, number + 1, content)) {
          return new WriterLock(repository, runtime, content, number + 1)
        }
      }
      await sleep(runtime, POLL_MS)
    }
  }

  /** Throws if another writer is known to have taken over. */
  check(): void {
    if (this.state !== 'lost') return
    throw new BackupError(
      'locked',
      `another writer took over ${this.repository.store.location} while this one was paused or disconnected`,
    )
  }

  /** Never fails: a lock that cannot be released expires. */
  async release(): Promise<void> {
    const wasHeld = this.state === 'held'
    if (wasHeld) this.state = 'released'
    this.timer?.cancel()
    await this.renewal
    if (wasHeld)
      await advance(this.repository, this.number + 1, { holder: null }).catch(() => false)
  }

  private scheduleRenewal(): void {
    this.timer = this.runtime.scheduler.after(RENEW_MS, () => {
      this.renewal = this.renew()
    })
  }

  private async renew(): Promise<void> {
    try {
      const newest = Math.max(0, ...(await lockNumbers(this.repository)))
      // A renewal that was reported as failed may have been stored.
      const isOurs =
        newest <= this.number ||
        JSON.stringify(await holderOf(this.repository, newest)) ===
          JSON.stringify(this.content.holder)
      const next = Math.max(newest, this.number) + 1
      if (isOurs && (await advance(this.repository, next, this.content))) this.number = next
      else this.state = 'lost'
    } catch {
      // The writer reports the store's failures itself. The next renewal tries again.
    }
    if (this.state === 'held') this.scheduleRenewal()
  }
}

/** Creates lock file `number`, and returns whether it is the current one. */
async function advance(
  repository: Repository,
  number: number,
  content: LockFile,
): Promise<boolean> {
  if (!(await repository.writeDocument(pathOf(number), content, false))) return false
  // The number may have been used and deleted while this process was paused.
  const numbers = await lockNumbers(repository)
  if (numbers.some((other) => other > number)) return false
  for (const old of numbers) if (old < number) await repository.store.delete(pathOf(old))
  return true
}

async function lockNumbers({ store }: Repository): Promise<number[]> {
  const numbers: number[] = []
  for await (const { path } of store.list(LOCKS)) {
    const name = path.slice(LOCKS.length)
    if (/^0\d{15}$/.test(name)) numbers.push(Number(name))
  }
  return numbers
}

/** Undefined if the file is damaged, or was replaced by a newer one since it was listed. */
async function holderOf(
  repository: Repository,
  number: number,
): Promise<LockFile['holder'] | undefined> {
  try {
    return (await repository.readDocument(pathOf(number), LOCK)).holder
  } catch (error) {
    if (isBackupError(error, 'missing', 'damaged')) return undefined
    throw error
  }
}

function pathOf(number: number): string {
  return LOCKS + padded(number)
}

function describe(holder: NonNullable<LockFile['holder']> | undefined): string {
  if (holder === undefined) return 'an unknown process'
  const { command, pid, host, since } = holder
  return printable(`"${command}" (process ${pid} on ${host}, since ${isoTime(since)})`)
}
