/** Forwarded requests and their answers, between gateways and shard leaders, on the wire. */
import { errorCodeOfWire, ERROR_TABLE, type ErrorCode } from '../../base/errors.ts'
import { nodeId, shardId } from '../../base/ids.ts'
import type { wire } from '../wire/protobuf.ts'
import type { ForwardAnswer, ForwardRequest } from './transport.ts'

/** The largest `timeout_ms` that the wire can carry. */
const TIMEOUT_MS_MAX = 2 ** 32 - 1

/** @param timeoutMs the time that is left when the request is sent */
export function encodeForwardRequest(
  id: number,
  request: ForwardRequest,
  timeoutMs = request.timeoutMs,
): wire.ForwardRequest.$Properties {
  return {
    id,
    shard: request.shard,
    rangeEpoch: request.rangeEpoch,
    timeoutMs: Math.min(TIMEOUT_MS_MAX, Math.max(1, Math.ceil(timeoutMs))),
    command: request.command ?? null,
    read: request.read ?? null,
    log: request.log,
    relay: request.relay,
  }
}

/** The bytes are views into the frame. */
export function decodeForwardRequest(request: wire.ForwardRequest.$Properties): ForwardRequest {
  return {
    shard: shardId(request.shard ?? 0),
    rangeEpoch: request.rangeEpoch ?? 0,
    timeoutMs: request.timeoutMs ?? 0,
    command: presentBytes(request.command),
    read: presentBytes(request.read),
    log: request.log ?? false,
    relay: request.relay ?? false,
  }
}

/** Neither a command nor a read is ever empty, and proto3 does not tell empty from absent. */
function presentBytes(bytes: Uint8Array | null | undefined): Uint8Array | undefined {
  return bytes === null || bytes === undefined || bytes.length === 0 ? undefined : bytes
}

export function encodeForwardAnswer(
  id: number,
  answer: ForwardAnswer,
): wire.ForwardReply.$Properties {
  switch (answer.kind) {
    case 'reply':
      return { id, reply: answer.reply, leaderTerm: answer.leaderTerm }
    case 'read-reply':
      return { id, readReply: answer.reply, leaderTerm: answer.leaderTerm }
    case 'error':
      return {
        id,
        error: {
          code: answer.code,
          name: errorCodeOfWire(answer.code),
          message: answer.message,
          retryAfterMs: Math.ceil(answer.retryAfterMs),
        },
        leader: answer.leader,
        leaderTerm: answer.leaderTerm,
        maybeLogged: answer.maybeLogged,
      }
  }
}

export function decodeForwardAnswer(reply: wire.ForwardReply.$Properties): ForwardAnswer {
  const leaderTerm = reply.leaderTerm ?? 0
  if (reply.reply !== null && reply.reply !== undefined) {
    return { kind: 'reply', reply: reply.reply, leaderTerm }
  }
  if (reply.readReply !== null && reply.readReply !== undefined) {
    return { kind: 'read-reply', reply: reply.readReply, leaderTerm }
  }
  const { error } = reply
  return {
    kind: 'error',
    // An answer of a kind that this version does not know. It does not say whether anything
    // happened.
    code: error?.code ?? ERROR_TABLE.INTERNAL.wire,
    message: error?.message ?? 'the node answered with something that this version does not know',
    retryAfterMs: error?.retryAfterMs ?? 0,
    leader: nodeId(reply.leader ?? 0),
    leaderTerm,
    maybeLogged: (reply.maybeLogged ?? false) || error === null || error === undefined,
  }
}

/** An answer that this node makes in place of the peer, which could not answer. */
export function localRefusal(
  code: ErrorCode,
  message: string,
  maybeLogged: boolean,
): ForwardAnswer {
  return {
    kind: 'error',
    code: ERROR_TABLE[code].wire,
    message,
    retryAfterMs: 0,
    leader: nodeId(0),
    leaderTerm: 0,
    maybeLogged,
  }
}
