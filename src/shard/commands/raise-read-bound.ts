/**
 * A no-op command (kind `raise-read-bound`). Every entry's header carries a read-timestamp bound,
 * so the leader of an idle shard proposes this command when it must raise the bound to serve a read
 * at a timestamp.
 */
import { DONE } from '../evaluation/replies.ts'
import type { CommandOf } from '../messages/command.ts'
import type { CommandDefinition } from './definition.ts'

export const raiseReadBound: CommandDefinition<CommandOf<'raise-read-bound'>> = {
  number: 7,
  recorded: false,
  encode: () => undefined,
  decode: () => ({ kind: 'raise-read-bound' }),
  visit: () => undefined,
  apply: () => DONE,
}
