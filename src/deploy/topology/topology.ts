/** The resolved topology, with all defaults filled in, which all commands work with. */
import { posix } from 'node:path'
import { addressOf } from './address.ts'
import type { BackupSection } from './backup-schema.ts'
import type { ClusterPlan, TopologyFile } from './schema.ts'

export interface Topology {
  readonly cluster: ClusterPlan
  readonly hosts: readonly Host[]
  readonly backup?: BackupSection | undefined
}

export interface Host {
  /**
   * The name or IP address that its nodes advertise, without brackets. It also identifies the host
   * in output.
   */
  readonly address: string
  /** The IP address on which its nodes listen, if it differs from `address`. */
  readonly listen?: string | undefined
  /** Additional names by which clients reach it. They are included in its certificate. */
  readonly names: readonly string[]
  /** The SSH destination: `NAME` or `USER@NAME`. */
  readonly ssh: string
  readonly nodes: readonly Node[]
  /**
   * Set if the file does not list the nodes. `nodes` is then provisional until src/deploy/layout/
   * has derived them from the host's facts.
   */
  readonly automatic?: AutomaticNodes
}

/** What the file says about the nodes of a host that does not list them. */
export interface AutomaticNodes {
  readonly count: number | 'auto'
  /** The directories of the data disks, sorted, so that their order in the file has no effect. */
  readonly disks: readonly string[]
  /** The values that all its nodes start from. Here `cores` is divided among them. */
  readonly shared: SharedValues
}

type SharedValues = Pick<Node, 'host' | 'capacity' | 'cores' | 'labels' | 'settings' | 'apiOffset'>

export interface Node {
  /**
   * For example `10.0.0.1:7400` or `[fd00::1]:7400`. Identifies the node in commands and in its
   * peers' configuration.
   */
  readonly address: string
  readonly host: string
  /**
   * The gRPC port. It is unique on the host and names the systemd instance, as in `ringkv@7400`.
   */
  readonly port: number
  /** The HTTP port for metrics and health checks. */
  readonly http: number
  /**
   * The port of the HTTP API, less `port`; absent = the API is off. It is not part of the slot, so
   * that the API can be turned on later.
   */
  readonly apiOffset?: number
  readonly data: string
  readonly capacity: number
  /** In the format of systemd's `CPUAffinity`; undefined means all cores. */
  readonly cores: string | undefined
  /** Failure domains, including the host. */
  readonly labels: Readonly<Record<string, string>>
  /** Further settings of `kvd`. */
  readonly settings: Readonly<Record<string, unknown>>
}

/** The ports and the data directory of a node, which stay the same for its whole life. */
export type Slot = Pick<Node, 'port' | 'http' | 'data'>

export function topologyOf(file: TopologyFile): Topology {
  const { cluster, backup } = file
  return { cluster, backup, hosts: file.hosts.map((host) => hostFrom(file, host)) }
}

export function nodesOf({ hosts }: Pick<Topology, 'hosts'>): readonly Node[] {
  return hosts.flatMap(({ nodes }) => nodes)
}

export function apiPortOf({
  port,
  apiOffset,
}: Pick<Node, 'port' | 'apiOffset'>): number | undefined {
  return apiOffset === undefined ? undefined : port + apiOffset
}

/** All ports on which a node listens, the gRPC port first. */
export function portsOf(node: Pick<Node, 'port' | 'http' | 'apiOffset'>): readonly number[] {
  return [node.port, node.http, apiPortOf(node)].filter((port) => port !== undefined)
}

/** The slot of the automatic node with this index on its host. */
export function slotOn(disk: string, index: number, { ports }: ClusterPlan): Slot {
  const port = ports.grpc + index
  return { port, http: ports.http + index, data: posix.join(disk, `ringkv-${port}`) }
}

export function nodeIn(slot: Slot, values: SharedValues): Node {
  return { address: addressOf(values.host, slot.port), ...slot, ...values }
}

/** By default, the nodes of a host use consecutive ports, starting at the cluster's ports. */
function hostFrom({ cluster, defaults }: TopologyFile, given: TopologyFile['hosts'][number]): Host {
  const { address, listen, names, ssh = address, nodes } = given
  const host = { address, listen, names, ssh }
  const { grpc, api } = cluster.ports
  const shared: SharedValues = {
    ...(api === undefined ? {} : { apiOffset: api - grpc }),
    host: address,
    capacity: given.capacity ?? defaults.capacity,
    cores: given.cores ?? defaults.cores,
    labels: { ...given.labels, host: address },
    settings: { ...defaults.settings, ...given.settings },
  }
  if (!Array.isArray(nodes)) {
    const disks = given.disks!.toSorted()
    const provisional = Array.from({ length: nodes === 'auto' ? 1 : nodes }, (_, index) =>
      nodeIn(slotOn(disks[index % disks.length]!, index, cluster), shared),
    )
    return { ...host, nodes: provisional, automatic: { count: nodes, disks, shared } }
  }
  const listed = nodes.map((node, index) => {
    const { port = cluster.ports.grpc + index, http = cluster.ports.http + index, data } = node
    const { capacity = shared.capacity, cores = shared.cores } = node
    const settings = { ...shared.settings, ...node.settings }
    const ownApi = node.api === undefined ? {} : { apiOffset: node.api - port }
    return nodeIn({ port, http, data }, { ...shared, ...ownApi, capacity, cores, settings })
  })
  return { ...host, nodes: listed }
}
