/**
 * Continuous backup: appends a segment at every interval, merges small segments, and expires old
 * data. Periodic snapshots and the read-back before expiry run in the background, so that they do
 * not delay the segments.
 */
import { hasCode } from '../../base/errors.ts'
import { messageOf } from '../../base/message-of.ts'
import { isBackupError } from '../errors.ts'
import { Catalog, type Damage } from '../repository/catalog.ts'
import { planExpiry } from '../repository/garbage.ts'
import type { Manifest } from '../repository/manifest.ts'
import { directoryOf } from '../repository/paths.ts'
import { readBack } from '../repository/verify.ts'
import { sleep } from '../runtime.ts'
import { startInterval } from './create.ts'
import { expire } from './expire.ts'
import { mergeSegments, segmentsToMerge } from './merge.ts'
import type { StartedSnapshot } from './snapshot.ts'
import type { Writer } from './writer.ts'

/**
 * The store is listed again after `segments` intervals or `mostMs`, whichever is shorter. Listing
 * takes at most `share` of the time, so a very large repository is listed less often.
 */
const STORE_CHECK = { segments: 6, mostMs: 60_000, share: 0.05 }

interface Background<Result> {
  readonly ended: Promise<Result>
  hasEnded: boolean
}

export interface Schedule {
  readonly segmentEveryMs: number
  readonly snapshotEveryMs: number
  /** How far back moments stay restorable; undefined = forever. */
  readonly keepMs: number | undefined
}

export class ContinuousBackup {
  private readonly writer: Writer
  private readonly schedule: Schedule
  private readonly onWritten: (manifest: Manifest) => void
  private snapshot: Background<void> | undefined
  private reading: Background<Map<string, Damage[]>> | undefined
  /** Monotonic time of the next check of the store, in milliseconds. */
  private checkDueMs = 0
  /** After a failure the catalog may lack a write that was stored nevertheless. */
  private isCatalogStale = false
  /** The directories of segments whose merge found damage. */
  private readonly unmergeable = new Set<string>()

  constructor(writer: Writer, schedule: Schedule, onWritten: (manifest: Manifest) => void) {
    this.writer = writer
    this.schedule = schedule
    this.onWritten = onWritten
  }

  /**
   * Runs until it is interrupted, or fails with an error that is not transient.
   * @param stop aborts the runtime's signal, to end a background snapshot
   */
  async run(stop: () => void): Promise<never> {
    const { runtime } = this.writer.context
    try {
      for (;;) {
        const dueMs = runtime.clock.monotonicMs() + this.schedule.segmentEveryMs
        // Separate attempts, so that a step that keeps failing does not block the others.
        await this.attempt(() => this.checkStore())
        await this.attempt(() => this.backUp())
        await this.attempt(() => this.expire())
        await this.attempt(() => this.merge())
        await sleep(runtime, dueMs - runtime.clock.monotonicMs())
      }
    } finally {
      stop()
      await this.snapshot?.ended.catch(() => undefined)
      await this.reading?.ended.catch(() => undefined)
    }
  }

  private async attempt(step: () => Promise<void>): Promise<void> {
    try {
      this.writer.context.checkLock()
      if (this.isCatalogStale) await this.writer.refresh()
      this.isCatalogStale = false
      await step()
    } catch (error) {
      if (!isTransient(error)) throw error
      this.isCatalogStale = true
      this.writer.context.runtime.notify(`will retry: ${messageOf(error)}`)
    }
  }

  private async checkStore(): Promise<void> {
    const { clock } = this.writer.context.runtime
    const startMs = clock.monotonicMs()
    if (startMs < this.checkDueMs) return
    await this.writer.checkStore()
    const { segments, mostMs, share } = STORE_CHECK
    const periodMs = Math.min(segments * this.schedule.segmentEveryMs, mostMs)
    this.checkDueMs = startMs + Math.max(periodMs, (clock.monotonicMs() - startMs) / share)
  }

  private async backUp(): Promise<void> {
    const { writer } = this
    if (this.snapshot?.hasEnded === true) await this.attempt(() => this.joinSnapshot())
    // Before the segment, which would move the protected timestamp past an interrupted snapshot.
    if (this.snapshot === undefined && writer.catalog.end !== undefined) {
      const interrupted = await writer.interruptedSnapshot()
      if (interrupted !== undefined) this.inBackground(interrupted)
    }
    const segment = await writer.saveChanges()
    if (segment === 'lost') {
      // A snapshot in progress may begin the next interval.
      if (this.snapshot !== undefined) return this.joinSnapshot()
      for (const manifest of await startInterval(writer)) this.onWritten(manifest)
    } else if (segment !== undefined) {
      this.onWritten(segment)
      const dueAt = writer.catalog.newestSnapshot!.to + this.schedule.snapshotEveryMs * 1000
      if (this.snapshot === undefined && segment.to >= dueAt) {
        this.inBackground(await writer.startSnapshot(segment.to))
      }
    }
  }

  private inBackground(started: StartedSnapshot): void {
    const ended = this.writer.finishSnapshot(started).then((manifest) => {
      if (manifest !== 'lost') this.onWritten(manifest)
    })
    this.snapshot = background(ended)
  }

  private async joinSnapshot(): Promise<void> {
    const { ended } = this.snapshot!
    try {
      await ended
    } catch (error) {
      // The next attempt needs to see the checkpoints.
      await this.writer.refresh()
      throw error
    } finally {
      this.snapshot = undefined
    }
    await this.writer.afterSnapshot()
  }

  private async expire(): Promise<void> {
    const { writer } = this
    const { repository, runtime } = writer.context
    const { keepMs } = this.schedule
    const { end } = writer.catalog
    if (keepMs === undefined || end === undefined) return
    // Counted from the repository's end, so that no clock error can expire recent data.
    const before = end.to - keepMs * 1000
    const checked = await this.readReplacements(before)
    if (checked === undefined) return
    const { snapshots, segments } = await expire(repository, runtime, {
      before,
      isPlan: false,
      keepsUnfinished: true,
      known: writer.catalog,
      checked,
    })
    runtime.notify(`expired ${snapshots} snapshots and ${segments} segments`)
    await writer.refresh()
  }

  /** Returns the directories that were read back, once they allow an expiry. */
  private async readReplacements(before: number): Promise<string[] | undefined> {
    const { writer, reading } = this
    const { repository, runtime } = writer.context
    if (reading?.hasEnded === false) return undefined
    this.reading = undefined
    if (reading !== undefined) {
      const found = await reading.ended
      writer.catalog = writer.catalog.withDamage(found)
      if ([...found.values()].flat().length === 0) return [...found.keys()]
    }
    const { replacements } = planExpiry(writer.catalog, before, repository.descriptor.keyspaces)
    if (replacements.length > 0)
      this.reading = background(readBack(repository, runtime, replacements))
    return undefined
  }

  private async merge(): Promise<void> {
    const { writer, unmergeable } = this
    const entries = writer.catalog.entries.filter((entry) => !unmergeable.has(directoryOf(entry)))
    const sources = segmentsToMerge(new Catalog(entries), writer.context.fileBytes)
    if (sources === undefined) return
    try {
      writer.catalog = writer.catalog.with(await mergeSegments(writer.context, sources))
    } catch (error) {
      if (!isBackupError(error, 'damaged')) throw error
      for (const source of sources) unmergeable.add(directoryOf(source))
      writer.context.runtime.notify(
        `cannot merge segments: ${error.message}; run "kvctl backup verify"`,
      )
      const { repository, runtime } = writer.context
      const suspects = entries.filter((entry) => unmergeable.has(directoryOf(entry)))
      writer.catalog = writer.catalog.withDamage(await readBack(repository, runtime, suspects))
      return
    }
    await writer.deleteGarbage()
  }
}

function background<Result>(ended: Promise<Result>): Background<Result> {
  const task = { ended, hasEnded: false }
  void ended.catch(() => undefined).then(() => (task.hasEnded = true))
  return task
}

function isTransient(error: unknown): boolean {
  return (
    isBackupError(error, 'unavailable', 'full', 'rejected', 'missing', 'damaged') ||
    hasCode(
      error,
      'NO_QUORUM',
      'DEADLINE',
      'OUTCOME_UNKNOWN',
      'OVERLOADED',
      'LOCKED',
      'INTERNAL',
    ) ||
    hasCode(error, 'NOT_LEADER', 'STALE_EPOCH', 'SHUTTING_DOWN', 'DISK_FULL', 'SNAPSHOT_TOO_OLD')
  )
}
