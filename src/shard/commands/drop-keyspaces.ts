/**
 * The `drop-keyspaces` command removes all data that dropped keyspaces still have in this shard.
 */
import type { KeyspaceId } from '../../base/ids.ts'
import { DONE } from '../evaluation/replies.ts'
import type { CommandOf } from '../messages/command.ts'
import { readKeyspace } from '../rows/field-codecs.ts'
import { inKeyspaceRange } from '../state/dropped-keyspaces.ts'
import type { CommandDefinition } from './definition.ts'

export const dropKeyspaces: CommandDefinition<CommandOf<'drop-keyspaces'>> = {
  number: 9,
  recorded: false,
  encode(writer, { from, to }) {
    writer.varint(from).varint(to)
  },
  decode: (reader) => ({
    kind: 'drop-keyspaces',
    from: readKeyspace(reader),
    to: readKeyspace(reader),
  }),
  visit: () => undefined,
  apply({ state, evaluation }, command) {
    const isDropped = ({ keyspace }: { keyspace: KeyspaceId }) => inKeyspaceRange(command, keyspace)
    for (const { reads, ranges, intents } of state.prepared.all()) {
      // This transaction may already have been reported as committed, so let it finish first.
      // Leaders reject new transactions in the keyspace, so the wait ends.
      if (reads.some(isDropped) || ranges.some(isDropped) || intents.some(isDropped)) return DONE
    }
    state.dropKeyspaces(command)
    if (evaluation.collectsConflicts)
      state.conflicts.dropKeyspaces((keyspace) => inKeyspaceRange(command, keyspace))
    return DONE
  },
}
