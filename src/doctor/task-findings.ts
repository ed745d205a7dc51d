/** `kvctl doctor` rules for long-running tasks. */
import { finding, lastFailure, listed, type Cluster, type Finding } from './finding.ts'

/** The waiting codes that mean that no node can take a replica. */
const NO_TARGET = ['NO_TARGET', 'SHARED_DOMAIN']

export function taskFindings(cluster: Cluster): Finding[] {
  return [...blockedTasks(cluster), ...missingSuccessors(cluster), ...pause(cluster)]
}

function pause({ status }: Cluster): Finding[] {
  if (status.rebalancePaused !== true) return []
  return [
    finding('note', 'rebalance-paused', {
      problem: 'rebalancing is paused',
      impact: 'Moves and drains wait, and shards do not split as they grow. Repairs go on.',
      advice: 'Resume it when the reason for the pause has passed.',
      next: 'kvctl rebalance --resume',
    }),
  ]
}

function missingSuccessors({ tasks = [] }: Cluster): Finding[] {
  return tasks
    .filter(({ waiting }) => waiting?.some(({ code }) => code === 'NO_SUCCESSOR'))
    .map(({ id, text, createdAt }) =>
      finding('note', 'successor-missing', {
        problem: `task ${id ?? 0} (${text ?? ''}) waits for a node to join at that address`,
        since: createdAt ?? 0,
        impact: 'Replicas are not balanced until the task ends.',
        advice: 'Start the successor. If it has another address, repeat the replacement with that.',
        next: 'kvctl node list',
      }),
    )
}

function blockedTasks(cluster: Cluster): Finding[] {
  return (cluster.tasks ?? []).flatMap(({ id, text, state, waiting, createdAt }) => {
    const blocked = (waiting ?? []).filter(({ code }) => NO_TARGET.includes(code ?? ''))
    if (state !== 'running' || blocked.length === 0) return []
    const ids = blocked.map(({ shard }) => shard ?? 0).sort((left, right) => left - right)
    const shards = ids.filter((shard) => shard !== 0)
    const [, node] = /^(?:drain|remove|replace) node (\d+)/.exec(text ?? '') ?? []
    return finding('warning', 'task-blocked', {
      nodes: node === undefined ? [] : [Number(node)],
      shards: ids,
      problem: `task ${id ?? 0} (${text ?? ''}) is blocked: no node can take a replica of ${shards.length > 0 ? listed(shards) : 'the placement group'}`,
      // A task that has no target is rejected, so it has usually lost one to a failure.
      since: Math.max(createdAt ?? 0, lastFailure(cluster)),
      impact: 'The task cannot finish, and its replicas stay where they are.',
      advice: `Restart the missing nodes, or add one in a suitable failure domain. To give up: "kvctl task cancel ${id ?? 0}"`,
      next: `kvctl task show ${id ?? 0}`,
    })
  })
}
