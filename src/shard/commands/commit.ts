/**
 * The `commit` command is the second phase of two-phase commit. It turns the transaction's write
 * intents into the newest versions, at the commit timestamp, and releases its locks.
 */
import { assert } from '../../base/assert.ts'
import { keyText, type Timestamp } from '../../base/ids.ts'
import type { MetConflict, WriteResult } from '../../txn/types.ts'
import { restamp } from '../../versions/evaluate.ts'
import type { WriteOutcome } from '../../versions/version.ts'
import { APPLIED_ONCE, DONE } from '../evaluation/answers.ts'
import type { EntryContext } from '../evaluation/entry-context.ts'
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

function applyCommit(context: EntryContext, command: Commit): CommandReply {
  const { state, index, stamp } = context
  const { id, at } = command
  // Advance this even if nothing is prepared here: another participant may already have served
  // reads at `at`.
  if (at > state.clockFloor) state.clockFloor = at
  const held = state.prepared.find(id)
  if (held === undefined) return DONE
  assert(
    at >= held.stamp,
    () => `commit timestamp ${at} is below the prepare timestamp ${held.stamp}`,
  )
  assert(
    held.leastExpiry === 0 || at < held.leastExpiry,
    () =>
      `commit timestamp ${at} is not below ${held.leastExpiry}, when a value that was read expires`,
  )
  for (const intent of held.intents) {
    const entry = state.heads.get(intent.keyspace, intent.key)
    assert(entry !== undefined, () => `head of ${keyText(intent.key)} was not fetched`)
    const before = entry.timestamp ?? 0
    assert(before < at, () => `commit timestamp ${at} is not above the head's timestamp ${before}`)
    state.writeHead(entry, restamp(intent.version, at, intent.storeDot, state.incarnation))
  }
  for (const conflict of held.conflicts) context.noteConflict(madeAt(conflict, at))
  const { participants, succeeded, results } = held
  const outcomes = outcomesOf(results)
  context.release(held)
  const outcome = { kind: 'committed', at, succeeded, participants, outcomes } as const
  state.outcomes.record(index, held.id, 0, outcome, stamp)
  return DONE
}

function outcomesOf(results: readonly WriteResult[]): readonly WriteOutcome[] {
  if (results.length === 1 && results[0]!.outcome === 'APPLIED') return APPLIED_ONCE
  return results.map(({ outcome }) => outcome)
}

/** Moves the merged version of a conflict that was resolved at prepare to the commit timestamp. */
function madeAt(conflict: MetConflict, at: Timestamp): MetConflict {
  const { merged } = conflict
  return merged === undefined ? conflict : { ...conflict, merged: { ...merged, timestamp: at } }
}
