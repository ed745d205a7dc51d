/**
 * Applies the commands that change the node registry: registration, liveness, intent (drain,
 * remove) and leader eviction.
 */
import { nodeId, PLACEMENT_SHARD, timestamp, type NodeId, type ShardId } from '../../base/ids.ts'
import { replicaOn } from '../../shard/descriptor.ts'
import { unsupportedVersionProblem } from './cluster-version.ts'
import type { PlacementRejection, Command } from './command.ts'
import {
  isBeingReplaced,
  profileOf,
  sameProfile,
  type NodeBoot,
  type NodeRecord,
} from '../state/nodes.ts'
import { reject, type Outcome, type PlacementState } from '../state/placement-state.ts'
import type { ClusterView } from '../map/cluster-view.ts'
import { shardName } from '../state/shard-name.ts'
import { predecessorAt, withSuccessor } from '../state/successors.ts'

/** Maximum number of blocking shards that a rejected removal lists. */
const NAMED_SHARDS = 5

export type RegisterNode = Command<'register-node'>

export function registerNode(state: PlacementState, command: RegisterNode): Outcome {
  const { view } = state
  const { identity } = command
  const profile = profileOf(command)
  const bound = view.nodes().find((node) => node.identity === identity)
  const known = bound ?? view.node(command.node)
  const problem = registrationProblem(state, command, bound, known)
  if (problem !== undefined) return problem
  if (known === undefined) {
    const id = command.node > 0 ? command.node : nodeId(state.next.node++)
    const { boot, at } = command
    const fresh = { liveness: 'up', intent: 'member', boot, registeredAt: at } as const
    const node = { id, identity, ...profile, ...fresh }
    const old = predecessorAt(view, state.tasks.values(), profile.addresses.rpc)
    // An earlier successor at this address has lost its data.
    return old === undefined ? changed(node) : changed(node, withSuccessor(old, id))
  }
  if (isRegistered(known, command)) return { reply: { kind: 'node', node: known } }
  return changed({ ...known, identity, ...profile, boot: command.boot })
}

/** Whether the registry already contains everything in the command. */
export function isRegistered(known: NodeRecord | undefined, command: RegisterNode): boolean {
  return (
    known?.identity === command.identity &&
    known.boot.counter === command.boot.counter &&
    known.boot.id === command.boot.id &&
    sameProfile(known, command)
  )
}

/** The rejection that the command would get now; undefined if it would be accepted. */
export function registrationRejection(
  state: PlacementState,
  command: RegisterNode,
): PlacementRejection | undefined {
  const { view } = state
  const { identity } = command
  const bound = view.nodes().find((node) => node.identity === identity)
  const problem = registrationProblem(state, command, bound, bound ?? view.node(command.node))
  return problem?.reply
}

export function setNodeLiveness(
  state: PlacementState,
  { node: id, from, to }: Command<'set-node-liveness'>,
): Outcome {
  const node = state.view.node(id)
  if (node === undefined) return reject('NOT_FOUND', `there is no node ${id}`)
  if (node.intent === 'removed') return rejectRemoved(id)
  if (node.liveness === to) return { reply: { kind: 'node', node } }
  if (node.liveness !== from) {
    return reject('CONFLICT', `node ${id} is ${node.liveness}, not ${from}`)
  }
  // While a successor is down, the old node takes replicas again, so that repairs have a target.
  const intent = to === 'down' ? 'member' : 'draining'
  const replaced = state.view.nodes().filter((old) => old.successor === id && isBeingReplaced(old))
  return changed({ ...node, liveness: to }, ...replaced.map((old) => ({ ...old, intent }) as const))
}

export function setNodeIntent(
  state: PlacementState,
  { node: id, to }: Command<'set-node-intent'>,
): Outcome {
  const node = state.view.node(id)
  if (node === undefined) return reject('NOT_FOUND', `there is no node ${id}`)
  if (to === 'member' && isBeingReplaced(node)) {
    const member = { ...node, intent: to }
    delete member.successor
    return changed(member)
  }
  if (node.intent === to) return { reply: { kind: 'node', node } }
  if (node.intent === 'removed') return rejectRemoved(id)
  if (to === 'removed') {
    const shards = shardsOn(state.view, id)
    if (shards.length > 0) {
      const named = shards.slice(0, NAMED_SHARDS).map(shardName).join(', ')
      const more = shards.length > NAMED_SHARDS ? ` and ${shards.length - NAMED_SHARDS} more` : ''
      return reject('CONFLICT', `node ${id} still has replicas of ${named}${more}: drain it first`)
    }
  }
  return changed({ ...node, intent: to })
}

/** Evicts leaders from the node for `forMs`; 0 ends the eviction. */
export function evictLeaders(
  { view }: PlacementState,
  { at, node: id, forMs }: Command<'rest-node'>,
): Outcome {
  const node = view.node(id)
  if (node === undefined) return reject('NOT_FOUND', `there is no node ${id}`)
  if (node.intent === 'removed') return rejectRemoved(id)
  if (forMs > 0) return changed({ ...node, restsUntil: timestamp(at + forMs * 1000) })
  const { restsUntil, ...withoutEviction } = node
  return restsUntil === undefined ? { reply: { kind: 'node', node } } : changed(withoutEviction)
}

function rejectRemoved(node: NodeId): Outcome {
  return reject('CONFLICT', `node ${node} has been permanently removed`)
}

function registrationProblem(
  { unheardNodes, view }: PlacementState,
  command: RegisterNode,
  bound: NodeRecord | undefined,
  known: NodeRecord | undefined,
): { readonly reply: PlacementRejection } | undefined {
  const { node: claimed, identity, boot, speaks } = command
  const isUnrecorded = unheardNodes.some(({ from, to }) => claimed >= from && claimed < to)
  if (known === undefined && claimed > 0 && !isUnrecorded) {
    return reject('NOT_FOUND', `there is no node ${claimed}: register without an id to get one`)
  }
  if (bound !== undefined && claimed > 0 && bound.id !== claimed) {
    return reject('ALREADY_EXISTS', `this data directory is node ${bound.id}, not ${claimed}`)
  }
  if (known?.intent === 'removed') {
    return reject(
      'PERMISSION_DENIED',
      `node ${known.id} has been removed: start the machine with an empty data directory to join as a new node`,
    )
  }
  if (known !== undefined && known.identity !== '' && known.identity !== identity) {
    return reject(
      'ALREADY_EXISTS',
      `node ${known.id} is registered with a different data directory`,
    )
  }
  if (known?.identity === identity && isOutdated(boot, known.boot)) {
    return reject(
      'CONFLICT',
      `node ${known.id} was started again elsewhere, from a copy or an older state of this data directory: only one instance may run`,
    )
  }
  const unsupported = unsupportedVersionProblem(view, speaks)
  return unsupported === undefined ? undefined : reject('UNIMPLEMENTED', unsupported)
}

/**
 * Whether this boot is older than the node's latest process run. The counter increases with every
 * start, so a lower counter, or the same counter with a different id, indicates a copied data
 * directory.
 */
function isOutdated(boot: NodeBoot, newest: NodeBoot): boolean {
  return boot.counter < newest.counter || (boot.counter === newest.counter && boot.id !== newest.id)
}

function shardsOn(view: ClusterView, node: NodeId): ShardId[] {
  const shards: ShardId[] = []
  if (view.placement !== undefined && replicaOn(view.placement, node) !== undefined) {
    shards.push(PLACEMENT_SHARD)
  }
  for (const { shard, replicas } of view.shards.descriptors()) {
    if (replicas.some((place) => place.node === node)) shards.push(shard)
  }
  return shards
}

function changed(node: NodeRecord, ...others: NodeRecord[]): Outcome {
  return { reply: { kind: 'node', node }, changes: { nodes: [node, ...others] } }
}
