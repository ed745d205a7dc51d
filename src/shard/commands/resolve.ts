/**
 * The `resolve` command reports this shard's record of an operation id, for transaction recovery.
 * If there is no record, it fences the id: it writes an abort record, so that a delayed prepare is
 * rejected.
 */
import { token } from '../../base/ids.ts'
import { voteOf } from '../../txn/participant.ts'
import {
  outcomeResponse,
  participantReply,
  STALE_EPOCH,
  writeAbortRecord,
} from '../evaluation/replies.ts'
import type { EntryContext } from '../evaluation/entry-context.ts'
import { lookUp } from '../evaluation/id-lookup.ts'
import { rangeContains } from '../descriptor.ts'
import type { CommandOf } from '../messages/command.ts'
import type { CommandReply } from '../messages/request.ts'
import {
  readList,
  readOperationId,
  writeList,
  writeOperationId,
  writeParticipant,
} from '../rows/field-codecs.ts'
import { readParticipants } from '../rows/participant-lists.ts'
import type { CommandDefinition } from './definition.ts'

type Resolve = CommandOf<'resolve'>

/** The message is stored in the abort record and must not change (see txn/stored-messages.ts). */
const NOT_PREPARED = 'the transaction was not prepared here when it was resolved'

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
    participants: readParticipants(reader),
    tokens: readList(reader, (from) => token(from.u32be())),
  }),
  visit: () => undefined,
  apply: applyResolve,
}

function applyResolve(context: EntryContext, command: Resolve): CommandReply {
  const { state } = context
  const { id, participants, tokens } = command
  for (const each of tokens) {
    if (!rangeContains(state.descriptor.range, each)) return STALE_EPOCH
  }
  const found = lookUp(context, id)
  switch (found.kind) {
    case 'decided':
      return participantReply(outcomeResponse(found.outcome))
    case 'gone':
      return participantReply({ kind: 'gone' })
    case 'prepared':
      return participantReply(voteOf(found.record, participants))
    case 'fenced':
    case 'new':
      return writeAbortRecord(context, id, 'RETRY', NOT_PREPARED)
  }
}
