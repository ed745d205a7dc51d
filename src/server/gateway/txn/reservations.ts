/**
 * The gateway's handlers for reservations. The gateway remembers where each session holds keys,
 * only to release them when the session ends. A reservation that it forgets ends with its lease.
 */
import { RingKvError } from '../../../base/errors.ts'
import { operationKey, timestamp, type OperationId, type Token } from '../../../base/ids.ts'
import { RESERVATION_LEASE_MS, RESERVATION_WAIT_MS } from '../../../base/reservation-limits.ts'
import type { Requester } from '../../../net/session/request-handler.ts'
import { decodeOperationId } from '../../../net/wire/operation-id-codec.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { encodeRow } from '../codec/read-codec.ts'
import { DEFAULT_KEYSPACE_NAME, bytesOf } from '../../../net/wire/request-context.ts'
import { decodeReservedKeys } from '../codec/reservation-codec.ts'
import { RESPONSE_BYTES_MAX } from '../../../net/wire/response-size.ts'
import type { ReadRow, ReservedKey } from '../../../shard/messages/request.ts'
import { rowBytes } from '../../common/calls/row-bytes.ts'
import type { GatewayContext } from '../shared/context.ts'
import { KeyAcquisition, keysByShard, type AcquisitionResult } from './key-acquisition.ts'
import { releaseKeys, sendToHolders, takesReservations } from './reservation-steps.ts'
import { participantsOf, qualifiedKey, tokensOf } from '../shared/shard-fragments.ts'

interface SessionReservation {
  readonly from: Requester
  readonly id: OperationId
  /** A token in each shard. */
  readonly tokens: readonly Token[]
  /** Monotonic time by which the lease has ended, in milliseconds. */
  untilMs: number
}

export class GatewayReservations {
  private readonly context: GatewayContext
  /** By the session's client id, and then by `operationKey`. */
  private readonly bySession = new Map<string, Map<string, SessionReservation>>()

  constructor(context: GatewayContext) {
    this.context = context
  }

  reserve(from: Requester, request: wire.Request, body: wire.ReserveRequest.$Properties): void {
    const { context } = this
    const id = this.idOf(from, body)
    if (id.expiry <= context.options.clock.peek()) {
      throw new RingKvError(
        'RETRY',
        'the operation id has expired; derive its expiry from cluster time',
      )
    }
    const named = decodeReservedKeys(context.cluster, body.keys)
    const floor = timestamp(body.floor ?? 0)
    context.checkReadTime(floor)
    const keys = this.permitted(from, body.keys!, named)
    const shards = keysByShard(
      context,
      keys.filter((key) => key !== undefined),
    )
    const tokens = shards.map((shard) => shard.tokens[0]!)
    const age = timestamp(body.age || context.options.clock.peek())
    const deadlineMs = context.deadlineOf(request)
    const isOrdered = body.holdsOthers !== true
    if (body.skippedCommit === true) context.options.meters.requests.retries++
    const known = this.remember(from, id, tokens, deadlineMs)
    new KeyAcquisition(context, { id, age, shards, isOrdered, floor, deadlineMs }, (result) => {
      if (known !== undefined) known.untilMs = this.nowMs + RESERVATION_LEASE_MS
      if (result.kind === 'failed' || !from.connected) releaseKeys(context, id, tokens)
      if (result.kind === 'failed') context.respondError(from, request.id, result.error)
      else from.respond(request.id, { reserve: responseOf(result, keys, age) })
    }).start()
  }

  renew(from: Requester, request: wire.Request, body: wire.ReservationRequest.$Properties): void {
    const { context } = this
    const id = this.idOf(from, body)
    const tokens = this.tokensOf(body)
    this.remember(from, id, tokens, this.nowMs + RESERVATION_WAIT_MS)
    sendToHolders(context, { kind: 'renew', id }, tokens, context.deadlineOf(request), (held) => {
      if (held instanceof RingKvError) context.respondError(from, request.id, held)
      else from.respond(request.id, { reservation: { held } })
    })
  }

  /** Responds without waiting for the shards, because a lost release only lets a lease run out. */
  release(from: Requester, request: wire.Request, body: wire.ReservationRequest.$Properties): void {
    const id = this.idOf(from, body)
    releaseKeys(this.context, id, this.tokensOf(body))
    this.bySession.get(from.client)?.delete(operationKey(id))
    from.respond(request.id, { reservation: { held: false } })
  }

  /** Releases the reservations of a session that has ended. */
  sessionClosed(client: string): void {
    const reservations = this.bySession.get(client)
    for (const [name, { from, id, tokens }] of reservations ?? []) {
      // The client may have a new session already.
      if (from.connected) continue
      reservations!.delete(name)
      releaseKeys(this.context, id, tokens)
    }
  }

  /** Call once per second. */
  forgetExpired(): void {
    const { nowMs } = this
    for (const [client, reservations] of this.bySession) {
      for (const [name, { untilMs }] of reservations) if (untilMs < nowMs) reservations.delete(name)
      if (reservations.size === 0) this.bySession.delete(client)
    }
  }

  private get nowMs(): number {
    return this.context.options.monotonic.monotonicMs()
  }

  private idOf(from: Requester, body: wire.ReservationRequest.$Properties): OperationId {
    if (!takesReservations(this.context)) {
      const message = 'reservations are disabled, because the setting reservationMaxMs is 0'
      throw new RingKvError('UNIMPLEMENTED', message)
    }
    return this.context.storedId(from, decodeOperationId(body.id, from.client))
  }

  private tokensOf({ keys }: wire.ReservationRequest.$Properties): Token[] {
    return tokensOf(this.context, decodeReservedKeys(this.context.cluster, keys))
  }

  /** Leaves out the optional keys that the caller may not write, and the rows it may not read. */
  private permitted(
    { identity }: Requester,
    named: readonly wire.ReserveKey.$Properties[],
    keys: readonly ReservedKey[],
  ): readonly (ReservedKey | undefined)[] {
    const { access } = this.context.options
    if (!access.isSecure) return keys
    const { permissions } = access.authorizerFor(identity)
    return keys.map((key, i) => {
      const keyspace = named[i]!.keyspace || DEFAULT_KEYSPACE_NAME
      const { range } = named[i]!
      if (range) {
        const [start, end] = [bytesOf(range.start), bytesOf(range.end)]
        return permissions.coversRange('write', keyspace, start, end) ? key : undefined
      }
      const bytes = bytesOf(named[i]!.key)
      if (!permissions.coversKey('write', keyspace, bytes)) return undefined
      return permissions.coversKey('read', keyspace, bytes) ? key : { ...key, withRow: false }
    })
  }

  /** @param startMs the latest time at which the lease begins */
  private remember(
    from: Requester,
    id: OperationId,
    added: readonly Token[],
    startMs: number,
  ): SessionReservation | undefined {
    if (from.client === '') return undefined
    const { shards } = this.context
    const reservations = this.bySession.get(from.client) ?? new Map<string, SessionReservation>()
    const name = operationKey(id)
    const all = [...(reservations.get(name)?.tokens ?? []), ...added]
    const tokens = participantsOf(shards, all).map(({ token }) => token)
    const reservation = { from, id, tokens, untilMs: startMs + RESERVATION_LEASE_MS }
    this.bySession.set(from.client, reservations.set(name, reservation))
    return reservation
  }
}

/** @param keys one per key of the request; undefined = it was left out */
function responseOf(
  result: Exclude<AcquisitionResult, { kind: 'failed' }>,
  keys: readonly (ReservedKey | undefined)[],
  age: number,
): wire.ReserveResponse.$Properties {
  if (result.kind === 'waiting') return { granted: false, age }
  let bytes = 0
  const fits = (row: ReadRow): boolean => (bytes += rowBytes(row)) <= RESPONSE_BYTES_MAX / 2
  const grants = keys.map((key): wire.ReservedKey.$Properties => {
    if (key === undefined) return { reserved: false }
    const row = key.withRow ? result.rows.get(qualifiedKey(key.keyspace, key.key)) : undefined
    if (row === undefined || !fits(row)) return { reserved: true }
    return { reserved: true, row: encodeRow(row), keyspaceId: key.keyspace }
  })
  return { granted: true, keys: grants, readAt: result.readAt, age, leaseMs: RESERVATION_LEASE_MS }
}
