/**
 * What work costs the event loop, in estimated microseconds. The scheduler counts these instead of
 * measuring time, so that it is deterministic.
 */

/** Decoding a small request, passing it to its shard, and encoding its response. */
export const REQUEST_COST = 32
/** An operation, key or rule of a request. */
export const ELEMENT_COST = 0.5
/** A row that the engine has returned. */
export const ROW_COST = 5
/** A row of the scan cache, with its head. */
export const CACHED_ROW_COST = 3
/** Copying a byte into or out of a message. */
export const BYTE_COST = 1 / 2048
/** Parsing or printing a byte of JSON. */
export const JSON_BYTE_COST = 8 * BYTE_COST
