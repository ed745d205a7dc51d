/** Output layouts for the replicas of a shard and the replicas on a node. */
import type { Layout } from '../output/output.ts'
import { stateText, type Node } from './node.ts'
import { type Shard, SHARDS } from './shard.ts'

interface Replica {
  readonly replica: number
  readonly node: number
  readonly role: 'leader' | 'follower' | 'learner'
  /** The address and state of the replica's node. */
  readonly address: string
  readonly state: string
}

export const REPLICAS_OF_SHARD: Layout<Replica> = {
  columns: [
    { title: 'replica', text: ({ replica }) => String(replica), right: true },
    { title: 'node', text: ({ node }) => String(node), right: true },
    { title: 'role', text: ({ role }) => role },
    { title: 'address', text: ({ address }) => address },
    { title: 'node state', text: ({ state }) => state },
  ],
  data: ({ replica, node, role, address, state }) => ({
    replica,
    node,
    learner: role === 'learner',
    role,
    address,
    nodeState: state,
  }),
  name: ({ node }) => String(node),
  empty: 'no replicas',
}

export function replicasOf(shard: Shard, nodes: readonly Node[]): Replica[] {
  return (shard.replicas ?? []).map(({ replica, node: id, learner }) => {
    const node = nodes.find((each) => each.id === id)
    return {
      replica: replica ?? 0,
      node: id ?? 0,
      role: roleOf(shard, id, learner),
      address: node?.address ?? '',
      state: node === undefined ? 'unknown' : stateText(node),
    }
  })
}

interface ShardOfNode {
  readonly shard: Shard
  readonly role: Replica['role']
}

const columnsOfShards = SHARDS.columns.filter(({ title }) => title !== 'leader')

export const REPLICAS_OF_NODE: Layout<ShardOfNode> = {
  columns: [
    { title: 'role', text: ({ role }) => role },
    ...columnsOfShards.map((column) => ({
      ...column,
      text: ({ shard }: ShardOfNode) => column.text(shard),
    })),
  ],
  data: ({ shard, role }) => ({ shard: shard.shard, role }),
  name: ({ shard }) => String(shard.shard),
  empty: 'no replicas on this node',
}

export function replicasOn(node: number, shards: readonly Shard[]): ShardOfNode[] {
  return shards.flatMap((shard) =>
    (shard.replicas ?? [])
      .filter((replica) => replica.node === node)
      .map(({ learner }) => ({ shard, role: roleOf(shard, node, learner) })),
  )
}

function roleOf(
  { leader }: Shard,
  node: number | null | undefined,
  learner: boolean | null | undefined,
): Replica['role'] {
  if (learner === true) return 'learner'
  return leader === node ? 'leader' : 'follower'
}
