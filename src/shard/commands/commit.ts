/**
 * The second phase of a transaction (docs/design/05-transactions.md "Commit"): what was prepared
 * becomes the newest versions, at the commit timestamp, and the locks go.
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
  // Also where nothing is left to do: another participant may have answered reads at `at`.
  if (at > state.clockFloor) state.clockFloor = at
  const held = state.prepared.find(id)
  if (held === undefined) return DONE
  assert(at >= held.stamp, () => `commit at ${at} of what was prepared at ${held.stamp}`)
  assert(
    held.leastExpiry === 0 || at < held.leastExpiry,
    () => `commit at ${at} of what was read alive only until ${held.leastExpiry}`,
  )
  for (const intent of held.intents) {
    const entry = state.heads.get(intent.keyspace, intent.key)
    assert(entry !== undefined, () => `head of ${keyText(intent.key)} was not fetched`)
    const before = entry.timestamp ?? 0
    assert(before < at, () => `commit at ${at} on a head of ${before}`)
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

/** A resolved conflict of what was prepared: its result is of the commit timestamp. */
function madeAt(conflict: MetConflict, at: Timestamp): MetConflict {
  const { merged } = conflict
  return merged === undefined ? conflict : { ...conflict, merged: { ...merged, timestamp: at } }
}
