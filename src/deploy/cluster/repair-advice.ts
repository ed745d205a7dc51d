/** Names the command that repairs the loss of a host, given the host's part in the running work. */
import { hostOfAddress } from '../../base/address.ts'
import type { Lists } from '../../client/api/admin/admin-client.ts'
import type { Topology } from '../topology/topology.ts'

type Known = Lists['nodes'][number]

interface Situation {
  readonly topology: Topology
  /** The name of the topology file. */
  readonly file: string
  /** The addresses of the listed hosts that ssh did not reach. */
  readonly unreachable: ReadonlySet<string>
  /** All nodes of the cluster, including removed ones; empty if it does not respond. */
  readonly known: readonly Known[]
  /** The command line of `kvctl doctor`. */
  readonly doctor: string
  /** Whether the command has failed. Otherwise, only hosts with members need a repair. */
  readonly hasFailed: boolean
}

/** One line for each host that does not respond. */
export function repairAdvice(situation: Situation): readonly string[] {
  const { topology, unreachable, known, doctor, hasFailed } = situation
  if (known.length === 0) return []
  const isListed = (host: string): boolean => topology.hosts.some((it) => it.address === host)
  const unlisted = known
    .filter(({ intent, liveness }) => intent === 'member' && liveness !== 'up')
    .map(hostOf)
    .filter((host) => !isListed(host))
  // Only the placement group knows every node's liveness, and every repair needs that group.
  const hasPlacement = known.every(({ liveness }) => liveness !== 'unknown')
  const matters = (host: string): boolean =>
    hasFailed || known.some((node) => node.intent !== 'removed' && hostOf(node) === host)
  return [...new Set([...unreachable, ...unlisted])].filter(matters).map((host) => {
    const remedy = hasPlacement ? remedyFor(host, isListed(host), situation) : `see "${doctor}"`
    return `${host} does not respond; if it is lost for good, ${remedy}`
  })
}

function remedyFor(host: string, isListed: boolean, { topology, file, known }: Situation): string {
  const members = known.filter(({ intent }) => intent !== 'removed')
  const own = members.filter((member) => hostOf(member) === host)
  const exchange = isListed
    ? `put a new host in its place in ${file}`
    : `list a new host in ${file}`
  const remove = `run "ringkv-deploy scale-in ${host} --lost", and delete it from ${file}`
  if (known.every((node) => hostOf(node) !== host)) return `${exchange}, and repeat the command`
  const old = members.find(({ successor }) => own.some(({ id }) => id === successor))
  if (old !== undefined) return `${exchange}, and run "ringkv-deploy replace ${hostOf(old)}"`
  const replace = `run "ringkv-deploy replace ${host}"`
  if (own.some(({ successor }) => (successor ?? 0) > 0))
    return isListed ? `delete it from ${file}, and ${replace}` : replace
  if (own.every(({ intent }) => intent === 'draining')) return remove
  const staying = members.filter(({ intent, liveness }) => intent === 'member' && liveness === 'up')
  const others = new Set(staying.map(hostOf).filter((each) => each !== host))
  if (others.size < topology.cluster.replicas) return `${exchange}, and ${replace}`
  return isListed ? `${exchange}, and ${replace}; or ${remove}` : replace
}

function hostOf({ address }: Known): string {
  return hostOfAddress(address ?? '')
}
