/** Starts, stops and observes the installed backup service. */
import { systemClock } from '../../base/clock.ts'
import { AdminClient } from '../../client/api/admin/admin-client.ts'
import { BackupClient } from '../../client/api/admin/backup-client.ts'
import { backupStep } from '../../deploy/backup/plan.ts'
import { surveyBackups, type InstalledBackup } from '../../deploy/backup/state.ts'
import { until } from '../../deploy/cluster/waiting.ts'
import type { Step } from '../../deploy/plan/step.ts'
import { BACKUP_NAME } from '../../deploy/topology/backup-relations.ts'
import type { Host } from '../../deploy/topology/topology.ts'
import { CliError, EXIT_NOT_FOUND, EXIT_UNAVAILABLE, EXIT_UNHEALTHY } from '../../base/exit.ts'
import { formatSeconds } from '../../syntax/units.ts'
import type { DeploySession } from './session.ts'

/** Covers the lease of a killed writer and one round of S3 retries. */
const START_TIMEOUT_MS = 60_000
const CALL_TIMEOUT_MS = 5000

const NOT_INSTALLED = 'is not installed; run "ringkv-deploy config"'

/** Splits the arguments of a command. Without any, it applies to all nodes and to the service. */
export function selectionOf(
  session: DeploySession,
  names: readonly string[],
): { readonly nodes: ReturnType<DeploySession['nodesNamed']>; readonly backupHost?: Host } {
  const { backup } = session.topology
  if (backup === undefined) return { nodes: session.nodesNamed(names) }
  const others = names.filter((name) => name !== BACKUP_NAME)
  const nodes = names.length > 0 && others.length === 0 ? [] : session.nodesNamed(others)
  const backupHost = session.hosts.find(({ address }) => address === backup.host)
  if (names.length > 0 && others.length === names.length) return { nodes }
  if (backupHost !== undefined) return { nodes, backupHost }
  if (names.length === 0) return { nodes }
  throw new CliError(
    EXIT_NOT_FOUND,
    `--limit excludes ${backup.host}, which runs the backup service`,
  )
}

/**
 * Returns no step if the service is not installed.
 * @param isNamed whether that is an error
 */
export async function backupServiceSteps(
  session: DeploySession,
  host: Host | undefined,
  action: 'start' | 'stop' | 'restart',
  isNamed: boolean,
): Promise<readonly Step[]> {
  if (host === undefined) return []
  const { installed, unreachable } = await surveyBackups(session, [host])
  // The step reports a host that does not respond.
  if (installed.length + unreachable.size > 0) return [backupStep(session.topology, host, action)]
  if (isNamed) throw new CliError(EXIT_NOT_FOUND, `the backup service ${NOT_INSTALLED}`)
  return []
}

/**
 * Waits until the service holds its repository, and returns the name of its protected timestamp.
 */
export async function awaitBackup(session: DeploySession, host: Host): Promise<string> {
  const giveUpAt = systemClock.monotonicMs() + START_TIMEOUT_MS
  let name = ''
  await until(session, async () => {
    const { installed, unreachable } = await surveyBackups(session, [host])
    const [service] = installed
    if (service?.unit.state === 'ready') {
      name = service.unit.status
      return ''
    }
    const failure = service?.failure
    // Nodes that were started by the same command may not serve yet.
    const mayPass = failure?.endsWith(`(exit code ${EXIT_UNAVAILABLE})`) ?? true
    if (mayPass && systemClock.monotonicMs() < giveUpAt) return 'waiting for the backup service'
    const reason = failure ?? unreachable.get(host.address) ?? 'it has not opened its repository'
    throw new CliError(
      EXIT_UNHEALTHY,
      `the backup service on ${host.address} does not run: ${reason}\n${adviceOn(reason)}`,
    )
  })
  return name
}

function adviceOn(failure: string): string {
  return failure.includes(' belongs to cluster ')
    ? 'the repository is unchanged, and "kvctl restore" can restore it into this cluster; to back up ' +
        'this cluster, set backup.repository to a new location and run "ringkv-deploy config"'
    : 'see "ringkv-deploy logs backup", fix the cause and run "ringkv-deploy config"'
}

/**
 * Prints the state of the service, and returns whether it is as the topology says.
 * @param hosts the selected hosts that respond
 */
export async function reportBackup(
  session: DeploySession,
  hosts: readonly Host[],
): Promise<boolean> {
  const wanted = session.topology.backup?.host
  const { installed } = await surveyBackups(session, hosts)
  const reports = new Map<string, Report>()
  if (hosts.some(({ address }) => address === wanted)) reports.set(wanted!, problem(NOT_INSTALLED))
  for (const service of installed) {
    const { address } = service.host
    const surplus = problem('is not in the topology; "ringkv-deploy config" removes it')
    reports.set(address, address === wanted ? await reportOf(session, service) : surplus)
  }
  for (const [address, { text }] of reports)
    session.notify(`${address}: the backup service ${text}`)
  return [...reports.values()].every(({ isHealthy }) => isHealthy)
}

interface Report {
  readonly isHealthy: boolean
  readonly text: string
}

function problem(text: string): Report {
  return { isHealthy: false, text }
}

/** A running process may be retrying in vain, so the cluster is asked how far the backup is. */
async function reportOf(
  { endpoints, tls }: DeploySession,
  { unit, failure }: InstalledBackup,
): Promise<Report> {
  if (failure !== undefined) return problem(`failed: ${failure}\n${adviceOn(failure)}`)
  if (unit.state !== 'ready') return problem(`is ${unit.state}`)
  const client = new BackupClient([new AdminClient(endpoints, { timeoutMs: CALL_TIMEOUT_MS, tls })])
  try {
    const backup = (await client.listBackups()).find(({ name }) => name === unit.status)
    if (backup?.problem) return problem(`is broken: ${backup.problem}`)
    if (!backup?.backedUpTo) return { isHealthy: true, text: 'is taking its first snapshot' }
    const behindMs = (backup.now - backup.backedUpTo) / 1000
    const text = `is ${formatSeconds(behindMs / 1000)} behind`
    if (behindMs <= backup.staleAfterMs) return { isHealthy: true, text }
    return problem(`${text}; see "ringkv-deploy logs backup"`)
  } catch (error) {
    return problem(`is running, but its progress is unknown: ${(error as Error).message}`)
  } finally {
    client.close()
  }
}
