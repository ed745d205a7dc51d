/** Generates a node's configuration file and systemd drop-in from the topology. */
import { posix } from 'node:path'
import { stringify } from 'yaml'
import { addressOf } from '../topology/address.ts'
import { apiPortOf, nodesOf, type Node, type Topology } from '../topology/topology.ts'

/** Whether a node bootstraps the cluster or joins it. */
export type StartMode =
  | { readonly how: 'bootstrap'; readonly members: readonly string[] }
  /**
   * Existing members also use this mode, so that a node that loses its disk joins as a new node.
   */
  | { readonly how: 'join' }

/**
 * All nodes of the topology as initial members, such as `1=10.0.0.1:7400`. The hosts take turns,
 * because the first members form the placement group, which must survive the loss of a host.
 */
export function initialMembers({ hosts }: Topology): readonly string[] {
  return hosts
    .flatMap(({ nodes }) => nodes.map(({ address }, turn) => ({ address, turn })))
    .sort((a, b) => a.turn - b.turn)
    .map(({ address }, index) => `${index + 1}=${address}`)
}

/** The configuration of `kvd`, as YAML. */
export function configOf(topology: Topology, node: Node, startMode: StartMode): string {
  const { cluster } = topology
  const others = nodesOf(topology).filter(({ address }) => address !== node.address)
  const { listen = node.host } = topology.hosts.find(({ address }) => address === node.host)!
  const api = apiPortOf(node)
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
    listen: addressOf(listen, node.port),
    ...(listen === node.host ? {} : { advertise: node.address }),
    http: addressOf(cluster.httpOn === 'address' ? listen : '127.0.0.1', node.http),
    ...(api === undefined ? {} : { api: addressOf(listen, api) }),
    data: node.data,
    labels: node.labels,
    capacity: node.capacity,
    ...securityOf(topology, node),
    ...(hasDefaultAudit(topology, node) ? { auditFile: `/var/log/${logsOf(node)}/audit.log` } : {}),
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

function hasDefaultAudit({ cluster }: Topology, { settings }: Node): boolean {
  return cluster.security === 'secure' && settings['auditFile'] === undefined
}

/** The node's directory below /var/log, which systemd creates and makes writable. */
function logsOf({ port }: Node): string {
  return `ringkv/${port}`
}

/** An absolute path that needs no escaping in a unit file. */
const ABSOLUTE = /^(\/[\w.-]+)+$/
/** The directories that `ProtectHome` hides. */
const HOME = /^\/(home|root)(\/|$)/
/** The directories that `PrivateTmp` replaces. */
const TEMPORARY = /^(\/var)?\/tmp(\/|$)/

/** The directory of an audit log that the topology names. */
export function auditDirectoryOf({ settings: { auditFile } }: Node): string | undefined {
  const isPath = typeof auditFile === 'string' && ABSOLUTE.test(auditFile)
  return isPath ? posix.dirname(auditFile) : undefined
}

/**
 * The node's drop-in for the shared systemd unit. It sets no memory limit, which would also limit
 * the page cache; configure.sh sets one for all nodes of the host together.
 */
export function unitOf(topology: Topology, node: Node): string {
  const { data, cores } = node
  const audit = auditDirectoryOf(node)
  const writable = [data, ...(audit === undefined ? [] : [audit])]
  // A missing audit directory raises an alarm, but must not keep the node from starting.
  const listed = (paths: readonly string[]): string =>
    paths.map((path) => (path === data ? path : `-${path}`)).join(' ')
  const isHidden = (path: string): boolean => HOME.test(path) || TEMPORARY.test(path)
  const service = {
    User: topology.cluster.user,
    ReadWritePaths: listed(writable.filter((path) => !isHidden(path))),
    // Unlike "yes", "tmpfs" allows bind mounts below the home directories.
    ProtectHome: writable.some((path) => HOME.test(path)) ? 'tmpfs' : '',
    BindPaths: listed(writable.filter(isHidden)),
    LogsDirectory: hasDefaultAudit(topology, node) ? logsOf(node) : '',
    CPUAffinity: cores ?? '',
  }
  const lines = Object.entries(service)
    .filter(([, value]) => value !== '')
    .map(([key, value]) => `${key}=${value}`)
  return ['[Unit]', `RequiresMountsFor=${data}`, '[Service]', ...lines, ''].join('\n')
}
