/** The resumable rolling restart behind `rolling-restart`, `config`, `upgrade` and `resume`. */
import { readFileSync } from 'node:fs'
import { systemClock, systemScheduler } from '../../base/clock.ts'
import { settleInParallel } from '../../base/parallel.ts'
import { replaceFile } from '../../base/replace-file.ts'
import type { AdminClient } from '../../client/api/admin/admin-client.ts'
import { isDown, journalOf, unitsOn, type Units } from '../../deploy/cluster/units.ts'
import { startModeOf, configureStep } from '../../deploy/plan/deploy-plan.ts'
import { differences } from '../../deploy/plan/differences.ts'
import { inspectHosts } from '../../deploy/plan/execute.ts'
import {
  hasOtherBuild,
  isRunning,
  type HostState,
  type States,
} from '../../deploy/plan/host-state.ts'
import type { Build } from '../../deploy/plan/manifest.ts'
import { PlanError } from '../../deploy/plan/plan-error.ts'
import { hostsWith } from '../../deploy/plan/replacement.ts'
import type { Plan, Step } from '../../deploy/plan/step.ts'
import { checkVersions } from '../../deploy/plan/versions.ts'
import { clusterBy, type Cluster } from '../../deploy/rolling/cluster.ts'
import { reasonsAgainst } from '../../deploy/rolling/decide.ts'
import { restartStep } from '../../deploy/rolling/hosts.ts'
import { supersede, ProgressFile, type Progress } from '../../deploy/rolling/progress.ts'
import { roll, RollError } from '../../deploy/rolling/roll.ts'
import { limitText, stepsOf } from '../../deploy/rolling/steps.ts'
import { withVersion } from '../../deploy/topology/edit.ts'
import { nodesOf, type Host } from '../../deploy/topology/topology.ts'
import { CliError, EXIT_UNHEALTHY } from '../../base/exit.ts'
import { decodeText } from '../../base/text-encoding.ts'
import { endUpgrade, pinVersion, reachedVersion } from './cluster-version.ts'
import type { DeploySession } from './session.ts'
import { reportUnlisted } from './unlisted.ts'
import { membersAmong } from './upgrade-plan.ts'

interface Preparation {
  /** Steps to run before the first restart. */
  readonly steps: Plan
  /** What an upgrade's version stands for. */
  readonly build?: Build | undefined
}

/**
 * Restarts the remaining nodes of `progress`, or prints the plan in a dry run. Progress is saved,
 * so that `resume` can continue after a failure.
 */
export async function runRollingRestart(
  session: DeploySession,
  progress: Progress,
  recoveryTimeoutMs: number,
  { steps: before, build }: Preparation = { steps: [] },
): Promise<void> {
  const { topology, remote, parallel } = session
  const { version, allHosts = false } = progress
  const hosts = hostsWith(topology.hosts, (address) => progress.left.includes(address))
  // This names every host that does not respond.
  if (version === undefined) await inspectHosts(remote, hosts, parallel)
  const units = await unitsOf(session, hosts)
  if (session.isDryRun) {
    const restarts = await restartsInOrder(session, progress, units)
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
    if (version !== undefined) await pinVersion(session)
    await rollThrough(session, now, units, recoveryTimeoutMs, build)
    if (version !== undefined && (await recordVersion(session, version, build, allHosts))) {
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

async function unitsOf(
  { remote, parallel }: DeploySession,
  hosts: readonly Host[],
): Promise<Units> {
  const results = await settleInParallel(hosts, parallel, (host) => unitsOn(remote, host))
  return new Map(
    results.flatMap((result) => {
      if (result.status === 'rejected') throw result.reason
      return [...result.value]
    }),
  )
}

/** The host of these nodes, without its other nodes. */
function hostWith({ topology }: DeploySession, addresses: readonly string[]): Host {
  return hostsWith(topology.hosts, (address) => addresses.includes(address))[0]!
}

/** Returns the steps that write the topology's settings to the host's nodes. */
async function configuring(session: DeploySession, host: Host): Promise<readonly Step[]> {
  const { topology, remote, parallel } = session
  const { nodes } = (await inspectHosts(remote, [host], parallel)).get(host.address)!
  return host.nodes.map((node) => {
    const state = nodes.get(node.port)!
    const startMode = startModeOf({ topology, isBootstrapped: true }, state)
    return configureStep(topology, host, node, startMode, isRunning(state))
  })
}

async function rollThrough(
  session: DeploySession,
  progress: Progress,
  units: Units,
  recoveryTimeoutMs: number,
  build: Build | undefined,
): Promise<void> {
  const { topology, remote, notify } = session
  const file = new ProgressFile(session.file)
  const admin = session.admin()
  try {
    await roll(
      {
        cluster: clusterOf(session, admin),
        time: { ...systemClock, ...systemScheduler },
        recoveryTimeoutMs,
        // Each step writes its own settings, so that bad settings affect only that step.
        prepare: async (addresses) => {
          if (progress.settings !== true) return
          await session.execute([await configuring(session, hostWith(session, addresses))])
        },
        restart: async (addresses, label) => {
          // Another administrator may have finalized the upgrade that this one rolls back.
          if (label !== undefined)
            checkVersions({ label, build, reached: [await reachedVersion(session)] })
          await session.execute([[restartStep(topology, hostWith(session, addresses), label)]])
        },
        units: (addresses) => unitsOn(remote, hostWith(session, addresses)),
        journal: (address) => {
          const host = hostWith(session, [address])
          return journalOf(remote, host, host.nodes[0]!)
        },
        save: (now) => file.write(now),
        notify,
        throwIfAborted: () => session.throwIfAborted(),
      },
      progress,
      units,
    )
  } catch (error) {
    if (!(error instanceof RollError)) throw error
    if (error.cause instanceof PlanError) throw error.cause
    const advice = 'run "ringkv-deploy resume" to continue'
    const code = error.cause instanceof CliError ? error.cause.exitCode : EXIT_UNHEALTHY
    throw new CliError(code, `${error.message}\n${advice}`)
  } finally {
    admin.close()
  }
}

/** Its views report the members that the restart skips. */
function clusterOf(session: DeploySession, admin: AdminClient): Cluster {
  const cluster = clusterBy(admin, (address) => session.admin([address]))
  return {
    ...cluster,
    async view() {
      const view = await cluster.view()
      reportUnlisted(session, view.members)
      return view
    },
  }
}

/** Returns the restart steps in order, and prints what would block or divide them. */
async function restartsInOrder(
  session: DeploySession,
  progress: Progress,
  units: Units,
): Promise<readonly Step[]> {
  const { topology, notify } = session
  const admin = session.admin()
  let hosts = hostsWith(topology.hosts, (address) => progress.left.includes(address))
  try {
    const view = await clusterOf(session, admin).view()
    const steps = stepsOf(progress, units, view)
    hosts = steps.map(({ nodes }) => hostWith(session, nodes))
    const divided = steps.filter(({ limits }) => limits.length > 0).map(limitText)
    for (const line of new Set(divided)) notify(line)
    const first = view.members.filter(({ address }) => steps[0]?.nodes.includes(address))
    const stopsAny = first.some(({ address }) => !isDown(units.get(address)!))
    const ids = first.map(({ id }) => id)
    for (const reason of stopsAny ? reasonsAgainst(view, ids) : []) {
      notify(`the restart would not start now: ${reason}`)
    }
  } catch (error) {
    notify(`the restart would not start now: ${(error as Error).message}`)
  } finally {
    admin.close()
  }
  return hosts.map((host) => restartStep(topology, host, progress.version))
}

/**
 * Writes the version to the topology file if all members run it. Returns whether they do.
 * @throws ExecutionError if a host that the upgrade is for does not respond
 */
async function recordVersion(
  session: DeploySession,
  version: string,
  build: Build | undefined,
  allHosts: boolean,
): Promise<boolean> {
  const { topology, remote, parallel, file, notify } = session
  const { hosts } = await membersAmong(session, topology.hosts)
  const states = await inspectHosts(remote, hosts, parallel).catch((error: unknown) => {
    if (allHosts) throw error
  })
  const lacksIt = (state: HostState): boolean =>
    state.current !== version || hasOtherBuild(state, version, build)
  if (states === undefined || [...states.values()].some(lacksIt)) {
    notify(
      `${file} still specifies ${topology.cluster.version} because not all hosts run ${version}`,
    )
    return false
  }
  adviseConfig(session, hosts, states)
  writeVersion(session, version)
  return true
}

export function writeVersion({ topology, file }: DeploySession, version: string): void {
  if (topology.cluster.version === version) return
  replaceFile(file, withVersion(decodeText(readFileSync(file), file), version))
}

/**
 * An upgrade keeps each node's files, although a release may derive other ones from the topology.
 */
function adviseConfig(
  { topology, notify }: DeploySession,
  hosts: readonly Host[],
  states: States,
): void {
  const differs = nodesOf({ hosts }).some((node) => {
    return differences(topology, node, states.get(node.host)!.nodes.get(node.port)!).length > 0
  })
  if (!differs) return
  notify('some node settings differ from the topology; run "ringkv-deploy config" to apply them')
}
