/** What single values of a topology cannot show: parts that get in each other's way. */
import { isLoopback } from '../../config/config.ts'
import type { Host, Topology } from './topology.ts'

const PORT_MAX = 65_535
/** Where the program is on a host. */
const INSTALLED = '/opt/ringkv'

/** What is wrong, and the place in the file where it is mended. */
export interface Problem {
  readonly path: readonly PropertyKey[]
  readonly message: string
}

export function relationProblems(topology: Topology): readonly Problem[] {
  const { hosts, cluster } = topology
  const problems: Problem[] = []
  const addresses = new Set<string>()
  for (const [index, host] of hosts.entries()) {
    const path = ['hosts', index]
    // Letter case does not matter in a host name.
    const address = host.address.toLowerCase()
    if (addresses.has(address)) {
      const message = `${host.address} appears twice; put its nodes under one host`
      problems.push({ path: [...path, 'address'], message })
    }
    addresses.add(address)
    if (cluster.security === 'insecure' && !isLoopback(host.nodes[0]!.address)) {
      const message = `${host.address} is no loopback address, and an insecure cluster serves on no other: leave out "security: insecure"`
      problems.push({ path: [...path, 'address'], message })
    }
    problems.push(...portProblems(host, path), ...dataProblems(host, path))
  }
  if (addresses.size < cluster.replicas) {
    problems.push({
      path: ['cluster', 'replicas'],
      message: `${cluster.replicas} replicas need as many hosts, as no two of a shard share one; there are ${addresses.size}: add hosts, or ask for fewer replicas`,
    })
  }
  return problems
}

function portProblems({ nodes }: Host, path: readonly PropertyKey[]): readonly Problem[] {
  const problems: Problem[] = []
  const taken = new Map<number, string>()
  for (const [index, node] of nodes.entries()) {
    for (const kind of ['port', 'http'] as const) {
      const port = node[kind]
      const owner = taken.get(port)
      taken.set(port, `${kind} of ${node.data}`)
      const message =
        port > PORT_MAX
          ? `${port} is no port; say which one it is`
          : `${port} is the ${owner ?? ''} already; give another port`
      if (owner !== undefined || port > PORT_MAX) {
        problems.push({ path: [...path, 'nodes', index, kind], message })
      }
    }
  }
  return problems
}

function dataProblems({ nodes }: Host, path: readonly PropertyKey[]): readonly Problem[] {
  return nodes.flatMap(({ data }, index) => {
    const others = [INSTALLED, ...nodes.slice(0, index).map((node) => node.data)]
    const other = others.find((each) => contains(each, data) || contains(data, each))
    if (other === undefined) return []
    const relation = other === data ? 'is used twice' : `and ${other} lie in each other`
    const message = `${data} ${relation}; give each node a directory of its own`
    return [{ path: [...path, 'nodes', index, 'data'], message }]
  })
}

function contains(outer: string, inner: string): boolean {
  return inner === outer || inner.startsWith(`${outer}/`)
}
