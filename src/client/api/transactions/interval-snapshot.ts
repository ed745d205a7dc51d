/**
 * A snapshot whose point reads need no log entry.
 *
 * To promise that its rows as of that timestamp are final, an idle shard would have to log an
 * entry. A point read instead returns the interval in which its rows are known to be valid. Rows
 * reach the program only while all these intervals intersect, so it sees one committed state. If
 * they would not, the rows whose interval ends too early are read again, with that promise.
 * See docs/internals/transactions.md "Interactive transactions".
 */
import { RingKvError } from '../../../base/errors.ts'
import { keyBytes } from '../../../base/ids.ts'
import { afterMicrotasks } from '../../../base/real-time.ts'
import { groupByLeader } from '../writes/batch.ts'
import { fetchedRow, type FetchedRow } from './reservation.ts'
import { Snapshot, type SnapshotSource } from './snapshot.ts'
import type { KeyName } from './wanted-keys.ts'

/** As `minValidUntil`, it asks for rows that are final as of the read timestamp. */
const FINAL = Number.MAX_SAFE_INTEGER

interface PointRead extends KeyName {
  readonly resolve: (row: FetchedRow) => void
  readonly reject: (error: unknown) => void
}

/** The rows of one response. They are valid at every timestamp in [`from`, `until`]. */
interface Part {
  readonly reads: readonly PointRead[]
  readonly rows: readonly FetchedRow[]
  readonly readAt: number
  readonly from: number
  until: number
  /** The second read of rows that the program has seen. */
  extension: Promise<void> | undefined
}

export class IntervalSnapshot extends Snapshot {
  /** All rows must be final as of `at`. */
  private isFinal: boolean
  /** The start of the intersection. */
  private from = 0
  /** The parts that the program has seen, if their intervals ended before `at`. */
  private readonly seen: Part[] = []
  /** The point reads that have started since the last were sent. */
  private readonly unsent: PointRead[] = []

  constructor(source: SnapshotSource, at: number, isFinal: boolean) {
    super(source, at)
    this.isFinal = isFinal
  }

  /** The end of the intersection. */
  override get until(): number {
    return this.seen.reduce((least, { until }) => Math.min(least, until), this.at)
  }

  /** Reads that start together share one request to each leader. */
  override point({ keyspace, key }: KeyName): Promise<FetchedRow> {
    return new Promise((resolve, reject) => {
      if (this.unsent.push({ keyspace, key, resolve, reject }) > 1) return
      afterMicrotasks(() => {
        const reads = this.unsent.splice(0)
        this.inTurn(() => this.readPoints(reads)).catch((error: unknown) => rejectAll(reads, error))
      })
    })
  }

  override finalize(): Promise<unknown> {
    this.isFinal = true
    return this.extendSeen(this.at)
  }

  private async readPoints(reads: readonly PointRead[]): Promise<void> {
    const groups = groupByLeader(this.source.context.core, reads)
    let parts = await this.fetchAll(groups, this.isFinal ? FINAL : this.from)
    if (parts.length === 0) return
    // No leader writes at or below its own read timestamp, so the least suits them all.
    const earliest = parts.reduce((least, { readAt }) => Math.min(least, readAt), Infinity)
    this.at ||= Math.max(earliest, startOf(parts))
    for (;;) {
      const from = this.isFinal ? this.at : Math.max(this.from, startOf(parts))
      const early = parts.filter(({ until }) => until < from)
      if (early.length === 0 && this.until >= from) {
        this.from = from
        for (const part of parts) this.deliver(part)
        return
      }
      const again = this.fetchAll(
        early.map((part) => part.reads),
        FINAL,
      )
      await this.extendSeen(from)
      parts = [...parts.filter((part) => !early.includes(part)), ...(await again)]
    }
  }

  private deliver(part: Part): void {
    if (part.until < this.at) this.seen.push(part)
    part.reads.forEach(({ resolve }, i) => resolve(part.rows[i]!))
  }

  private extendSeen(to: number): Promise<unknown> {
    const early = this.seen.filter(({ until }) => until < to)
    return Promise.all(early.map((part) => (part.extension ??= this.extend(part))))
  }

  private async extend(part: Part): Promise<void> {
    const { rows, until } = await this.fetch(part.reads, FINAL)
    if (!rows.every((row, i) => isSameVersion(row, part.rows[i]!)))
      throw new RingKvError('RETRY', 'a key has changed since the transaction read it')
    part.until = until
  }

  /** Rejects the reads that fail. A key that is refused or too large must not fail the others. */
  private async fetchAll(
    groups: readonly (readonly PointRead[])[],
    minValidUntil: number,
  ): Promise<Part[]> {
    const fetching = groups.map((reads) =>
      this.fetch(reads, minValidUntil).catch((error: unknown) => {
        if (reads.length > 1 && error instanceof RingKvError && error.retry === 'no')
          return this.fetchAll(
            reads.map((read) => [read]),
            minValidUntil,
          )
        rejectAll(reads, error)
        return []
      }),
    )
    return (await Promise.all(fetching)).flat()
  }

  private fetch(reads: readonly PointRead[], least: number): Promise<Part> {
    const { ownWrites } = this.source.context.core.dispatcher
    const minValidUntil = reads.reduce((at, { key }) => Math.max(at, ownWrites.lastOf(key)), least)
    const { keyspace } = reads[0]!
    const keys = reads.map(({ key }) => keyBytes(key))
    const time = this.readTime(!this.source.isValidatedLater)
    const request = { batchGet: { keyspace, keys, inTransaction: true, minValidUntil, ...time } }
    return this.source.send(request, reads[0]!, ({ batchGet }) => {
      const { valid, keyspaceId = 0, readAt, contended, rows: found } = batchGet!
      const { from = 0, until = 0 } = valid!
      if (contended === true) this.sawContention = true
      const rows = found!.map((row) => fetchedRow({ row, keyspaceId }))
      return { reads, rows, readAt: readAt!, from: from!, until: until!, extension: undefined }
    })
  }
}

function startOf(parts: readonly Part[]): number {
  return parts.reduce((greatest, { from }) => Math.max(greatest, from), 0)
}

function isSameVersion(one: FetchedRow, other: FetchedRow): boolean {
  return (
    one.changedAt === other.changedAt &&
    one.timestamp === other.timestamp &&
    one.keyspaceId === other.keyspaceId
  )
}

function rejectAll(reads: readonly PointRead[], error: unknown): void {
  for (const { reject } of reads) reject(error)
}
