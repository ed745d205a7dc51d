/**
 * `kvctl doctor` rules for nodes that do not respond. A whole zone, rack or host is one finding.
 */
import { addTo } from '../base/maps.ts'
import { quoted } from '../base/printable.ts'
import { truncated } from '../base/text.ts'
import { counted } from '../syntax/counted.ts'
import {
  enumerated,
  finding,
  lastFailure,
  votersOf,
  type Cluster,
  type Finding,
  DOMAINS,
  type Node,
} from './finding.ts'
import { unremovableNodes } from './recovery-findings.ts'

const DEAD = ['down', 'suspect', 'unknown']
const LABEL_CHARS_MAX = 64

/** Nodes that have failed together. */
interface Failure {
  readonly nodes: readonly Node[]
  /** The widest failure domain that consists of exactly these nodes. */
  readonly domain?: { readonly label: string; readonly value: string }
}

export function livenessFindings(cluster: Cluster): Finding[] {
  const failures = failuresOf(cluster)
  if (failures.length === 0) return []
  const unremovable = unremovableNodes(cluster)
  const shardCounts = affectedShards(cluster, failures)
  return failures.map((failure) => {
    const ids = failure.nodes.map(({ id }) => id ?? 0)
    const shards = shardCounts.get(failure) ?? 0
    const isBlocked = ids.some((id) => unremovable.has(id))
    const first = isBlocked
      ? 'recover the lost quorums first, then '
      : needsNewNodes(cluster, ids)
        ? `add ${ids.length === 1 ? 'a node in its place' : 'nodes in their place'} first, then `
        : ''
    const remove = `${first}remove`
    const details = {
      nodes: ids,
      since: lastFailure(cluster, ids),
      impact: `${counted(shards, 'shard')} ${shards === 1 ? 'lacks' : 'lack'} a replica.`,
    }
    const { domain, nodes } = failure
    if (domain !== undefined && nodes.length > 1) {
      return finding('error', `${domain.label}-lost`, {
        ...details,
        problem: `${nameOf(domain)} is lost: ${enumerated('node', ids)} are not responding`,
        advice: `Check its power and network, and restart its nodes. If their data is lost, ${remove} each node, starting with "kvctl node remove ${ids[0]!} --lost"`,
        next: 'kvctl node list -o wide',
      })
    }
    const [{ id, address, liveness }] = nodes as [Node]
    const how = liveness === 'down' ? 'is down' : 'is not responding'
    const lost = domain === undefined ? '' : `; it is the only node in ${nameOf(domain)}`
    return finding('error', `node-${liveness ?? ''}`, {
      ...details,
      problem: `node ${id ?? 0} at ${address ?? ''} ${how}${lost}`,
      advice: `Restart it with its data and it will catch up. If the data is lost, ${remove} the node: "kvctl node remove ${id ?? 0} --lost"${successionAdvice(cluster, id ?? 0)}`,
      next: `kvctl node show ${id ?? 0} --watch`,
    })
  })
}

/** Whether the other nodes lack the number or the failure domains to take these nodes' replicas. */
function needsNewNodes({ nodes, shards, status }: Cluster, ids: readonly number[]): boolean {
  const lost = nodes.filter(({ id }) => ids.includes(id ?? 0))
  const staying = nodes.filter(({ id, intent, liveness, successor }) => {
    const takesReplicas = intent !== 'draining' || ids.includes(successor ?? 0)
    return !ids.includes(id ?? 0) && takesReplicas && liveness !== 'down'
  })
  const holders = new Set([...(status.placementNodes ?? []), ...shards.flatMap(votersOf)])
  if (!ids.some((id) => holders.has(id))) return false
  const wanted = status.replicasWanted ?? 0
  if (staying.length < wanted) return true
  if (status.domains?.sharingAllowed === true) return false
  return DOMAINS.some((_, level) => {
    const before = domainsAt([...staying, ...lost], level).length
    return domainsAt(staying, level).length < Math.min(wanted, before)
  })
}

function successionAdvice({ nodes }: Cluster, id: number): string {
  const old = nodes.find(({ successor }) => successor === id)?.id
  return old == null
    ? ''
    : `. It was replacing node ${old}; to go on with another successor, run "kvctl node replace ${old} --with HOST:PORT"`
}

function nameOf({ label, value }: NonNullable<Failure['domain']>): string {
  return `${label} ${quoted(truncated(value, LABEL_CHARS_MAX))}`
}

function failuresOf({ nodes, status }: Cluster): Failure[] {
  // An unreachable node is running, so advice to start or remove it would be wrong.
  const unreachable = (status.problems ?? []).filter(({ kind }) => kind === 'unreachable')
  const dead = new Set(
    nodes.filter(
      ({ id, liveness }) =>
        DEAD.includes(liveness ?? '') && !unreachable.some(({ node }) => node === id),
    ),
  )
  const failures: Failure[] = []
  for (const [level, label] of DOMAINS.entries()) {
    for (const members of domainsAt(nodes, level)) {
      if (!members.every((node) => dead.has(node))) continue
      for (const node of members) dead.delete(node)
      const domain = { label, value: members[0]!.labels![label]! }
      // That a host has only one node is not worth a mention.
      failures.push(
        label === 'host' && members.length === 1 ? { nodes: members } : { nodes: members, domain },
      )
    }
  }
  return [...failures, ...[...dead].map((node) => ({ nodes: [node] }))]
}

/** The nodes of each domain of a level: those whose labels are equal down to that level. */
function domainsAt(nodes: readonly Node[], level: number): Node[][] {
  const domains = new Map<string, Node[]>()
  for (const node of nodes) {
    const path = DOMAINS.slice(0, level + 1).map((label) => node.labels?.[label])
    if (path[level] === undefined) continue
    const name = JSON.stringify(path)
    addTo(domains, name, node)
  }
  return [...domains.values()]
}

/** The number of shards that have a voter among the nodes of each failure. */
function affectedShards({ shards }: Cluster, failures: readonly Failure[]): Map<Failure, number> {
  const failureOf = new Map(failures.flatMap((each) => each.nodes.map(({ id }) => [id, each])))
  const counts = new Map<Failure, number>()
  if (failures.length === 0) return counts
  for (const shard of shards) {
    for (const failure of new Set(votersOf(shard).map((node) => failureOf.get(node))))
      if (failure !== undefined) counts.set(failure, (counts.get(failure) ?? 0) + 1)
  }
  return counts
}
