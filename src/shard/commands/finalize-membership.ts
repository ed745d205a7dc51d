/**
 * The `settle` command finalizes a membership change, after which removed replicas can be destroyed
 * safely. The leader proposes it after applying the entry that left the previous membership. A
 * replica that has persisted this command has also persisted a commit index that covers that entry,
 * so it cannot act on an earlier membership, even after a restart. Once the command is committed,
 * this is true of a majority.
 */
import { isJointMembership, finalizedDescriptor } from '../descriptor.ts'
import { DONE } from '../evaluation/replies.ts'
import type { CommandOf } from '../messages/command.ts'
import type { CommandDefinition } from './definition.ts'

export const finalizeMembership: CommandDefinition<CommandOf<'settle'>> = {
  number: 12,
  recorded: false,
  encode: (writer, { config }) => void writer.varint(config),
  decode: (reader) => ({ kind: 'settle', config: reader.varint() }),
  visit: () => undefined,
  apply({ state }, { config }) {
    const { descriptor } = state
    if (descriptor.epoch.config !== config || isJointMembership(descriptor)) {
      return { kind: 'stale-epoch' }
    }
    if (!descriptor.settled) state.descriptor = finalizedDescriptor(descriptor)
    return DONE
  },
}
