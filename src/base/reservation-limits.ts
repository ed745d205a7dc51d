/** The fixed limits of reservations, shared by the SDK, the gateway and the shard leader. */

/** How long a reservation lasts without a renewal, in milliseconds. */
export const RESERVATION_LEASE_MS = 1000
/**
 * How long one request waits in a queue, in milliseconds. The client then has to ask again, so the
 * requests of a client that is gone leave the queues before they can each hold a key for a lease.
 * A request far back in a queue waits longer (txn/reservations.ts).
 */
export const RESERVATION_WAIT_MS = 400
/** A wait ends this many milliseconds before the deadline, because a leader notices at a tick. */
export const RESERVATION_MARGIN_MS = 75
/** Maximum number of keys in one request. */
export const RESERVED_KEYS_MAX = 1024
/**
 * A commit ignores the reservations of transactions that are younger by more than this many
 * microseconds. Otherwise a client that cannot reserve would starve.
 */
export const STARVATION_MICROS = 1_000_000
