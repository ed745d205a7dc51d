/** Generates a node's configuration file and systemd drop-in from the topology. */
import { dirname } from 'node:path'
import { stringify } from 'yaml'
import { bytes } from '../../config/units.ts'
import { nodesOf, type Node, type Topology } from '../topology/topology.ts'

/** Whether a node bootstraps the cluster or joins it. */
export type StartMode =
  | { readonly how: 'bootstrap'; readonly members: readonly string[] }
  /**
   * Existing members also use this mode, so that a node that loses its disk joins as a new node.
   */
  | { readonly how: 'join' }

/** All nodes of the topology as initial members, such as `1=10.0.0.1:7400`. */
export function initialMembers(topology: Topology): readonly string[] {
  return nodesOf(topology).map(({ address }, index) => `${index + 1}=${address}`)
}

/** The configuration of `kvd`, as YAML. */
export function configOf(topology: Topology, node: Node, startMode: StartMode): string {
  const { cluster } = topology
  const others = nodesOf(topology).filter(({ address }) => address !== node.address)
  const settings = {
    clusterId: cluster.name,
    ...(startMode.how === 'bootstrap'
      ? {
          nodeId: Number.parseInt(
            startMode.members.find((each) => each.endsWith(`=${node.address}`))!,
          ),
          members: startMode.members,
          replicas: cluster.replicas,
          initialShards: cluster.shards,
        }
      : { join: others.map(({ address }) => address) }),
    listen: node.address,
    http: `${cluster.httpOn === 'address' ? node.host : '127.0.0.1'}:${node.http}`,
    data: node.data,
    labels: node.labels,
    capacity: node.capacity,
    ...securityOf(topology, node),
    ...node.settings,
  }
  return `# Written by ringkv-deploy from the topology file. Change that, not this.\n${stringify(settings)}`
}

/** Where `certify.sh` puts a node's certificate. */
function securityOf({ cluster }: Topology, { port }: Node): object {
  if (cluster.security === 'insecure') return { insecure: true }
  const place = `/etc/ringkv/${port}.tls`
  const files = { tlsCa: 'ca.crt', tlsCert: 'node.crt', tlsKey: 'node.key' }
  return Object.fromEntries(Object.entries(files).map(([key, file]) => [key, `${place}/${file}`]))
}

/**
 * Multiples of the `memory` setting at which systemd throttles and kills the node, to protect other
 * programs on the host. A node normally stays near its budget by itself.
 */
const MEMORY_HIGH = 1.5
const MEMORY_MAX = 2
/** An absolute path that needs no escaping in a unit file. */
const ABSOLUTE = /^(\/[\w.-]+)+$/

/** The node's drop-in for the shared systemd unit. */
export function unitOf({ cluster }: Topology, { data, cores, settings }: Node): string {
  const memory = bytes.safeParse(settings['memory']).data
  const { auditFile } = settings
  const lines = [
    '[Service]',
    `User=${cluster.user}`,
    `ReadWritePaths=${data}`,
    ...(typeof auditFile === 'string' && ABSOLUTE.test(auditFile)
      ? [`ReadWritePaths=-${dirname(auditFile)}`]
      : []),
    ...(cores === undefined ? [] : [`CPUAffinity=${cores}`]),
    ...(memory === undefined
      ? []
      : [`MemoryHigh=${memory * MEMORY_HIGH}`, `MemoryMax=${memory * MEMORY_MAX}`]),
  ]
  return `${lines.join('\n')}\n`
}
