/**
 * Consistent hashing with virtual nodes (Karger et al., 1997). A key finds its nodes in three
 * steps:
 *
 * 1. Key to token. `tokenOf` (model/token.ts) hashes the key's partition to a 32-bit token, its
 *    position on the ring.
 * 2. Token to range. The ring is cut into ranges, and each range is a shard. `ShardMap.byToken`
 *    (shard-map.ts) finds the one that contains the token.
 * 3. Range to nodes. Every node owns points on the ring in proportion to its capacity, and a range
 *    is placed on the first nodes found clockwise from its start (`Ring.firstNode`).
 *
 *     tokens   0 ─────────────────── key ─────────────────── 2^32, which is 0 again
 *     ranges   │   shard 1   │     shard 2     │   shard 3   │
 *     points      n2     n4     n3   n3    n1     n4      n2
 *
 * With three replicas, the key's shard 2 is placed on n3, n1 and n4. Adding or removing a node
 * affects only the ranges just before its points.
 *
 * A request takes steps 1 and 2, and reads the shard's nodes from the shard map. Only the placement
 * service takes step 3, when it places or moves a replica. There, balance/layout.ts skips a node
 * that the failure domains exclude or that already has its share, following Mirrokni, Thorup and
 * Zadimoghaddam, "Consistent Hashing with Bounded Loads" (2018). Copysets (balance/copysets.ts) can
 * replace the ring's order: see docs/internals/placement.md "Replica placement".
 *
 * A node's points depend only on its id and capacity, so every placement replica and every release
 * computes the same ring.
 */
import { assert } from '../../base/assert.ts'
import { partitionPoint } from '../../base/binary-search.ts'
import { TOKEN_END } from '../../base/ids.ts'
import { SeededRandom } from '../../base/random.ts'
import type { PlacementNode } from '../balance/failure-domains.ts'
import type { WorkBudget } from '../balance/slices.ts'

/** Number of points of a node with capacity 1, which is also the minimum. */
const POINTS_PER_NODE = 64
/** Maximum points per node. More are unnecessary, because a node's target determines its load. */
const POINTS_PER_NODE_MAX = 4096
/**
 * Each point is packed into one number for sorting: the token in the high bits and the node index
 * in the low bits, within 2^53.
 */
const NODE_INDEX_END = 2 ** 20

export class Ring {
  readonly nodes: readonly PlacementNode[]
  /** The points in clockwise order: their tokens, and the indexes of the nodes that own them. */
  readonly pointTokens: Uint32Array
  readonly pointNodes: Uint32Array
  /** For each node, the number of the last walk that visited it. */
  private readonly visited: Uint32Array
  private walks = 0

  /** @param nodes at least one, with distinct ids, in any order */
  constructor(nodes: readonly PlacementNode[]) {
    assert(
      nodes.length > 0 && nodes.length < NODE_INDEX_END,
      `invalid number of nodes for a ring: ${nodes.length}`,
    )
    this.nodes = [...nodes].sort((a, b) => a.id - b.id)
    this.visited = new Uint32Array(nodes.length)
    const points = sortedPoints(this.nodes)
    this.pointTokens = new Uint32Array(points.length)
    this.pointNodes = new Uint32Array(points.length)
    for (let at = 0; at < points.length; at++) {
      this.pointTokens[at] = Math.floor(points[at]! / NODE_INDEX_END)
      this.pointNodes[at] = points[at]! % NODE_INDEX_END
    }
  }

  /**
   * Walks clockwise from `token`, and returns the index of the first node that `accepts`. It asks
   * about each node once, and adds each point that it passes to `effort`.
   * @param accepts must not start another walk
   */
  firstNode(
    token: number,
    accepts: (node: number) => boolean,
    effort: WorkBudget,
  ): number | undefined {
    const { pointNodes, visited } = this
    const walk = ++this.walks
    let unvisited = this.nodes.length
    let point = this.firstPoint(token)
    for (; unvisited > 0; point = point + 1 === pointNodes.length ? 0 : point + 1) {
      const node = pointNodes[point]!
      effort.add(1)
      if (visited[node] === walk) continue
      visited[node] = walk
      unvisited--
      if (accepts(node)) return node
    }
    return undefined
  }

  /** Index of the first point at or clockwise after `token`. */
  firstPoint(token: number): number {
    const { pointTokens } = this
    const point = partitionPoint(pointTokens.length, (at) => pointTokens[at]! < token)
    return point === pointTokens.length ? 0 : point
  }
}

function sortedPoints(nodes: readonly PlacementNode[]): Float64Array {
  const counts = nodes.map(({ capacity }) =>
    Math.min(
      POINTS_PER_NODE_MAX,
      Math.max(POINTS_PER_NODE, Math.round(POINTS_PER_NODE * capacity)),
    ),
  )
  const points = new Float64Array(counts.reduce((sum, count) => sum + count, 0))
  let at = 0
  nodes.forEach((node, index) => {
    const random = new SeededRandom(node.id)
    for (let point = 0; point < counts[index]!; point++) {
      points[at++] = random.integer(0, TOKEN_END - 1) * NODE_INDEX_END + index
    }
  })
  return points.sort()
}
