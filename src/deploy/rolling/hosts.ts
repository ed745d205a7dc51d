/** The host-side steps of a rolling restart. */
import type { Package } from '../plan/deploy-plan.ts'
import type { HostState } from '../plan/host-state.ts'
import type { Plan, Step } from '../plan/step.ts'
import type { Host, Node, Topology } from '../topology/topology.ts'
import { nodesText } from './steps.ts'

/**
 * Installs a version on the hosts that lack it, and checks that it runs on those that have yet to
 * switch to it. Running nodes are not affected.
 * @param program required if a host lacks the version
 */
export function installPlan(
  hosts: readonly Host[],
  states: ReadonlyMap<string, HostState>,
  version: string,
  program: Package | undefined,
): Plan {
  const steps = hosts.flatMap((host): Step[] => {
    const { versions, current } = states.get(host.address)!
    const variables = { VERSION: version }
    if (versions.includes(version)) {
      const script = { name: 'install', variables } as const
      return current === version ? [] : [{ host, title: `test ${version}`, script }]
    }
    const { file, sha256 } = program!
    const script = { name: 'install', variables: { ...variables, SHA256: sha256 } } as const
    return [{ host, title: `install ${version}`, script, file }]
  })
  return steps.length === 0 ? [] : [steps]
}

/**
 * Restarts nodes together, with `version` if one is given.
 * @param host the host, with only the nodes to restart
 */
export function restartStep({ cluster }: Topology, host: Host, version: string | undefined): Step {
  const name = nodesText(host.nodes.map(({ address }) => address))
  const ports = host.nodes.map(({ port }) => port).join(' ')
  return {
    host,
    title: `restart ${name}${version === undefined ? '' : ` with ${version}`}`,
    script: {
      name: 'roll',
      variables: { PORTS: ports, VERSION: version ?? '', USER_NAME: cluster.user },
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
