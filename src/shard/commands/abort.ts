/**
 * The `abort` command ends a transaction that will not commit. It removes the prepare record,
 * releases its locks and writes an abort record, so that a delayed copy of the prepare is rejected.
 */
import { ABORT_CODES } from '../../txn/abort-codes.ts'
import { voteOf } from '../../txn/participant.ts'
import { fence, outcomeAnswer, participantReply, refuseForGood } from '../evaluation/answers.ts'
import type { EntryContext } from '../evaluation/entry-context.ts'
import type { CommandOf } from '../messages/command.ts'
import type { CommandReply } from '../messages/request.ts'
import {
  readList,
  readMember,
  readOperationId,
  readParticipant,
  writeList,
  writeOperationId,
  writeParticipant,
} from '../rows/field-codecs.ts'
import type { CommandDefinition } from './definition.ts'

type Abort = CommandOf<'abort'>

export const abort: CommandDefinition<Abort> = {
  number: 4,
  recorded: false,
  encode(writer, command) {
    writeOperationId(writer, command.id)
    writeList(writer, command.participants, writeParticipant)
    writer.u8(ABORT_CODES.indexOf(command.refusal.code)).utf8(command.refusal.message)
  },
  decode: (reader) => ({
    kind: 'abort',
    id: readOperationId(reader),
    participants: readList(reader, readParticipant),
    refusal: { code: readMember(reader, ABORT_CODES, 'refusal'), message: reader.utf8() },
  }),
  visit: () => undefined,
  apply: applyAbort,
}

function applyAbort(context: EntryContext, command: Abort): CommandReply {
  const { id, participants } = command
  const held = context.state.prepared.find(id)
  if (held !== undefined) {
    const vote = voteOf(held, participants)
    if (vote.kind === 'other-list') return participantReply(vote)
    context.release(held)
    return refuseForGood(context, id, command.refusal.code, command.refusal.message)
  }
  const found = context.state.outcomes.find(id, context.stamp)
  if (found !== undefined) return participantReply(outcomeAnswer(found))
  return fence(context, id, command.refusal.code, command.refusal.message)
}
