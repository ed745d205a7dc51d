/** The nodes of a topology as targets for the file-based service discovery of Prometheus. */
import { addressOf } from '../topology/address.ts'
import { nodesOf, type Topology } from '../topology/topology.ts'

export interface TargetGroup {
  readonly targets: readonly string[]
  readonly labels: Readonly<Record<string, string | undefined>>
}

/** `instance` is the gRPC address, by which all commands name a node, and not the HTTP address. */
export function scrapeTargets({ cluster, hosts }: Topology): readonly TargetGroup[] {
  return nodesOf({ hosts }).map(({ address, host, http, labels }) => ({
    targets: [addressOf(cluster.httpOn === 'address' ? host : '127.0.0.1', http)],
    // Other labels of a node may be invalid in Prometheus, or collide with those of a metric.
    labels: {
      cluster: cluster.name,
      instance: address,
      host,
      zone: labels.zone,
      rack: labels.rack,
    },
  }))
}

/** Whether one Prometheus can reach all these hosts. An insecure cluster is on one machine. */
export function isScrapable({ cluster, hosts }: Topology): boolean {
  return cluster.httpOn === 'address' || cluster.security === 'insecure' || hosts.length === 1
}
