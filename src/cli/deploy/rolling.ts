/** The resumable rolling restart behind `rolling-restart`, `config`, `upgrade` and `resume`. */
import { readFileSync, renameSync, writeFileSync } from 'node:fs'
import { systemClock, systemScheduler } from '../../base/clock.ts'
import type { AdminClient } from '../../client/api/admin-client.ts'
import { startModeOf, configureStep } from '../../deploy/plan/deploy-plan.ts'
import { inspectHosts } from '../../deploy/plan/execute.ts'
import { isRunning, type HostState } from '../../deploy/plan/host-state.ts'
import type { Plan, Step } from '../../deploy/plan/step.ts'
import { clusterBy, type Cluster } from '../../deploy/rolling/cluster.ts'
import { orderOf, reasonsAgainst } from '../../deploy/rolling/decide.ts'
import { installPlan, logTailOf, restartStep, unitStateOf } from '../../deploy/rolling/hosts.ts'
import { supersede, ProgressFile, type Progress } from '../../deploy/rolling/progress.ts'
import { roll, RollError } from '../../deploy/rolling/roll.ts'
import { fileWithVersion } from '../../deploy/topology/edit.ts'
import { nodesOf, type Host, type Node } from '../../deploy/topology/topology.ts'
import { CliError, EXIT_UNHEALTHY } from '../kvctl/common/exit.ts'
import { endUpgrade, pinVersion } from './cluster-version.ts'
import { packageIn, packageName } from './package-file.ts'
import type { DeploySession } from './session.ts'

/**
 * Restarts the remaining nodes of `progress`, or prints the plan in a dry run. Progress is saved,
 * so that `resume` can continue after a failure.
 * @param preparation steps to run before the first restart
 */
export async function runRollingRestart(
  session: DeploySession,
  progress: Progress,
  recoveryTimeoutMs: number,
  preparation: Plan = [],
): Promise<void> {
  const { topology, remote, parallel } = session
  const nodes = nodesOf(topology).filter(({ address }) => progress.left.includes(address))
  const hosts = topology.hosts.filter((host) => nodes.some((node) => node.host === host.address))
  const states = await inspectHosts(remote, hosts, parallel)
  const idle = nodes.filter(({ host, port }) => !isRunning(states.get(host)!.nodes.get(port)!))
  const stopped = new Set(idle.map(({ address }) => address))
  const before = [...preparation, ...(await installation(hosts, states, progress))]
  if (session.isDryRun) {
    const restarts = await restartsInOrder(session, progress, stopped)
    session.showPlan([...before, ...restarts.map((step) => [step])])
    return
  }
  await session.audited(progress.command, async () => {
    const file = new ProgressFile(session.file)
    const earlier = file.read()
    const isResumed = earlier?.since === progress.since
    if (earlier !== undefined && !isResumed) {
      session.notify(`abandoning the interrupted "${earlier.command}", started at ${earlier.since}`)
    }
    const now = isResumed ? progress : supersede(progress, earlier)
    file.write(now)
    await session.execute(before)
    if (progress.version !== undefined) await pinVersion(session)
    await rollThrough(session, now, stopped, recoveryTimeoutMs)
    if (progress.version !== undefined && (await recordVersion(session, progress.version))) {
      await endUpgrade(session, progress.finalize === true)
    }
    file.remove()
  })
}

/** Prints the restarted nodes if the output format is JSON or YAML. */
export function printRestarted(
  { isDryRun, output }: DeploySession,
  { left }: Pick<Progress, 'left'>,
): void {
  if (output.structured && !isDryRun) output.data({ restarted: left })
}

/** Returns the step that writes the topology's settings to a node. */
async function configuring(session: DeploySession, host: Host, node: Node): Promise<Step> {
  const { topology, remote, parallel } = session
  const states = await inspectHosts(remote, [host], parallel)
  const state = states.get(host.address)!.nodes.get(node.port)!
  const startMode = startModeOf({ topology, isBootstrapped: true }, state)
  return configureStep(topology, host, node, startMode, isRunning(state))
}

/** Plans the installation of the new version. The plan is empty if all hosts have it. */
async function installation(
  hosts: readonly Host[],
  states: ReadonlyMap<string, HostState>,
  { version, package: file }: Progress,
): Promise<Plan> {
  if (version === undefined) return []
  if ([...states.values()].every(({ versions }) => versions.includes(version))) return []
  return installPlan(hosts, states, version, await packageIn(file ?? packageName(version)))
}

async function rollThrough(
  session: DeploySession,
  progress: Progress,
  stopped: ReadonlySet<string>,
  recoveryTimeoutMs: number,
): Promise<void> {
  const { topology, remote, notify } = session
  const file = new ProgressFile(session.file)
  const all = nodesOf(topology)
  const placeOf = (address: string): readonly [Host, Node] => {
    const node = all.find((each) => each.address === address)!
    return [topology.hosts.find((host) => host.address === node.host)!, node]
  }
  const admin = session.admin()
  try {
    await roll(
      {
        cluster: clusterOf(session, admin),
        time: { ...systemClock, ...systemScheduler },
        recoveryTimeoutMs,
        restart: async (address, version) => {
          const [host, node] = placeOf(address)
          // Write the settings just before the restart, so that bad settings affect only this node.
          const configure =
            progress.settings === true ? [await configuring(session, host, node)] : []
          await session.execute([configure, [restartStep(topology, node, version)]])
        },
        unitState: (address) => unitStateOf(remote, ...placeOf(address)),
        logTail: (address) => logTailOf(remote, ...placeOf(address)),
        save: (now) => file.write(now),
        notify,
        throwIfAborted: () => session.throwIfAborted(),
      },
      progress,
      stopped,
    )
  } catch (error) {
    if (!(error instanceof RollError)) throw error
    const advice = 'run "ringkv-deploy resume" to continue'
    const code = error.cause instanceof CliError ? error.cause.exitCode : EXIT_UNHEALTHY
    throw new CliError(code, `${error.message}\n${advice}`)
  } finally {
    admin.close()
  }
}

function clusterOf(session: DeploySession, admin: AdminClient): Cluster {
  return clusterBy(admin, (address) => session.admin([address]))
}

/** Returns the restart steps in order, and prints what would block the first restart. */
async function restartsInOrder(
  session: DeploySession,
  { left, version }: Progress,
  stopped: ReadonlySet<string>,
): Promise<readonly Step[]> {
  const nodes = nodesOf(session.topology)
  const admin = session.admin()
  let order: readonly string[] = left
  try {
    const view = await clusterOf(session, admin).view()
    order = orderOf(left, stopped, view)
    const first = view.members.find(({ address }) => address === order[0])
    const reasons =
      first === undefined || stopped.has(first.address) ? [] : reasonsAgainst(view, first)
    for (const reason of reasons) session.notify(`the restart would not start now: ${reason}`)
  } catch (error) {
    session.notify(`the restart would not start now: ${(error as Error).message}`)
  } finally {
    admin.close()
  }
  return order.map((name) => {
    const node = nodes.find(({ address }) => address === name)!
    return restartStep(session.topology, node, version)
  })
}

/** Writes the version to the topology file if all hosts run it. Returns whether they do. */
async function recordVersion(session: DeploySession, version: string): Promise<boolean> {
  const { topology, remote, parallel, file, notify } = session
  const states = await inspectHosts(remote, topology.hosts, parallel).catch(() => undefined)
  if (states === undefined || [...states.values()].some(({ current }) => current !== version)) {
    notify(
      `${file} still specifies ${topology.cluster.version} because not all hosts run ${version}`,
    )
    return false
  }
  if (topology.cluster.version === version) return true
  writeFileSync(`${file}.part`, fileWithVersion(readFileSync(file), version))
  renameSync(`${file}.part`, file)
  return true
}
