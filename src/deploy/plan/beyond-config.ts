/** Finds the changes of a topology that new settings and a rolling restart cannot apply. */
import { X509Certificate } from 'node:crypto'
import { addTo } from '../../base/maps.ts'
import { isValidFor } from '../certificates/folder.ts'
import type { Host, Node, Topology } from '../topology/topology.ts'
import { differences } from './differences.ts'
import type { HostState, States } from './host-state.ts'

/** By the setting in which the change appears. */
const REMEDIES: Readonly<Record<string, string>> = {
  clusterId: 'cannot rename a cluster; restore its name',
  data: 'moves no data; stop the node, move its directory, and run "ringkv-deploy deploy"',
  insecure: 'cannot change the security; stop all nodes, and run "ringkv-deploy deploy"',
}

/** One line for each kind of change, with the nodes that it concerns and the remedy. */
export function changesBeyondConfig(
  topology: Topology,
  hosts: readonly Host[],
  states: States,
): readonly string[] {
  const nodes = new Map<string, string[]>()
  for (const host of hosts) {
    for (const node of host.nodes) {
      for (const text of changesOf(topology, host, node, states.get(host.address)!)) {
        addTo(nodes, text, node.address)
      }
    }
  }
  return [...nodes].map(([text, addresses]) => `${addresses.join(', ')}: config ${text}`)
}

function changesOf(
  topology: Topology,
  host: Host,
  node: Node,
  { current, nodes }: HostState,
): readonly string[] {
  const state = nodes.get(node.port)!
  if (state.config === '') return ['adds no nodes; run "ringkv-deploy scale-out"']
  const { version } = topology.cluster
  const changes = differences(topology, node, state).flatMap(
    ({ setting }) => REMEDIES[setting] ?? [],
  )
  if (current !== version) {
    changes.push(`does not change the version; run "ringkv-deploy upgrade ${version}"`)
  }
  if (lacksNames(host, state.certificate)) {
    changes.push('adds no names to a certificate; run "ringkv-deploy deploy"')
  }
  return changes
}

function lacksNames(host: Host, pem: string): boolean {
  try {
    return !isValidFor(host, new X509Certificate(pem))
  } catch {
    // An insecure node has no certificate, and a node reports a damaged one itself.
    return false
  }
}
