/**
 * The `collect-conflicts` command drops those records of some keys from the conflict log that have
 * ended by the keyspace's GC point (versions/record-end.ts).
 */
import { DONE } from '../evaluation/replies.ts'
import type { CommandOf } from '../messages/command.ts'
import { readKey, readKeyspace, readList, writeList } from '../rows/field-codecs.ts'
import type { CommandDefinition } from './definition.ts'

export const collectConflicts: CommandDefinition<CommandOf<'collect-conflicts'>> = {
  number: 18,
  since: () => 11,
  recorded: false,
  encode(writer, { keyspace, keys }) {
    writeList(writer.varint(keyspace), keys, (to, key) => to.latin1(key))
  },
  decode: (reader) => ({
    kind: 'collect-conflicts',
    keyspace: readKeyspace(reader),
    keys: readList(reader, readKey),
  }),
  visit({ keyspace, keys }, visitor) {
    visitor.keyspace(keyspace)
    for (const key of keys) visitor.inspect?.({ keyspace, key })
  },
  apply(context, { keyspace, keys }) {
    const { state, writeTimestamp } = context
    if (context.rules(keyspace) === undefined) return DONE
    for (const key of keys) {
      // A split leaves each shard with the records of the other's keys too.
      const entry = context.locate(keyspace, key)
      const isHere = entry !== 'elsewhere' && !('code' in entry)
      const head = isHere ? state.headAt(entry, writeTimestamp) : undefined
      state.conflicts.collect({ keyspace, key }, head, state.gcPoint(keyspace))
    }
    return DONE
  },
}
