/** Plans the removal of decommissioned nodes from their hosts. */
import type { Host, Topology } from '../topology/topology.ts'
import { serviceStep } from './deploy-plan.ts'
import type { NodeState, States } from './host-state.ts'
import type { Plan, Step } from './step.ts'

/**
 * Stops all these nodes first, and then deletes their data, certificates and configuration.
 * Removing a host's last node also uninstalls the software.
 * @param hosts the hosts, each with only the nodes to remove
 */
export function planErasure({ cluster }: Topology, hosts: readonly Host[], states: States): Plan {
  const left = hosts.flatMap((host) => {
    const { nodes, versions } = states.get(host.address)!
    const isClean = host.nodes.every(({ port }) => isAbsent(nodes.get(port)!))
    const isProgramNeeded = [...nodes.values()].some((node) => !isAbsent(node))
    return isClean && (versions.length === 0 || isProgramNeeded) ? [] : [host]
  })
  const stop = left.flatMap((host) => {
    const { nodes } = states.get(host.address)!
    const running = host.nodes.filter(
      ({ port }) => !['inactive', 'failed', ''].includes(nodes.get(port)!.unitState),
    )
    return running.length === 0 ? [] : [serviceStep(host, 'stop', running)]
  })
  const erase = left.map((host): Step => {
    const variables = {
      NODES: host.nodes.map(({ port, data }) => `${port}:${data}`).join(' '),
      PORTS: host.nodes.map(({ port }) => port).join(' '),
      CLUSTER: cluster.name,
    }
    const title = `delete ${host.nodes.map(({ address, data }) => `${address} and its data in ${data}`).join(', ')}`
    return { host, title, script: { name: 'erase', variables } }
  })
  return [stop, erase].filter((stage) => stage.length > 0)
}

function isAbsent({ config, unit, clusterId, ca, unitState }: NodeState): boolean {
  return (
    unitState !== 'failed' && config === '' && unit === '' && clusterId === undefined && ca === ''
  )
}
