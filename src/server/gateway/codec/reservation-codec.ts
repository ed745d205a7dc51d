/** Decodes the keys of the requests that reserve, renew and release. */
import { invalid, RingKvError } from '../../../base/errors.ts'
import { RESERVED_KEYS_MAX } from '../../../base/reservation-limits.ts'
import { tokenOf } from '../../../model/token.ts'
import type { ReservedKey } from '../../../shard/messages/request.ts'
import type { ReservationMode } from '../../../txn/reservations.ts'
import { wire } from '../../../net/wire/protobuf.ts'
import {
  boundOf,
  keyOf,
  keyspaceOf,
  type RequestContext,
} from '../../../net/wire/request-context.ts'

const MODES: Readonly<Record<number, ReservationMode>> = {
  [wire.ReserveKey.Mode.MODE_UPDATE]: 'update',
  [wire.ReserveKey.Mode.MODE_READ]: 'read',
  [wire.ReserveKey.Mode.MODE_WRITE]: 'write',
}

/**
 * Returns one item per key, in the same order.
 * @throws RingKvError INVALID_ARGUMENT, KEY_INVALID, KEYSPACE_UNKNOWN, TXN_TOO_LARGE
 */
export function decodeReservedKeys(
  context: RequestContext,
  keys: readonly wire.ReserveKey.$Properties[] | null | undefined,
): ReservedKey[] {
  if (!keys?.length) throw invalid('a reservation needs at least one key')
  if (keys.length > RESERVED_KEYS_MAX) {
    throw new RingKvError(
      'TXN_TOO_LARGE',
      `${keys.length} keys in one reservation, more than the limit of ${RESERVED_KEYS_MAX}`,
    )
  }
  return keys.map((named) => {
    const mode = MODES[named.mode ?? 0]!
    const { id: keyspace, partition } = keyspaceOf(context, named.keyspace)
    const key = keyOf(context, named.key)
    if (!named.range) return { keyspace, key, mode, withRow: mode !== 'write' }
    const [start, end] = [boundOf(context, named.range.start), boundOf(context, named.range.end)]
    const range = { keyspace, token: tokenOf(keyspace, key, partition), start, end }
    return { keyspace, key, mode, withRow: false, range }
  })
}
