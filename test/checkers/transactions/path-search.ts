/**
 * Breadth-first search for shortest paths in the dependency graph. Length is counted in
 * transactions: leaving a relay is free, because a path over relays stands for one edge.
 */
import type { Digraph } from './digraph.ts'
import { edgeKind, edgeOrder, type EdgeKind } from './dependencies.ts'

/** One edge between two participants, with relays elided. */
export interface Step {
  readonly from: number
  readonly to: number
  readonly kind: Exclude<EdgeKind, 'relay'>
  /** Index of the key order behind a `ww`, `wr` or `rw` edge. */
  readonly order: number
}

/** Each step starts where the previous one ends, and the last ends where the first starts. */
export type Cycle = readonly Step[]

/** An edge between graph nodes, which may be relays. */
export interface Edge {
  readonly from: number
  readonly to: number
  readonly label: number
}

export class PathSearch {
  readonly graph: Digraph
  private readonly isRelay: (node: number) => boolean
  /** For each visited node, the edge by which it was reached and its predecessor. */
  private readonly edgeTo: Int32Array
  private readonly cameFrom: Int32Array
  private readonly metIn: Int32Array
  private search = 0
  /** Total number of edges examined, a measure of work. */
  edgesSeen = 0

  constructor(graph: Digraph, isRelay: (node: number) => boolean) {
    this.graph = graph
    this.isRelay = isRelay
    this.edgeTo = new Int32Array(graph.nodeCount)
    this.cameFrom = new Int32Array(graph.nodeCount)
    this.metIn = new Int32Array(graph.nodeCount)
  }

  /**
   * The shortest nonempty path from `from` to `to`, over nodes in `scope` and edges of `kinds`
   * (default: any). `undefined` if there is none.
   */
  shortest(
    from: number,
    to: number,
    scope?: ReadonlySet<number>,
    kinds?: ReadonlySet<EdgeKind>,
  ): readonly Edge[] | undefined {
    const { offsets, targets, labels } = this.graph
    const search = ++this.search
    let level = [from]
    while (level.length > 0) {
      const next: number[] = []
      // A relay's targets join the current level.
      for (const node of level) {
        const following = this.isRelay(node) ? level : next
        for (let edge = offsets[node]!; edge < offsets[node + 1]!; edge++) {
          this.edgesSeen++
          const target = targets[edge]!
          if (this.metIn[target] === search || scope?.has(target) === false) continue
          if (kinds?.has(edgeKind(labels[edge]!)) === false) continue
          this.metIn[target] = search
          this.edgeTo[target] = edge
          this.cameFrom[target] = node
          if (target === to) return this.wayTo(from, to)
          following.push(target)
        }
      }
      level = next
    }
    return undefined
  }

  private wayTo(from: number, to: number): readonly Edge[] {
    const path: Edge[] = []
    for (let at = to; ;) {
      const before = this.cameFrom[at]!
      path.push({ from: before, to: at, label: this.graph.labels[this.edgeTo[at]!]! })
      at = before
      if (at === from) return path.reverse()
    }
  }
}

/**
 * Converts a closed path to a cycle of participants, eliding relays. `participantOf` maps nodes to
 * participants.
 */
export function cycleOf(
  path: readonly Edge[],
  participantOf: (node: number) => number | undefined,
): Cycle {
  // Start at a participant, so that no edge over relays is cut in two.
  const start = path.findIndex(({ from }) => participantOf(from) !== undefined)
  const turned = [...path.slice(start), ...path.slice(0, start)]
  const steps: Step[] = []
  let leaving: { from: number; label: number } | undefined
  for (const { from, to, label } of turned) {
    leaving ??= { from: participantOf(from)!, label }
    const arrived = participantOf(to)
    if (arrived === undefined) continue
    const kind = edgeKind(leaving.label) as Step['kind']
    steps.push({ from: leaving.from, to: arrived, kind, order: edgeOrder(leaving.label) })
    leaving = undefined
  }
  return mergeTimeSteps(steps)
}

/** Merges consecutive time-order steps, since time order is transitive. */
function mergeTimeSteps(steps: readonly Step[]): Cycle {
  const isTime = (step: Step | undefined): boolean =>
    step?.kind === 'realtime' || step?.kind === 'process'
  // Start after a step that is not a time edge. One exists, because time order is acyclic.
  const start = steps.findIndex((_, index) => !isTime(steps.at(index - 1)))
  const merged: Step[] = []
  for (const step of [...steps.slice(start), ...steps.slice(0, start)]) {
    const last = merged.at(-1)
    if (last?.kind === step.kind && isTime(last))
      merged[merged.length - 1] = { ...last, to: step.to }
    else merged.push(step)
  }
  return merged
}
