/** The handlers for the outcomes of earlier operations: a client resolves or acknowledges them. */
import { invalid } from '../../../base/errors.ts'
import type { OperationId } from '../../../base/ids.ts'
import { SERIES_MAX } from '../../../base/operation-ids.ts'
import { decodeOperationId } from '../../../net/wire/operation-id-codec.ts'
import { wire } from '../../../net/wire/protobuf.ts'
import { DEFAULT_KEYSPACE_NAME, type KeyspaceRef } from '../../../net/wire/request-context.ts'
import { withPopped } from '../../../net/wire/response-size.ts'
import { encodeValue } from '../../../net/wire/value-codec.ts'
import { decodePop } from '../codec/list-codec.ts'
import { decodeResolveKeys } from '../codec/transaction-codec.ts'
import { recallPop } from '../lists/recall-pop.ts'
import type { Call, Response } from '../shared/call.ts'
import type { GatewayContext } from '../shared/context.ts'
import { locationsIn } from '../shared/former-keyspaces.ts'
import { checkOtherSenders } from '../shared/other-senders.ts'
import { participantsOf } from '../shared/shard-fragments.ts'
import { keepOutcome } from '../shared/write-identity.ts'
import { unknownOutcome } from './transaction-results.ts'

/**
 * Reports whether an operation took effect. A conditional write whose condition was false did
 * not, although the transaction around it has committed.
 */
export async function resolve(
  call: Call,
  body: wire.ResolveRequest.$Properties,
): Promise<Response> {
  const { context, from } = call
  const { version } = context.cluster.view
  const sent = decodeOperationId(body.id, from.client)
  const id = context.storedId(from, sent, body.user)
  const { tokens, pop, locations } = locateOperation(context, id, body)
  call.operation = id
  const participants = participantsOf(context.shards, tokens)
  const outcome = await context.options.transactions.recover(id, participants, call)
  if (outcome.kind === 'unknown') throw unknownOutcome()
  const { Outcome: codes } = wire.ResolveResponse
  // The operation may have gone to a keyspace that this node did not know by the name.
  if (outcome.kind !== 'committed' && context.cluster.haveNamesChanged(version))
    return resolve(call, body)
  if (outcome.kind === 'aborted' && !body.user)
    await checkOtherSenders(call, { sent, own: id, tokens })
  if (outcome.kind !== 'committed' || outcome.wroteNothing === true) {
    const code = outcome.kind === 'expired' ? codes.OUTCOME_EXPIRED : codes.OUTCOME_ABORTED
    return { resolve: { outcome: code } }
  }
  const { at, succeeded } = outcome
  const committed = { outcome: codes.OUTCOME_COMMITTED, timestamp: at, succeeded }
  if (!pop) return { resolve: committed }
  const taken = await recallPop(call, { pop, locations, at })
  return withPopped({ resolve: { ...committed, popped: encodeValue(taken).list! } })
}

/**
 * Takes the low-water marks that a client reports without a write, and their exception. It does not
 * wait until the shards have the marks, because a lost one only lets outcomes expire.
 */
export async function acknowledge(
  call: Call,
  body: wire.AcknowledgeRequest.$Properties,
): Promise<Response> {
  const { context, from } = call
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
  return { acknowledge: id && tokens ? { kept: await keepOutcome(call, id, tokens) } : {} }
}

/**
 * Locates the keys of a `Resolve` in every keyspace that the operation may have reached, even if no
 * keyspace has the name now. `locations` are those of the pop's key.
 */
function locateOperation(
  { cluster, formerKeyspaces }: GatewayContext,
  id: OperationId,
  body: wire.ResolveRequest.$Properties,
) {
  const holdersOf = (given: string | null | undefined): KeyspaceRef[] => {
    const name = given || DEFAULT_KEYSPACE_NAME
    const current = cluster.keyspace(name)
    return [...(current ? [current] : []), ...formerKeyspaces.named(name, id)]
  }
  const decoding = {
    keyspace: (name: string) => holdersOf(name)[0],
    wasDropped: (name: string) => cluster.wasDropped(name),
    limits: cluster.limits,
    view: cluster.view,
  }
  const keys = decodeResolveKeys(decoding, body)
  const pop = body.pop && decodePop(decoding, body.pop)
  if (pop && !keys.some(({ keyspace, key }) => keyspace === pop.keyspace && key === pop.key))
    throw invalid('the keys of a resolve must include the key of its pop')
  const tokens = keys
    .flatMap(({ key }, i) => locationsIn(holdersOf(body.keys![i]!.keyspace), key))
    .map(({ token }) => token)
  return { tokens, pop, locations: pop ? locationsIn(holdersOf(body.pop!.keyspace), pop.key) : [] }
}
