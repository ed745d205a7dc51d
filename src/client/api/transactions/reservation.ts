/**
 * The reservations of one transaction attempt: waits for them, renews their lease while the body
 * runs, and releases those that the commit does not end. They belong to the operation id that the
 * attempt commits with.
 */
import type { Timer } from '../../../base/clock.ts'
import { rejectionError, RingKvError } from '../../../base/errors.ts'
import { describeValue } from '../../../base/describe-value.ts'
import { keyOfBytes, keyText } from '../../../base/ids.ts'
import {
  RESERVATION_LEASE_MS,
  RESERVATION_WAIT_MS,
  RESERVED_KEYS_MAX,
} from '../../../base/reservation-limits.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { Header } from '../../dispatch/call.ts'
import type { WireResponse } from '../../dispatch/session.ts'
import { decodeRow, type Entry } from '../../wire/entries.ts'
import type { OperationKey } from '../../wire/errors.ts'
import type { ClientCore } from '../client-core.ts'
import {
  encodeKeyUse,
  encodeTarget,
  pointId,
  useId,
  type KeyName,
  type KeyUse,
} from './wanted-keys.ts'

/** Once it finds reservations disabled, the client does without for this many milliseconds. */
const DISABLED_MS = 10_000
/** A transaction with less time left, in milliseconds, stops waiting. */
const WAIT_MS_MIN = 150
/** Renewals per lease, so that one may be late. */
const RENEWALS_PER_LEASE = 3

/** What all attempts of a transaction share. */
export interface TransactionContext {
  readonly core: ClientCore
  /** The start of the first attempt. Older transactions go first. */
  readonly age: number
  readonly deadlineMs: number
  readonly signal: AbortSignal | undefined
  /** The caller gets the commit timestamp, which must therefore be recent. */
  readonly returnsTimestamp: boolean
}

/** A key's version as a read or a grant returns it. */
export interface FetchedRow {
  /** 0 = the key has no version. */
  readonly timestamp: number
  /** When the version was written, or when it expired. */
  readonly changedAt: number
  readonly entry: Entry | undefined
  /** Also of a version without a value; empty if the key has none. */
  readonly context: Uint8Array
  readonly keyspaceId: number
}

export interface Grant {
  readonly readAt: number
  /** By `pointId`. Large rows are missing. */
  readonly rows: Map<string, FetchedRow>
}

export function fetchedRow({ row, keyspaceId }: wire.GetResponse.$Properties): FetchedRow {
  const entry = decodeRow(row)
  const timestamp = row?.timestamp ?? 0
  const changedAt = entry === undefined ? Math.max(timestamp, row?.expiry ?? 0) : timestamp
  const context = entry?.context ?? new Uint8Array(row?.context ?? [])
  return { timestamp, changedAt, entry, context, keyspaceId: keyspaceId ?? 0 }
}

export function canReserve(core: ClientCore): boolean {
  return core.dispatcher.nowMs() >= core.noReservationsUntilMs
}

export class Reservation {
  /** It has waited until the deadline was near, so another attempt is pointless. */
  hasGivenUp = false
  /** A renewal has found that it had ended. */
  wasLost = false
  private readonly context: TransactionContext
  private readonly takeSkippedCommit: () => boolean
  private readonly header: Header
  /** By `useId`: the keys that were asked for, and those that were granted. */
  private readonly requested = new Map<string, KeyUse>()
  private readonly held = new Map<string, KeyUse>()
  private renewal: Timer | undefined
  private leaseMs = RESERVATION_LEASE_MS
  /** Monotonic time of the first grant, in milliseconds. */
  private grantedMs = Infinity
  private hasCommit = false
  private hasEnded = false

  /** @param takeSkippedCommit see `RetryState` */
  constructor(context: TransactionContext, takeSkippedCommit: () => boolean) {
    this.context = context
    this.takeSkippedCommit = takeSkippedCommit
    this.header = context.core.newHeader(context.deadlineMs)
  }

  /** Whether other writers have had to wait for longer than a lease. */
  get hasLastedLong(): boolean {
    return this.context.core.dispatcher.nowMs() - this.grantedMs > this.leaseMs
  }

  isExclusive(name: KeyName): boolean {
    const use = this.held.get(pointId(name))
    return use !== undefined && use.reads && use.writes
  }

  /**
   * Waits for the keys. Returns undefined if the cluster takes no reservations.
   * @throws RingKvError RETRY if the attempt must start over, or has waited until its deadline
   */
  async acquire(uses: readonly KeyUse[], floor: number): Promise<Grant | undefined> {
    try {
      return await this.waitForGrant(uses, floor)
    } finally {
      // Not earlier, because thousands of transactions may wait.
      if (this.renewal === undefined && !this.hasEnded) this.scheduleRenewal()
    }
  }

  private async waitForGrant(uses: readonly KeyUse[], floor: number): Promise<Grant | undefined> {
    const { core, age, deadlineMs } = this.context
    const keys = uses.map(encodeKeyUse)
    const reserve = { id: this.header.id, keys, age, floor, holdsOthers: this.held.size > 0 }
    let askedMs = core.dispatcher.nowMs()
    for (let hasWaited = false; canReserve(core) && !this.hasEnded; hasWaited = true) {
      const nowMs = core.dispatcher.nowMs()
      // A request that was far back in its queue has waited as long as its node's margin allows.
      const neededMs = nowMs - askedMs > 2 * RESERVATION_WAIT_MS ? RESERVATION_WAIT_MS : WAIT_MS_MIN
      if (hasWaited && deadlineMs - nowMs < neededMs) throw this.giveUp(uses)
      askedMs = nowMs
      for (const use of uses) this.requested.set(useId(use), use)
      try {
        const grant = await this.request(reserve, uses, hasWaited)
        if (grant !== undefined) return grant
      } catch (error) {
        if (!(error instanceof RingKvError)) throw error
        // Thousands may be shed at once, and such a request has reserved nothing.
        const wasShed = error.code === 'OVERLOADED' && !hasWaited
        if (error.retry === 'no' || wasShed) this.forgetRequests(uses)
        if (error.code !== 'UNIMPLEMENTED') {
          throw hasWaited && error.code === 'DEADLINE' ? this.giveUp(uses) : error
        }
        // The setting `reservationMaxMs` is 0.
        core.noReservationsUntilMs = core.dispatcher.nowMs() + DISABLED_MS
      }
    }
    return undefined
  }

  /** Hands the operation id over to the commit; undefined if the deadline has ended it. */
  headerForCommit(): Header | undefined {
    this.hasCommit = true
    return this.hasEnded ? undefined : this.header
  }

  /** Records that the commit has ended the reservations of its keys, and in their partitions. */
  committed(keys: readonly OperationKey[]): void {
    const ids = new Set(
      keys.map(({ keyspace, key }) => pointId({ keyspace, key: keyOfBytes(key) })),
    )
    for (const [id, use] of this.requested) if (ids.has(pointId(use))) this.requested.delete(id)
  }

  end(): void {
    const { core } = this.context
    if (this.hasEnded) return
    this.hasEnded = true
    this.renewal?.cancel()
    if (this.requested.size > 0) this.send('release', this.requested)
    if (!this.hasCommit) core.dispatcher.ids.acknowledge(this.header.id)
  }

  private giveUp(uses: readonly KeyUse[]): RingKvError {
    const others = uses.length === 1 ? '' : ` or one of ${uses.length - 1} other keys`
    const key = describeValue(keyText(uses[0]!.key))
    this.hasGivenUp = true
    return rejectionError('RETRY', `other transactions have kept key "${key}"${others} reserved`)
  }

  /** A release that names a rejected key would be rejected too. */
  private forgetRequests(uses: readonly KeyUse[]): void {
    for (const id of uses.map(useId)) if (!this.held.has(id)) this.requested.delete(id)
  }

  private request(
    reserve: wire.ReserveRequest.$Properties,
    uses: readonly KeyUse[],
    hasWaited: boolean,
  ): Promise<Grant | undefined> {
    const { core, deadlineMs, signal } = this.context
    const skippedCommit = this.takeSkippedCommit()
    const request = { reserve: skippedCommit ? { ...reserve, skippedCommit } : reserve }
    const { keyspace, key } = uses[0]!
    const completes = hasWaited || this.held.size > 0
    const invocation = { kind: 'read', request, keyspace, key, completes } as const
    return core.invoke(invocation, deadlineMs, signal, (response) =>
      response.reserve?.granted === true ? this.accept(response.reserve, uses) : undefined,
    )
  }

  private accept(response: wire.ReserveResponse.$Properties, uses: readonly KeyUse[]): Grant {
    const rows = new Map<string, FetchedRow>()
    response.keys?.forEach((granted, i) => {
      const id = useId(uses[i]!)
      if (granted.reserved === true) this.held.set(id, uses[i]!)
      if (granted.row) rows.set(id, fetchedRow(granted))
    })
    this.leaseMs = response.leaseMs!
    this.grantedMs = Math.min(this.grantedMs, this.context.core.dispatcher.nowMs())
    return { readAt: response.readAt ?? 0, rows }
  }

  /** Also ends the reservation of a body that never returns, whose id would stay open. */
  private scheduleRenewal(): void {
    const { core, deadlineMs } = this.context
    const { dispatcher } = core
    this.renewal = dispatcher.scheduler.after(this.leaseMs / RENEWALS_PER_LEASE, () => {
      if (dispatcher.isClosed || dispatcher.nowMs() >= deadlineMs) this.end()
      else {
        if (this.held.size > 0) this.send('renew', this.held)
        this.scheduleRenewal()
      }
    })
  }

  /** A failure only lets the lease run out. */
  private send(kind: 'renew' | 'release', names: ReadonlyMap<string, KeyUse>): void {
    const { core } = this.context
    const named = [...names.values()].slice(0, RESERVED_KEYS_MAX)
    const keys = named.map(encodeTarget)
    const { keyspace, key } = named[0]!
    const request = { [kind]: { id: this.header.id, keys } }
    const deadlineMs = core.dispatcher.nowMs() + RESERVATION_LEASE_MS
    const invocation = { kind: 'read', request, keyspace, key, completes: true } as const
    const accept = ({ reservation }: WireResponse): void => {
      if (!this.hasCommit && !this.hasEnded && reservation?.held !== true) this.wasLost = true
    }
    core.invoke(invocation, deadlineMs, undefined, accept).catch(() => undefined)
  }
}
