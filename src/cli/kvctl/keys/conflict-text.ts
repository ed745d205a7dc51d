/** Formats conflicts for kvctl: the explanation from src/versions, with next steps as commands. */
import { quotedWord, type HintOptions, type Hints } from '../../../base/hints.ts'
import type { Explainer } from '../../../console/server/source.ts'
import { describeConflict, displayedValue, type Conflict } from '../../../client/wire/conflicts.ts'
import { isDocument } from '../../../client/wire/documents.ts'
import type { Value } from '../../../client/wire/values.ts'
import type { ConflictWords } from '../../../versions/conflict-advice.ts'
import { keyspaceFlag } from '../common/hints.ts'
import { explainClocks } from './clock-text.ts'
import { baseFromHistory, resultFromHistory } from './seen-writes.ts'
import { nameOfKey } from '../../../syntax/key-names.ts'

/** Longest context, in bytes, that is shown as part of a command to copy. */
const CONTEXT_SHOWN_MAX = 512

/** Returns a multi-line explanation. `at` identifies the conflict in the conflict log. */
export function explainConflict(
  conflict: Conflict,
  hints: Hints,
  at = conflict.mine.timestamp,
): string {
  return describeConflict(conflict, conflictWords(conflict, hints, at))
}

/** Gives the web console what `kvctl why --at` prints. */
export function explainerOf(hints: Hints): Explainer {
  return async (kv, logged) => {
    const conflict = { ...logged, base: (await baseFromHistory(kv, logged, true)) ?? logged.base }
    const result = await resultFromHistory(kv, logged)
    const words = conflictWords(conflict, hints, logged.at)
    return { conflict, result: logged.merged ?? result, words, ...explainClocks(conflict, result) }
  }
}

/** The advice for a conflict, as kvctl commands. */
function conflictWords(conflict: Conflict, hints: Hints, at: number): ConflictWords {
  const { newestContext } = conflict
  const key = nameOfKey(conflict.keyBytes)
  const keyspace = keyspaceFlag(conflict.keyspace)
  const context = contextText(newestContext)
  const [mine, theirs] = [conflict.mine, conflict.theirs].map(displayedValue)
  const type = typeFlag(mine ?? theirs)
  const missing: HintOptions = theirs === undefined ? { 'allow-missing': true } : {}
  const isContextShown = newestContext.length > 0 && newestContext.length <= CONTEXT_SHOWN_MAX
  const repeat =
    mine === undefined
      ? `Delete their value with their context:\n      ${hints.command('del', [key], { keyspace, context })}`
      : `Reapply your change to their value and write it with their context:\n      ${hints.command('put', [key, 'VALUE'], { ...type, keyspace, context })}`
  return {
    readAgain: isContextShown
      ? repeat
      : `Read it again with ${hints.command('get', [key], { keyspace, context: true, ...missing })}, ` +
        'reapply your change to the current value, and write it with that context.',
    overwrite:
      `To overwrite their value: ${hints.command('put', [key, 'VALUE'], { ...type, keyspace })}, ` +
      'without --context; theirs stays in history.',
    overwriteExisting: 'To overwrite it, omit --if-absent.',
    lastWins: 'To let the last write win, add --on-conflict lww.',
    byLines: 'For text, add --on-conflict text to merge changes to different lines.',
    merge: 'To merge automatically where possible, add --on-conflict auto.',
    withRules: (rules) =>
      rules.map(([path, rule]) => `--merge ${quotedWord(`${path}=${rule}`)}`).join(' '),
    rest: hints.command('why', [key], { keyspace, at }),
  }
}

/** The flag without which `put` would store this value as text. */
function typeFlag(value: Value | undefined): HintOptions {
  if (value === undefined || typeof value === 'string') return {}
  if (typeof value === 'bigint') return { int: true }
  if (isDocument(value)) return { document: true }
  return value instanceof Uint8Array ? { bytes: true } : { json: true }
}

/** Encodes a context for the command line. */
export function contextText(context: Uint8Array): string {
  return Buffer.from(context).toString('base64url')
}
