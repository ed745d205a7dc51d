/** Reads the body of a request, within limits on its size, its memory and its pauses. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { RingKvError } from '../../../base/errors.ts'
import type { ApiOptions } from './options.ts'
import { badRequest, httpError } from './replies.ts'

/** A body of up to this many bytes takes no more memory than its connection does anyway. */
const UNRESERVED_BYTES = 16 << 10
/** The rest of the body will not be read to its end, so the connection cannot be used again. */
const CLOSE = { connection: 'close' }

export function hasBody({ headers }: IncomingMessage): boolean {
  return headers['transfer-encoding'] !== undefined || Number(headers['content-length']) > 0
}

/**
 * Is charged as the body arrives, at most twice the bytes received. A declared length costs its
 * sender nothing, so charging it would let a few slow uploads keep out all others.
 * @throws RingKvError VALUE_TOO_LARGE, OVERLOADED, INVALID_ARGUMENT
 */
export async function readBody(
  request: IncomingMessage,
  response: ServerResponse,
  bytesMax: number,
  { intake, scheduler, timeouts }: ApiOptions,
): Promise<Buffer> {
  const declared = Number(request.headers['content-length'] ?? 0)
  if (declared > bytesMax) throw tooLarge(bytesMax)
  const { requests, uploads } = intake.pools
  // A body that would not be admitted now is refused before the client sends it.
  if (declared > UNRESERVED_BYTES && requests.usedBytes > 0 && !requests.fits(declared))
    throw intake.limits.requests.refuse()
  // An HTTP/1.0 client would take an interim response for the final one.
  if (request.headers.expect !== undefined && request.httpVersion === '1.1')
    response.writeContinue()
  // One growing buffer, because a list of many tiny chunks would take far more than its bytes.
  let body: Buffer = Buffer.allocUnsafe(Math.min(declared, UNRESERVED_BYTES))
  let size = 0
  let detach = (): void => undefined
  const upload = { evict: detach }
  try {
    await new Promise<void>((resolve, reject) => {
      const message = `no part of the body has arrived for ${timeouts.bodySilenceMs / 1000} s`
      const awaitMore = () =>
        scheduler.after(timeouts.bodySilenceMs, () => reject(badRequest(408, message, CLOSE)))
      let silence = awaitMore()
      const refuse = (error: RingKvError): void => {
        detach()
        reject(error)
      }
      upload.evict = () => refuse(intake.limits.uploads.refuse())
      const received = (chunk: Buffer): void => {
        const needed = size + chunk.length
        if (needed > bytesMax) {
          refuse(tooLarge(bytesMax))
          return
        }
        if (needed > body.length) {
          const capacity = Math.min(declared || bytesMax, Math.max(needed, 2 * size))
          body = Buffer.concat([body.subarray(0, size)], capacity)
        }
        size += chunk.copy(body, size)
        if (size === declared) return
        silence.cancel()
        silence = awaitMore()
        if (body.length > UNRESERVED_BYTES) uploads.hold(upload, body.length, chunk.length)
      }
      const closed = (): void => reject(badRequest(400, 'the connection ended within the body'))
      detach = () => {
        silence.cancel()
        request.off('data', received).off('close', closed)
      }
      request.on('data', received).on('end', resolve).on('close', closed)
      if (request.destroyed) closed()
    })
    return body.subarray(0, size)
  } finally {
    detach()
    uploads.hold(upload, 0)
  }
}

function tooLarge(bytesMax: number): RingKvError {
  if (bytesMax === 0) return badRequest(400, 'this request takes no body', CLOSE)
  const message = `the body is larger than the limit of ${bytesMax} bytes`
  return httpError('VALUE_TOO_LARGE', message, { headers: CLOSE })
}
