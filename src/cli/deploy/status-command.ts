/** `ringkv-deploy status`: the state of each node according to systemd and to the cluster. */
import type { Command } from 'commander'
import { inspectScript, readHostState } from '../../deploy/plan/host-state.ts'
import { inParallel } from '../../deploy/remote/parallel.ts'
import { CliError, EXIT_UNHEALTHY } from '../kvctl/common/exit.ts'
import { stateText, type Node } from '../kvctl/layouts/node.ts'
import { NODE_STATES, type NodeStatus } from './layouts.ts'
import { withHosts, withSession, type DeploySession, type Environment } from './session.ts'

export function addStatusCommand(program: Command, environment: Environment): void {
  const status = withHosts(program.command('status')).description(
    `show each node's systemd and cluster state (exit code ${EXIT_UNHEALTHY} unless all are up)`,
  )
  status.action(() =>
    withSession(status, environment, async (session) => {
      const rows = await statusOf(session)
      session.output.list({ ...NODE_STATES, rows })
      if (rows.some((row) => row.unit !== 'active' || row.cluster !== 'up')) {
        throw new CliError(EXIT_UNHEALTHY, '')
      }
    }),
  )
}

async function statusOf(session: DeploySession): Promise<readonly NodeStatus[]> {
  const { hosts, parallel, remote, notify } = session
  const [results, members] = await Promise.all([
    inParallel(hosts, parallel, async (host) =>
      readHostState(await remote.run(host, inspectScript(host)), host),
    ),
    membersOf(session),
  ])
  return hosts.flatMap((host, index) => {
    const result = results[index]!
    const state = result.status === 'fulfilled' ? result.value : undefined
    if (result.status === 'rejected') notify(`${host.address}: ${(result.reason as Error).message}`)
    return host.nodes.map(({ address, port }): NodeStatus => {
      const member = members.find((each) => each.address === address)
      return {
        node: address,
        unit: state?.nodes.get(port)?.unitState ?? 'unreachable',
        cluster: member === undefined ? '' : stateText(member),
        id: member?.id ?? undefined,
        version: state?.current ?? '',
      }
    })
  })
}

async function membersOf(session: DeploySession): Promise<readonly Node[]> {
  const admin = session.admin()
  try {
    return await admin.listNodes()
  } catch (error) {
    session.notify((error as Error).message)
    return []
  } finally {
    admin.close()
  }
}
