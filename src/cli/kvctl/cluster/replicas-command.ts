/** `kvctl cluster replicas`: changes the replication factor of a running cluster. */
import type { KvctlCommand } from '../common/command.ts'
import { REPLICATION_FACTOR_MAX } from '../../../base/replication-factor.ts'
import { parseCount } from '../../../syntax/units.ts'
import { finishPlanned, type PlannedFlags } from '../tasks/planned.ts'

interface ReplicasFlags extends PlannedFlags {
  readonly yes?: boolean
}

export function addReplicasCommand(cluster: KvctlCommand): void {
  cluster
    .command('replicas <count>')
    .description(
      `change the number of replicas of every shard, from 1 to ${REPLICATION_FACTOR_MAX}`,
    )
    .option('--plan', 'show what would change without changing it')
    .option('--wait', 'wait for completion; Ctrl-C stops waiting but does not cancel the task')
    .option('--yes', 'confirm a lower number, which deletes replicas')
    .epilog(
      `
Each replica of a shard needs its own host. A new number supersedes a change that is still running,
and cancelling the task restores the previous number. "kvctl status" shows the current one. Examples:
  kvctl cluster replicas 5 --plan
  kvctl cluster replicas 5 --wait
  kvctl cluster replicas 3 --yes`,
    )
    .run(async (session, count: string, flags: ReplicasFlags) => {
      const { plan = false, yes = false } = flags
      const replicas = parseCount(count, 'the number of replicas')
      const request = { replicas, plan, lower: yes, by: session.caller }
      await finishPlanned(session, await session.admin().call('SetReplicas', request), flags)
    })
}
