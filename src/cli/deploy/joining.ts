/** Adds nodes to a running cluster. Shared by `scale-out` and `replace`. */
import { settleInParallel } from '../../base/parallel.ts'
import { type AdminClient } from '../../client/api/admin/admin-client.ts'
import { watchingCrashes } from '../../deploy/cluster/crashes.ts'
import { watchingMembers } from '../../deploy/cluster/stalls.ts'
import { awaitUp, type Waiter } from '../../deploy/cluster/waiting.ts'
import type { Member } from '../../deploy/cluster/members.ts'
import {
  planDeploy,
  planJoinConfiguration,
  type Deployment,
  type Package,
} from '../../deploy/plan/deploy-plan.ts'
import { inspectHosts } from '../../deploy/plan/execute.ts'
import {
  inspectScript,
  readHostState,
  type HostState,
  type States,
} from '../../deploy/plan/host-state.ts'
import { hostsWith } from '../../deploy/plan/replacement.ts'
import type { Plan } from '../../deploy/plan/step.ts'
import { checkVersions } from '../../deploy/plan/versions.ts'
import type { Host } from '../../deploy/topology/topology.ts'
import { reachedVersion } from './cluster-version.ts'
import { packageOf, type PackageFlags } from './package-file.ts'
import type { DeploySession } from './session.ts'

/** Returns the package for new nodes. Throws `PlanError` if they could not join with it. */
export async function joiningPackage(
  session: DeploySession,
  members: readonly Member[],
  flags: PackageFlags,
): Promise<Package> {
  const label = session.topology.cluster.version
  // An outdated topology is the better explanation for a missing package.
  checkVersions({ label, build: undefined, reached: [], members })
  const program = await packageOf(session, flags)
  const { build, file } = program
  checkVersions({ label, build, file, reached: [await reachedVersion(session)], members })
  return program
}

/** Plans the join of these nodes from the current state of their hosts. */
export async function planJoining(
  session: DeploySession,
  hosts: readonly Host[],
  program: Package,
): Promise<Plan> {
  const { topology, remote, parallel, certificates } = session
  // Inspect all nodes of each host: the existing ones determine the version that runs there.
  const whole = topology.hosts.filter(({ address }) =>
    hosts.some((each) => each.address === address),
  )
  const deployment: Deployment = {
    topology,
    hosts,
    program,
    isBootstrapped: true,
    states: await inspectHosts(remote, whole, parallel),
    certificateOf: certificates.of.bind(certificates),
  }
  return [...session.layout.planRecording(hosts), ...planDeploy(deployment)]
}

interface JoinOptions {
  readonly waitMs: number
  /** The ids of members that may still appear to be up at the same addresses. */
  readonly gone?: readonly number[]
  /** Runs when the nodes are installed and configured. */
  readonly beforeStart?: () => Promise<void>
}

/** Joins the nodes and waits until the cluster reports them up. */
export async function join(
  session: DeploySession,
  admin: AdminClient,
  hosts: readonly Host[],
  program: Package,
  { waitMs, gone = [], beforeStart }: JoinOptions,
): Promise<void> {
  if (hosts.length === 0) return
  if (session.isSecure) {
    session.certificates.assertExists()
    await session.certificates.createMissing(session.topology)
  }
  const plan = await planJoining(session, hosts, program)
  const starts = plan.filter((stage) => stage.some(({ script }) => script.name === 'service'))
  await session.execute(plan.filter((stage) => !starts.includes(stage)))
  await beforeStart?.()
  await session.execute(starts)
  const addresses = hosts.flatMap(({ nodes }) => nodes.map(({ address }) => address))
  session.notify(`waiting for nodes to join: ${addresses.join(', ')}`)
  await awaitUp(admin, addresses, gone, watchingCrashes(session, hosts), waitMs)
}

/** A waiter for moves to these new nodes. */
export function watchingMoves(
  session: DeploySession,
  admin: AdminClient,
  hosts: readonly Host[],
): Waiter {
  return watchingMembers(watchingCrashes(session, hosts), admin)
}

/**
 * Writes the current peer addresses into every node's configuration, so that a node can rejoin
 * after losing its disk. Unreachable hosts are skipped; the next `deploy` updates them.
 * @param gone the addresses of listed nodes that are not members
 */
export async function updateJoinAddresses(
  session: DeploySession,
  gone: readonly string[] = [],
): Promise<void> {
  const { remote, parallel } = session
  const members = hostsWith(session.topology.hosts, (address) => !gone.includes(address))
  const topology = { ...session.topology, hosts: members }
  const results = await settleInParallel(topology.hosts, parallel, async (host) =>
    readHostState(await remote.run(host, inspectScript(host)), host),
  )
  const states = new Map<string, HostState>()
  for (const [index, result] of results.entries()) {
    if (result.status === 'fulfilled') states.set(topology.hosts[index]!.address, result.value)
  }
  const hosts = topology.hosts.filter(
    (host) => states.has(host.address) && session.layout.isConfigurable(host),
  )
  const plan = planJoinConfiguration(topology, hosts, states)
  await session.execute(plan)
  const changed = plan.flat().filter(({ script }) => script.variables['CHANGED'] !== '')
  adviseRestart(session, changed.length)
}

/** Reports the running nodes that have not yet read their changed settings. */
export function reportOutdated(session: DeploySession, states: States): void {
  const nodes = [...states.values()].flatMap((state) => [...state.nodes.values()])
  adviseRestart(session, nodes.filter(({ needsRestart }) => needsRestart).length)
}

function adviseRestart({ notify }: DeploySession, count: number): void {
  if (count === 0) return
  notify(
    `${count} nodes are running with outdated settings; ` +
      'run "ringkv-deploy config" to restart them one host at a time',
  )
}
