/**
 * A node's cache of the index rows and heads that scans in key order, queries and counts have read
 * (docs/internals/storage.md "The scan cache"). It mirrors the engine, not the shards, so dirty
 * heads, history and locks apply to its rows as they do to the engine's. Every write to the engine
 * passes through `observe`, which keeps it exact:
 *
 * | write             | effect                                                      |
 * | ----------------- | ----------------------------------------------------------- |
 * | a head            | its copies in all blocks are ignored (write-marks.ts)       |
 * | an index row      | readers of its block look it up in the engine (blocks.ts)   |
 * | a range of either | the cache is emptied                                        |
 *
 * A logical *time* orders the completions of writes and the snapshots of readers.
 */
import type { Clock } from '../../../base/clock.ts'
import type { KeyspaceId } from '../../../base/ids.ts'
import { messageOf } from '../../../base/message-of.ts'
import type { NodeLog } from '../../../base/node-log.ts'
import type { ScanCacheLimits } from '../../../config/memory.ts'
import { keyspaceOfIndexKey, isIndexKey } from '../../../shard/rows/index-rows.ts'
import { isHeadKey, keyspaceOfHeadKey } from '../../../shard/rows/keys.ts'
import { delegating, type Engine } from '../../../storage/engine.ts'
import type { File } from '../../../storage/file-system.ts'
import type { WriteBatch } from '../../../storage/write-batch.ts'
import type { CacheReads } from '../../flow/scheduling/engine-threads.ts'
import { Blocks } from './blocks.ts'
import { CachedIndex, type CacheContents } from './cached-index.ts'
import { ScratchRing } from './scratch-ring.ts'
import { SeenRows } from './seen-rows.ts'
import { WriteMarks } from './write-marks.ts'

/** After this many milliseconds without a reader, the cache is emptied. */
const IDLE_MS = 3_600_000
/** The division of its memory. */
const SHARES = { blocks: 10 / 16, marks: 5 / 16, seen: 1 / 16 }

export interface ScanCacheOptions {
  readonly limits: ScanCacheLimits
  readonly openFile: () => Promise<File>
  /** The last measurement of the disk. */
  readonly disk: () => { readonly freeBytes: number; readonly reserveBytes: number }
  /** For one page. */
  readonly newSchedule: () => CacheReads
  readonly listed: CacheContents['listed']
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly log: NodeLog
}

export class ScanCache {
  private readonly options: ScanCacheOptions
  /** Undefined while it is empty. */
  private contents: CacheContents | undefined
  private time = 0
  private lastUseMs = 0
  private hasWarned = false
  /** Resolves when the earlier files are closed. */
  private closed: Promise<unknown> = Promise.resolve()

  constructor(options: ScanCacheOptions) {
    this.options = options
  }

  get diskBytes(): number {
    return this.contents?.ring.bytes ?? 0
  }

  get memoryBytes(): number {
    const { contents, options } = this
    if (contents === undefined) return 0
    return (
      contents.blocks.memoryBytes + Math.floor(options.limits.memoryBytes * (1 - SHARES.blocks))
    )
  }

  /** The engine through which all writes must go. The cache learns of each before its writer. */
  observe(engine: Engine): Engine {
    const write: Engine['write'] = (batch) => engine.write(batch).then(() => this.written(batch))
    return { ...delegating(engine), write }
  }

  /** Call in the turn that takes the page's engine snapshot. Undefined = the disk has no room. */
  open(keyspace: KeyspaceId): CachedIndex | undefined {
    if (!this.hasDiskRoom) return undefined
    this.lastUseMs = this.options.clock.monotonicMs()
    this.contents ??= this.newContents()
    return new CachedIndex(this.contents, keyspace, ++this.time, this.options.newSchedule())
  }

  /** Call several times a second. */
  poll(): void {
    if (this.contents === undefined) return
    const { clock, log } = this.options
    const { failure } = this.contents.ring
    if (failure !== undefined && !this.hasWarned) {
      this.hasWarned = true
      log('warn', 'cannot write the scan cache, so scans are slower', {
        reason: messageOf(failure),
      })
    }
    const isIdle = clock.monotonicMs() - this.lastUseMs >= IDLE_MS
    if (failure !== undefined || isIdle || !this.hasDiskRoom) this.empty()
  }

  async stop(): Promise<void> {
    this.empty()
    await this.closed
  }

  /** A full file must leave twice the reserve, so that it causes no alert either. */
  private get hasDiskRoom(): boolean {
    const { freeBytes, reserveBytes } = this.options.disk()
    return freeBytes + this.diskBytes >= this.options.limits.diskBytes + 2 * reserveBytes
  }

  private newContents(): CacheContents {
    const { limits, openFile, listed } = this.options
    const { memoryBytes, diskBytes, blockRows } = limits
    const { closed } = this
    const [blocks, ring] = [new Blocks(), new ScratchRing(() => closed.then(openFile), diskBytes)]
    return {
      blocks,
      ring,
      marks: new WriteMarks(memoryBytes * SHARES.marks),
      seen: new SeenRows(memoryBytes * SHARES.seen),
      blockRows,
      listed,
      evict: () => blocks.evict(memoryBytes * SHARES.blocks, ring),
    }
  }

  private written({ keys, deletedRangeStarts }: WriteBatch): void {
    if (deletedRangeStarts.some((start) => isHeadKey(start) || isIndexKey(start))) this.empty()
    if (this.contents === undefined) return
    const { blocks, marks, evict } = this.contents
    const time = ++this.time
    for (const key of keys) {
      if (isHeadKey(key)) {
        const keyspace = keyspaceOfHeadKey(key)
        if (blocks.keyspaces.has(keyspace)) marks.mark(keyspace, key, time)
      } else if (isIndexKey(key)) {
        const keyspace = blocks.keyspaces.get(keyspaceOfIndexKey(key))
        if (keyspace !== undefined) blocks.rowChanged(keyspace, key, time)
      }
    }
    evict()
  }

  /** Running pages keep the old contents, which lack only writes after their snapshots. */
  private empty(): void {
    const { contents, closed } = this
    this.contents = undefined
    if (contents !== undefined) this.closed = contents.ring.close().then(() => closed)
  }
}
