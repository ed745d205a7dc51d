/** Decides what an upgrade installs and which nodes it restarts. */
import { existsSync } from 'node:fs'
import { inspectHosts } from '../../deploy/plan/execute.ts'
import { reachedOn, type States } from '../../deploy/plan/host-state.ts'
import type { Build } from '../../deploy/plan/manifest.ts'
import { hostsWith } from '../../deploy/plan/replacement.ts'
import type { Plan } from '../../deploy/plan/step.ts'
import {
  checkVersions,
  isMislabeled,
  mislabeledText,
  namesRelease,
} from '../../deploy/plan/versions.ts'
import { installPlan, nodesWithout } from '../../deploy/rolling/hosts.ts'
import { nodesOf, type Host } from '../../deploy/topology/topology.ts'
import { reachedVersion, withAdmin } from './cluster-version.ts'
import { packageIn } from './package-file.ts'
import type { DeploySession } from './session.ts'

export interface Upgrade extends Pick<Members, 'hosts' | 'members'> {
  readonly states: States
  readonly build: Build | undefined
  /** The installation on the hosts. */
  readonly steps: Plan
  /** The addresses of the nodes that do not run the build yet. */
  readonly left: readonly string[]
}

/**
 * @param file the package, which is needed only if a host lacks the build
 * @throws PlanError if the package contains another release, or the cluster cannot run it
 */
export async function planUpgrade(
  session: DeploySession,
  listed: readonly Host[],
  version: string,
  file: string,
  { stopsAll = false } = {},
): Promise<Upgrade> {
  const { hosts, members, running } = await membersAmong(session, listed)
  const states = await inspectHosts(session.remote, hosts, session.parallel)
  const builds = [...states.values()].map((state) => state.builds.get(version))
  const wrong = builds.find((build) => isMislabeled(version, build))
  if (wrong !== undefined) session.warn(mislabeledText(version, wrong))
  const isInstalled =
    wrong === undefined &&
    [...states.values()].every(({ versions }) => versions.includes(version)) &&
    builds.every((build) => build?.release === builds[0]?.release)
  // Only the package tells what a label of the administrator's stands for.
  const usesPackage = !isInstalled || (!namesRelease(version) && existsSync(file))
  const program = usesPackage ? await packageIn(session, file, version) : undefined
  const build = program === undefined ? builds[0] : program.build
  const reached = [await reachedVersion(session), ...reachedOn(states)]
  checkVersions({ label: version, build, file: program?.file, reached, mayMigrate: stopsAll })
  const left = nodesWithout({ version, build }, hosts, states, running).map((node) => node.address)
  const changing = hostsWith(hosts, (address) => left.includes(address))
  const steps = installPlan(changing, states, version, program)
  return { hosts, members, states, build, steps, left }
}

interface Members {
  /** Without the nodes that have not joined, or have left. */
  readonly hosts: readonly Host[]
  /** The addresses of all members, listed or not. Empty if the cluster does not respond. */
  readonly members: readonly string[]
  /** The release that each live node reports, by address. */
  readonly running: ReadonlyMap<string, string>
}

/** All nodes count as members if the cluster does not respond, since a rollback may repair it. */
export async function membersAmong(
  session: DeploySession,
  hosts: readonly Host[],
): Promise<Members> {
  const known = await withAdmin(session, (admin) => admin.list('nodes')).catch(() => [])
  const members = known.filter(({ intent }) => intent !== 'removed')
  const isMember = (address: string): boolean =>
    members.length === 0 || members.some((member) => member.address === address)
  const others = nodesOf({ hosts: hostsWith(hosts, (address) => !isMember(address)) })
  if (others.length > 0) {
    const names = others.map(({ address }) => address).join(', ')
    session.warn(`these nodes of ${session.file} are not members, and are skipped: ${names}`)
  }
  const live = members.filter(({ liveness }) => liveness === 'up')
  return {
    hosts: hostsWith(hosts, isMember),
    members: members.map(({ address }) => address ?? ''),
    running: new Map(live.map(({ address, version }) => [address ?? '', version ?? ''])),
  }
}
