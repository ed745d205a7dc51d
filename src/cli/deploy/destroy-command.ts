/** `ringkv-deploy destroy`: removes a cluster and all its data. */
import type { CliCommand } from '../common/command.ts'
import { planErasure } from '../../deploy/plan/erase-plan.ts'
import { inspectHosts } from '../../deploy/plan/execute.ts'
import { nodesOf } from '../../deploy/topology/topology.ts'
import { prompt } from '../kvctl/common/prompt.ts'
import { CliError, EXIT_CONFLICT } from '../../base/exit.ts'
import { backupErasure } from './backup-changes.ts'
import { withChanges, withSession, type DeploySession, type Environment } from './session.ts'

export function addDestroyCommand(program: CliCommand, environment: Environment): void {
  const destroy = withChanges(program.command('destroy'))
    .description(
      'stop all nodes and delete their data, the installed software and the certificates, but no backup',
    )
    .option('--yes <name>', 'confirm with the name of the cluster instead of being prompted')
  destroy.action(() =>
    withSession(destroy, environment, (session) =>
      run(session, destroy.opts<{ yes?: string }>().yes),
    ),
  )
}

async function run(session: DeploySession, yes: string | undefined): Promise<void> {
  const { topology, hosts, remote, parallel, certificates, output } = session
  const { name } = topology.cluster
  const states = await inspectHosts(remote, hosts, parallel)
  const forgetting = session.layout.planForgetting(nodesOf(session))
  const backup = await backupErasure(session, hosts)
  const plan = [...backup, ...planErasure(topology, hosts, states), ...forgetting]
  if (session.isDryRun) {
    session.showPlan(plan)
    return
  }
  const question = `This deletes all data of cluster ${name} on ${hosts.length} hosts. Type its name to confirm: `
  const confirmation = yes ?? (await prompt(question))
  if (confirmation?.trim() !== name) {
    const advice = confirmation === undefined ? `; pass --yes ${name}` : ''
    throw new CliError(
      EXIT_CONFLICT,
      `nothing was deleted: the cluster name ${name} was not confirmed${advice}`,
    )
  }
  await session.audited('destroy', async () => {
    await session.execute(plan)
    // Delete the certificates last: rerunning an interrupted command still needs them.
    if (!session.isLimited && !certificates.remove()) {
      session.notify(`${certificates.path} was kept, because it contains a CA from elsewhere`)
    }
  })
  if (output.structured) output.data({ destroyed: hosts.map(({ address }) => address) })
  else output.line(`OK removed cluster ${name} from ${hosts.length} hosts`)
}
