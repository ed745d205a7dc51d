/**
 * Conflicts as kvctl tells them: the explanation of src/versions, with what to do next as commands
 * to type.
 */
import type { Hints } from '../../base/hints.ts'
import { describeConflict, type Conflict } from '../../client/wire/conflicts.ts'
import { keyspaceFlag } from './hints.ts'
import { nameOfKey } from './key-names.ts'

/** Longest context, in bytes, that is shown as part of a command to copy. */
const CONTEXT_SHOWN_MAX = 512

/** Several lines. `at`: the conflict's name in the log, if it is not the time of `mine`. */
export function explainConflict(
  conflict: Conflict,
  hints: Hints,
  at = conflict.mine.timestamp,
): string {
  const { newestContext } = conflict
  const key = nameOfKey(conflict.keyBytes)
  const keyspace = keyspaceFlag(conflict.keyspace)
  const context = contextText(newestContext)
  const canGoOn = newestContext.length > 0 && newestContext.length <= CONTEXT_SHOWN_MAX
  return describeConflict(conflict, {
    readAgain: canGoOn
      ? `Make your change on top of theirs, and write it with their context:\n      ${hints.command('put', [key, 'VALUE'], { keyspace, context })}`
      : `Read it again with ${hints.command('get', [key], { keyspace, context: true })}, make your change on top of what is there, and write it with that context.`,
    overwrite: `To keep mine whatever is there: ${hints.command('put', [key, 'VALUE'], { keyspace })}, without --context; theirs stays in history.`,
    overwriteExisting: 'To overwrite it, leave out --if-absent.',
    lastWins: 'To let the later edit win whole, add --on-conflict lww.',
    byLines: 'If it is text, add --on-conflict text: changes of different lines then merge.',
    merge: 'To have it merged where possible, add --on-conflict auto.',
    rest: hints.command('why', [key], { keyspace, at }),
  })
}

/** A context as people and scripts pass it around. */
export function contextText(context: Uint8Array): string {
  return Buffer.from(context).toString('base64url')
}
