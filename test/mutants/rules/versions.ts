/** Nodes of different versions in one cluster (docs/design/14-versions.md). */
import type { MutantGroup } from '../mutant.ts'

const CLUSTER = 'test/cluster/versions.test.ts'
const MACHINE = 'test/placement/cluster-version.test.ts'

export const VERSIONS: MutantGroup = {
  title: 'Versions living together',
  mutants: [
    {
      name: 'new-rules-at-once',
      rule: 'leaders have entries evaluated by rules that every node knows',
      where: 'src/server/cluster/cluster-state.ts',
      find: 'step.evaluation',
      put: 'stepAt(this.release, this.release.speaks.newest).evaluation',
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'version-over-old-node',
      rule: 'the version rises only to what every node speaks',
      where: 'src/placement/cluster-version.ts',
      find: '    .filter((report) => speaks(report.speaks, to))\n',
      put: '',
      caughtBy: { tests: [MACHINE] },
    },
    {
      name: 'version-over-restart',
      rule: 'what a node said in an earlier life does not count',
      where: 'src/placement/cluster-version.ts',
      find: 'life.node === id && life.boot === boot.counter',
      put: 'life.node === id',
      caughtBy: { tests: [MACHINE] },
    },
    {
      name: 'old-software-registers',
      rule: 'the registry takes no node that does not speak the version',
      where: 'src/placement/apply-nodes.ts',
      find: "unspoken === undefined ? undefined : refuse('UNIMPLEMENTED', unspoken)",
      put: "unspoken !== '' ? undefined : refuse('UNIMPLEMENTED', unspoken)",
      caughtBy: { tests: [MACHINE] },
    },
    {
      name: 'hold-ignored',
      rule: 'a version that is held rises only when a person says so',
      where: 'src/server/control/version-care.ts',
      find: '(held && view.shards.size > 0)',
      put: '(held && view.shards.size < 0)',
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'hold-overtaken',
      rule: 'the version does not rise after an entry that holds it, applied or not',
      where: 'src/server/control/version-care.ts',
      find: 'if (!replica.isCurrent) return',
      put: 'if (replica.appliedIndex === 0) return',
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'unknown-command-logged',
      rule: 'placement logs no command that some member may not know',
      where: 'src/server/control/placement-replica.ts',
      find: 'if (problem !== undefined) return { kind:',
      put: "if (problem === '') return { kind:",
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'old-software-starts',
      rule: 'software does not touch the data of a cluster whose version it does not speak',
      where: 'src/storage/data-directory.ts',
      find: '  checkVersion(path, stored?.clusterVersion, options.release)\n',
      put: '  checkVersion(path, undefined, options.release)\n',
      caughtBy: { tests: ['test/storage/data-directory.test.ts'] },
    },
    {
      name: 'new-command-to-old-replicas',
      rule: 'a leader logs no command that some replica may not know',
      where: 'src/server/replica/proposals.ts',
      find: 'if (evaluationNeededBy(command) > conditions.settings.evaluationVersion) return TOO_NEW\n',
      put: '',
      caughtBy: { tests: ['test/server/replica/proposals.test.ts'] },
    },
  ],
}
