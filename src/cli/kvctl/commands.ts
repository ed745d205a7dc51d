/**
 * The lazily loaded commands of kvctl. Running a command loads only its module, but help and
 * completion load all of them, so no command module may load gRPC before its command runs.
 */
import type { Command } from 'commander'
import type { Environment, RunCommand } from './session.ts'

/** Registers a command or a command group. */
export type AddCommand = (program: Command, run: RunCommand, environment: Environment) => void

/** Loaders by command name, in help order. */
export const COMMANDS: Readonly<Record<string, () => Promise<AddCommand>>> = {
  get: async () => (await import('./get-command.ts')).addGetCommand,
  put: async () => (await import('./put-command.ts')).addPutCommand,
  del: async () => (await import('./delete-command.ts')).addDeleteCommand,
  incr: async () => (await import('./increment-command.ts')).addIncrementCommand,
  list: async () => (await import('./list-command.ts')).addListCommands,
  resolve: async () => (await import('./resolve-command.ts')).addResolveCommand,
  why: async () => (await import('./why-command.ts')).addWhyCommand,
  history: async () => (await import('./history-command.ts')).addHistoryCommand,
  txn: async () => (await import('./txn-command.ts')).addTransactionCommand,
  scan: async () => (await import('./scan-command.ts')).addScanCommand,
  watch: async () => (await import('./watch-command.ts')).addWatchCommand,
  load: async () => (await import('./load-command.ts')).addLoadCommand,
  status: async () => (await import('./status-command.ts')).addStatusCommand,
  doctor: async () => (await import('./doctor-command.ts')).addDoctorCommand,
  cluster: async () => (await import('./cluster-commands.ts')).addClusterCommands,
  node: async () => (await import('./node-commands.ts')).addNodeCommands,
  shard: async () => (await import('./shard-commands.ts')).addShardCommands,
  task: async () => (await import('./task-commands.ts')).addTaskCommands,
  events: async () => (await import('./task-commands.ts')).addEventsCommand,
  rebalance: async () => (await import('./rebalance-command.ts')).addRebalanceCommand,
  maintenance: async () => (await import('./maintenance-commands.ts')).addMaintenanceCommands,
  placement: async () => (await import('./placement-commands.ts')).addPlacementCommands,
  config: async () => (await import('./config-commands.ts')).addConfigCommands,
  clock: async () => (await import('./clock-command.ts')).addClockCommands,
  keyspace: async () => (await import('./keyspace-commands.ts')).addKeyspaceCommands,
  user: async () => (await import('./user-commands.ts')).addUserCommands,
  role: async () => (await import('./role-commands.ts')).addRoleCommands,
  whoami: async () => (await import('./user-commands.ts')).addWhoAmICommand,
  cert: async () => (await import('./cert-commands.ts')).addCertCommands,
  dev: async () => {
    const { addDevCommand } = await import('./dev-command.ts')
    return (program, _run, environment) => addDevCommand(program, environment)
  },
  completion: async () => (await import('./completion.ts')).addCompletionCommand,
}
