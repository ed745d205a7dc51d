/**
 * The reads of one transaction attempt: its snapshot, its read set and its reservations. All
 * reads see one snapshot. A locking read that finds a newer version moves that snapshot forward,
 * but only after the earlier reads have been validated at the new timestamp.
 */
import { hasCode, RingKvError } from '../../../base/errors.ts'
import { keyBytes, keyOfBytes, type Key } from '../../../base/ids.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { WireRequest, WireResponse } from '../../dispatch/session.ts'
import { shownKeyspace } from '../../wire/keys.ts'
import type { ReadRoute, SendRead } from '../reads/query.ts'
import { decodeListPart, type ListPart } from '../writes/lists.ts'
import type { AttemptMode } from './attempt-mode.ts'
import { readKeyOf, type AddMatches, type ReadSet } from './read-set.ts'
import {
  canReserve,
  fetchedRow,
  type FetchedRow,
  type Grant,
  type Reservation,
  type TransactionContext,
} from './reservation.ts'
import type { FirstRead } from './retry-state.ts'
import type { Snapshot } from './snapshot.ts'
import { explicitUses, forUpdate, pointId, type KeyName, type KeyUse } from './wanted-keys.ts'

type ReadPage = (request: wire.ScanRequest.$Properties) => Promise<wire.ScanResponse.$Properties>

/** Locking reads that start together, and share one request. */
interface LockBatch {
  readonly names: KeyName[]
  readonly done: Promise<void>
}

export class TransactionReads {
  readonly readSet: ReadSet
  /** Created by the first request for a reservation. */
  reservation: Reservation | undefined
  readonly context: TransactionContext
  /** A grant replaces it. */
  snapshot: Snapshot
  readonly firstRead: FirstRead = { sentMs: 0, doneMs: 0 }
  private readonly mode: AttemptMode
  /** Settles after the locking reads so far. Later reads wait, because the snapshot may move. */
  private locking: Promise<unknown> | undefined
  /** A read has succeeded, so this attempt has passed admission control. */
  private hasRead = false
  /** Number of reads that have their snapshot, but are not in the read set yet. */
  private inFlight = 0
  /** The id of each keyspace name that was read so far. */
  private readonly keyspaceIds = new Map<string, number>()
  /** Rows that came with a reservation, as of the read timestamp. */
  private granted: Map<string, FetchedRow> | undefined
  private hasEnded = false
  private lockBatch: LockBatch | undefined
  private readonly locked: KeyName[] = []

  constructor(context: TransactionContext, mode: AttemptMode) {
    this.context = context
    this.mode = mode
    this.readSet = mode.readSet
    this.snapshot = mode.newSnapshot(this.read.bind(this), 0)
  }

  /** Reserves keys before the body runs. The grant sets the read timestamp. */
  async reserveFirst(uses: readonly KeyUse[]): Promise<void> {
    const grant = await this.acquire(uses, 0)
    if (grant !== undefined) this.moveTo(grant)
  }

  /** Reserves a key for a locking read. Its newest version is in the snapshot afterwards. */
  async lock(name: KeyName): Promise<void> {
    if (this.mode.newReservation === undefined) return
    this.locked.push(name)
    if (this.reservation?.isExclusive(name) === true) return
    this.lockBatch ??= this.startLockBatch()
    this.lockBatch.names.push(name)
    await this.lockBatch.done
  }

  /** The row is shared by all reads of the key, and must not reach the program. */
  point(name: KeyName): Promise<FetchedRow> {
    const id = pointId(name)
    return this.readSet.point(id, () => this.fetchPoint(name, id))
  }

  listRange(name: KeyName, range: wire.ListRangeRequest.$Properties): Promise<ListPart> {
    const decode = ({ listRange }: WireResponse): ListPart => {
      const isKnown = this.readSet.has(name)
      const keyspaceId = this.sameKeyspace(name.keyspace, listRange?.keyspaceId)
      if (!isKnown) this.addKey(name, listRange?.timestamp ?? 0, keyspaceId)
      return decodeListPart(listRange!)
    }
    return this.onSnapshot(() =>
      this.snapshot.range((time) => ({ listRange: { ...range, ...time } }), name, decode),
    )
  }

  /**
   * Runs a scan of the partition of `name`, and adds the range that it covered to the read set.
   * @param isFiltered rows may expire, except those that are passed to `addMatches`
   */
  scan<Result extends { readonly range: wire.ReadRange.$Properties }>(
    name: KeyName,
    isFiltered: boolean,
    run: (readPage: ReadPage) => Promise<Result>,
  ): Promise<Result & { readonly addMatches: AddMatches }> {
    const { keyspace } = name
    const decode = ({ scan }: WireResponse): wire.ScanResponse.$Properties => {
      this.sameKeyspace(keyspace, scan?.keyspaceId)
      return scan ?? {}
    }
    return this.onSnapshot(async () => {
      const result = await run((request) =>
        this.snapshot.range((time) => ({ scan: { ...request, keyspace, ...time } }), name, decode),
      )
      const addMatches = this.readSet.addRange({ ...result.range, keyspace }, isFiltered)
      return { ...result, addMatches }
    })
  }

  /** Reads a page or a count from the snapshot. It adds nothing to the read set. */
  page: SendRead = (requestAt, route, decode) =>
    this.onSnapshot(() =>
      this.snapshot.range(requestAt, route, (response) => {
        const keyspaceId = (response.scan ?? response.query ?? response.count)?.keyspaceId
        this.sameKeyspace(route.keyspace, keyspaceId)
        return decode(response)
      }),
    )

  /** The keys that this attempt has read or tried to lock, for the next attempt to reserve. */
  uses(): KeyUse[] {
    const read = (keyspace: string, key: Key): KeyUse => {
      return { keyspace, key, reads: true, writes: false, isExplicit: false }
    }
    return [
      ...this.locked.map((name) => ({ ...forUpdate(name), isExplicit: false })),
      ...this.readSet.keys.map(({ keyspace, key }) => read(keyspace!, keyOfBytes(key!))),
      ...this.readSet.ranges.flatMap(({ keyspace, rows }) =>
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
    this.reservation ??= this.mode.newReservation!()
    const floor = Math.max(atLeast, core.dispatcher.newestTimestamp)
    const grant = await this.reservation.acquire(uses, floor)
    if (grant !== undefined) this.hasRead = true
    return grant
  }

  private startLockBatch(): LockBatch {
    const names: KeyName[] = []
    const done = this.lockAfter(this.locking, names)
    // The error belongs to the locking reads. Other reads go on with the previous snapshot.
    this.locking = done.catch(() => undefined)
    return { names, done }
  }

  private async lockAfter(
    previous: Promise<unknown> | undefined,
    names: readonly KeyName[],
  ): Promise<void> {
    await previous
    if (this.inFlight > 0) await this.snapshot.chosen()
    this.lockBatch = undefined
    const { at } = this.snapshot
    // Granted rows have no interval, so the others must be valid at the read timestamp itself.
    const [grant] = await Promise.all([
      this.acquire(explicitUses(names), at),
      this.snapshot.finalize(),
    ])
    if (grant === undefined) return
    const { keys, ranges } = this.readSet
    if (keys.length + ranges.length + this.inFlight > 0) {
      const rows = await Promise.all(names.map((name) => this.grantedRow(grant, name)))
      if (rows.every(({ changedAt }) => changedAt <= at)) {
        this.keepUnchanged(grant)
        return
      }
      const { timestamp, keyspaceId } = rows[0]!
      await this.revalidate(readKeyOf(names[0]!, timestamp, grant.readAt, keyspaceId))
    }
    this.moveTo(grant)
  }

  private moveTo({ readAt, rows }: Grant): void {
    this.snapshot = this.mode.newSnapshot(this.read.bind(this), readAt)
    this.granted = rows
  }

  private async grantedRow({ rows, readAt }: Grant, name: KeyName): Promise<FetchedRow> {
    const row = rows.get(pointId(name)) ?? (await this.fetchRow(name, readAt))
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
    const commit = { reads: [newest, ...this.readSet.keys], ranges: [...this.readSet.ranges] }
    const name = { keyspace: newest.keyspace!, key: keyOfBytes(newest.key!) }
    await this.read({ commit }, name, () => undefined)
  }

  // ---- requests ---------------------------------------------------------------------------------

  private addKey(name: KeyName, timestamp: number, keyspaceId: number): void {
    this.readSet.addKey(name, timestamp, this.snapshot.at, keyspaceId)
  }

  /** Runs a read after the locking reads that precede it. The snapshot does not move meanwhile. */
  private async onSnapshot<Result>(read: () => Promise<Result>): Promise<Result> {
    if (this.locking !== undefined) await this.locking
    this.inFlight++
    try {
      return await read()
    } finally {
      this.inFlight--
    }
  }

  private fetchPoint(name: KeyName, id: string): Promise<FetchedRow> {
    return this.onSnapshot(async () => {
      const row = this.granted?.get(id) ?? (await this.snapshot.point(name))
      this.addKey(name, row.timestamp, this.sameKeyspace(name.keyspace, row.keyspaceId))
      return row
    })
  }

  private fetchRow(name: KeyName, at: number): Promise<FetchedRow> {
    const request = { get: { keyspace: name.keyspace, key: keyBytes(name.key), at } }
    return this.read(request, name, ({ get }) => fetchedRow(get ?? {}))
  }

  private async read<Result>(
    request: WireRequest,
    { keyspace, key }: ReadRoute,
    decode: (response: WireResponse) => Result,
  ): Promise<Result> {
    const { core, deadlineMs, signal } = this.context
    const invocation = {
      kind: 'read',
      request,
      keyspace,
      ...(key && { key }),
      completes: this.hasRead,
      onSent: () => (this.firstRead.sentMs ||= core.dispatcher.nowMs()),
    } as const
    try {
      const result = await core.invoke(invocation, deadlineMs, signal, decode)
      this.hasRead = true
      this.firstRead.doneMs ||= core.dispatcher.nowMs()
      return result
    } catch (error) {
      throw hasCode(error, 'SNAPSHOT_TOO_OLD') ? this.readSet.lostSnapshot(error) : error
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
      throw this.readSet.lostSnapshot(new RingKvError('KEYSPACE_UNKNOWN', message))
    }
    return found
  }
}
