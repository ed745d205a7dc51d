/**
 * Reduces snapshot isolation to cycle detection. A history satisfies it if and only if every
 * dependency cycle has two adjacent anti-dependencies (Fekete et al., 2005; for snapshots that must
 * respect a time order, Cerone and Gotsman, "Analysing Snapshot Isolation", 2016, theorem 9). To
 * find a cycle without such a pair, each node is split in two: anti-dependencies enter the second
 * half, and none leaves it. Any cycle of this doubled graph is therefore a violation.
 */
import { unreachable } from '../../../src/base/assert.ts'
import { edgeKind, type Dependencies } from './dependencies.ts'
import { Digraph, EdgeList } from './digraph.ts'

/**
 * Node n becomes `2n` (entered by any edge but `rw`) and `2n + 1` (entered by `rw`). Labels are
 * preserved.
 */
export function snapshotGraph({ edges, nodeCount }: Dependencies): Digraph {
  const doubled = new EdgeList()
  for (let edge = 0; edge < edges.length; edge++) {
    const from = edges.from(edge) * 2
    const to = edges.to(edge) * 2
    const label = edges.label(edge)
    const kind = edgeKind(label)
    switch (kind) {
      case 'rw':
        doubled.add(from, to + 1, label)
        break
      case 'relay':
        doubled.add(from, to, label)
        doubled.add(from + 1, to + 1, label)
        break
      case 'ww':
      case 'wr':
      case 'process':
      case 'realtime':
        doubled.add(from, to, label)
        doubled.add(from + 1, to, label)
        break
      default:
        unreachable(kind)
    }
  }
  return new Digraph(nodeCount * 2, doubled)
}
