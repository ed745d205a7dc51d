/**
 * The `forget` command marks cross-shard commits that every participant has applied, so that their
 * outcome records can be removed.
 */
import { DONE } from '../evaluation/replies.ts'
import type { CommandOf } from '../messages/command.ts'
import { readList, readOperationId, writeList, writeOperationId } from '../rows/field-codecs.ts'
import type { CommandDefinition } from './definition.ts'

export const forget: CommandDefinition<CommandOf<'forget'>> = {
  number: 6,
  recorded: false,
  encode(writer, { ids }) {
    writeList(writer, ids, writeOperationId)
  },
  decode: (reader) => ({ kind: 'forget', ids: readList(reader, readOperationId) }),
  visit: () => undefined,
  apply({ state, writeTimestamp }, { ids }) {
    for (const id of ids) state.outcomes.forget(id, writeTimestamp)
    return DONE
  },
}
