/**
 * The lazily loaded commands of kvctl. Running a command loads only its module, but help and
 * completion load all of them, so no command module may load gRPC before its command runs.
 */
import type { KvctlCommand } from './common/command.ts'
import type { Environment } from './common/session.ts'

/** Registers a command or a command group. `args` are those of the whole program. */
export type AddCommand = (
  program: KvctlCommand,
  environment: Environment,
  args: readonly string[],
) => void

type Loaders = Readonly<Record<string, () => Promise<AddCommand>>>

/** Loaders by the heading of their group and the command name, in help order. */
const GROUPS: Readonly<Record<string, Loaders>> = {
  Keys: {
    get: async () => (await import('./keys/get-command.ts')).addGetCommand,
    put: async () => (await import('./keys/put-command.ts')).addPutCommand,
    del: async () => (await import('./keys/delete-command.ts')).addDeleteCommand,
    incr: async () => (await import('./keys/increment-command.ts')).addIncrementCommand,
    patch: async () => (await import('./keys/patch-command.ts')).addPatchCommand,
    list: async () => (await import('./keys/list-command.ts')).addListCommands,
    scan: async () => (await import('./keys/scan-command.ts')).addScanCommand,
    txn: async () => (await import('./keys/txn-command.ts')).addTransactionCommand,
    watch: async () => (await import('./keys/watch-command.ts')).addWatchCommand,
  },
  'Locks and work queues': {
    lock: async () => (await import('./keys/lock-command.ts')).addLockCommand,
    queue: async () => (await import('./queues/queue-commands.ts')).addWorkQueueCommands,
  },
  Collections: {
    collection: async () =>
      (await import('./collections/collection-commands.ts')).addCollectionCommands,
    query: async () => (await import('./collections/query-commands.ts')).addQueryCommand,
    count: async () => (await import('./collections/query-commands.ts')).addCountCommand,
  },
  'Conflicts and history': {
    why: async () => (await import('./keys/why-command.ts')).addWhyCommand,
    history: async () => (await import('./keys/history-command.ts')).addHistoryCommand,
    resolve: async () => (await import('./keys/resolve-command.ts')).addResolveCommand,
    revert: async () => (await import('./revert/revert-command.ts')).addRevertCommand,
  },
  'Keyspaces and bulk data': {
    keyspace: async () => (await import('./keyspaces/keyspace-commands.ts')).addKeyspaceCommands,
    load: async () => (await import('./load/load-command.ts')).addLoadCommand,
    backup: async () => (await import('./backup/backup-commands.ts')).addBackupCommands,
    restore: async () => (await import('./backup/restore-command.ts')).addRestoreCommand,
  },
  'Health and diagnosis': {
    status: async () => (await import('./cluster/status-command.ts')).addStatusCommand,
    doctor: async () => (await import('./diagnostics/doctor-command.ts')).addDoctorCommand,
    console: async () => (await import('./console/console-command.ts')).addConsoleCommand,
    slow: async () => (await import('./diagnostics/slow-command.ts')).addSlowCommand,
    hot: async () => (await import('./diagnostics/hot-command.ts')).addHotCommand,
    events: async () => (await import('./tasks/task-commands.ts')).addEventsCommand,
    debug: async () => (await import('./diagnostics/debug-command.ts')).addDebugCommands,
  },
  'Cluster administration': {
    cluster: async () => (await import('./cluster/cluster-commands.ts')).addClusterCommands,
    node: async () => (await import('./nodes/node-commands.ts')).addNodeCommands,
    shard: async () => (await import('./shards/shard-commands.ts')).addShardCommands,
    task: async () => (await import('./tasks/task-commands.ts')).addTaskCommands,
    rebalance: async () => (await import('./cluster/rebalance-command.ts')).addRebalanceCommand,
    maintenance: async () =>
      (await import('./nodes/maintenance-commands.ts')).addMaintenanceCommands,
    placement: async () => (await import('./cluster/placement-commands.ts')).addPlacementCommands,
    config: async () => (await import('./cluster/config-commands.ts')).addConfigCommands,
    clock: async () => (await import('./cluster/clock-command.ts')).addClockCommands,
  },
  Security: {
    user: async () => (await import('./security/user-commands.ts')).addUserCommands,
    role: async () => (await import('./security/role-commands.ts')).addRoleCommands,
    whoami: async () => (await import('./security/user-commands.ts')).addWhoAmICommand,
    cert: async () => (await import('./security/cert-commands.ts')).addCertCommands,
  },
  'Local tools': {
    dev: async () => (await import('./dev/dev-command.ts')).addDevCommand,
    completion: async () => (await import('./completion.ts')).addCompletionCommand,
  },
}

export const COMMANDS = new Map(
  Object.entries(GROUPS).flatMap(([group, loaders]) =>
    Object.entries(loaders).map(([name, load]) => [name, { group, load }] as const),
  ),
)
