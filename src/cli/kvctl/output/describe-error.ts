/** Converts any error into a message that states what happened and what to do next. */
import { messageOf } from '../../../base/message-of.ts'
import { RingKvError } from '../../../base/errors.ts'
import type { Hints } from '../../../base/hints.ts'
import { printableLines } from '../../../base/printable.ts'
import { formatOperationId, isConflict, isOutcomeUnknown } from '../../../client/wire/errors.ts'
import { unknownOutcomeText } from '../../../syntax/unknown-outcome.ts'
import { explainConflict } from '../keys/conflict-text.ts'
import { Failures } from '../../../base/exit.ts'
import { keyspaceFlag, kvctlHints } from '../common/hints.ts'
import { nameOfKey } from '../../../syntax/key-names.ts'

const PERMISSION_ADVICE =
  '  "kvctl whoami" shows your permissions; an administrator can add more with "kvctl role grant"'

/**
 * Formats an error without a stack trace and with control characters escaped. An empty result means
 * that nothing should be printed.
 * @param user the user who ran the command, if known
 */
export function describeError(error: unknown, hints = kvctlHints()): string {
  return printableLines(textOf(error, hints))
}

function textOf(error: unknown, hints: Hints): string {
  if (error instanceof Failures) {
    return [...new Set(error.errors.map((each) => textOf(each, hints)))].join('\n')
  }
  if (isConflict(error)) {
    const explained = error.details.conflicts.map((conflict) => explainConflict(conflict, hints))
    return [errorLine(error), ...explained].join('\n\n')
  }
  if (isOutcomeUnknown(error)) {
    const { id, keys, user, pop, branch, partial } = error.details
    const names = new Set(keys.map(({ key }) => nameOfKey(key)))
    // All keys of one kvctl command are in one keyspace.
    const keyspace = keyspaceFlag(keys[0]?.keyspace)
    const flags = {
      keyspace,
      user,
      pop: pop?.from,
      count: pop && String(pop.count),
      branch,
      partial,
    }
    const resolve = hints.command('resolve', [formatOperationId(id), ...names], flags)
    return `error: ${unknownOutcomeText(error.message)} (OUTCOME_UNKNOWN)\n  find out with: ${resolve}`
  }
  if (error instanceof RingKvError) {
    const lacksPermission =
      error.code === 'PERMISSION_DENIED' && error.message.includes('lacks the permission')
    return hints.within(
      lacksPermission ? `${errorLine(error)}\n${PERMISSION_ADVICE}` : errorLine(error),
    )
  }
  const message = messageOf(error)
  return message === '' ? '' : `error: ${hints.within(message)}`
}

function errorLine(error: RingKvError): string {
  return `error: ${error.message} (${error.code})`
}
