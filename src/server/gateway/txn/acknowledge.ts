/** Handles the low-water marks that a client reports without a write, and their exceptions. */
import { invalid } from '../../../base/errors.ts'
import { SERIES_MAX } from '../../../base/operation-ids.ts'
import type { Requester } from '../../../net/session/request-handler.ts'
import { decodeOperationId } from '../../../net/wire/operation-id-codec.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { GatewayContext } from '../shared/context.ts'
import { locateOperation } from './transactions.ts'

/** Does not wait until the shards have the marks, because a lost one only lets outcomes expire. */
export function acknowledge(
  context: GatewayContext,
  from: Requester,
  request: wire.Request,
  body: wire.AcknowledgeRequest.$Properties,
): void {
  const named = body.marks ?? []
  if (named.length > SERIES_MAX)
    throw invalid(`${named.length} marks in one request, more than the limit of ${SERIES_MAX}`)
  const expiry = context.options.clock.peek()
  const marks = named.map(({ client, lowWater }) => {
    // A mark is bound to its user as an id is.
    const id = decodeOperationId({ client: client ?? null, sequence: 1, expiry }, from.client)
    return { client: context.storedId(from, id).client, lowWater: lowWater ?? 0 }
  })
  const { keep } = body
  const id = keep && context.storedId(from, decodeOperationId(keep.id, from.client))
  const tokens = id && locateOperation(context, id, keep).tokens
  context.router.written.acknowledge(marks)
  if (!id || !tokens) from.respond(request.id, { acknowledge: {} })
  else
    context.keep(id, tokens, context.deadlineOf(request), (kept) =>
      from.respond(request.id, { acknowledge: { kept } }),
    )
}
