/**
 * The reads of one transaction attempt: its read timestamp, its read set and its reservations. All
 * reads see one snapshot. A locking read that finds a newer version moves that snapshot forward,
 * but only after the earlier reads have been validated at the new timestamp.
 */
import { hasCode, RingKvError } from '../../../base/errors.ts'
import { keyBytes, keyOfBytes, type Key } from '../../../base/ids.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { WireRequest, WireResponse } from '../../dispatch/session.ts'
import { shownKeyspace } from '../../wire/keys.ts'
import { decodeListPart, type ListPart } from '../writes/lists.ts'
import {
  canReserve,
  fetchedRow,
  Reservation,
  type FetchedRow,
  type Grant,
  type TransactionContext,
} from './reservation.ts'
import { explicitUses, forUpdate, pointId, type KeyName, type KeyUse } from './wanted-keys.ts'

type ReadPage = (request: wire.ScanRequest.$Properties) => Promise<wire.ScanResponse.$Properties>

/** Locking reads that start together, and share one request. */
interface LockBatch {
  readonly names: KeyName[]
  readonly done: Promise<number | undefined>
}

export class TransactionReads {
  readonly keys: wire.ReadKey.$Properties[] = []
  readonly ranges: wire.ReadRange.$Properties[] = []
  /** Created by the first request for a reservation. */
  reservation: Reservation | undefined
  readonly context: TransactionContext
  /** The read timestamp. A locking read replaces the promise, so later reads wait for it. */
  private readAt: Promise<number> | undefined
  /** A read has succeeded, so this attempt has passed admission control. */
  private hasRead = false
  /** Number of reads that have their timestamp, but are not in the read set yet. */
  private inFlight = 0
  private readonly points = new Map<string, Promise<FetchedRow>>()
  /** The id of each keyspace name that was read so far. */
  private readonly keyspaceIds = new Map<string, number>()
  /** Rows that came with a reservation, as of the read timestamp. */
  private granted: Map<string, FetchedRow> | undefined
  private hasEnded = false
  private lockBatch: LockBatch | undefined
  private readonly locked: KeyName[] = []

  constructor(context: TransactionContext) {
    this.context = context
  }

  /** Reserves keys before the body runs. The grant sets the read timestamp. */
  async reserveFirst(uses: readonly KeyUse[]): Promise<void> {
    const grant = await this.acquire(uses, 0)
    if (grant === undefined) return
    this.readAt = Promise.resolve(grant.readAt)
    this.granted = grant.rows
  }

  /** Reserves a key for a locking read. Its newest version is in the snapshot afterwards. */
  async lock(name: KeyName): Promise<void> {
    this.locked.push(name)
    if (this.reservation?.isExclusive(name) === true) return
    this.lockBatch ??= this.startLockBatch()
    this.lockBatch.names.push(name)
    await this.lockBatch.done
  }

  /** The row is shared by all reads of the key, and must not reach the program. */
  point(name: KeyName): Promise<FetchedRow> {
    const id = pointId(name)
    if (this.context.isSnapshot) return this.fetchPoint(name, id)
    let read = this.points.get(id)
    if (read === undefined) this.points.set(id, (read = this.fetchPoint(name, id)))
    return read
  }

  async listRange(name: KeyName, range: wire.ListRangeRequest.$Properties): Promise<ListPart> {
    const at = await this.begin()
    return this.read({ listRange: { ...range, at } }, name, ({ listRange }) => {
      const bytes = keyBytes(name.key)
      const isKnown = this.keys.some(
        (read) => read.keyspace === name.keyspace && Buffer.compare(read.key!, bytes) === 0,
      )
      const keyspaceId = this.sameKeyspace(name.keyspace, listRange?.keyspaceId)
      if (!isKnown) this.addKey(readKeyOf(name, listRange?.timestamp ?? 0, at, keyspaceId))
      return decodeListPart(listRange!)
    })
  }

  /** Runs a scan of the partition of `name`, and adds the range that it covered to the read set. */
  async scan<Result extends { readonly range: wire.ReadRange.$Properties }>(
    name: KeyName,
    run: (readPage: ReadPage) => Promise<Result>,
  ): Promise<Result> {
    const { keyspace } = name
    let at: number | undefined
    try {
      const result = await run(async (request) => {
        if (at === undefined) {
          at = await this.begin()
          this.inFlight++
        }
        return this.read({ scan: { ...request, keyspace, at } }, name, ({ scan }) => {
          this.sameKeyspace(keyspace, scan?.keyspaceId)
          return scan ?? {}
        })
      })
      if (!this.context.isSnapshot) this.ranges.push({ ...result.range, keyspace })
      return result
    } finally {
      if (at !== undefined) this.inFlight--
    }
  }

  /** The read timestamp; 0 if nothing was read. */
  async timestamp(): Promise<number> {
    return this.hasRead ? this.begin() : 0
  }

  /** The keys that this attempt has read or tried to lock, for the next attempt to reserve. */
  uses(): KeyUse[] {
    const read = (keyspace: string, key: Key): KeyUse => {
      return { keyspace, key, reads: true, writes: false, isExplicit: false }
    }
    return [
      ...this.locked.map((name) => ({ ...forUpdate(name), isExplicit: false })),
      ...this.keys.map(({ keyspace, key }) => read(keyspace!, keyOfBytes(key!))),
      ...this.ranges.flatMap(({ keyspace, rows }) =>
        rows!.map(({ key }) => read(keyspace!, keyOfBytes(key!))),
      ),
    ]
  }

  /**
   * Releases what the commit has not. A locking read that the body did not await reserves nothing.
   */
  end(): void {
    this.hasEnded = true
    this.reservation?.end()
  }

  // ---- locking reads ----------------------------------------------------------------------------

  private async acquire(uses: readonly KeyUse[], atLeast: number): Promise<Grant | undefined> {
    const { core } = this.context
    if (this.hasEnded || !canReserve(core)) return undefined
    this.reservation ??= new Reservation(this.context)
    const floor = Math.max(atLeast, core.dispatcher.newestTimestamp)
    const grant = await this.reservation.acquire(uses, floor)
    if (grant !== undefined) this.hasRead = true
    return grant
  }

  private startLockBatch(): LockBatch {
    const names: KeyName[] = []
    const previous = this.readAt
    const done = this.lockAfter(previous, names)
    // The error belongs to the locking reads. Other reads go on with the previous snapshot.
    this.readAt = done.catch(() => undefined).then((at) => at ?? previous ?? this.fetchTimestamp())
    this.readAt.catch(() => undefined)
    return { names, done }
  }

  /** Returns the new read timestamp; undefined = it is unchanged. */
  private async lockAfter(
    previous: Promise<number> | undefined,
    names: readonly KeyName[],
  ): Promise<number | undefined> {
    let at: number | undefined
    try {
      at = await previous
    } finally {
      this.lockBatch = undefined
    }
    const grant = await this.acquire(explicitUses(names), at ?? 0)
    if (grant === undefined) return undefined
    if (at !== undefined && this.keys.length + this.ranges.length + this.inFlight > 0) {
      const rows = await Promise.all(names.map((name) => this.grantedRow(grant, name)))
      if (rows.every(({ changedAt }) => changedAt <= at)) {
        this.keepUnchanged(grant)
        return undefined
      }
      const { timestamp, keyspaceId } = rows[0]!
      await this.revalidate(readKeyOf(names[0]!, timestamp, grant.readAt, keyspaceId))
    }
    this.granted = grant.rows
    return grant.readAt
  }

  private async grantedRow({ rows, readAt }: Grant, name: KeyName): Promise<FetchedRow> {
    const row = rows.get(pointId(name)) ?? (await this.fetchRow(name, readAt, (found) => found))
    rows.set(pointId(name), row)
    return row
  }

  /** A key without a version may have had one at the read timestamp, so it is read again. */
  private keepUnchanged({ rows }: Grant): void {
    this.granted ??= new Map()
    for (const [id, row] of rows) if (row.timestamp !== 0) this.granted.set(id, row)
  }

  /**
   * Verifies that the read set is still current at the timestamp of `newest`.
   * @throws RingKvError RETRY if it is not
   */
  private async revalidate(newest: wire.ReadKey.$Properties): Promise<void> {
    if (this.inFlight > 0) {
      throw new RingKvError('RETRY', 'a locking read found a newer version during another read')
    }
    const commit = { reads: [newest, ...this.keys], ranges: [...this.ranges] }
    const name = { keyspace: newest.keyspace!, key: keyOfBytes(newest.key!) }
    await this.read({ commit }, name, () => undefined)
  }

  // ---- requests ---------------------------------------------------------------------------------

  private addKey(read: wire.ReadKey.$Properties): void {
    if (!this.context.isSnapshot) this.keys.push(read)
  }

  private begin(): Promise<number> {
    return (this.readAt ??= this.fetchTimestamp())
  }

  private fetchTimestamp(): Promise<number> {
    const { core, deadlineMs, signal } = this.context
    return core.invoke(
      { kind: 'read', request: { begin: { floor: core.dispatcher.newestTimestamp } } },
      deadlineMs,
      signal,
      (response) => response.begin?.timestamp ?? 0,
    )
  }

  private async fetchPoint(name: KeyName, id: string): Promise<FetchedRow> {
    const at = await this.begin()
    const record = (row: FetchedRow): FetchedRow => {
      const { timestamp, keyspaceId } = row
      this.addKey(readKeyOf(name, timestamp, at, this.sameKeyspace(name.keyspace, keyspaceId)))
      return row
    }
    const granted = this.granted?.get(id)
    return granted === undefined ? this.fetchRow(name, at, record) : record(granted)
  }

  private fetchRow<Result>(
    name: KeyName,
    at: number,
    accept: (row: FetchedRow) => Result,
  ): Promise<Result> {
    const request = { get: { keyspace: name.keyspace, key: keyBytes(name.key), at } }
    return this.read(request, name, ({ get }) => accept(fetchedRow(get ?? {})))
  }

  private async read<Result>(
    request: WireRequest,
    { keyspace, key }: KeyName,
    decode: (response: WireResponse) => Result,
  ): Promise<Result> {
    const { core, deadlineMs, signal } = this.context
    const invocation = { kind: 'read', request, keyspace, key, completes: this.hasRead } as const
    this.inFlight++
    try {
      const result = await core.invoke(invocation, deadlineMs, signal, decode)
      this.hasRead = true
      return result
    } catch (error) {
      if (!hasCode(error, 'SNAPSHOT_TOO_OLD') || this.context.isSnapshot) throw error
      // The key is readable at a later timestamp, so restart the transaction.
      const message = `the transaction ran longer than the history retention: ${error.message}`
      throw new RingKvError('RETRY', message)
    } finally {
      this.inFlight--
    }
  }

  /**
   * Verifies that all reads by one name hit the same keyspace, which could be dropped and recreated
   * in between.
   */
  private sameKeyspace(keyspace: string, id: number | null | undefined): number {
    const found = id ?? 0
    const known = this.keyspaceIds.get(keyspace)
    if (known === undefined) this.keyspaceIds.set(keyspace, found)
    else if (known !== found) {
      const name = shownKeyspace(keyspace)
      const message = `the keyspace "${name}" was dropped and recreated during the transaction`
      throw new RingKvError(this.context.isSnapshot ? 'KEYSPACE_UNKNOWN' : 'RETRY', message)
    }
    return found
  }
}

function readKeyOf(
  { keyspace, key }: KeyName,
  timestamp: number,
  readAt: number,
  keyspaceId: number,
): wire.ReadKey.$Properties {
  return { keyspace, key: keyBytes(key), timestamp, readAt, keyspaceId }
}
