/**
 * The `abort` command ends a transaction that will not commit. It removes the prepare record,
 * releases its locks and writes an abort record, so that a delayed copy of the prepare is rejected.
 */
import type { ByteReader, ByteWriter } from '../../base/bytes.ts'
import { ABORT_CODES } from '../../txn/abort-codes.ts'
import { voteOf } from '../../txn/participant.ts'
import type { AbortRecord } from '../../txn/recovery-actions.ts'
import { outcomeResponse, participantReply, writeAbortRecord } from '../evaluation/replies.ts'
import type { EntryContext } from '../evaluation/entry-context.ts'
import { lookUp } from '../evaluation/id-lookup.ts'
import type { CommandOf } from '../messages/command.ts'
import type { CommandReply } from '../messages/request.ts'
import {
  readMember,
  readOperationId,
  writeList,
  writeOperationId,
  writeParticipant,
} from '../rows/field-codecs.ts'
import { readParticipants } from '../rows/participant-lists.ts'
import type { CommandDefinition } from './definition.ts'

type Abort = CommandOf<'abort'>

export const abort: CommandDefinition<Abort> = {
  number: 4,
  recorded: false,
  encode(writer, command) {
    writeOperationId(writer, command.id)
    writeList(writer, command.participants, writeParticipant)
    writeAbortReason(writer, command.abortRecord)
  },
  decode: (reader) => ({
    kind: 'abort',
    id: readOperationId(reader),
    participants: readParticipants(reader),
    abortRecord: readAbortReason(reader),
  }),
  visit: () => undefined,
  apply: applyAbort,
}

export function writeAbortReason(writer: ByteWriter, { code, message }: AbortRecord): void {
  writer.u8(ABORT_CODES.indexOf(code)).utf8(message)
}

export function readAbortReason(reader: ByteReader): AbortRecord {
  return { code: readMember(reader, ABORT_CODES, 'refusal'), message: reader.utf8() }
}

function applyAbort(context: EntryContext, command: Abort): CommandReply {
  const { id, participants } = command
  const { code, message } = command.abortRecord
  const found = lookUp(context, id)
  switch (found.kind) {
    case 'decided':
      return participantReply(outcomeResponse(found.outcome))
    case 'gone':
      return participantReply({ kind: 'gone' })
    case 'prepared': {
      const { record: prepared } = found
      const vote = voteOf(prepared, participants)
      if (vote.kind === 'other-list') return participantReply(vote)
      // The abort is that of an earlier use of the id, whose fences do not outlast this one.
      if (prepared.requestHash !== undefined && prepared.id.expiry > id.expiry)
        return participantReply({ kind: 'gone' })
      context.release(prepared)
      return writeAbortRecord(context, id, code, message)
    }
    case 'fenced':
    case 'new':
      return writeAbortRecord(context, id, code, message)
  }
}
