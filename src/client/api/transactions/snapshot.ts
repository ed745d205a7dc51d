/**
 * The snapshot of a transaction attempt. Its first reads choose the timestamp.
 *
 * To promise that its rows as of that timestamp are final, an idle shard would have to log an
 * entry. A point read instead returns the interval in which its rows are known to be valid. Rows
 * reach the program only while all these intervals intersect, so it sees one committed state. If
 * they would not, the rows whose interval ends too early are read again, with that promise.
 * See docs/internals/transactions.md "Interactive transactions".
 */
import { RingKvError } from '../../../base/errors.ts'
import { FEATURES } from '../../../base/features.ts'
import { keyBytes } from '../../../base/ids.ts'
import { afterMicrotasks } from '../../../base/real-time.ts'
import { wire } from '../../../net/wire/protobuf.ts'
import type { WireRequest, WireResponse } from '../../dispatch/session.ts'
import { groupByLeader } from '../writes/batch.ts'
import { fetchedRow, type FetchedRow, type TransactionContext } from './reservation.ts'
import type { KeyName } from './wanted-keys.ts'

const { CONSISTENCY_SNAPSHOT } = wire.Consistency
/** As `minValidUntil`, it asks for rows that are final as of the read timestamp. */
const FINAL = Number.MAX_SAFE_INTEGER

/** Sends a read to the leader of a key. */
type SendRead = <Result>(
  request: WireRequest,
  name: KeyName,
  decode: (response: WireResponse) => Result,
) => Promise<Result>

type ReadTime = Pick<wire.GetRequest.$Properties, 'at' | 'consistency' | 'floor'>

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

export class Snapshot {
  /** The read timestamp; 0 = no read has succeeded yet. */
  at: number
  /** Other transactions were queuing to update a key when it was read. */
  sawContention = false
  private readonly context: TransactionContext
  private readonly send: SendRead
  /** All rows must be final as of `at`. */
  private isFinal: boolean
  /** The start of the intersection. */
  private from = 0
  /** The parts that the program has seen, if their intervals ended before `at`. */
  private readonly seen: Part[] = []
  /** The point reads that have started since the last were sent. */
  private readonly unsent: PointRead[] = []
  /** Settles when the reads that are choosing the timestamp have ended. */
  private choosing: Promise<void> | undefined
  private beginning: Promise<void> | undefined
  private rangeReads = 0

  constructor(context: TransactionContext, send: SendRead, at: number, isFinal: boolean) {
    this.context = context
    this.send = send
    this.at = at
    this.isFinal = isFinal
  }

  /** The end of the intersection. */
  get until(): number {
    return this.seen.reduce((least, { until }) => Math.min(least, until), this.at)
  }

  /** Reads that start together share one request to each leader. */
  point({ keyspace, key }: KeyName): Promise<FetchedRow> {
    if (!this.hasIntervals) return this.pointWithoutInterval({ keyspace, key })
    return new Promise((resolve, reject) => {
      if (this.unsent.push({ keyspace, key, resolve, reject }) > 1) return
      afterMicrotasks(() => {
        const reads = this.unsent.splice(0)
        this.inTurn(() => this.readPoints(reads)).catch((error: unknown) => rejectAll(reads, error))
      })
    })
  }

  /** Reads what is known to be valid only at `at`, such as a page of a scan or a part of a list. */
  async range<Result>(
    requestAt: (time: ReadTime) => WireRequest,
    name: KeyName,
    decode: (response: WireResponse) => Result,
  ): Promise<Result> {
    this.rangeReads++
    // Point reads go first, because they choose the timestamp without a log entry.
    if (this.at === 0) await new Promise<void>(afterMicrotasks)
    // Several ranges would otherwise wait for the whole read of the first.
    const prefersBegin = this.rangeReads > 1 || !this.hasIntervals
    // Begin trusts a clock that may have missed a suspend, which only validation would reveal.
    if (prefersBegin && !this.context.isSnapshot) await this.begin()
    return this.inTurn(async () => {
      const reading = this.send(requestAt(this.readTime(true)), name, (response) => {
        this.at ||= (response.scan ?? response.listRange ?? response.get)?.readAt ?? 0
        return decode(response)
      })
      return (await Promise.all([reading, this.finalize()]))[0]
    })
  }

  /** Waits until the reads that have started have chosen the timestamp, or have failed. */
  async chosen(): Promise<void> {
    if (this.at !== 0) return
    await new Promise<void>(afterMicrotasks)
    while (this.choosing !== undefined) await this.choosing
  }

  /**
   * Establishes that all rows, past and future, are those as of `at`.
   * @throws RingKvError RETRY if one is not
   */
  finalize(): Promise<unknown> {
    this.isFinal = true
    return this.extendSeen(this.at)
  }

  private get hasIntervals(): boolean {
    return this.context.core.dispatcher.routes.clusterVersion >= FEATURES.readIntervals.since
  }

  /** Until there is a timestamp, only one `read` runs at a time. */
  private inTurn<Result>(read: () => Promise<Result>): Promise<Result> {
    if (this.choosing !== undefined) return this.choosing.then(() => this.inTurn(read))
    if (this.at !== 0) return read()
    const reading = read()
    const end = (): void => (this.choosing = undefined)
    this.choosing = reading.then(end, end)
    return reading
  }

  private async readPoints(reads: readonly PointRead[]): Promise<void> {
    const groups = groupByLeader(this.context.core, reads)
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
    const { ownWrites } = this.context.core.dispatcher
    const minValidUntil = reads.reduce((at, { key }) => Math.max(at, ownWrites.lastOf(key)), least)
    const { keyspace } = reads[0]!
    const keys = reads.map(({ key }) => keyBytes(key))
    const time = this.readTime(this.context.isSnapshot)
    const request = { batchGet: { keyspace, keys, inTransaction: true, minValidUntil, ...time } }
    return this.send(request, reads[0]!, ({ batchGet }) => {
      if (!batchGet?.valid) throw this.olderNode()
      const {
        valid: { from = 0, until = 0 },
        keyspaceId = 0,
        readAt,
      } = batchGet
      if (batchGet.contended === true) this.sawContention = true
      const rows = batchGet.rows!.map((row) => fetchedRow({ row, keyspaceId }))
      return { reads, rows, readAt: readAt!, from: from!, until: until!, extension: undefined }
    })
  }

  private readTime(isSnapshotRead: boolean): ReadTime {
    if (this.at !== 0) return { at: this.at }
    const floor = this.context.core.dispatcher.newestTimestamp
    return isSnapshotRead ? { floor, consistency: CONSISTENCY_SNAPSHOT } : { floor }
  }

  /** A recovery of placement can lower the cluster version, and so permit a downgrade. */
  private olderNode(): RingKvError {
    this.context.core.dispatcher.routes.clusterVersion = 0
    return new RingKvError('RETRY', 'a node has been downgraded')
  }

  private pointWithoutInterval(name: KeyName): Promise<FetchedRow> {
    return this.range(
      (time) => ({ get: { keyspace: name.keyspace, key: keyBytes(name.key), ...time } }),
      name,
      ({ get }) => fetchedRow(get ?? {}),
    )
  }

  /** Asks any node for a timestamp, unless another read chooses one first. */
  private begin(): Promise<void> {
    const { core, deadlineMs, signal } = this.context
    return (this.beginning ??= this.inTurn(async () => {
      const request = { begin: { floor: core.dispatcher.newestTimestamp } }
      const decode = ({ begin }: WireResponse): number => begin?.timestamp ?? 0
      this.at ||= await core.invoke({ kind: 'read', request }, deadlineMs, signal, decode)
    }))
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
