/** Wire encoding of the requests that gateways forward to shard leaders, and of their responses. */
import { errorCodeOfWire, ERROR_TABLE, type ErrorCode } from '../../base/errors.ts'
import { nodeId, shardId } from '../../base/ids.ts'
import type { wire } from '../wire/protobuf.ts'
import type { ForwardResponse, ForwardRequest } from './transport.ts'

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
    trace: request.trace ?? false,
    age: request.age ?? null,
    mapVersion: request.mapVersion ?? null,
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
    trace: request.trace ?? false,
    age: request.age || undefined,
    mapVersion: request.mapVersion || undefined,
  }
}

/** A command or read is never empty, and proto3 does not distinguish empty from absent. */
function presentBytes(bytes: Uint8Array | null | undefined): Uint8Array | undefined {
  return bytes === null || bytes === undefined || bytes.length === 0 ? undefined : bytes
}

export function encodeForwardResponse(
  id: number,
  response: ForwardResponse,
): wire.ForwardReply.$Properties {
  const reply = encodeOutcome(id, response)
  const { times } = response
  if (times === undefined) return reply
  return { ...reply, replicaMs: times.totalMs, stageMs: [...times.stageMs] }
}

function encodeOutcome(id: number, response: ForwardResponse): wire.ForwardReply.$Properties {
  switch (response.kind) {
    case 'reply':
      return { id, reply: response.reply, leaderTerm: response.leaderTerm }
    case 'read-reply':
      return { id, readReply: response.reply, leaderTerm: response.leaderTerm }
    case 'error':
      return {
        id,
        error: {
          code: response.code,
          name: errorCodeOfWire(response.code),
          message: response.message,
          retryAfterMs: Math.ceil(response.retryAfterMs),
        },
        leader: response.leader,
        leaderTerm: response.leaderTerm,
        maybeLogged: response.maybeLogged,
      }
  }
}

export function decodeForwardResponse(reply: wire.ForwardReply.$Properties): ForwardResponse {
  const response = decodeOutcome(reply)
  const { replicaMs, stageMs } = reply
  if (!stageMs?.length) return response
  return { ...response, times: { totalMs: replicaMs ?? 0, stageMs } }
}

function decodeOutcome(reply: wire.ForwardReply.$Properties): ForwardResponse {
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
    // A response of an unknown kind does not reveal whether the command took effect.
    code: error?.code ?? ERROR_TABLE.INTERNAL.wire,
    message: error?.message ?? 'the node sent a response that this version does not understand',
    retryAfterMs: error?.retryAfterMs ?? 0,
    leader: nodeId(reply.leader ?? 0),
    leaderTerm,
    maybeLogged: (reply.maybeLogged ?? false) || error === null || error === undefined,
  }
}

/** An error response generated locally, because the peer could not respond. */
export function localRejection(
  code: ErrorCode,
  message: string,
  maybeLogged: boolean,
): ForwardResponse {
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
