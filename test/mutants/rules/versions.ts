/**
 * The cluster version and its feature gates, which let nodes of different releases run together.
 */
import type { MutantGroup } from '../mutant.ts'

const CLUSTER = 'test/cluster/admin/versions.test.ts'
const MACHINE = 'test/placement/commands/cluster-version.test.ts'

export const VERSIONS: MutantGroup = {
  title: 'Mixed-version clusters',
  mutants: [
    {
      name: 'new-rules-at-once',
      rule: 'leaders propose entries only with evaluation rules that every node supports',
      where: 'src/server/common/cluster/cluster-state.ts',
      find: 'features.evaluation',
      put: 'featuresAt(this.release, this.release.supported.newest).evaluation',
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'version-over-old-node',
      rule: 'the cluster version is raised only to one that every node supports',
      where: 'src/placement/commands/cluster-version.ts',
      find: '    .filter((report) => supportsVersion(report.speaks, to))\n',
      put: '',
      caughtBy: { tests: [MACHINE] },
    },
    {
      name: 'version-over-restart',
      rule: 'a version report from an earlier boot of a node does not count',
      where: 'src/placement/commands/cluster-version.ts',
      find: 'run.node === id && run.boot === boot.counter',
      put: 'run.node === id',
      caughtBy: { tests: [MACHINE] },
    },
    {
      name: 'old-software-registers',
      rule: 'a node that does not support the cluster version cannot register',
      where: 'src/placement/commands/apply-nodes.ts',
      find: "unsupported === undefined ? undefined : reject('UNIMPLEMENTED', unsupported)",
      put: "unsupported !== '' ? undefined : reject('UNIMPLEMENTED', unsupported)",
      caughtBy: { tests: [MACHINE] },
    },
    {
      name: 'version-pin-ignored',
      rule: 'a pinned cluster version is raised only by an administrator',
      where: 'src/server/control/version-reconciler.ts',
      find: '(held && view.shards.size > 0)',
      put: '(held && view.shards.size < 0)',
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'shards-created-without-reports',
      rule: 'a new cluster creates its shards only once it knows the versions of all initial members',
      where: 'src/server/control/version-reconciler.ts',
      find: 'return blockers.every(({ speaks }) => speaks !== undefined)',
      put: 'return blockers.length < 2',
      caughtBy: { tests: ['test/cluster/admin/bootstrap.test.ts'] },
    },
    {
      name: 'version-pin-overtaken',
      rule: 'the cluster version is not raised after an entry that pins it, even if that entry is not yet applied',
      where: 'src/server/control/version-reconciler.ts',
      find: 'if (!replica.isCurrent) return',
      put: 'if (replica.appliedIndex === 0) return',
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'unknown-command-logged',
      rule: 'the placement group logs no command that a member may not support',
      where: 'src/server/store/placement/placement-replica.ts',
      find: 'if (problem !== undefined) return { kind:',
      put: "if (problem === '') return { kind:",
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'old-software-starts',
      rule: 'a node does not touch the data of a cluster whose version it does not support',
      where: 'src/storage/data-directory.ts',
      find: '  checkVersion(path, stored?.clusterVersion, options.release)\n',
      put: '  checkVersion(path, undefined, options.release)\n',
      caughtBy: { tests: ['test/storage/data-directory.test.ts'] },
    },
    {
      name: 'new-command-to-old-replicas',
      rule: 'a leader logs no command that a replica may not support',
      where: 'src/server/store/replica/proposals.ts',
      find: `if (evaluationNeededBy(command) > conditions.settings.evaluationVersion)
      return hasExtension(command) ? MAP_IS_BEHIND : NEEDS_NEWER_VERSION
`,
      put: '',
      caughtBy: { tests: ['test/server/store/replica/proposals.test.ts'] },
    },
  ],
}
