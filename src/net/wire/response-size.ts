/**
 * The response size limit, and what is sent instead of a larger response. Paged results stay far
 * below the limit. Other oversized read responses fail with an error that states the limit. A write
 * that took effect is never reported as failed: its response is sent without the large values, and
 * with a flag that says so.
 */
import { RingKvError } from '../../base/errors.ts'
import { encodeError } from './error-codec.ts'
import type { wire } from './protobuf.ts'

/** Maximum bytes of one response, to a client or between nodes. */
export const RESPONSE_BYTES_MAX = 16 << 20

/** `size` is absent if it is not known. */
export function responseTooLarge(size?: number): RingKvError {
  const has = size === undefined ? 'has' : `has ${size} bytes,`
  return new RingKvError(
    'ANSWER_TOO_LARGE',
    `the response ${has} more than the limit of ${RESPONSE_BYTES_MAX} bytes: request less at once`,
  )
}

/** The response to send instead of `response`, which is too large at `size` bytes. */
export function shrinkResponse(
  response: wire.Response.$Properties,
  size: number,
): wire.Response.$Properties {
  const { transact, batchPut, error } = response
  if (transact?.results?.some(({ written }) => written != null) === true) {
    return { transact: { ...transact, results: [], resultsTooLarge: true } }
  }
  if (batchPut != null) {
    const results = (batchPut.results ?? []).map((result) =>
      result.written == null
        ? { error: { ...result.error, conflicts: [] } }
        : {
            written: {
              ...result.written,
              value: null,
              // The context of a merge is of use only with its value.
              ...(result.written.value == null ? undefined : { context: null }),
              valueTooLarge: result.written.value != null,
            },
          },
    )
    return { batchPut: { results } }
  }
  if (error != null) return { error: { ...error, conflicts: [], documentConflicts: [] } }
  return { error: encodeError(responseTooLarge(size)) }
}
