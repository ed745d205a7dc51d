/**
 * Divides a machine among nodes: how many it runs, and the CPUs and memory of each. The rules are
 * explained in docs/operations/sizing.md "Nodes per host".
 */
import { MEMORY_MIN_BYTES } from '../../config/memory.ts'
import { AUTOMATIC_NODES_MAX } from '../topology/schema.ts'
import { cpusOf, type Hardware, type NumaNode } from './facts.ts'

const MIB = 2 ** 20
/** One CPU for the event loop, and three for garbage collection, compaction and disk I/O. */
const CPUS_PER_NODE = 4
/** A node is never pinned to fewer CPUs, because a compaction would stall its event loop. */
const PINNED_CPUS_MIN = 2
/** The nodes' share of the host's memory. The rest is page cache for the engine's files. */
const NODES_SHARE = 0.5
/** `nodes: auto` adds no node that would get less memory than this. */
const NODE_BYTES_WANTED = 2048 * MIB
const MEMORY_STEP_BYTES = 256 * MIB

/** @param nodeBytes the `memory` setting, if the topology has one */
export function nodeCountFor(
  { numaNodes, memoryBytes }: Hardware,
  nodeBytes = NODE_BYTES_WANTED,
): number {
  const byCpus = Math.floor(cpusOf(numaNodes).length / CPUS_PER_NODE)
  const byMemory = Math.floor((memoryBytes * NODES_SHARE) / nodeBytes)
  return Math.max(1, Math.min(byCpus, byMemory, AUTOMATIC_NODES_MAX))
}

/** The `memory` setting of each of `count` nodes, in bytes. */
export function memoryPerNode({ memoryBytes }: Hardware, count: number): number {
  const steps = Math.floor((memoryBytes * NODES_SHARE) / count / MEMORY_STEP_BYTES)
  return Math.max(MEMORY_MIN_BYTES, steps * MEMORY_STEP_BYTES)
}

/**
 * The CPUs of each of `count` nodes. A node gets whole cores of one NUMA node, so that it shares no
 * core with another event loop and its memory is local. Fewer nodes than NUMA nodes get whole NUMA
 * nodes.
 */
export function cpusPerNode(
  numaNodes: readonly NumaNode[],
  count: number,
): readonly (readonly number[])[] {
  if (count < numaNodes.length) return split(numaNodes, count).map(cpusOf)
  return apportioned(numaNodes, count).flatMap((nodes, index) => {
    const cores = numaNodes[index]!
    const parts = split(cores, nodes).map((part) => part.flat())
    const isEnough = parts.every((cpus) => cpus.length >= PINNED_CPUS_MIN)
    if (isEnough) return parts
    const shared = cores.flat().length >= PINNED_CPUS_MIN ? cores.flat() : cpusOf(numaNodes)
    return parts.map(() => shared)
  })
}

/** Apportions nodes by CPU count: each goes where it gets the most CPUs. */
function apportioned(numaNodes: readonly NumaNode[], count: number): readonly number[] {
  const counts = numaNodes.map(() => 0)
  for (let placed = 0; placed < count; placed++) {
    const shares = numaNodes.map((cores, index) => cores.flat().length / (counts[index]! + 1))
    counts[shares.indexOf(Math.max(...shares))]!++
  }
  return counts
}

/** Splits a list into consecutive parts whose lengths differ by at most one. */
function split<Item>(items: readonly Item[], parts: number): readonly (readonly Item[])[] {
  const startOf = (part: number): number => Math.floor((part * items.length) / parts)
  return Array.from({ length: parts }, (_, part) => items.slice(startOf(part), startOf(part + 1)))
}
