/**
 * The table of command definitions, ordered by command number. To add a command, add its fields to
 * messages/command.ts, a file to this directory and an entry to the end of the table. The compiler
 * reports whatever else is missing.
 */
import { assert } from '../../base/assert.ts'
import type { Command, CommandKind, CommandOf, RecordedCommand } from '../messages/command.ts'
import { abort } from './abort.ts'
import { acknowledge } from './acknowledge.ts'
import { collect } from './collect.ts'
import { collectConflicts } from './collect-conflicts.ts'
import { commit } from './commit.ts'
import type { CommandDefinition } from './definition.ts'
import { deleteRange } from './delete-range.ts'
import { dropKeyspaces } from './drop-keyspaces.ts'
import { fenceNames } from './fence-names.ts'
import { finishImport } from './finish-import.ts'
import { forget } from './forget.ts'
import { importRows } from './import-rows.ts'
import { keep } from './keep.ts'
import { prepare } from './prepare.ts'
import { raiseReadBound } from './raise-read-bound.ts'
import { resolve } from './resolve.ts'
import { finalizeMembership } from './finalize-membership.ts'
import { split } from './split.ts'
import { transact } from './transact.ts'
import { write } from './write.ts'

const COMMANDS: { readonly [Kind in CommandKind]: CommandDefinition<CommandOf<Kind>> } = {
  write,
  transact,
  prepare,
  commit,
  abort,
  resolve,
  forget,
  'raise-read-bound': raiseReadBound,
  collect,
  'drop-keyspaces': dropKeyspaces,
  'delete-range': deleteRange,
  split,
  settle: finalizeMembership,
  import: importRows,
  'finish-import': finishImport,
  'fence-names': fenceNames,
  acknowledge,
  keep,
  'collect-conflicts': collectConflicts,
}

/** The evaluation version that introduced extensions. */
const EXTENSIONS_SINCE = 13

/** The definitions, indexed by command number. */
export const COMMANDS_BY_NUMBER: readonly CommandDefinition[] = Object.values(COMMANDS)
COMMANDS_BY_NUMBER.forEach(({ number }, i) =>
  assert(number === i, `the command at index ${i} has the number ${number}`),
)

/** Returns the definition for the command's kind. Pass only commands of that kind to it. */
export function definitionOf(command: Command): CommandDefinition {
  return COMMANDS[command.kind]
}

/** The lowest evaluation version of an entry that may contain this command. */
export function evaluationNeededBy(command: Command): number {
  const since = definitionOf(command).since?.(command) ?? 1
  return hasExtension(command) ? Math.max(since, EXTENSIONS_SINCE) : since
}

/** See `CommandDefinition.extension`. */
export function hasExtension(command: Command): boolean {
  return definitionOf(command).extension?.isIn(command) === true
}

/** Whether this is a client command, whose outcome is recorded under its operation id. */
export function isRecorded(command: Command): command is RecordedCommand {
  return definitionOf(command).recorded
}
