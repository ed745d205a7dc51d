/**
 * The `fence-names` command records that keyspaces have lost their names (state/name-fences.ts).
 * Replicas check the fences when they accept a request, so apply never reads them.
 */
import { DONE } from '../evaluation/replies.ts'
import type { CommandOf } from '../messages/command.ts'
import { readKeyspace, readList, writeList } from '../rows/field-codecs.ts'
import { withFences } from '../state/name-fences.ts'
import type { CommandDefinition } from './definition.ts'

export const fenceNames: CommandDefinition<CommandOf<'fence-names'>> = {
  number: 15,
  since: () => 6,
  recorded: false,
  encode(writer, { mapVersion, keyspaces }) {
    writeList(writer.varint(mapVersion), keyspaces, (to, keyspace) => to.varint(keyspace))
  },
  decode: (reader) => ({
    kind: 'fence-names',
    mapVersion: reader.varint(),
    keyspaces: readList(reader, readKeyspace),
  }),
  visit: () => undefined,
  apply({ state }, { keyspaces, mapVersion }) {
    state.nameFences = withFences(state.nameFences, keyspaces, mapVersion)
    return DONE
  },
}
