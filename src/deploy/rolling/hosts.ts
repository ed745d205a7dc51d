/** The host-side steps of a rolling restart. */
import type { Package } from '../plan/deploy-plan.ts'
import { hasOtherBuild, type HostState } from '../plan/host-state.ts'
import type { Build } from '../plan/manifest.ts'
import type { Plan, Step } from '../plan/step.ts'
import type { Host, Node, Topology } from '../topology/topology.ts'
import { nodesText } from './steps.ts'

/**
 * Installs a version on the hosts that lack it or have another build under its name, and checks
 * that it runs on those that have yet to switch to it. Running nodes are not affected.
 * @param program required if a host lacks the version
 */
export function installPlan(
  hosts: readonly Host[],
  states: ReadonlyMap<string, HostState>,
  version: string,
  program: Package | undefined,
): Plan {
  const steps = hosts.flatMap((host): Step[] => {
    const state = states.get(host.address)!
    const { versions, current } = state
    const isReplaced = hasOtherBuild(state, version, program?.build)
    const variables = { VERSION: version }
    if (versions.includes(version) && !isReplaced) {
      const script = { name: 'install', variables } as const
      return current === version
        ? []
        : [{ host, title: `test ${version}`, script, isRoutine: true }]
    }
    const { file, sha256 } = program!
    const all = { ...variables, SHA256: sha256, STAGED: isReplaced ? 'yes' : '' }
    const script = { name: 'install', variables: all } as const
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

/** Switches a host whose nodes are stopped to `version`, and leaves them stopped. */
export function switchStep(topology: Topology, host: Host, version: string): Step {
  const { script } = restartStep(topology, host, version)
  const variables = { ...script.variables, NO_START: 'yes' }
  return { host, title: `activate ${version}`, script: { ...script, variables } }
}

/**
 * Nodes that do not run the build under this version, or would not after a restart.
 * @param running the release that each live node reports, by address
 */
export function nodesWithout(
  { version, build }: { readonly version: string; readonly build?: Build | undefined },
  hosts: readonly Host[],
  states: ReadonlyMap<string, HostState>,
  running: ReadonlyMap<string, string> = new Map(),
): readonly Node[] {
  const runsOther = ({ address }: Node): boolean =>
    build !== undefined && running.has(address) && running.get(address) !== build.release
  return hosts.flatMap((host) => {
    const state = states.get(host.address)!
    if (state.current !== version || hasOtherBuild(state, version, build)) return host.nodes
    return host.nodes.filter(
      (node) => state.nodes.get(node.port)!.version !== version || runsOther(node),
    )
  })
}
