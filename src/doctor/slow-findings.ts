/** `kvctl doctor` rules for nodes whose disk or links are slow. */
import { lowerMedian } from '../base/median.ts'
import { finding, onsetOf, symptomsOf, type Cluster, type Finding } from './finding.ts'

/**
 * A disk is slow from this log write latency on, if it is `SLOW_FACTOR` times that of the others.
 */
const SLOW_MS = 20
const SLOW_FACTOR = 4
/** From this latency on, a disk is slow whatever the others take. */
const VERY_SLOW_MS = 250

export function slowFindings(cluster: Cluster): Finding[] {
  const reported = reportedSlowness(cluster)
  const known = reported.flatMap(({ kind, nodes }) => (kind === 'disk-slow' ? nodes : []))
  const others = slowDisks(cluster).filter(({ nodes }) => !known.includes(nodes[0]!))
  return [...reported, ...others, ...distantNodes(cluster)]
}

/** The nodes that have found themselves too slow to lead. */
function reportedSlowness(cluster: Cluster): Finding[] {
  return (cluster.status.problems ?? []).flatMap(({ kind, node, text }) => {
    if (kind !== 'disk-slow' && kind !== 'link-slow') return []
    const id = node ?? 0
    return finding('warning', kind, {
      nodes: [id],
      // The remedy follows the semicolon.
      problem: (text ?? '').split(';')[0]!,
      since: onsetOf(cluster, kind, id),
      impact: 'The node gives up its leaderships. If another replica fails, writes wait for it.',
      advice: advice(kind, id),
      next: `kvctl node drain ${id} --for 1h`,
    })
  })
}

/** The disks that are slow by their metrics, which includes those of nodes that go on leading. */
function slowDisks(cluster: Cluster): Finding[] {
  const reports = symptomsOf(cluster, 'log-write').sort((a, b) => (a.value ?? 0) - (b.value ?? 0))
  // The lower median, so that of two nodes the faster one is the reference.
  const usualMs = lowerMedian(reports.map(({ value }) => value ?? 0)) ?? 0
  return reports.flatMap((symptom) => {
    const [node, ms] = [symptom.node ?? 0, symptom.value ?? 0]
    const isOutlier = ms >= SLOW_MS && ms >= SLOW_FACTOR * usualMs
    if (!isOutlier && ms < VERY_SLOW_MS) return []
    const usual = usualMs < 1 ? 'under 1' : Math.round(usualMs)
    const others = isOutlier ? `, against ${usual} ms on other nodes` : ''
    return finding('warning', 'disk-slow', {
      nodes: [node],
      since: symptom.since,
      problem: `the disk of node ${node} is slow: a log write takes ${Math.round(ms)} ms${others}`,
      impact:
        'Writes to the shards that it leads are slow, and so is any write that needs its vote.',
      advice: isOutlier ? advice('disk-slow', node) : CHECKS['disk-slow'],
      next: 'kvctl slow',
    })
  })
}

function distantNodes({ status }: Cluster): Finding[] {
  return (status.notices ?? []).flatMap(({ kind, node, text }) => {
    if (kind !== 'distant') return []
    return finding('note', kind, {
      nodes: [node ?? 0],
      problem: text ?? '',
      impact:
        'It leads only the shards that an administrator moves there, or that no other node can.',
      advice: 'If the node is at another site, nothing is wrong. Otherwise check its network.',
      next: `kvctl node show ${node ?? 0}`,
    })
  })
}

const CHECKS = {
  'disk-slow': 'Check the disk, and what else uses it.',
  'link-slow': "Check the node's network interface and route, and what else uses them.",
}

/** A drain that moves the replicas needs a spare node, which a cluster of three lacks. */
function advice(kind: keyof typeof CHECKS, node: number): string {
  return `${CHECKS[kind]} Keep leaders off the node meanwhile: "kvctl node drain ${node} --for 1h"`
}
