/**
 * Consistent hashing with virtual nodes (Karger et al., 1997). Every node owns points on the ring
 * in proportion to its capacity, and a range is served by the first nodes found clockwise from its
 * start. Adding or removing a node therefore affects only the ranges just before its points.
 * layout.ts bounds each node's load, following Mirrokni, Thorup and Zadimoghaddam, "Consistent
 * Hashing with Bounded Loads" (2018).
 *
 * A node's points depend only on its id and capacity, so every placement replica and every release
 * computes the same ring.
 */
import { assert } from '../../base/assert.ts'
import { partitionPoint } from '../../base/binary-search.ts'
import { TOKEN_END } from '../../base/ids.ts'
import { SeededRandom } from '../../base/random.ts'
import type { PlacementNode } from '../balance/failure-domains.ts'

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

  /** @param nodes at least one, with distinct ids, in any order */
  constructor(nodes: readonly PlacementNode[]) {
    assert(
      nodes.length > 0 && nodes.length < NODE_INDEX_END,
      `invalid number of nodes for a ring: ${nodes.length}`,
    )
    this.nodes = [...nodes].sort((a, b) => a.id - b.id)
    const points = sortedPoints(this.nodes)
    this.pointTokens = new Uint32Array(points.length)
    this.pointNodes = new Uint32Array(points.length)
    for (let at = 0; at < points.length; at++) {
      this.pointTokens[at] = Math.floor(points[at]! / NODE_INDEX_END)
      this.pointNodes[at] = points[at]! % NODE_INDEX_END
    }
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
