/** The operation id and author of a write, by which its retries are recognized. */
import { assert } from '../../../base/assert.ts'
import { RingKvError } from '../../../base/errors.ts'
import type { KeyRef, OperationId, Token } from '../../../base/ids.ts'
import { tokenOf } from '../../../model/token.ts'
import { decodeHeader } from '../../../net/wire/operation-id-codec.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { actorOf } from '../../../net/wire/request-context.ts'
import type { Call } from './call.ts'
import type { KeyLocation } from './former-keyspaces.ts'
import { requestHashOf, type RequestContent } from './request-hash.ts'
import { returnError, ShardCaller } from './shard-caller.ts'
import { participantsOf } from './shard-fragments.ts'

const NO_LOCATIONS: readonly KeyLocation[] = []

/** The fields common to all requests that write. */
export interface WriteBody {
  readonly header?: wire.WriteHeader.$Properties | null
  readonly actor?: string | null
}

/**
 * Identifies one write request for deduplication. `lowWater` is the sequence number below which the
 * client has seen every outcome, so that shards can discard those outcomes.
 */
export interface WriteIdentity {
  readonly id: OperationId
  readonly lowWater: number
  readonly resent: boolean
  readonly author: string
  /** See request-hash.ts. */
  readonly requestHash: number
  /** The version of the cluster map by which the request's names were translated. */
  readonly mapVersion: number
  /** Set if the gateway minted the id; the response must then include it. */
  readonly minted: OperationId | undefined
  /**
   * The keys in keyspaces that have lost their names, but that an earlier attempt may have used.
   */
  readonly former: readonly KeyLocation[]
}

/**
 * Mints an id if the request has none.
 * @param keys every key that the request uses, and a key of each range's partition
 * @throws RingKvError INVALID_ARGUMENT, CLOCK_AHEAD, NO_QUORUM, KEYSPACE_UNKNOWN
 */
export function identify(
  call: Call,
  { header, actor }: WriteBody,
  keys: readonly KeyRef[],
  content: RequestContent,
): WriteIdentity {
  const { context, from } = call
  const expected = header?.keyspaceId ?? 0
  if (expected !== 0 && keys.some(({ keyspace }) => keyspace !== expected)) {
    const message = `the keyspace was replaced: its name does not belong to keyspace ${expected}`
    throw new RingKvError('KEYSPACE_UNKNOWN', message)
  }
  const { id: given, lowWater, resent } = decodeHeader(header, from.client)
  const author = actor ? actorOf(actor) : from.actor
  const requestHash = requestHashOf(context.cluster.view, content)
  const mapVersion = context.cluster.view.version
  if (given === undefined) return { ...mint(call, keys), author, requestHash, mapVersion }
  // A gRPC library may repeat a unary call without marking it.
  const mayBeRetry = resent || from.client === ''
  const former = mayBeRetry ? context.formerLocations(given, keys) : NO_LOCATIONS
  const id = context.storedId(from, given)
  return { id, lowWater, resent, author, requestHash, mapVersion, minted: undefined, former }
}

function mint(call: Call, keys: readonly KeyRef[]) {
  const { context, from } = call
  assert(from.client === '', 'a write on a session has no operation id')
  // A keyspace may be dropped before the outcome turns out to be unknown.
  const { keyspaces } = context.cluster.shardSettings
  const sent = call.mint((done) => {
    const tokens = keys.flatMap(({ keyspace, key }) => {
      const rules = keyspaces.get(keyspace)
      return rules === undefined ? [] : tokenOf(keyspace, key, rules.partition)
    })
    void keepOutcome(new ShardCaller(context, context.deadlineOf({})), id, tokens).then(done)
  })
  const minted = context.ids.operationId(sent)
  const id = context.storedId(from, minted)
  return { id, lowWater: context.ids.lowWater(sent), resent: false, minted, former: NO_LOCATIONS }
}

/** Asks the shards of the tokens to keep the id's outcome. Returns whether all of them do. */
export async function keepOutcome(
  caller: ShardCaller,
  id: OperationId,
  tokens: readonly Token[],
): Promise<boolean> {
  const shards = participantsOf(caller.context.shards, tokens)
  const replies = await Promise.all(
    shards.map(({ token }) => caller.propose(token, { kind: 'keep', id }).catch(returnError)),
  )
  if (shards.length === 0 || replies.some((reply) => reply instanceof RingKvError)) return false
  // After a split, the retry of a command has reached only one half.
  const hasSplit = participantsOf(caller.context.shards, tokens).length > shards.length
  return hasSplit ? keepOutcome(caller, id, tokens) : true
}
