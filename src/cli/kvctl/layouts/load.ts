/** Output layout for the replicas, leaders and data on each node. */
import type { Layout } from '../output/output.ts'
import { formatBytes } from '../../../syntax/units.ts'
import { leadersText, stateText, type Node } from './node.ts'
import type { Shard } from './shard.ts'
import { DOMAINS } from '../../../doctor/finding.ts'

interface Load {
  readonly node: Node
  readonly replicas: number
  readonly learners: number
  readonly leaders: number
  /** Total size of the node's replicas, as reported by their leaders. */
  readonly bytes: number
  /** `bytes` lacks some of the replicas. */
  readonly sizeUnknown: boolean
}

export const LOADS: Layout<Load> = {
  columns: [
    { title: 'node', text: ({ node }) => String(node.id), right: true },
    { title: 'state', text: ({ node }) => stateText(node) },
    { title: 'domain', text: ({ node }) => domainText(node) },
    { title: 'replicas', text: ({ replicas }) => String(replicas), right: true },
    { title: 'leaders', text: ({ node, leaders }) => leadersText(node, leaders), right: true },
    {
      title: 'size',
      text: ({ bytes, sizeUnknown }) => (sizeUnknown ? '?' : formatBytes(bytes)),
      right: true,
    },
    { title: 'learners', text: ({ learners }) => String(learners), right: true, wide: true },
  ],
  data: ({ node, replicas, learners, leaders, bytes, sizeUnknown }) => ({
    node: node.id,
    liveness: node.liveness,
    intent: node.intent,
    labels: { ...node.labels },
    replicas,
    learners,
    leaders,
    bytes,
    ...(sizeUnknown ? { sizeUnknown } : {}),
  }),
  name: ({ node }) => String(node.id),
  empty: 'no nodes',
}

export function loadsOf(nodes: readonly Node[], shards: readonly Shard[]): Load[] {
  return nodes.map((node) => {
    const held = shards.flatMap(({ replicas = [], approximateBytes, sizeUnknown }) =>
      (replicas ?? [])
        .filter((replica) => replica.node === node.id)
        .map(({ learner }) => ({ learner, bytes: approximateBytes ?? 0, sizeUnknown })),
    )
    return {
      node,
      replicas: held.length,
      learners: held.filter(({ learner }) => learner === true).length,
      leaders: shards.filter(({ leader }) => leader === node.id).length,
      bytes: held.reduce((sum, { bytes }) => sum + bytes, 0),
      sizeUnknown: held.some(({ sizeUnknown }) => sizeUnknown === true),
    }
  })
}

/** The failure domains of a node, the largest first. */
function domainText({ labels }: Node): string {
  return DOMAINS.flatMap((name) => labels?.[name] ?? []).join('/')
}
