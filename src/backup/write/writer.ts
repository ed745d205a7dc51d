/**
 * The holder of a repository's lock. It appends snapshots and segments, and keeps the repository's
 * protected timestamp at the oldest moment that it still has to read.
 */
import { hasCode } from '../../base/errors.ts'
import { describeTime } from '../../versions/describe.ts'
import { Catalog } from '../repository/catalog.ts'
import { describeInterval, subtract } from '../repository/intervals.ts'
import { WriterLock, type Contender } from '../repository/lock.ts'
import type { Manifest } from '../repository/manifest.ts'
import { directoryOf } from '../repository/paths.ts'
import type { Repository } from '../repository/repository.ts'
import { FILE_BYTES } from '../repository/row-files.ts'
import { rateLimitOf, type Progress, type Runtime } from '../runtime.ts'
import { deleteGarbage, unfinishedSnapshots } from './expire.ts'
import type { WriteContext } from './export-rows.ts'
import { healthProblem } from './health.ts'
import { checkLineage, HistoryLost } from './metadata.ts'
import { openForCluster, type OpenOptions } from './open-for-cluster.ts'
import { writeSegment } from './segment.ts'
import {
  abandonSnapshot,
  finishSnapshot,
  loadSnapshot,
  startSnapshot,
  type StartedSnapshot,
} from './snapshot.ts'

export interface WriterOptions extends OpenOptions {
  readonly runtime: Runtime
  readonly progress: Progress
  readonly contender: Contender
  readonly workers: number
  /** Limits snapshots and changes separately; 0 = unlimited. */
  readonly bytesPerSecond: number
  readonly readBackAll: boolean
  /** The age at which the protected timestamp lapses; 0 = the cluster's default. */
  readonly maxAgeMs: number
  /** The age at which `doctor` reports the backup as stale; 0 = the cluster's default. */
  readonly staleAfterMs: number
  readonly fileBytes?: number
}

/** The name of a repository's protected timestamp in its cluster. */
export function protectionName({ descriptor }: Repository): string {
  return `backup-${descriptor.id}`
}

export class Writer {
  readonly context: WriteContext
  catalog = new Catalog([])
  private readonly options: WriterOptions
  private readonly lock: WriterLock
  /** The timestamp of the snapshot in progress. */
  private snapshotAt: number | undefined
  /** The newest moment that the cluster knows as backed up. */
  private reported = 0
  private loggedProblem = ''

  private constructor(options: WriterOptions, repository: Repository, lock: WriterLock) {
    const { client, runtime, progress, workers, readBackAll, fileBytes = FILE_BYTES } = options
    this.options = options
    this.lock = lock
    this.context = {
      repository,
      client,
      runtime,
      progress,
      workers,
      readBackAll,
      fileBytes,
      rate: rateLimitOf(runtime, options.bytesPerSecond),
      checkLock: () => lock.check(),
    }
  }

  /** Runs `work` while holding the repository's lock. */
  static async with<Result>(
    options: WriterOptions,
    work: (writer: Writer) => Promise<Result>,
  ): Promise<Result> {
    const repository = await openForCluster(options)
    const lock = await WriterLock.acquire(repository, options.runtime, options.contender)
    try {
      const writer = new Writer(options, repository, lock)
      await writer.refresh()
      return await work(writer)
    } finally {
      await lock.release()
    }
  }

  async refresh(): Promise<void> {
    this.catalog = await Catalog.load(this.context.repository, this.catalog)
  }

  /** Lists the store again, and logs what it has lost since the last listing. */
  async checkStore(): Promise<void> {
    const { repository, runtime } = this.context
    const { intervals, intact } = this.catalog
    await repository.checkPresent()
    await this.refresh()
    const wasIntact = new Set(intact.map(directoryOf))
    for (const entry of this.catalog.entries) {
      const [damage] = entry.damage
      if (damage && wasIntact.has(directoryOf(entry))) runtime.notify(`warning: ${damage.message}`)
    }
    for (const lost of subtract(intervals, this.catalog.intervals)) {
      runtime.notify(`warning: ${describeInterval(lost)} can no longer be restored`)
    }
  }

  async deleteGarbage(): Promise<void> {
    const { repository, runtime } = this.context
    this.catalog = await deleteGarbage(repository, runtime, this.catalog)
  }

  /** Extends the newest interval to now. Returns `lost` if only a new snapshot can follow it. */
  async saveChanges(): Promise<Manifest | 'lost' | undefined> {
    const { end } = this.catalog
    if (end === undefined) {
      // Raises the alarm now, because a snapshot in progress may take hours.
      if (this.snapshotAt !== undefined) await this.protect(this.snapshotAt)
      return 'lost'
    }
    const segment = await this.unlessLost(`the changes since ${describeTime(end.to)}`, async () => {
      await checkLineage(this.context, end.lineage)
      await this.protect(end.to)
      return writeSegment(this.context, end).catch((error: unknown) => {
        // The version stays in the history, so only a later snapshot can get past it.
        throw hasCode(error, 'VALUE_TOO_LARGE') ? new HistoryLost(error.message) : error
      })
    })
    if (segment === undefined || segment === 'lost') return segment
    this.catalog = this.catalog.with(segment)
    await this.protectEnd()
    return segment
  }

  /** Finds an interrupted snapshot that can be continued, and abandons all others. */
  async interruptedSnapshot(): Promise<StartedSnapshot | undefined> {
    const { repository, runtime } = this.context
    // A snapshot that failed may have stored its manifest, and then needs no more protection.
    this.snapshotAt = undefined
    const unfinished = unfinishedSnapshots(this.catalog)
    const newest = unfinished.at(-1)
    if (newest === undefined) return undefined
    let started: StartedSnapshot | undefined
    if (newest.to > (this.catalog.newestSnapshot?.to ?? 0)) {
      const at = await this.unlessLost('the interrupted snapshot', () => this.protect(newest.to))
      if (at !== 'lost' && at <= newest.to) started = await loadSnapshot(repository, newest)
    }
    if (started !== undefined) {
      unfinished.pop()
      this.snapshotAt = newest.to
      runtime.notify(`resuming the snapshot at ${describeTime(newest.to)}`)
    }
    for (const entry of unfinished) await abandonSnapshot(repository, entry)
    if (unfinished.length > 0) await this.refresh()
    await this.deleteGarbage()
    return started
  }

  /** @param at the repository's end, to stay within its interval; by default, now */
  async startSnapshot(at?: number): Promise<StartedSnapshot> {
    const started = await startSnapshot(this.context, at ?? (await this.protect(0)))
    this.snapshotAt = started.plan.to
    return started
  }

  /** May run beside `saveChanges`. It leaves the catalog alone: call `afterSnapshot` next. */
  async finishSnapshot(started: StartedSnapshot): Promise<Manifest | 'lost'> {
    const { repository, runtime } = this.context
    const context = { ...this.context, rate: rateLimitOf(runtime, this.options.bytesPerSecond) }
    const what = `the snapshot at ${describeTime(started.plan.to)}`
    const abandon = () => abandonSnapshot(repository, { ...started.plan, files: new Map() })
    const snapshot = await this.unlessLost(what, () => finishSnapshot(context, started)).catch(
      async (error: unknown) => {
        // Resuming would meet the same value again.
        if (hasCode(error, 'VALUE_TOO_LARGE')) await abandon()
        throw error
      },
    )
    if (snapshot === 'lost') await abandon()
    this.snapshotAt = undefined
    return snapshot
  }

  async afterSnapshot(): Promise<void> {
    await this.refresh()
    await this.protectEnd()
    await this.deleteGarbage()
  }

  private async protectEnd(): Promise<void> {
    const { end } = this.catalog
    if (end !== undefined) await this.unlessLost('the next changes', () => this.protect(end.to))
  }

  /** Returns the repository's problem, and logs it if it has changed. */
  private checkHealth(): string {
    const { repository, runtime } = this.context
    const problem = healthProblem(this.catalog, repository.descriptor.keyspaces, this.reported)
    if (problem !== this.loggedProblem) {
      runtime.notify(problem === '' ? 'current data is backed up again' : `warning: ${problem}`)
    }
    return (this.loggedProblem = problem)
  }

  /**
   * Moves the protected timestamp forward to `at` (0 = now), and returns where it is. Also reports
   * the repository's health to the cluster.
   */
  private async protect(at: number): Promise<number> {
    const { repository, client } = this.context
    const { maxAgeMs, staleAfterMs } = this.options
    this.lock.check()
    const problem = this.checkHealth()
    const protection = await client.call('ProtectBackup', {
      name: protectionName(repository),
      maxAgeMs,
      staleAfterMs,
      problem,
      at: at === 0 ? 0 : Math.min(at, this.snapshotAt ?? at),
      keyspaces: repository.descriptor.keyspaces ?? [],
      // A broken backup also turns stale, which clusters below version 8 can report.
      backedUpTo: problem === '' ? (this.catalog.end?.to ?? 0) : 0,
    })
    this.reported = protection.backedUpTo
    // Only the cluster remembers backups that have vanished without a trace.
    return this.checkHealth() === problem ? protection.at : this.protect(protection.at)
  }

  private async unlessLost<Result>(
    what: string,
    work: () => Promise<Result>,
  ): Promise<Result | 'lost'> {
    try {
      return await work()
    } catch (error) {
      const isLost =
        error instanceof HistoryLost || hasCode(error, 'SNAPSHOT_TOO_OLD', 'KEYSPACE_UNKNOWN')
      if (!isLost) throw error
      this.context.runtime.notify(`cannot save ${what}: ${(error as Error).message}`)
      return 'lost'
    }
  }
}
