/**
 * The `resolve` command reports this shard's record of an operation id, for transaction recovery.
 * If there is no record, it fences the id: it writes an abort record, so that a delayed prepare is
 * rejected.
 */
import { token } from '../../base/ids.ts'
import { voteOf } from '../../txn/participant.ts'
import { fence, outcomeResponse, participantReply, STALE_EPOCH } from '../evaluation/replies.ts'
import type { EntryContext } from '../evaluation/entry-context.ts'
import { fenceIfReused } from '../evaluation/reused-sequences.ts'
import { rangeContains } from '../descriptor.ts'
import type { CommandOf } from '../messages/command.ts'
import type { CommandReply } from '../messages/request.ts'
import {
  readList,
  readOperationId,
  readParticipant,
  writeList,
  writeOperationId,
  writeParticipant,
} from '../rows/field-codecs.ts'
import type { CommandDefinition } from './definition.ts'

type Resolve = CommandOf<'resolve'>

export const resolve: CommandDefinition<Resolve> = {
  number: 5,
  recorded: false,
  encode(writer, command) {
    writeOperationId(writer, command.id)
    writeList(writer, command.participants, writeParticipant)
    writeList(writer, command.tokens, (to, each) => to.u32be(each))
  },
  decode: (reader) => ({
    kind: 'resolve',
    id: readOperationId(reader),
    participants: readList(reader, readParticipant),
    tokens: readList(reader, (from) => token(from.u32be())),
  }),
  visit: () => undefined,
  apply: applyResolve,
}

function applyResolve(context: EntryContext, command: Resolve): CommandReply {
  const { state, writeTimestamp } = context
  const { id, participants, tokens } = command
  for (const each of tokens) {
    if (!rangeContains(state.descriptor.range, each)) return STALE_EPOCH
  }
  fenceIfReused(context, id)
  const prepared = state.prepared.find(id)
  if (prepared !== undefined) return participantReply(voteOf(prepared, participants))
  const found = state.outcomes.find(id, writeTimestamp)
  if (found !== undefined) return participantReply(outcomeResponse(found))
  // The message is stored in the abort record and must not change (see txn/stored-messages.ts).
  return fence(context, id, 'RETRY', 'the transaction was not prepared here when it was resolved')
}
