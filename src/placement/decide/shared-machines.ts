/**
 * Concentrates leaders on a busy machine that runs more nodes than it has CPUs. Spreading leaders
 * is meant to use more CPUs, but such a machine has none to spare, and each additional leading node
 * only splits the same work into smaller log writes and network frames. So only one node per pair
 * of CPUs leads there; the others are _crowded_ out.
 *
 * Nodes count as sharing a machine if their addresses have the same host.
 */
import type { NodeId } from '../../base/ids.ts'
import type { NodeRecord } from '../nodes.ts'
import type { Observations } from './observations.ts'

/** One CPU for the event loop, and one for the log and storage threads and for followers. */
const PROCESSORS_OF_A_LEADER = 2
/** Total requests per second to a machine's leaders at which it counts as busy. */
const BUSY_LOAD = 2_000
/**
 * How long a machine still counts as busy after its load drops, so that leaders do not move in
 * every lull.
 */
const BUSY_FOR_MS = 120_000

type Node = Pick<NodeRecord, 'id' | 'addresses'>

export class SharedMachines {
  /** Monotonic time until which each machine counts as busy, by host name. */
  private readonly busyUntilMs = new Map<string, number>()
  private crowded: ReadonlySet<NodeId> = new Set()

  /**
   * The nodes that should hand their busy shards to other nodes.
   * @param nodes the nodes that are eligible to lead
   */
  crowdedOut(nodes: readonly Node[], observed: Observations, nowMs: number): ReadonlySet<NodeId> {
    for (const [host, untilMs] of this.busyUntilMs) {
      if (untilMs <= nowMs) this.busyUntilMs.delete(host)
    }
    const crowded = new Set<NodeId>()
    let loads: ReadonlyMap<NodeId | 0, number> | undefined
    const loadOf = (node: NodeId): number => (loads ??= loadsOf(observed)).get(node) ?? 0
    const wasOut = (node: NodeId): number => Number(this.crowded.has(node))
    for (const [host, there] of byHost(nodes)) {
      const told = there.map((node) => observed.nodes.get(node)?.processors ?? 0)
      const processors = Math.max(...told)
      if (told.includes(0) || there.length <= processors) continue
      const load = there.reduce((sum, node) => sum + loadOf(node), 0)
      if (load >= BUSY_LOAD) this.busyUntilMs.set(host, nowMs + BUSY_FOR_MS)
      if (!this.busyUntilMs.has(host)) continue
      // Prefer the previous choice, because load figures are unreliable while leaders move.
      there.sort((a, b) => wasOut(a) - wasOut(b) || loadOf(b) - loadOf(a) || a - b)
      const leading = Math.max(1, Math.floor(processors / PROCESSORS_OF_A_LEADER))
      for (const node of there.slice(leading)) crowded.add(node)
    }
    this.crowded = crowded
    return crowded
  }
}

function byHost(nodes: readonly Node[]): ReadonlyMap<string, NodeId[]> {
  const hosts = new Map<string, NodeId[]>()
  for (const { id, addresses } of nodes) {
    const host = addresses.rpc.slice(0, addresses.rpc.lastIndexOf(':'))
    const there = hosts.get(host)
    if (there === undefined) hosts.set(host, [id])
    else there.push(id)
  }
  return hosts
}

function loadsOf({ shards }: Observations): ReadonlyMap<NodeId | 0, number> {
  const loads = new Map<NodeId | 0, number>()
  for (const { leader, load } of shards.values()) loads.set(leader, (loads.get(leader) ?? 0) + load)
  return loads
}
