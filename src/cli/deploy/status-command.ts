/** `ringkv-deploy status`: the state of each node according to systemd and to the cluster. */
import type { Command } from 'commander'
import { lookScript, readHostState } from '../../deploy/plan/host-state.ts'
import { inParallel } from '../../deploy/remote/parallel.ts'
import { CliError, EXIT_UNWELL } from '../kvctl/exit.ts'
import { stateText, type Node } from '../kvctl/kinds/node.ts'
import { NODE_STATES, type NodeStatus } from './kinds.ts'
import { withHosts, withSession, type DeploySession, type Environment } from './session.ts'

export function addStatusCommand(program: Command, environment: Environment): void {
  const status = withHosts(program.command('status')).description(
    `show each node's systemd and cluster state (exit code ${EXIT_UNWELL} unless all are up)`,
  )
  status.action(() =>
    withSession(status, environment, async (session) => {
      const rows = await statusOf(session)
      session.output.list({ ...NODE_STATES, rows })
      if (rows.some((row) => row.unit !== 'active' || row.cluster !== 'up')) {
        throw new CliError(EXIT_UNWELL, '')
      }
    }),
  )
}

async function statusOf(session: DeploySession): Promise<readonly NodeStatus[]> {
  const { hosts, parallel, remote, tell } = session
  const [looks, members] = await Promise.all([
    inParallel(hosts, parallel, async (host) =>
      readHostState(await remote.run(host, lookScript(host)), host),
    ),
    membersOf(session),
  ])
  return hosts.flatMap((host, index) => {
    const look = looks[index]!
    const state = look.status === 'fulfilled' ? look.value : undefined
    if (look.status === 'rejected') tell(`${host.address}: ${(look.reason as Error).message}`)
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
    session.tell((error as Error).message)
    return []
  } finally {
    admin.close()
  }
}
