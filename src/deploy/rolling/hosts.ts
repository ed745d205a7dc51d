/** The host-side steps of a rolling restart. */
import type { Remote } from '../remote/ssh.ts'
import type { Package } from '../plan/deploy-plan.ts'
import type { HostState } from '../plan/host-state.ts'
import type { Plan, Step } from '../plan/step.ts'
import type { Host, Node, Topology } from '../topology/topology.ts'
import type { UnitState } from './roll.ts'

const LOG_TAIL_LINES = 10

/** Installs a version on the hosts that lack it, without affecting running nodes. */
export function installPlan(
  hosts: readonly Host[],
  states: ReadonlyMap<string, HostState>,
  version: string,
  program: Package,
): Plan {
  const steps = hosts
    .filter(({ address }) => !states.get(address)!.versions.includes(version))
    .map((host): Step => {
      const variables = { VERSION: version, SHA256: program.sha256 }
      return {
        host,
        title: `install ${version}`,
        script: { name: 'install', variables },
        file: program.file,
      }
    })
  return steps.length === 0 ? [] : [steps]
}

/** Restarts the node, with `version` if one is given. */
export function restartStep(
  { cluster, hosts }: Topology,
  { address, host, port }: Node,
  version: string | undefined,
): Step {
  return {
    host: hosts.find((each) => each.address === host)!,
    title: `restart ${address}${version === undefined ? '' : ` with ${version}`}`,
    script: {
      name: 'roll',
      variables: { PORT: `${port}`, VERSION: version ?? '', USER_NAME: cluster.user },
    },
  }
}

/** Nodes that do not run the version, or would not after a restart. */
export function nodesWithout(
  version: string,
  hosts: readonly Host[],
  states: ReadonlyMap<string, HostState>,
): readonly Node[] {
  return hosts.flatMap((host) => {
    const { current, nodes } = states.get(host.address)!
    return host.nodes.filter(
      ({ port }) => current !== version || nodes.get(port)!.version !== version,
    )
  })
}

export async function unitStateOf(remote: Remote, host: Host, node: Node): Promise<UnitState> {
  const command = `systemctl is-active ringkv@${node.port} || true`
  const state = (await remote.run(host, { name: { command }, variables: {} })).trim()
  if (state === 'active') return 'ready'
  return ['activating', 'reloading', 'deactivating'].includes(state) ? 'running' : 'stopped'
}

/** The last lines of the node's log. */
export function logTailOf(remote: Remote, host: Host, node: Node): Promise<string> {
  const command = `journalctl --unit ringkv@${node.port} --lines ${LOG_TAIL_LINES} --no-pager --output cat`
  return remote.run(host, { name: { command }, variables: {} })
}
