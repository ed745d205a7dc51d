/** What `kvctl doctor` finds at single nodes: their state, disks, clocks and versions. */
import { offText } from '../status-problems.ts'
import { counted, finding, votersOf, type Cluster, type Finding } from './finding.ts'
import { silentNodeAdvice, timeAdvice } from './recovery-findings.ts'

export function nodeFindings(cluster: Cluster): Finding[] {
  return [
    ...reportedProblems(cluster),
    ...silentNodes(cluster),
    ...clocks(cluster),
    ...smallDisks(cluster),
    ...versions(cluster),
  ]
}

/** By the kinds of the Admin service's `Problem`. */
const REPORTED: Readonly<Record<string, readonly [Finding['severity'], advice: string]>> = {
  refused: ['error', 'Its log says which setting or data directory does not belong here.'],
  'no-map': ['error', 'It must reach other nodes of the cluster: look at its addresses.'],
  'no-reports': ['error', 'Ask again by another node, with --endpoints.'],
  'disk-full': ['error', 'Give it more room, or keep less history: see --retention.'],
  'disk-stalled': ['error', 'Look at its disk and the log of its system; a restart may be needed.'],
  memory: ['warning', 'Give it more memory, or raise the limit if there is more.'],
  certificate: ['warning', 'Make new ones by kvctl cert renew, and copy them there: no restart.'],
  audit: [
    'warning',
    'Make room on its disk, or see who owns the audit file; its log has the reason.',
  ],
  log: ['warning', 'Free space on its log disk, or restart the program that reads its log.'],
  'open-files': [
    'warning',
    'Raise its open file limit (LimitNOFILE, ulimit -n) and restart it, or use fewer connections.',
  ],
  unreachable: [
    'error',
    'Correct its --advertise and restart it, or open the firewall for connections to that address.',
  ],
  stopping: ['warning', 'Wait until it has stopped, and start it again.'],
  stranger: ['warning', 'Stop it there, or start it with the settings of this cluster.'],
}

function reportedProblems({ status }: Cluster): Finding[] {
  return (status.problems ?? []).map(({ kind, node, text }) => {
    const [severity, advice] = REPORTED[kind ?? ''] ?? ['warning', 'Its log may tell more.']
    const isMember = (node ?? 0) !== 0 && kind !== 'stranger'
    return finding(severity, kind ?? '', {
      nodes: node ? [node] : [],
      problem: text ?? '',
      advice,
      next: isMember ? `kvctl node show ${node ?? 0}` : 'kvctl status',
    })
  })
}

function silentNodes(cluster: Cluster): Finding[] {
  const { nodes, shards, status } = cluster
  // An unreachable node is running: the advice to start it, or to give it up, would be wrong.
  const unreachable = (status.problems ?? []).filter(({ kind }) => kind === 'unreachable')
  return nodes.flatMap((node) => {
    const { id = 0, liveness: state, intent } = node
    if (intent === 'removed' || unreachable.some((problem) => problem.node === id)) return []
    if (state !== 'down' && state !== 'suspect' && state !== 'unknown') return []
    const missing = shards.filter((shard) => votersOf(shard).includes(id ?? 0)).length
    const how = state === 'down' ? 'is down' : 'does not answer'
    return finding(state === 'down' ? 'error' : 'warning', `node-${state}`, {
      nodes: [id ?? 0],
      problem: `node ${id ?? 0} at ${node.address ?? ''} ${how}: ${counted(missing, 'shard')} ${missing === 1 ? 'lacks' : 'lack'} a replica`,
      advice: silentNodeAdvice(cluster, id ?? 0),
      next: `kvctl node show ${id ?? 0} --watch`,
    })
  })
}

function smallDisks({ status, nodes }: Cluster): Finding[] {
  const isFull = new Set(
    (status.problems ?? []).flatMap(({ kind, node }) => (kind === 'disk-full' ? [node] : [])),
  )
  return nodes.flatMap(({ id = 0, diskFreeBytes, diskTotalBytes }) => {
    const part = (diskFreeBytes ?? 0) / (diskTotalBytes || Infinity)
    if ((diskTotalBytes ?? 0) === 0 || part >= FREE_PART_MIN || isFull.has(id)) return []
    return finding('warning', 'disk-small', {
      nodes: [id ?? 0],
      problem: `the disk of node ${id ?? 0} has ${Math.round(part * 100)} % left`,
      advice: 'Give it more room before writes are refused, or see which keyspace grows.',
      next: 'kvctl keyspace list -o wide',
    })
  })
}

const FREE_PART_MIN = 0.1

function clocks(cluster: Cluster): Finding[] {
  const { status } = cluster
  const wrong = (status.wrongClocks ?? []).map(({ node = 0, aheadMs }) =>
    finding('warning', 'clock-wrong', {
      nodes: [node ?? 0],
      problem: `the clock of node ${node ?? 0} is ${offText(aheadMs ?? 0)}`,
      advice: 'Set it right, and see that a time service keeps it so.',
      next: `kvctl node show ${node ?? 0}`,
    }),
  )
  const { timeAgreed, shardAhead = 0, shardAheadMs } = status
  if (timeAgreed === false) {
    wrong.push(
      finding('error', 'time-not-agreed', {
        problem: 'no majority of nodes agrees on the time',
        advice: timeAdvice(cluster),
        next: 'kvctl node list',
      }),
    )
  }
  if (shardAhead) {
    wrong.push(
      finding('warning', 'shard-ahead', {
        shards: [shardAhead],
        problem: `shard ${shardAhead} is stamped ${offText(shardAheadMs ?? 0)} of time, so no value expires there`,
        advice: 'When all clocks are right, cluster time can be moved on to there.',
        next: 'kvctl clock adopt',
      }),
    )
  }
  return wrong
}

function versions({ nodes }: Cluster): Finding[] {
  const known = [...new Set(nodes.flatMap(({ version }) => version || []))].sort()
  if (known.length < 2) return []
  return [
    finding('note', 'versions', {
      problem: `nodes run different versions: ${known.join(', ')}`,
      advice: 'Finish the upgrade, one node after the other.',
      next: 'kvctl node list -o wide',
    }),
  ]
}
