/**
 * `kvctl doctor` rules for individual nodes: reported problems, disk space, clocks and versions.
 */
import { clockOffsetText } from './status-problems.ts'
import { finding, onsetOf, type Cluster, type Finding } from './finding.ts'
import { timeAdvice } from './recovery-findings.ts'

export function nodeFindings(cluster: Cluster): Finding[] {
  return [
    ...reportedProblems(cluster),
    ...clocks(cluster),
    ...lowDiskSpace(cluster),
    ...versions(cluster),
  ]
}

type Explanation = readonly [Finding['severity'], impact: string, advice: string]

/** For each kind of `Problem` that the Admin service reports. */
const REPORTED: Readonly<Record<string, Explanation>> = {
  refused: [
    'error',
    'It takes no part in the cluster.',
    'Check its log for the setting or data directory that does not match.',
  ],
  'no-map': [
    'error',
    'It cannot serve requests.',
    'It cannot reach the other nodes. Check its address settings.',
  ],
  'no-reports': [
    'error',
    'This diagnosis is incomplete.',
    'Query a different node with --endpoints.',
  ],
  'reports-failed': [
    'error',
    'This diagnosis is incomplete.',
    'Check the log of the placement leader for the cause.',
  ],
  'disk-full': [
    'error',
    'A shard rejects writes once most of its replicas are on full disks.',
    'Free or add disk space, or shorten the history with --retention.',
  ],
  'disk-stalled': [
    'error',
    'Its replicas cannot acknowledge writes.',
    'Check its disk and the system log. A restart may be needed.',
  ],
  memory: [
    'warning',
    'It shrinks its caches and admits fewer requests.',
    'Add memory, or raise its memory limit if the host has more.',
  ],
  certificate: [
    'warning',
    'Nodes and clients reject an expired certificate.',
    'Run kvctl cert renew and copy the new files to it. No restart is needed.',
  ],
  audit: [
    'warning',
    'The audit log is incomplete.',
    'Free disk space, or check the owner of the audit file. Its log has the cause.',
  ],
  log: [
    'warning',
    'Log lines are being lost.',
    'Free space on its log disk, or restart the program that reads its log.',
  ],
  'open-files': [
    'warning',
    'It may refuse new connections.',
    'Raise its open file limit (LimitNOFILE, ulimit -n) and restart it, or use fewer connections.',
  ],
  unreachable: [
    'error',
    'Its replicas can neither vote nor acknowledge writes.',
    'Correct its --advertise and restart it, or open the firewall for connections to that address.',
  ],
  'cannot-dial': [
    'warning',
    'Its requests for that node take a detour, and it cannot fetch snapshots from there.',
    'Open the firewall between the two nodes, and check both for a shortage of open files.',
  ],
  'catching-up': [
    'warning',
    'These replicas cannot acknowledge writes yet, so their shards tolerate one failure fewer.',
    'Wait before you stop another node. The setting snapshotRate limits the transfer.',
  ],
  'key-index': [
    'warning',
    'Scans may have missed keys. They are correct now, but slow until the index is rebuilt.',
    'Wait for the rebuild, and check the disk of that node for errors.',
  ],
  'index-paused': [
    'warning',
    'The node cannot serve queries of the index, and leaves its shards to leaders that can.',
    'Free space on its disk, or drop an index that is not needed.',
  ],
  stopping: [
    'warning',
    'Its shards will have one replica fewer.',
    'Wait until it has stopped, then start it again.',
  ],
  stranger: [
    'warning',
    'It takes no part in the cluster.',
    'Stop that node, or restart it with the settings of this cluster.',
  ],
  'shared-domain': [
    'warning',
    'One failure may cost these shards their quorum.',
    'Add a node in another failure domain.',
  ],
  'replicas-differ': [
    'warning',
    'A replica may be damaged, and could return wrong data.',
    'Placement replaces a replica that a majority contradicts. To see the keys, run "kvctl shard check SHARD".',
  ],
}
const UNKNOWN: Explanation = [
  'warning',
  'The node may not work properly.',
  'Check its log for details.',
]

function reportedProblems(cluster: Cluster): Finding[] {
  return (cluster.status.problems ?? []).flatMap(({ kind, node, text }) => {
    // The failure-domain rules report this kind in more detail.
    if (kind === 'repair-blocked') return []
    // See slow-findings.ts.
    if (kind === 'disk-slow' || kind === 'link-slow') return []
    const [severity, impact, advice] = REPORTED[kind ?? ''] ?? UNKNOWN
    const isMember = (node ?? 0) !== 0 && kind !== 'stranger'
    return finding(severity, kind ?? '', {
      nodes: node ? [node] : [],
      problem: text ?? '',
      since: onsetOf(cluster, kind ?? '', node ?? 0),
      impact,
      advice,
      next: isMember ? `kvctl node show ${node ?? 0}` : 'kvctl status',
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
      impact: 'It rejects writes when its free space falls below the reserve.',
      advice: 'Add disk space, or check which keyspace is growing.',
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
      since: onsetOf(cluster, 'clock', node ?? 0),
      impact: 'The node gives up its leaderships, so the others carry its load.',
      advice: 'Correct the clock, and keep it synchronized with a time service such as NTP.',
      next: `kvctl node show ${node ?? 0}`,
    }),
  )
  const { timeAgreed, shardAhead = 0, shardAheadMs } = status
  if (timeAgreed === false) {
    wrong.push(
      finding('error', 'time-not-agreed', {
        problem: 'no majority of nodes agrees on the time',
        impact: 'Values may expire early or late, and a restarted node may not serve requests.',
        advice: timeAdvice(cluster),
        next: 'kvctl node list',
      }),
    )
  }
  if (shardAhead) {
    wrong.push(
      finding('warning', 'shard-ahead', {
        shards: [shardAhead],
        problem: `shard ${shardAhead} has timestamps ${clockOffsetText(shardAheadMs ?? 0)} of cluster time`,
        impact: 'Its values do not expire.',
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
      impact: 'The features of the newer release stay disabled.',
      advice: 'Finish the rolling upgrade.',
      next: 'kvctl node list -o wide',
    }),
  ]
}
