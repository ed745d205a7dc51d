/**
 * The `commit` command is the second phase of two-phase commit. It turns the transaction's write
 * intents into the newest versions, at the commit timestamp, and releases its locks.
 */
import { assert } from '../../base/assert.ts'
import { keyText, type Timestamp } from '../../base/ids.ts'
import { withFacts, type DetectedConflict, type WriteResult } from '../../txn/types.ts'
import type { WriteOutcome } from '../../versions/version.ts'
import { committedVersion } from '../state/committed-version.ts'
import { APPLIED_ONCE, DONE } from '../evaluation/replies.ts'
import type { EntryContext } from '../evaluation/entry-context.ts'
import type { Steps } from '../evaluation/apply-limits.ts'
import { writeHeads } from '../evaluation/write-heads.ts'
import type { CommandOf } from '../messages/command.ts'
import type { CommandReply } from '../messages/request.ts'
import { readOperationId, readTimestamp, writeOperationId } from '../rows/field-codecs.ts'
import type { CommandDefinition } from './definition.ts'

type Commit = CommandOf<'commit'>

export const commit: CommandDefinition<Commit> = {
  number: 3,
  recorded: false,
  encode(writer, command) {
    writeOperationId(writer, command.id)
    writer.varint(command.at)
  },
  decode: (reader) => ({
    kind: 'commit',
    id: readOperationId(reader),
    at: readTimestamp(reader),
  }),
  visit(command, visitor) {
    visitor.prepared(command.id)
  },
  apply: applyCommit,
}

function* applyCommit(context: EntryContext, command: Commit): Steps<CommandReply> {
  const { state, index, writeTimestamp, evaluation } = context
  const { id, at } = command
  // Advance this even if nothing is prepared here: another participant may already have served
  // reads at `at`.
  if (at > state.maxCommitTimestamp) state.maxCommitTimestamp = at
  const prepared = state.prepared.find(id)
  if (prepared === undefined) return DONE
  // A client has reused the id after its outcome expired here, and the commit is that of the
  // earlier transaction, which another participant still remembers. Recovery decides the new one.
  if (prepared.requestHash !== undefined && at < prepared.prepareTimestamp) return DONE
  assert(
    at >= prepared.prepareTimestamp,
    () => `commit timestamp ${at} is below the prepare timestamp ${prepared.prepareTimestamp}`,
  )
  assert(
    prepared.leastExpiry === 0 || at < prepared.leastExpiry,
    () =>
      `commit timestamp ${at} is not below ${prepared.leastExpiry}, when a value that was read expires`,
  )
  const writes = prepared.intents.map((intent) => {
    const entry = state.heads.get(intent.keyspace, intent.key)
    assert(entry !== undefined, () => `head of ${keyText(intent.key)} was not fetched`)
    const before = entry.timestamp ?? 0
    assert(before < at, () => `commit timestamp ${at} is not above the head's timestamp ${before}`)
    const version = committedVersion(intent, at, state.incarnation)
    // The value that a creation replaces stays in history until the GC point reaches the commit.
    const isCreation = evaluation.datesCreations && version.recreatedAt === intent.version.timestamp
    return { entry, version: isCreation ? { ...version, recreatedAt: at } : version }
  })
  yield* writeHeads(context, writes)
  for (const conflict of prepared.conflicts)
    context.recordConflict(withCommitTimestamp(conflict, at))
  const { participants, succeeded, results } = prepared
  const outcomes = outcomesOf(results)
  context.release(prepared)
  const outcome = { kind: 'committed', at, succeeded, participants, outcomes } as const
  state.outcomes.record(index, prepared.id, 0, withFacts(outcome, prepared), writeTimestamp)
  return DONE
}

export function outcomesOf(results: readonly WriteResult[]): readonly WriteOutcome[] {
  if (results.length === 1 && results[0]!.outcome === 'APPLIED') return APPLIED_ONCE
  return results.map(({ outcome }) => outcome)
}

/** Moves the merged version of a conflict that was resolved at prepare to the commit timestamp. */
function withCommitTimestamp(conflict: DetectedConflict, at: Timestamp): DetectedConflict {
  const { merged } = conflict
  return merged === undefined ? conflict : { ...conflict, merged: { ...merged, timestamp: at } }
}
