/** `ringkv-deploy deploy`: installs and bootstraps a cluster. The command is idempotent. */
import type { Command } from 'commander'
import { isFounded, planDeploy, planSettling, type Package } from '../../deploy/plan/deploy-plan.ts'
import { lookAtHosts } from '../../deploy/plan/execute.ts'
import { awaitServing } from '../../deploy/plan/serving.ts'
import { usageError } from '../kvctl/exit.ts'
import { parseDuration } from '../kvctl/units.ts'
import { printEnvironment } from './environment.ts'
import { demandFit, withFitness, type FitnessFlags } from './fitness.ts'
import { packageOf, withPackage, type PackageFlags } from './package-file.ts'
import { withChanges, withSession, type DeploySession, type Environment } from './session.ts'

interface Flags extends PackageFlags, FitnessFlags {
  readonly wait: string
}

export function addDeployCommand(program: Command, environment: Environment): void {
  const deploy = withFitness(withPackage(withChanges(program.command('deploy'))))
    .description('install, configure and start all nodes, and wait until the cluster is available')
    .option('--wait <duration>', 'maximum time to wait for the cluster to become available', '2m')
    .addHelpText(
      'after',
      `
The cluster uses mTLS unless the topology disables it. The CA, the host certificates and the
certificate of the user "admin" are created in the directory NAME-tls next to the topology file.
Completed steps are skipped, so the command can be run again after an interruption. Changed
settings of a running node take effect at its next start; "ringkv-deploy config" restarts such
nodes one at a time.`,
    )
  deploy.action(() =>
    withSession(deploy, environment, async (session) => {
      const flags = deploy.opts<Flags>()
      const waitMs = parseDuration(flags.wait)
      await run(session, await packageOf(session, flags), waitMs, flags)
    }),
  )
}

async function run(
  session: DeploySession,
  program: Package,
  waitMs: number,
  flags: FitnessFlags,
): Promise<void> {
  const { topology, hosts, remote, parallel, certificates, endpoints } = session
  const look = () => lookAtHosts(remote, topology.hosts, parallel)
  const states = await look()
  if (session.isLimited && !isFounded(states)) {
    throw usageError('--limit cannot be used: the first deployment needs all hosts of the topology')
  }
  const certificateOf = certificates.of.bind(certificates)
  const deployment = { topology, hosts, states, program, certificateOf }
  const plan = () => planDeploy({ ...deployment, isFounded: isFounded(states) })
  // Plan first: planning rejects unsafe deployments before anything is changed.
  const first = plan()
  if (session.isDryRun) {
    session.showPlan(first)
    return
  }
  await demandFit(session, hosts, flags)
  await session.audited('deploy', async () => {
    if (session.isSecure) await certificates.complete(topology)
    await session.execute(plan())
    session.tell('waiting for the cluster to become available')
    const wanted = session.isLimited ? 0 : endpoints.length
    await awaitServing(endpoints, wanted, waitMs, session.tls)
    await session.execute(planSettling(topology, hosts, await look()))
  })
  const waiting = [...(await look()).values()].flatMap(({ nodes }) => {
    return [...nodes.values()].filter(({ needsRestart }) => needsRestart)
  })
  if (waiting.length > 0) {
    session.tell(
      `${waiting.length} nodes are running with outdated settings; ` +
        'run "ringkv-deploy config" to restart them one at a time',
    )
  }
  printEnvironment(session)
}
