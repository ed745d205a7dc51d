/**
 * Reserves keys on behalf of a transaction that the gateway is about to run. Whatever goes wrong
 * here, the transaction still runs, because only its commit can give it a final outcome.
 */
import { hasCode } from '../../../base/errors.ts'
import { timestamp, type KeyRef, type Token } from '../../../base/ids.ts'
import { RESERVED_KEYS_MAX } from '../../../base/reservation-limits.ts'
import type { ReservedKey } from '../../../shard/messages/request.ts'
import type { GatewayContext } from '../shared/context.ts'
import { returnError, ShardCaller } from '../shared/shard-caller.ts'
import { isSingleShard, qualifiedKey } from '../shared/shard-fragments.ts'
import { acquireKeys, keysByShard, waitLeftMs, type ShardKeys } from './key-acquisition.ts'
import type { TransactionCall } from './transaction-call.ts'

/** The share of its timeout for which a transaction may wait. The rest is for its commit. */
const WAIT_SHARE = 0.75
const NO_FLOOR = timestamp(0)

interface Reserved {
  /** A token of each shard that was asked. */
  readonly tokens: readonly Token[]
  /** Whether a commit turn had to be waited for. */
  readonly hasWaited: boolean
}

/** @param readsLater see `AcquisitionRequest` */
export async function reserveForCommit(
  call: TransactionCall,
  keys: readonly ReservedKey[],
  readsLater = false,
): Promise<Reserved> {
  const { context } = call
  const { id } = call.writeIdentity
  const shards = shardsOf(context, keys)
  const tokens = shards.map((shard) => shard.tokens[0]!)
  const age = call.age > 0 ? call.age : context.options.clock.peek()
  const deadlineMs = context.nowMs + call.remainingMs * WAIT_SHARE
  const waiting = new ShardCaller(context, deadlineMs, call.scope)
  const acquisition = { id, age, shards, isOrdered: true, floor: NO_FLOOR, readsLater }
  for (let hasWaited = false; ; hasWaited = true) {
    const grant = await acquireKeys(waiting, acquisition).catch(returnError)
    if (grant !== undefined) return { tokens, hasWaited: hasWaited || 'hasWaited' in grant }
    const isCurrent = shards.every((shard) => isSingleShard(context.shards, shard.tokens))
    // Without time to wait, a local leader responds at once, and repeating would never yield.
    if (!isCurrent || waitLeftMs(waiting) <= 0) return { tokens, hasWaited: true }
  }
}

/**
 * Takes commit turns, which end with the commit or the abort that each of their shards gets.
 *
 * A prepare cannot wait for a reservation, so a one-shot transaction first reserves those of the
 * keys that it writes, shared with other writers. An interactive one may hold later keys, and would
 * break the ring order. It reserves its keys when it is retried.
 */
export async function takeTurns(
  call: TransactionCall,
  turns: readonly ReservedKey[],
  writes: readonly KeyRef[],
): Promise<void> {
  const isOneShot = Boolean(call.client.request.transact)
  const names = new Set(writes.map(({ keyspace, key }) => qualifiedKey(keyspace, key)))
  const shared = turns
    .filter(({ keyspace, key }) => isOneShot && names.has(qualifiedKey(keyspace, key)))
    .map(({ keyspace, key }): ReservedKey => ({ keyspace, key, mode: 'write', withRow: false }))
  const { hasWaited } = await reserveForCommit(call, [...shared, ...turns])
  if (hasWaited) call.context.contended.mark(turns)
}

/**
 * Commit turns come after all other keys, so that their holders wait only for later turns. A
 * transaction that is too large to reserve may still be able to run.
 */
function shardsOf(context: GatewayContext, keys: readonly ReservedKey[]): readonly ShardKeys[] {
  try {
    const others = keys.filter(({ isCommitTurn }) => !isCommitTurn)
    const turns = keys.filter(({ isCommitTurn }) => isCommitTurn)
    return [others, turns].flatMap((each) => keysByShard(context, each.slice(0, RESERVED_KEYS_MAX)))
  } catch (error) {
    if (hasCode(error, 'TXN_TOO_LARGE')) return []
    throw error
  }
}
