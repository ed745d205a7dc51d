/** Dates the commands that change visible keyspaces, and records their events for backups. */
import { timestamp } from '../../base/ids.ts'
import { withEvents } from '../state/keyspace-history.ts'
import type { Outcome, PlacementState } from '../state/placement-state.ts'
import { commandProblem } from './command-check.ts'
import type { Command, PlacementCommand } from './command.ts'
import { hasRule } from '../state/version-rules.ts'

const KINDS = [
  'create-keyspace',
  'alter-keyspace',
  'rename-keyspace',
  'drop-keyspace',
  'publish-imports',
  'define-collection',
  'drop-collection',
] as const

type KeyspaceCommand = Command<(typeof KINDS)[number]>

/** Evaluates a command. One that changes keyspaces is dated above the closed timestamp first. */
export function withKeyspaceEvents(
  state: PlacementState,
  command: PlacementCommand,
  evaluate: (command: PlacementCommand) => Outcome,
): Outcome {
  const { view, keyspaceHistory: history } = state
  const keepsHistory = hasRule(view.clusterVersion, 'recordsKeyspaceEvents')
  if (!keepsHistory || !changesKeyspaces(command) || commandProblem(command) !== undefined) {
    return evaluate(command)
  }
  const at = timestamp(Math.max(command.at ?? 0, history.closed + 1))
  const outcome = evaluate({ ...command, at })
  state.keyspaceHistory = withEvents(history, view, at, outcome.changes ?? {})
  return outcome
}

function changesKeyspaces(command: PlacementCommand): command is KeyspaceCommand {
  return (KINDS as readonly string[]).includes(command.kind)
}
