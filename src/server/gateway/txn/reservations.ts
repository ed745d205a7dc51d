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
import { acquireKeys, keysByShard, type Grant } from './key-acquisition.ts'
import { releaseKeys, sendToHolders, takesReservations } from './reservation-steps.ts'
import { participantsOf, qualifiedKey, tokensOf } from '../shared/shard-fragments.ts'
import type { Call, Response } from '../shared/call.ts'
import { returnError } from '../shared/shard-caller.ts'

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

  async reserve(call: Call, body: wire.ReserveRequest.$Properties): Promise<Response> {
    const { context, from } = call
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
    const isOrdered = body.holdsOthers !== true
    if (body.skippedCommit === true) context.options.meters.requests.retries++
    const known = this.remember(from, id, tokens, call.deadlineMs)
    const grant = await acquireKeys(call, { id, age, shards, isOrdered, floor }).catch(returnError)
    if (known !== undefined) known.untilMs = context.nowMs + RESERVATION_LEASE_MS
    if (grant instanceof RingKvError || !from.connected) releaseKeys(call, id, tokens)
    if (grant instanceof RingKvError) throw grant
    return { reserve: grant ? responseOf(grant, keys, age) : { granted: false, age } }
  }

  async renew(call: Call, body: wire.ReservationRequest.$Properties): Promise<Response> {
    const id = this.idOf(call.from, body)
    const tokens = this.tokensOf(body)
    this.remember(call.from, id, tokens, this.context.nowMs + RESERVATION_WAIT_MS)
    return { reservation: { held: await sendToHolders(call, { kind: 'renew', id }, tokens) } }
  }

  release(call: Call, body: wire.ReservationRequest.$Properties): Promise<Response> {
    const id = this.idOf(call.from, body)
    releaseKeys(call, id, this.tokensOf(body))
    this.bySession.get(call.from.client)?.delete(operationKey(id))
    return Promise.resolve({ reservation: { held: false } })
  }

  /** Releases the reservations of a session that has ended. */
  sessionClosed(client: string): void {
    const reservations = this.bySession.get(client)
    for (const [name, { from, id, tokens }] of reservations ?? []) {
      // The client may have a new session already.
      if (from.connected) continue
      reservations!.delete(name)
      releaseKeys({ context: this.context, scope: undefined }, id, tokens)
    }
  }

  /** Call once per second. */
  forgetExpired(): void {
    const { nowMs } = this.context
    for (const [client, reservations] of this.bySession) {
      for (const [name, { untilMs }] of reservations) if (untilMs < nowMs) reservations.delete(name)
      if (reservations.size === 0) this.bySession.delete(client)
    }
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
  result: Grant,
  keys: readonly (ReservedKey | undefined)[],
  age: number,
): wire.ReserveResponse.$Properties {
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
