/** Reads the frames of a stream that a peer has dialed. */
import type { ServerDuplexStream } from '@grpc/grpc-js'
import { AssertionError } from '../../base/assert.ts'
import { messageOf } from '../../base/message-of.ts'
import type { NetLog } from '../grpc/net-log.ts'
import { boundsProblem } from '../wire/request-bounds.ts'

/**
 * Returns the result of `read`. If the frame exceeds the bounds of its type or `read` throws, this
 * logs the reason, fails the call and returns undefined.
 */
export function readFrame<Result>(
  call: ServerDuplexStream<Buffer, Buffer>,
  log: NetLog,
  type: 'ForwardFrame' | 'RaftFrame',
  bytes: Buffer,
  read: (bytes: Buffer) => Result,
): Result | undefined {
  try {
    const problem = boundsProblem(type, bytes)
    if (problem !== undefined) throw problem
    return read(bytes)
  } catch (error) {
    if (error instanceof AssertionError) throw error
    const reason = messageOf(error)
    log({ kind: 'malformed-frame', peer: call.getPeer(), reason })
    call.emit('error', new Error(reason))
    return undefined
  }
}
