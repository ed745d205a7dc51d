/** `kvctl doctor` rules for long-running tasks. */
import { finding, lastFailure, listed, type Cluster, type Finding } from './finding.ts'

/** The waiting codes that mean that no node can take a replica. */
const NO_TARGET = ['NO_TARGET', 'SHARED_DOMAIN']

export function taskFindings(cluster: Cluster): Finding[] {
  return (cluster.tasks ?? []).flatMap(({ id, text, state, waiting, createdAt }) => {
    const blocked = (waiting ?? []).filter(({ code }) => NO_TARGET.includes(code ?? ''))
    if (state !== 'running' || blocked.length === 0) return []
    const ids = blocked.map(({ shard }) => shard ?? 0).sort((left, right) => left - right)
    const shards = ids.filter((shard) => shard !== 0)
    const [, node] = /^(?:drain|remove) node (\d+)$/.exec(text ?? '') ?? []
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
