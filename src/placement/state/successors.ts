/**
 * A replacement gives all replicas of a node to its _successor_. The task names an address, so it
 * can start before the successor joins. The entry that registers the successor also drains the old
 * node, so the scheduler never sees a cluster that has grown.
 */
import type { NodeId } from '../../base/ids.ts'
import type { ClusterView } from '../map/cluster-view.ts'
import { conditionOf, isBeingReplaced, mayHoldReplicas, type NodeRecord } from './nodes.ts'
import { successorAddress, type Task } from './task.ts'

/** The node that has this address. A lost node may have left it to a newer one. */
export function nodeAt(view: ClusterView, address: string): NodeRecord | undefined {
  return view.nodes().findLast(({ addresses, intent }) => {
    return addresses.rpc === address && intent !== 'removed'
  })
}

/** The node that a running task replaces with this address. */
export function predecessorAt(
  view: ClusterView,
  tasks: Iterable<Task>,
  address: string,
): NodeRecord | undefined {
  for (const { state, request } of tasks) {
    if (state === 'running' && 'node' in request && successorAddress(request) === address)
      return view.node(request.node)
  }
  return undefined
}

/** @param successor 0 = it has yet to join, and until then the node serves as before */
export function withSuccessor(node: NodeRecord, successor: NodeId | 0): NodeRecord {
  return { ...node, intent: successor === 0 ? node.intent : 'draining', successor }
}

/** Why the node cannot be replaced with this address; undefined if it can. */
export function successionProblem(
  view: ClusterView,
  tasks: Iterable<Task>,
  node: NodeId,
  address: string,
): string | undefined {
  const successor = nodeAt(view, address)
  if (successor?.id === node) return `node ${node} cannot replace itself`
  const taken = predecessorAt(view, tasks, address)
  if (taken !== undefined && taken.id !== node)
    return `${address} already replaces node ${taken.id}`
  for (const other of view.nodes().filter(isBeingReplaced)) {
    if (other.successor === node) return `node ${node} is still replacing node ${other.id}`
    if (other === successor) return `node ${other.id} is itself being replaced`
  }
  return successor === undefined || mayHoldReplicas(successor)
    ? undefined
    : `node ${successor.id} is ${conditionOf(successor)}`
}
