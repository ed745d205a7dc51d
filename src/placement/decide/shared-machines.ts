/**
 * Which nodes should not lead because their machine is crowded: it has more nodes than processors,
 * and much to do (docs/decisions/0045). Leaders are spread to use more processors, and such a
 * machine has none left. Each node that leads there only cuts the same work into smaller log writes
 * and frames. So as many of its nodes lead as it has pairs of processors.
 *
 * Nodes are on one machine if their addresses have the same host.
 */
import type { NodeId } from '../../base/ids.ts'
import type { NodeRecord } from '../nodes.ts'
import type { Observations } from './observations.ts'

/** One for the event loop; one for the threads that write log and tables, and for followers. */
const PROCESSORS_OF_A_LEADER = 2
/** Requests a second to the leaders of a machine that make it busy. */
const BUSY_LOAD = 2_000
/** A machine counts as busy for so long afterwards: leaders shall not move in every pause. */
const BUSY_FOR_MS = 120_000

type Node = Pick<NodeRecord, 'id' | 'addresses'>

export class SharedMachines {
  /** By host. */
  private readonly busyUntilMs = new Map<string, number>()
  private crowded: ReadonlySet<NodeId> = new Set()

  /**
   * The nodes that should leave their busy shards to others.
   * @param nodes those that may lead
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
      // A choice stands, because the loads are not known while leaders move.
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
