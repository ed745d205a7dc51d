/**
 * The `collect` command advances a keyspace's MVCC GC point. Versions superseded at or below the
 * point become invisible to all readers; each replica deletes their rows later (state/garbage.ts).
 */
import { timestamp } from '../../base/ids.ts'
import { DONE } from '../evaluation/replies.ts'
import type { CommandOf } from '../messages/command.ts'
import { readKeyspace, readTimestamp } from '../rows/field-codecs.ts'
import type { CommandDefinition } from './definition.ts'

export const collect: CommandDefinition<CommandOf<'collect'>> = {
  number: 8,
  recorded: false,
  encode(writer, { keyspace, point }) {
    writer.varint(keyspace).varint(point)
  },
  decode: (reader) => ({
    kind: 'collect',
    keyspace: readKeyspace(reader),
    point: readTimestamp(reader),
  }),
  visit({ keyspace }, visitor) {
    visitor.keyspace(keyspace)
  },
  apply({ state, writeTimestamp }, command) {
    // Keep the GC point below every version that has yet to be written. That includes the intents
    // of prepared transactions, which commit at or above their prepare timestamp.
    let least = writeTimestamp
    for (const prepared of state.prepared.all())
      if (prepared.prepareTimestamp < least) least = prepared.prepareTimestamp
    const point = timestamp(Math.min(command.point, least - 1))
    if (!state.dropped.has(command.keyspace)) state.collect(command.keyspace, point)
    return DONE
  },
}
