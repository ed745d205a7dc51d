/** Recovery of shards that have lost their quorum, and fencing of replicas that return. */
import type { MutantGroup } from '../mutant.ts'

const MAP = 'test/placement/state/lost-shards.test.ts'
const CLUSTER = 'test/cluster/recovery/shard-recovery.test.ts'

export const LOST_SHARDS: MutantGroup = {
  title: 'Lost quorum',
  mutants: [
    {
      name: 'abandoned-despite-quorum',
      rule: 'a shard is abandoned only if its replicas on live nodes cannot elect a leader',
      where: 'src/placement/state/lost-shards.ts',
      find: 'half.filter(isOnLostNode).length * 2 >= half.length',
      put: 'half.some(isOnLostNode)',
      caughtBy: { tests: [MAP] },
    },
    {
      name: 'two-replicas-seed-replacement',
      rule: 'only one replica of a lost shard may seed the replacement shard',
      where: 'src/placement/commands/apply-lost-shards.ts',
      find: '  if (known.replica !== replica || known.node === 0) {',
      put: '  if (known.node === 0) {',
      caughtBy: { tests: [MAP] },
    },
    {
      name: 'lost-shard-reenters-map',
      rule: 'neither a lost shard nor its unreported splits ever reenter the shard map',
      where: 'src/placement/map/shard-map.ts',
      find: '    if (this.banned.has(descriptor.shard)) return false\n',
      put: '',
      caughtBy: { tests: [MAP] },
    },
    {
      name: 'old-majority-serves',
      rule: 'after a long absence, a node takes no part in elections until it has a current shard map',
      where: 'src/server/control/membership/map-freshness.ts',
      find: '    if (this.mayBeDeclaredDown(this.options.clock.monotonicMs())) this.setFresh(false)\n',
      put: '',
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'paused-majority-serves',
      rule: 'a long pause of the process also counts as an absence',
      where: 'src/server/control/membership/map-freshness.ts',
      find: '    if (hasPaused && this.mayBeDeclaredDown(nowMs)) this.setFresh(false)\n',
      put: '',
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'paused-placement-leader-trusted',
      rule: 'only a placement leader with recently confirmed leadership declares a map current',
      where: 'src/server/control/controller.ts',
      find: ` ||
      !replica.raft.hasRecentQuorum(monotonic.monotonicMs(), suspends.lastStepMs)`,
      put: '',
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'replacement-misses-log-tail',
      rule: 'a replacement shard starts from the whole log of the surviving replica',
      where: 'src/server/store/lifecycle/lost-shards.ts',
      find: 'if (replica.appliedIndex < raft.lastIndex) {',
      put: 'if (replica.appliedIndex < raft.commit) {',
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'two-survivors-share-an-epoch',
      rule: 'two survivors that both recover the placement group get different recovery epochs',
      where: 'src/placement/state/recovery-epoch.ts',
      find: 'view.nodes().filter(({ id }) => id < node).length',
      put: '0 * node',
      caughtBy: {
        tests: [
          'test/placement/state/recovery-epoch.test.ts',
          'test/cluster/recovery/recovery-procedures.test.ts',
        ],
      },
    },
    {
      name: 'undecidable-is-aborted',
      rule: 'a transaction that a lost quorum may have committed is not aborted merely because the other participants have forgotten it',
      where: 'src/txn/votes.ts',
      find: "    if (this.hasInherited) return 'undecidable'\n",
      put: '',
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'watch-resumes-across-data-loss',
      rule: 'a watch that may have seen lost writes is rejected',
      where: 'src/server/store/replica/watch/shard-watches.ts',
      find: 'if (read.at !== 0 && read.at < machine.replacedAt) {',
      put: 'if (read.at < 0) {',
      caughtBy: { tests: [CLUSTER] },
    },
  ],
}
