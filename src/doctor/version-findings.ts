/** `kvctl doctor` rules for the cluster version. */
import { finding, type Cluster, type Finding } from './finding.ts'
import { unservedProblemOf } from './status-problems.ts'

/** The only finding for a cluster that is migrating or too old, which no other rule can examine. */
export function unservedFinding({ status }: Cluster): Finding | undefined {
  const { kind, text } = unservedProblemOf(status) ?? {}
  if (kind === 'migrating') {
    return finding('error', kind, {
      problem: text ?? '',
      impact: 'It serves no request until the migration has ended.',
      advice: 'Start all nodes with this release, and stop any that still runs an earlier one.',
      next: 'kvctl node list -o wide',
    })
  }
  if (kind !== 'too-old') return undefined
  return finding('error', kind, {
    problem: text ?? '',
    impact: 'The SDK and the tools of this release cannot use it.',
    advice: 'Upgrade it, as docs/operations/upgrade.md describes. Until then, use its own kvctl.',
    next: 'kvctl cluster show',
  })
}

export function versionFindings({ version: info }: Cluster): Finding[] {
  const { version = 0, reachable = 0, held = false } = info ?? {}
  if (held !== true || (reachable ?? 0) <= (version ?? 0)) return []
  return [
    finding('note', 'version-held', {
      problem: `the cluster version is pinned at ${version}, although all nodes support ${reachable}`,
      impact: 'New features stay disabled.',
      advice: 'Finalize the upgrade if no rollback is needed.',
      next: 'kvctl cluster finalize',
    }),
  ]
}
