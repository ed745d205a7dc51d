/**
 * Deduplicates a write whose keyspace name has passed to another keyspace. Before the write runs,
 * each shard that an earlier attempt could have reached either reports that attempt or fences it.
 * The shards that the write goes to now are left out: they deduplicate it themselves.
 */
import { RingKvError } from '../../../base/errors.ts'
import type { Key, OperationId, Timestamp, Token } from '../../../base/ids.ts'
import type { ReadRow } from '../../../shard/messages/request.ts'
import type { ParticipantResponse } from '../../../txn/types.ts'
import type { GatewayContext } from './context.ts'
import type { KeyLocation } from './former-keyspaces.ts'
import type { ResultOf } from '../../common/routing/replies.ts'
import { participantsOf } from './shard-fragments.ts'

interface Retry {
  readonly id: OperationId
  /** The tokens of the write's keys in the keyspaces that have the names now. */
  readonly tokens: readonly Token[]
  readonly former: readonly KeyLocation[]
  readonly deadlineMs: number
}

/** The commit of an earlier attempt, an error if that is unknown, or undefined if there is none. */
type EarlierAttempt = Extract<ParticipantResponse, { kind: 'committed' }> | RingKvError | undefined

export function findEarlierAttempt(
  { shards, router }: GatewayContext,
  { id, tokens, former, deadlineMs }: Retry,
  done: (attempt: EarlierAttempt) => void,
): void {
  const own = new Set(tokens.map((token) => shards.slotOf(token)))
  const elsewhere = former
    .map(({ token }) => token)
    .filter((token) => !own.has(shards.slotOf(token)))
  const participants = participantsOf(shards, elsewhere)
  let pending = participants.length
  let found: EarlierAttempt
  if (pending === 0) done(undefined)
  for (const { token } of participants) {
    const command = { kind: 'resolve', id, participants: [], tokens: [token] } as const
    const onReply = (reply: ResultOf<'resolve'>): void => {
      const response = reply instanceof RingKvError ? undefined : reply.response
      if (response?.kind === 'committed') found = response
      else if (response?.kind !== 'rejected') found ??= inconclusive(response)
      if (--pending === 0) done(found)
    }
    router.propose(token, command, deadlineMs, onReply, { resent: true })
  }
}

function inconclusive(response: ParticipantResponse | undefined): RingKvError {
  const isForgotten = response?.kind === 'gone' || response?.kind === 'no-vote'
  return new RingKvError(
    isForgotten ? 'OUTCOME_EXPIRED' : 'OUTCOME_UNKNOWN',
    'the keyspace was replaced, and an earlier attempt may have taken effect in the previous one',
  )
}

/** A write of one key that took effect at `at`, in one of the `locations`. */
export interface RecordedWrite {
  readonly key: Key
  readonly locations: readonly KeyLocation[]
  readonly at: Timestamp
  readonly deadlineMs: number
}

type WrittenVersion = (KeyLocation & { readonly row: ReadRow }) | RingKvError | undefined

/**
 * Finds the version that a write created, since its outcome record names no keyspace. The result is
 * undefined if it created none, and an error if a keyspace that may have it cannot be read.
 */
export function findWrittenVersion(
  { router }: GatewayContext,
  { key, locations, at, deadlineMs }: RecordedWrite,
  done: (version: WrittenVersion) => void,
): void {
  let pending = locations.length
  let found: WrittenVersion
  if (pending === 0) done(undefined)
  for (const { keyspace, token } of locations) {
    const read = { kind: 'get', keyspace, keys: [key], at } as const
    router.read(token, read, deadlineMs, (reply) => {
      if (reply instanceof RingKvError) found ??= reply
      else if (reply.rows[0]?.timestamp === at) found = { keyspace, token, row: reply.rows[0] }
      if (--pending === 0) done(found)
    })
  }
}
