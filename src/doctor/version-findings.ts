/** `kvctl doctor` rules for the cluster version. */
import { finding, type Cluster, type Finding } from './finding.ts'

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
