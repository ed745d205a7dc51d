/** Cross-field validation of a topology: conflicting addresses, ports and directories. */
import { isLoopback } from '../../config/config.ts'
import type { Host, Topology } from './topology.ts'

const PORT_MAX = 65_535
/** The installation directory on a host. */
const INSTALLED = '/opt/ringkv'

/** A validation error, and the path in the file at which to fix it. */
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
      const message =
        `${host.address} is not a loopback address, which an insecure cluster requires; ` +
        'remove "security: insecure"'
      problems.push({ path: [...path, 'address'], message })
    }
    problems.push(...portProblems(host, path), ...dataProblems(host, path))
  }
  if (addresses.size < cluster.replicas) {
    problems.push({
      path: ['cluster', 'replicas'],
      message:
        `${cluster.replicas} replicas need as many hosts, since each replica of a shard is on ` +
        `a separate host, but there are ${addresses.size}; add hosts or reduce replicas`,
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
      taken.set(port, `${kind === 'http' ? 'http port' : 'port'} of ${node.data}`)
      const message =
        port > PORT_MAX
          ? `${port} is not a valid port; set one explicitly`
          : `${port} is already the ${owner ?? ''}; choose another port`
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
    const relation = other === data ? 'is used twice' : `and ${other} are nested`
    const message = `${data} ${relation}; give each node a directory of its own`
    return [{ path: [...path, 'nodes', index, 'data'], message }]
  })
}

function contains(outer: string, inner: string): boolean {
  return inner === outer || inner.startsWith(`${outer}/`)
}
