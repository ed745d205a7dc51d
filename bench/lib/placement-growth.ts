/** The shape of simulated clusters that gain data and nodes, with the default settings. */
import { GIB, GrowingCluster } from '../../test/placement/growing-cluster.ts'
import type { Target } from './targets.ts'

const threeHosts = (index: number) => ({ host: `host-${index % 3}` })
const fiveZones = (index: number) => ({ zone: `zone-${index % 5}`, host: `host-${index % 20}` })

export function growthTargets(): Target[] {
  const targets: Target[] = []
  const check = (what: string, cluster: GrowingCluster, replicas: number, peers: number): void => {
    const measured = cluster.measure()
    targets.push(
      [`${what}: replicas per node, max`, measured.replicas, '≤', replicas],
      [`${what}: bytes per node, max / mean`, measured.bytesOverMean, '≤', 1.15],
      [`${what}: peers per node`, measured.peers, '≤', peers],
      [`${what}: shards led per node with spreadLeaders, min`, cluster.fewestLed(), '≥', 1],
    )
  }
  const fresh = new GrowingCluster({ nodes: 48, labels: threeHosts })
  fresh.fillTo(100 * GIB)
  check('48 new, 100 GiB', fresh, 48, 6)
  fresh.fillTo(1024 * GIB)
  check('48 new, 1 TiB', fresh, 128, 6)
  const large = new GrowingCluster({ nodes: 1000, labels: fiveZones })
  large.fillTo(GIB)
  check('1,000 new', large, 48, 6)

  const grown = new GrowingCluster({ nodes: 3, labels: fiveZones })
  grown.fillTo(100 * GIB)
  grown.growTo(48, () => 3)
  grown.replaceTenth(1)
  grown.fillTo(100 * GIB)
  check('3 to 48, 100 GiB', grown, 48, 10)
  grown.growTo(1000, (nodes) => Math.ceil(nodes / 4))
  grown.replaceTenth(10)
  check('48 to 1,000', grown, 48, 10)
  return targets
}
