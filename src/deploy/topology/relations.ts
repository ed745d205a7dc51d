/** Cross-field validation of a topology: conflicting addresses, ports and directories. */
import { isIPv6, SocketAddress } from 'node:net'
import { isLoopback } from '../../config/config.ts'
import { addressOf } from './address.ts'
import { apiPortOf, type Host, type Topology } from './topology.ts'

const PORT_MAX = 65_535
/** The installation directory on a host. */
export const INSTALLED = '/opt/ringkv'
/** Directories that the system empties by itself, and that the systemd unit hides. */
export const TEMPORARY = ['/tmp', '/var/tmp', '/run/user']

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
    const address = canonical(host.address)
    if (addresses.has(address)) {
      const message = `${host.address} appears twice; put its nodes under one host`
      problems.push({ path: [...path, 'address'], message })
    }
    addresses.add(address)
    if (cluster.security === 'insecure') problems.push(...plaintextProblems(host, path))
    problems.push(...listenProblems(host, path))
    const diskProblems = directoryProblems(host.automatic?.disks ?? [], () => [...path, 'disks'])
    problems.push(...(diskProblems.length > 0 ? diskProblems : nodeProblems(host, path)))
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

/** Conflicts among the ports and directories of a host's nodes. */
export function nodeProblems(host: Host, path: readonly PropertyKey[]): readonly Problem[] {
  const directories = host.nodes.map(({ data }) => data)
  const problems = [
    ...portProblems(host, path),
    ...directoryProblems(directories, (index) => [...path, 'nodes', index, 'data']),
  ]
  if (host.automatic === undefined) return problems
  // Derived nodes have no place in the file, and tend to repeat one mistake.
  return problems.slice(0, 1).map(({ message }) => ({
    path: [...path, 'nodes'],
    message: message.replace(
      /; (set one explicitly|choose another port)$/,
      '; change cluster.ports',
    ),
  }))
}

/** Letter case does not matter in a host name, and an IPv6 address has many spellings. */
function canonical(address: string): string {
  if (!isIPv6(address)) return address.toLowerCase()
  return new SocketAddress({ address, family: 'ipv6' }).address
}

function plaintextProblems(host: Host, path: readonly PropertyKey[]): readonly Problem[] {
  return (['address', 'listen'] as const).flatMap((key) => {
    const value = host[key]
    if (value === undefined || isLoopback(addressOf(value, 0))) return []
    const message =
      `${value} is not a loopback address, which an insecure cluster requires; ` +
      'remove "security: insecure"'
    return [{ path: [...path, key], message }]
  })
}

function listenProblems(
  { address, listen }: Host,
  path: readonly PropertyKey[],
): readonly Problem[] {
  if (listen !== '0.0.0.0' || !isIPv6(address)) return []
  const message = `0.0.0.0 accepts no connections to the IPv6 address ${address}; use "::"`
  return [{ path: [...path, 'listen'], message }]
}

function portProblems({ nodes }: Host, path: readonly PropertyKey[]): readonly Problem[] {
  const problems: Problem[] = []
  const taken = new Map<number, string>()
  for (const [index, node] of nodes.entries()) {
    for (const kind of ['port', 'http', 'api'] as const) {
      const port = kind === 'api' ? apiPortOf(node) : node[kind]
      if (port === undefined) continue
      const isValid = port >= 1 && port <= PORT_MAX
      const owner = taken.get(port)
      taken.set(port, `${kind === 'port' ? kind : `${kind} port`} of ${node.data}`)
      const message = !isValid
        ? `${port} is not a valid port; set one explicitly`
        : `${port} is already the ${owner ?? ''}; choose another port`
      if (owner !== undefined || !isValid) {
        problems.push({ path: [...path, 'nodes', index, kind], message })
      }
    }
  }
  return problems
}

function directoryProblems(
  directories: readonly string[],
  pathOf: (index: number) => readonly PropertyKey[],
): readonly Problem[] {
  return directories.flatMap((data, index) => {
    const temporary = TEMPORARY.find((each) => contains(each, data))
    if (temporary !== undefined) {
      const message = `the system deletes files in ${temporary}; choose a permanent directory, not ${data}`
      return [{ path: pathOf(index), message }]
    }
    const others = [INSTALLED, ...directories.slice(0, index)]
    const other = others.find((each) => contains(each, data) || contains(data, each))
    if (other === undefined) return []
    const relation = other === data ? 'is used twice' : `and ${other} are nested`
    const message = `${data} ${relation}; give each node a directory of its own`
    return [{ path: pathOf(index), message }]
  })
}

export function contains(outer: string, inner: string): boolean {
  return inner === outer || inner.startsWith(`${outer}/`)
}
