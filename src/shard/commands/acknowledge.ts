/**
 * The `acknowledge` command raises low-water marks without a write, so that the outcomes of a
 * client's last writes need not stay until they expire.
 */
import { DONE } from '../evaluation/replies.ts'
import type { CommandOf } from '../messages/command.ts'
import { readList, writeList } from '../rows/field-codecs.ts'
import type { CommandDefinition } from './definition.ts'

export const acknowledge: CommandDefinition<CommandOf<'acknowledge'>> = {
  number: 16,
  since: () => 10,
  recorded: false,
  encode(writer, { marks }) {
    writeList(writer, marks, (to, { client, lowWater }) => to.latin1(client).varint(lowWater))
  },
  decode: (reader) => ({
    kind: 'acknowledge',
    marks: readList(reader, (from) => ({ client: from.latin1(), lowWater: from.varint() })),
  }),
  visit: () => undefined,
  apply({ state, writeTimestamp }, { marks }) {
    for (const { client, lowWater } of marks)
      state.outcomes.acknowledge(client, lowWater, writeTimestamp)
    return DONE
  },
}
