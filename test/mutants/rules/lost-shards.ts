/** Shards without a majority (docs/design/06-placement.md "Lost majority"). */
import type { MutantGroup } from '../mutant.ts'

const MAP = 'test/placement/lost-shards.test.ts'
const CLUSTER = 'test/cluster/shard-recovery.test.ts'

export const LOST_SHARDS: MutantGroup = {
  title: 'Lost majority',
  mutants: [
    {
      name: 'given-up-with-a-majority',
      rule: 'a shard is given up only when its replicas on living nodes cannot elect a leader',
      where: 'src/placement/lost-shards.ts',
      find: 'half.filter(isGone).length * 2 >= half.length',
      put: 'half.some(isGone)',
      caughtBy: { tests: [MAP] },
    },
    {
      name: 'two-replicas-begin-the-heir',
      rule: 'only one replica of a lost shard may begin its heir',
      where: 'src/placement/apply-lost-shards.ts',
      find: '  if (known.replica !== replica || known.node === 0) {',
      put: '  if (known.node === 0) {',
      caughtBy: { tests: [MAP] },
    },
    {
      name: 'lost-shard-comes-back',
      rule: 'a lost shard, and what it had split off unheard, never comes into the map again',
      where: 'src/placement/map.ts',
      find: '    if (this.barred.has(descriptor.shard)) return false\n',
      put: '',
      caughtBy: { tests: [MAP] },
    },
    {
      name: 'old-majority-serves',
      rule: 'a node that was away for long elects no leader before it has a current map',
      where: 'src/server/membership/map-trust.ts',
      find: '    if (this.isAway(this.options.clock.monotonicMs())) this.set(false)\n',
      put: '',
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'paused-majority-serves',
      rule: 'a process that stood still for long was away, too',
      where: 'src/server/membership/map-trust.ts',
      find: '    if (hasPaused && this.isAway(nowMs)) this.set(false)\n',
      put: '',
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'paused-placement-leader-is-believed',
      rule: 'only a placement leader that has led lately says which map is current',
      where: 'src/server/control/controller.ts',
      find: ' || !replica.node.ledLately(monotonic.monotonicMs(), suspends.lastStepMs)',
      put: '',
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'heir-without-the-end-of-the-log',
      rule: 'an heir begins with the whole log of the surviving replica',
      where: 'src/server/store/lost-shards.ts',
      find: 'if (replica.appliedIndex < node.lastIndex) {',
      put: 'if (replica.appliedIndex < node.commit) {',
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'two-survivors-share-an-epoch',
      rule: 'two survivors that both recover placement get different epochs',
      where: 'src/placement/era.ts',
      find: 'view.nodes().filter(({ id }) => id < node).length',
      put: '0 * node',
      caughtBy: {
        tests: ['test/placement/era.test.ts', 'test/cluster/recovery-procedures.test.ts'],
      },
    },
    {
      name: 'undecidable-is-aborted',
      rule: 'what a lost majority may have committed is not aborted because the others forgot it',
      where: 'src/txn/votes.ts',
      find: "    if (this.hasInherited) return 'undecidable'\n",
      put: '',
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'watch-goes-on-over-a-loss',
      rule: 'a watch that may have seen what is lost is refused',
      where: 'src/server/replica/watches.ts',
      find: 'if (read.at !== 0 && read.at < machine.beganAnewAt) {',
      put: 'if (read.at < 0) {',
      caughtBy: { tests: [CLUSTER] },
    },
  ],
}
