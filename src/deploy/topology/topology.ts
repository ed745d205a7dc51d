/** The resolved topology, with all defaults filled in, which all commands work with. */
import type { ClusterPlan, TopologyFile } from './schema.ts'

export interface Topology {
  readonly cluster: ClusterPlan
  readonly hosts: readonly Host[]
}

export interface Host {
  /** The address on which its nodes listen. It also identifies the host in output. */
  readonly address: string
  /** Additional names by which clients reach it. They are included in its certificate. */
  readonly names: readonly string[]
  /** The SSH destination: `NAME` or `USER@NAME`. */
  readonly ssh: string
  readonly nodes: readonly Node[]
}

export interface Node {
  /**
   * For example `10.0.0.1:7400`. Identifies the node in commands and in its peers' configuration.
   */
  readonly address: string
  readonly host: string
  /**
   * The gRPC port. It is unique on the host and names the systemd instance, as in `ringkv@7400`.
   */
  readonly port: number
  /** The HTTP port for metrics and health checks. */
  readonly http: number
  readonly data: string
  readonly capacity: number
  /** In the format of systemd's `CPUAffinity`; undefined means all cores. */
  readonly cores: string | undefined
  /** Failure domains, including the host. */
  readonly labels: Readonly<Record<string, string>>
  /** Further settings of `kvd`. */
  readonly settings: Readonly<Record<string, unknown>>
}

/** By default, the nodes of a host use consecutive ports, starting at the cluster's ports. */
export function topologyOf({ cluster, defaults, hosts }: TopologyFile): Topology {
  return {
    cluster,
    hosts: hosts.map(({ address, names, ssh = address, labels, nodes }) => ({
      address,
      names,
      ssh,
      nodes: nodes.map((node, index) => {
        const port = node.port ?? cluster.ports.grpc + index
        return {
          address: `${address}:${port}`,
          host: address,
          port,
          http: node.http ?? cluster.ports.http + index,
          data: node.data,
          capacity: node.capacity ?? defaults.capacity,
          cores: node.cores ?? defaults.cores,
          labels: { ...labels, host: address },
          settings: { ...defaults.settings, ...node.settings },
        }
      }),
    })),
  }
}

export function nodesOf({ hosts }: Pick<Topology, 'hosts'>): readonly Node[] {
  return hosts.flatMap(({ nodes }) => nodes)
}
