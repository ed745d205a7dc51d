/**
 * `upgrade --stop-all`: installs a release, stops all nodes, switches all hosts, starts the nodes,
 * waits until they have migrated the cluster, and finalizes its version.
 *
 * Each stage ends on all hosts before the next begins, so no node of the new release starts beside
 * one of the old. A stopped node stays stopped when its host reboots. The stages are planned from
 * what the hosts report, so `resume` only needs to know that this upgrade was confirmed.
 */
import { systemClock } from '../../base/clock.ts'
import { CliError, EXIT_CONFLICT, EXIT_UNHEALTHY, exitCodeOf } from '../../base/exit.ts'
import { messageOf } from '../../base/message-of.ts'
import type { AdminClient } from '../../client/api/admin/admin-client.ts'
import { isUnavailable } from '../../deploy/cluster/admin.ts'
import { watchingCrashes } from '../../deploy/cluster/crashes.ts'
import { membersOf } from '../../deploy/cluster/members.ts'
import { until } from '../../deploy/cluster/waiting.ts'
import { serviceStep } from '../../deploy/plan/deploy-plan.ts'
import type { Build } from '../../deploy/plan/manifest.ts'
import { PlanError } from '../../deploy/plan/plan-error.ts'
import { hostsWith } from '../../deploy/plan/replacement.ts'
import { whatIsMissing } from '../../deploy/plan/serving.ts'
import { switchStep } from '../../deploy/rolling/hosts.ts'
import { ProgressFile, type Progress } from '../../deploy/rolling/progress.ts'
import { nodesOf, type Host } from '../../deploy/topology/topology.ts'
import { prompt } from '../kvctl/common/prompt.ts'
import { followWithBackup } from './backup-changes.ts'
import { endUpgrade, withAdmin } from './cluster-version.ts'
import { printRestarted, writeVersion } from './rolling.ts'
import type { DeploySession } from './session.ts'
import { planUpgrade } from './upgrade-plan.ts'

interface Request {
  readonly version: string
  /** The package for hosts that lack the version. */
  readonly file: string
  readonly isConfirmed: boolean
  /** Maximum time from the start of the nodes until all of them serve. */
  readonly waitMs: number
}

export async function stopAndStart(session: DeploySession, request: Request): Promise<void> {
  try {
    await run(session, request)
  } catch (error) {
    const failure = session.explained(error)
    const lines = [messageOf(failure), ...adviceAfterFailure(session)]
    throw new CliError(exitCodeOf(failure), lines.join('\n'))
  }
}

async function run(session: DeploySession, request: Request): Promise<void> {
  const { version, file, isConfirmed, waitMs } = request
  const upgrade = await planUpgrade(session, session.hosts, version, file, { stopsAll: true })
  const { build, left, states } = upgrade
  const stopping = hostsWith(upgrade.hosts, (address) => left.includes(address))
  // A node without data has not joined, or has lost its disk.
  const withData = nodesOf(upgrade)
    .filter(({ host, port }) => states.get(host)!.nodes.get(port)!.nodeId !== undefined)
    .map(({ address }) => address)
  const starting = hostsWith(stopping, (address) => withData.includes(address))
  const stop = stopping.map((host) => serviceStep(host, 'stop', host.nodes))
  const change = stopping.map((host) => switchStep(session.topology, host, version))
  const start = starting.map((host) => serviceStep(host, 'start', host.nodes))
  const others = [...new Set([...session.endpoints, ...upgrade.members])].filter((address) =>
    nodesOf(upgrade).every((node) => node.address !== address),
  )
  if (withData.length === 0) throw new PlanError('no host has data; run "ringkv-deploy deploy"')
  await assertNoOldNode(session, others, build)
  if (session.isDryRun) {
    session.showPlan([...upgrade.steps, stop, change, start])
    return followWithBackup(session)
  }
  if (!isConfirmed) await confirm(session, version)
  const command = `upgrade ${version} --stop-all`
  await session.audited(command, async () => {
    const saved = new ProgressFile(session.file)
    const since = new Date().toISOString()
    const progress: Progress = { command, version, package: file, stopsAll: true, since, left: [] }
    saved.write(progress)
    await session.execute([...upgrade.steps, stop, change])
    // From here on, `deploy` must not activate the old release again.
    writeVersion(session, version)
    await assertNoOldNode(session, others, build)
    await session.execute([start])
    const hosts = hostsWith(upgrade.hosts, (address) => withData.includes(address))
    await awaitMigration(session, hosts, build, waitMs)
    await finalize(session, version, withData)
    saved.remove()
  })
  await followWithBackup(session)
  printRestarted(session, { left: nodesOf({ hosts: starting }).map(({ address }) => address) })
}

async function confirm({ topology }: DeploySession, version: string): Promise<void> {
  const warning =
    `all nodes of cluster ${topology.cluster.name} will stop, and start with ${version}. ` +
    'There is no rollback, except to a copy of all data directories'
  const answer = await prompt(`Warning: ${warning}. Continue? [y/N] `)
  if (/^y(es)?$/i.test(answer?.trim() ?? '')) return
  const advice = answer === undefined ? `: ${warning}; pass --yes to confirm` : ''
  throw new CliError(EXIT_CONFLICT, `nothing was changed${advice}`)
}

/** Asks the nodes that this command cannot stop, since ssh may fail while they run. */
async function assertNoOldNode(
  session: DeploySession,
  addresses: readonly string[],
  build: Build | undefined,
): Promise<void> {
  const isOld = (admin: AdminClient): Promise<boolean> =>
    admin.call('Status').then(
      ({ version }) => version !== build?.release,
      (error: unknown) => !isUnavailable(error),
    )
  const found = await Promise.all(addresses.map((it) => withAdmin(session, isOld, [it])))
  const old = addresses.filter((_, index) => found[index])
  if (old.length === 0) return
  throw new PlanError(
    `these nodes are running, and this command would not stop them: ${old.join(', ')}; ` +
      `stop them, or list them in ${session.file} and include their hosts`,
  )
}

/** Resolves when each of the nodes runs the build, and serves. Throws if one crashes. */
async function awaitMigration(
  session: DeploySession,
  hosts: readonly Host[],
  build: Build | undefined,
  waitMs: number,
): Promise<void> {
  const nodes = nodesOf({ hosts })
  const pendingOn = async (admin: AdminClient): Promise<string> => {
    const { version: release } = await admin.call('Status')
    if (build !== undefined && release !== build.release) return `it runs ${release}`
    const { version } = await admin.call('ShowVersion')
    if (build !== undefined && version < build.oldest) return `it is at cluster version ${version}`
    return whatIsMissing(admin, nodes.length)
  }
  const giveUpAt = systemClock.monotonicMs() + waitMs
  session.notify('waiting for the nodes to migrate the cluster')
  const waiter = watchingCrashes(session, hosts)
  for (const { address } of nodes) {
    await until(waiter, async () => {
      const pending = await withAdmin(session, pendingOn, [address]).catch(messageOf)
      if (pending === '') return ''
      const text = `${address} does not serve yet: ${pending}`
      if (systemClock.monotonicMs() < giveUpAt) return text
      throw new CliError(EXIT_UNHEALTHY, `${text}; see "ringkv-deploy status" and "logs"`)
    })
  }
  session.notify(`${nodes.length} nodes serve again`)
}

/** The cluster version cannot rise further while a member is missing. */
async function finalize(
  session: DeploySession,
  version: string,
  upgraded: readonly string[],
): Promise<void> {
  const members = (await withAdmin(session, membersOf)).map(({ address }) => address)
  const missing = members.filter((address) => !upgraded.includes(address))
  if (missing.length === 0) return endUpgrade(session, true)
  session.warn(
    `these members were not upgraded: ${missing.join(', ')}; when they are back or replaced, ` +
      `run "ringkv-deploy upgrade ${version} --finalize"`,
  )
}

function adviceAfterFailure({ file, hosts, unreachable }: DeploySession): readonly string[] {
  const reached = hosts.map(({ address }) => address).filter((it) => !unreachable.has(it))
  const lines: string[] = []
  if (new ProgressFile(file).read()?.stopsAll === true)
    lines.push('the cluster may be stopped; run "ringkv-deploy resume" to continue')
  if (reached.length > 0 && reached.length < hosts.length)
    lines.push(`to go on without the hosts that are down, add "--limit ${reached.join(' ')}"`)
  return lines
}
