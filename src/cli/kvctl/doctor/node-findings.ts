/** `kvctl doctor` rules for individual nodes: liveness, disks, clocks and versions. */
import { clockOffsetText } from '../cluster/status-problems.ts'
import { counted, finding, votersOf, type Cluster, type Finding } from './finding.ts'
import { unresponsiveNodeAdvice, timeAdvice } from './recovery-findings.ts'

export function nodeFindings(cluster: Cluster): Finding[] {
  return [
    ...reportedProblems(cluster),
    ...unresponsiveNodes(cluster),
    ...clocks(cluster),
    ...lowDiskSpace(cluster),
    ...versions(cluster),
  ]
}

/** Severity and advice for each kind of `Problem` that the Admin service reports. */
const REPORTED: Readonly<Record<string, readonly [Finding['severity'], advice: string]>> = {
  refused: ['error', 'Check its log for the setting or data directory that does not match.'],
  'no-map': ['error', 'It cannot reach the other nodes. Check its address settings.'],
  'no-reports': ['error', 'Query a different node with --endpoints.'],
  'disk-full': ['error', 'Free or add disk space, or shorten the history with --retention.'],
  'disk-stalled': ['error', 'Check its disk and the system log. A restart may be needed.'],
  memory: ['warning', 'Add memory, or raise its memory limit if the host has more.'],
  certificate: [
    'warning',
    'Run kvctl cert renew and copy the new files to it. No restart is needed.',
  ],
  audit: [
    'warning',
    'Free disk space, or check the owner of the audit file. Its log has the cause.',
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
  stopping: ['warning', 'Wait until it has stopped, then start it again.'],
  stranger: ['warning', 'Stop that node, or restart it with the settings of this cluster.'],
}

function reportedProblems({ status }: Cluster): Finding[] {
  return (status.problems ?? []).map(({ kind, node, text }) => {
    const [severity, advice] = REPORTED[kind ?? ''] ?? ['warning', 'Check its log for details.']
    const isMember = (node ?? 0) !== 0 && kind !== 'stranger'
    return finding(severity, kind ?? '', {
      nodes: node ? [node] : [],
      problem: text ?? '',
      advice,
      next: isMember ? `kvctl node show ${node ?? 0}` : 'kvctl status',
    })
  })
}

function unresponsiveNodes(cluster: Cluster): Finding[] {
  const { nodes, shards, status } = cluster
  // An unreachable node is running, so advice to start or remove it would be wrong.
  const unreachable = (status.problems ?? []).filter(({ kind }) => kind === 'unreachable')
  return nodes.flatMap((node) => {
    const { id = 0, liveness: state, intent } = node
    if (intent === 'removed' || unreachable.some((problem) => problem.node === id)) return []
    if (state !== 'down' && state !== 'suspect' && state !== 'unknown') return []
    const missing = shards.filter((shard) => votersOf(shard).includes(id ?? 0)).length
    const how = state === 'down' ? 'is down' : 'is not responding'
    return finding(state === 'down' ? 'error' : 'warning', `node-${state}`, {
      nodes: [id ?? 0],
      problem: `node ${id ?? 0} at ${node.address ?? ''} ${how}: ${counted(missing, 'shard')} ${missing === 1 ? 'lacks' : 'lack'} a replica`,
      advice: unresponsiveNodeAdvice(cluster, id ?? 0),
      next: `kvctl node show ${id ?? 0} --watch`,
    })
  })
}

function lowDiskSpace({ status, nodes }: Cluster): Finding[] {
  const isFull = new Set(
    (status.problems ?? []).flatMap(({ kind, node }) => (kind === 'disk-full' ? [node] : [])),
  )
  return nodes.flatMap(({ id = 0, diskFreeBytes, diskTotalBytes }) => {
    const part = (diskFreeBytes ?? 0) / (diskTotalBytes || Infinity)
    if ((diskTotalBytes ?? 0) === 0 || part >= FREE_FRACTION_MIN || isFull.has(id)) return []
    return finding('warning', 'disk-small', {
      nodes: [id ?? 0],
      problem: `the disk of node ${id ?? 0} has ${Math.round(part * 100)}% free space`,
      advice: 'Add disk space before writes are rejected, or check which keyspace is growing.',
      next: 'kvctl keyspace list -o wide',
    })
  })
}

const FREE_FRACTION_MIN = 0.1

function clocks(cluster: Cluster): Finding[] {
  const { status } = cluster
  const wrong = (status.wrongClocks ?? []).map(({ node = 0, aheadMs }) =>
    finding('warning', 'clock-wrong', {
      nodes: [node ?? 0],
      problem: `the clock of node ${node ?? 0} is ${clockOffsetText(aheadMs ?? 0)}`,
      advice: 'Correct the clock, and keep it synchronized with a time service such as NTP.',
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
        problem: `shard ${shardAhead} has timestamps ${clockOffsetText(shardAheadMs ?? 0)} of cluster time, so its values do not expire`,
        advice: 'After correcting all clocks, advance cluster time to those timestamps.',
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
      advice: 'Finish the rolling upgrade.',
      next: 'kvctl node list -o wide',
    }),
  ]
}
