/** `ringkv-deploy deploy`: installs and bootstraps a cluster. The command is idempotent. */
import type { CliCommand } from '../common/command.ts'
import { previewCertificates } from '../../deploy/certificates/preview.ts'
import { awaitStart, watchingCrashes } from '../../deploy/cluster/crashes.ts'
import { forecastOf } from '../../deploy/cluster/forecast.ts'
import {
  isBootstrapped,
  planDeploy,
  planJoinConfiguration,
  type Package,
} from '../../deploy/plan/deploy-plan.ts'
import { inspectHosts } from '../../deploy/plan/execute.ts'
import { reachedOn, type States } from '../../deploy/plan/host-state.ts'
import { awaitServing } from '../../deploy/plan/serving.ts'
import type { Plan } from '../../deploy/plan/step.ts'
import { checkVersions, isMislabeled, mislabeledText } from '../../deploy/plan/versions.ts'
import { nodesOf } from '../../deploy/topology/topology.ts'
import { messageOf } from '../../base/message-of.ts'
import { usageError } from '../../base/exit.ts'
import { parseDuration } from '../../syntax/units.ts'
import { pendingBackup } from './backup-changes.ts'
import { withAdmin } from './cluster-version.ts'
import { printEnvironment } from './environment.ts'
import { reportOutdated } from './joining.ts'
import type { ShownStep } from './layouts.ts'
import { runPreflight, withPreflight, type PreflightFlags } from './preflight.ts'
import { compareWithCluster } from './cluster-comparison.ts'
import { packageOf, withPackage, type PackageFlags } from './package-file.ts'
import { withChanges, withSession, type DeploySession, type Environment } from './session.ts'
import { effectStep } from './shard-effects.ts'

interface Flags extends PackageFlags, PreflightFlags {
  readonly wait: string
}

export function addDeployCommand(program: CliCommand, environment: Environment): void {
  const deploy = withPreflight(withPackage(withChanges(program.command('deploy'))))
    .description('install, configure and start all nodes, and wait until the cluster is available')
    .option('--wait <duration>', 'maximum time to wait for the cluster to become available', '2m')
    .epilog(`
The cluster uses mTLS unless the topology disables it. The CA, the host certificates and the
certificate of the user "admin" are created in the directory NAME-tls next to the topology file.
Completed steps are skipped, so the command can be run again after an interruption. Changed
settings of a running node take effect at its next start; "ringkv-deploy config" restarts such
nodes one host at a time.`)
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
  flags: PreflightFlags,
): Promise<void> {
  const { topology, hosts, remote, parallel, certificates, endpoints } = session
  const inspect = () => inspectHosts(remote, topology.hosts, parallel)
  const recording = session.layout.planRecording(hosts)
  const states = await inspect()
  if (session.isLimited && !isBootstrapped(states)) {
    throw usageError('--limit cannot be used: the first deployment needs all hosts of the topology')
  }
  const certificateOf = certificates.of.bind(certificates)
  const deployment = { topology, hosts, states, program, certificateOf }
  const plan = () => planDeploy({ ...deployment, isBootstrapped: isBootstrapped(states) })
  // Plan first: planning rejects unsafe deployments before anything is changed.
  const first = plan()
  checkStarting(session, first, states, program)
  const backup = await pendingBackup(session, { startsStopped: true })
  session.showLayout()
  if (session.isSecure) {
    const origin = await previewCertificates(certificates, topology)
    if (!isBootstrapped(states)) session.notify(origin)
  }
  if (session.isDryRun) {
    session.showPlan([
      ...recording,
      ...first,
      await effectOfJoining(session, states),
      ...backup.plan,
    ])
    return
  }
  await runPreflight(session, hosts, flags)
  await session.audited('deploy', async () => {
    if (session.isSecure) await certificates.createMissing(topology)
    await session.execute([...recording, ...plan()])
    session.notify('waiting for the cluster to become available')
    if (session.isLimited) await awaitStart(session, hosts)
    const wanted = session.isLimited ? 0 : endpoints.length
    await awaitServing(endpoints, wanted, waitMs, session.tls, watchingCrashes(session, hosts))
    await session.execute(planJoinConfiguration(topology, hosts, await inspect()))
  })
  reportOutdated(session, await inspect())
  const mismatch = await compareWithCluster(session)
  if (mismatch !== undefined) session.notify(mismatch)
  // The environment comes first, because it is needed to restore if the backup cannot start.
  printEnvironment(session)
  await backup.apply()
}

/** Asks only the hosts, since the cluster may be down. */
function checkStarting(session: DeploySession, plan: Plan, states: States, program: Package): void {
  const label = session.topology.cluster.version
  const reached = reachedOn(states)
  // If no host has another release, a bootstrap or a migration was interrupted.
  const mayMigrate = [...states.values()].every(({ current = label }) => current === label)
  const installing = plan.flat().filter(({ file }) => file !== undefined)
  if (installing.length > 0)
    checkVersions({ label, build: program.build, file: program.file, reached, mayMigrate })
  for (const { address } of session.hosts) {
    if (installing.some(({ host }) => host.address === address)) continue
    const build = states.get(address)!.builds.get(label)
    checkVersions({ label, build, reached, mayMigrate })
    if (isMislabeled(label, build)) session.warn(mislabeledText(label, build))
  }
}

/** The cluster may be down, since this command also starts it. */
async function effectOfJoining(
  session: DeploySession,
  states: States,
): Promise<readonly ShownStep[]> {
  const joining = nodesOf(session).filter(
    ({ host, port }) => states.get(host)!.nodes.get(port)!.config === '',
  )
  if (!isBootstrapped(states) || joining.length === 0) return []
  try {
    const change = { joining, leaving: [] }
    return [
      effectStep(await withAdmin(session, (admin) => forecastOf(admin, session.topology, change))),
    ]
  } catch (error) {
    session.warn(
      `new nodes can split shards permanently, and there is no forecast: ${messageOf(error)}`,
    )
    return []
  }
}
