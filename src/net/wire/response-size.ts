/**
 * The response size limit, and what is sent instead of a larger response. Paged results stay far
 * below the limit, unless one value exceeds it. An oversized response to a read is replaced by an
 * error that states the limit. A write that took effect is never reported as failed: its response
 * is sent without the large values, and with a flag that says so.
 *
 * The elements that a pop took are no longer in their list, so they cannot be left out. A response
 * with them has a limit of its own, which the largest possible list meets.
 */
import { describeValue } from '../../base/describe-value.ts'
import { RingKvError } from '../../base/errors.ts'
import { keyOfBytes, keyText, type Key } from '../../base/ids.ts'
import { VALUE_BYTES_MAX } from '../../base/size-limits.ts'
import { encodeError } from './error-codec.ts'
import { encodeMessage, wire } from './protobuf.ts'

/** Maximum bytes of one response to a client. */
export const RESPONSE_BYTES_MAX = 16 << 20
/** The same with popped elements. On the wire, an element takes up to twice its stored size. */
export const POPPED_BYTES_MAX = 2 * VALUE_BYTES_MAX + (1 << 20)

export interface LimitedResponse extends wire.Response.$Properties {
  /** Replaces `RESPONSE_BYTES_MAX`. It is not sent. */
  readonly bytesMax?: number
}

/** Marks a response that has the elements of a pop. */
export function withPopped(response: wire.Response.$Properties): LimitedResponse {
  return { ...response, bytesMax: POPPED_BYTES_MAX }
}

export function bytesMaxOf(response: LimitedResponse): number {
  return response.bytesMax ?? RESPONSE_BYTES_MAX
}

/**
 * @param size absent if it is not known
 * @param key a key whose value is too large by itself
 */
export function responseTooLarge(size?: number, key?: Key): RingKvError {
  const has = size === undefined ? 'has' : `has ${size} bytes,`
  const advice =
    key === undefined
      ? 'request less at once'
      : `the value of key "${describeValue(keyText(key))}" does not fit in any response; ` +
        'read a list in ranges, or make the value smaller'
  return new RingKvError(
    'ANSWER_TOO_LARGE',
    `the response ${has} more than the limit of ${RESPONSE_BYTES_MAX} bytes: ${advice}`,
  )
}

/** The response to send instead of `response`, which is too large at `size` bytes. */
export function shrinkResponse(
  response: wire.Response.$Properties,
  size: number,
): wire.Response.$Properties {
  const { written, transact, batchPut, error } = response
  if (written != null) return { written: withoutValue(written) }
  if (transact?.results?.some(({ written }) => written != null) === true) {
    return { transact: { ...transact, results: [], resultsTooLarge: true } }
  }
  if (batchPut != null) {
    const results = (batchPut.results ?? []).map((result) =>
      result.written == null
        ? { error: { ...result.error, conflicts: [] } }
        : { written: withoutValue(result.written) },
    )
    return { batchPut: { results } }
  }
  if (error != null) return { error: { ...error, conflicts: [], documentConflicts: [] } }
  const key = rowsOf(response).find(isOversized)?.key
  return { error: encodeError(responseTooLarge(size, key ? keyOfBytes(key) : undefined)) }
}

function withoutValue(written: wire.WriteResponse.$Properties): wire.WriteResponse.$Properties {
  return { ...written, value: null, valueContext: null, valueTooLarge: written.value != null }
}

function rowsOf(response: wire.Response.$Properties): readonly wire.Row.$Properties[] {
  const { get, batchGet, scan, query, history, watch, transact } = response
  if (get?.row) return [get.row]
  if (transact) return (transact.results ?? []).flatMap(({ row }) => row ?? [])
  return (batchGet ?? scan ?? query ?? history)?.rows ?? watch?.events ?? []
}

function isOversized(row: wire.Row.$Properties): boolean {
  return encodeMessage(wire.Row, row).length > RESPONSE_BYTES_MAX
}
