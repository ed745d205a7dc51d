/** `ringkv-deploy status`: the state of each node according to systemd and to the cluster. */
import type { CliCommand } from '../common/command.ts'
import { hostOfAddress } from '../../base/address.ts'
import { addTo } from '../../base/maps.ts'
import { settleInParallel } from '../../base/parallel.ts'
import { identityOf } from '../../deploy/cluster/status.ts'
import { journalOf, lastFailureIn, unitsOn, type Unit } from '../../deploy/cluster/units.ts'
import { inspectScript, readHostState, type HostState } from '../../deploy/plan/host-state.ts'
import { isMislabeled, mislabeledText } from '../../deploy/plan/versions.ts'
import type { Remote } from '../../deploy/remote/ssh.ts'
import type { Host } from '../../deploy/topology/topology.ts'
import { CliError, EXIT_UNHEALTHY } from '../../base/exit.ts'
import { stateText, type Node } from '../kvctl/layouts/node.ts'
import { reportBackup } from './backup-service.ts'
import { HOST_STATES, isHealthy, NODE_STATES, UNLISTED, type NodeStatus } from './layouts.ts'
import { withHosts, withSession, type DeploySession, type Environment } from './session.ts'
import { reportUnlisted } from './unlisted.ts'

interface HostReport {
  readonly state: HostState
  readonly units: ReadonlyMap<string, Unit>
  /** The last failure of each node that has not recovered from it, by address. */
  readonly failures: ReadonlyMap<string, string>
}

export function addStatusCommand(program: CliCommand, environment: Environment): void {
  const status = withHosts(program.command('status'))
    .description(
      `show each node's systemd and cluster state (exit code ${EXIT_UNHEALTHY} unless all are up)`,
    )
    .option('--by-host', 'show one row for each host')
  status.action(() =>
    withSession(status, environment, async (session) => {
      const { output, notify } = session
      const hosts = await statusOf(session)
      const rows = hosts.flat()
      if (status.opts<{ byHost?: boolean }>().byHost === true) {
        output.list({ ...HOST_STATES, rows: hosts })
      } else output.list({ ...NODE_STATES, rows })
      for (const { node, problems } of rows) for (const text of problems) notify(`${node}: ${text}`)
      const responding = session.hosts.filter(
        (_, index) => hosts[index]![0]?.unit !== 'unreachable',
      )
      const isBackupHealthy = await reportBackup(session, responding)
      if (!isBackupHealthy || !rows.every(isHealthy)) throw new CliError(EXIT_UNHEALTHY, '')
    }),
  )
}

/** Returns the rows of each host, those of the topology first. */
async function statusOf(session: DeploySession): Promise<readonly (readonly NodeStatus[])[]> {
  const { hosts, parallel, remote, notify } = session
  // Ask the cluster first: a node that joins in between would seem to have lost its data.
  const members = await membersOf(session)
  const results = await settleInParallel(hosts, parallel, (host) => reportOf(remote, host))
  const listed = hosts.flatMap((host, index) => {
    const result = results[index]!
    if (result.status === 'fulfilled') {
      const { current = '', builds } = result.value.state
      const build = builds.get(current)
      if (isMislabeled(current, build)) session.warn(mislabeledText(current, build))
      return rowsOf(host, result.value, members)
    }
    notify(`${host.address}: ${(result.reason as Error).message}`)
    return rowsOf(host, undefined, members)
  })
  const rows = new Map<string, NodeStatus[]>(hosts.map(({ address }) => [address, []]))
  for (const row of [...listed, ...reportUnlisted(session, members).map(unlistedRowOf)]) {
    if (!session.isLimited || rows.has(row.host)) addTo(rows, row.host, row)
  }
  return [...rows.values()]
}

function unlistedRowOf(member: Node): NodeStatus {
  const node = member.address ?? ''
  return {
    node,
    host: hostOfAddress(node),
    unit: UNLISTED,
    cluster: stateText(member),
    id: member.id ?? undefined,
    version: member.version ?? '',
    restarts: undefined,
    problems: [],
  }
}

function rowsOf(
  host: Host,
  report: HostReport | undefined,
  members: readonly Node[],
): NodeStatus[] {
  return host.nodes.map((node) => {
    const state = report?.state.nodes.get(node.port)
    const unit = report?.units.get(node.address)
    const failure = report?.failures.get(node.address)
    const { member, problem } = identityOf(node, state, members)
    const isWaiting = unit?.state === 'starting' && unit.status !== '' && failure === undefined
    return {
      node: node.address,
      host: host.address,
      unit: state?.unitState ?? 'unreachable',
      cluster: member === undefined ? '' : stateText(member),
      id: member?.id ?? undefined,
      version: report === undefined ? '' : installedOn(report.state),
      restarts: unit?.restarts,
      problems: [
        ...(failure === undefined ? [] : [`failed: ${failure}`]),
        ...(isWaiting ? [`not ready: ${unit.status}`] : []),
        ...(problem === undefined ? [] : [problem]),
      ],
    }
  })
}

/** The release that nodes start with, or the label that the administrator has given it. */
function installedOn({ current = '', builds }: HostState): string {
  const build = builds.get(current)
  return isMislabeled(current, build) ? build.release : current
}

async function reportOf(remote: Remote, host: Host): Promise<HostReport> {
  const state = readHostState(await remote.run(host, inspectScript(host)), host)
  const units = await unitsOn(remote, host)
  const failures = new Map<string, string>()
  for (const node of host.nodes) {
    const unit = units.get(node.address)!
    const isRetrying = unit.restarts > 0 && (unit.state === 'starting' || unit.state === 'stopping')
    if (unit.state !== 'crashed' && !isRetrying) continue
    failures.set(node.address, lastFailureIn(await journalOf(remote, host, node).catch(() => '')))
  }
  return { state, units, failures }
}

async function membersOf(session: DeploySession): Promise<readonly Node[]> {
  const admin = session.admin()
  try {
    return await admin.list('nodes')
  } catch (error) {
    session.notify((error as Error).message)
    return []
  } finally {
    admin.close()
  }
}
