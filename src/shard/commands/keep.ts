/**
 * The `keep` command exempts one operation id from its client's low-water mark until it expires.
 * A client that does not know an outcome can then advance its mark, and the id can still be
 * resolved. The command neither reads nor fences the operation, which may arrive later.
 */
import { DONE } from '../evaluation/replies.ts'
import type { CommandOf } from '../messages/command.ts'
import { readOperationId, writeOperationId } from '../rows/field-codecs.ts'
import type { CommandDefinition } from './definition.ts'

export const keep: CommandDefinition<CommandOf<'keep'>> = {
  number: 17,
  since: () => 11,
  recorded: false,
  encode: (writer, { id }) => writeOperationId(writer, id),
  decode: (reader) => ({ kind: 'keep', id: readOperationId(reader) }),
  visit: () => undefined,
  apply({ state, index, writeTimestamp }, { id }) {
    state.outcomes.keep(index, id, writeTimestamp)
    return DONE
  },
}
