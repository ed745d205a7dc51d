import type { MutantGroup } from '../mutant.ts'

const POLICY = { tests: ['test/placement/scheduler/load-policy.test.ts'] }
const GATHERING = { tests: ['test/placement/scheduler/leader-gathering.test.ts'] }
const CAUSES = { tests: ['test/cluster/placement/load-causes.test.ts'] }

export const LOAD_POLICY: MutantGroup = {
  title: 'Moving leaders and splitting for load',
  mutants: [
    {
      name: 'split-before-transfer',
      rule: 'a shard splits only if its leader has no shard to give away',
      where: 'src/placement/scheduler/load-policy.ts',
      find: 'round.relieved.has(node) || ',
      put: '',
      caughtBy: POLICY,
    },
    {
      name: 'split-ignores-crossings',
      rule: 'a split must gain more than its two-phase commits cost',
      where: 'src/placement/scheduler/load-splits.ts',
      find: ' || cost >= gain',
      put: '',
      caughtBy: POLICY,
    },
    {
      name: 'split-ignores-present-crossings',
      rule: 'transactions that already cross shards lower the cost of a split',
      where: 'src/placement/scheduler/load-middle.ts',
      find: 'samples.length + present * PARTICIPANT_COST',
      put: 'samples.length + present * 0',
      caughtBy: POLICY,
    },
    {
      name: 'split-without-room',
      rule: 'a shard splits only if another node can lead a part',
      where: 'src/placement/scheduler/load-splits.ts',
      find: 'hasCpuRoom(round.cpuOf(node))',
      put: 'hasCpuRoom(round.cpuOf(node)) || true',
      caughtBy: POLICY,
    },
    {
      name: 'splits-without-pause',
      rule: 'each split needs a shortage of its own',
      where: 'src/placement/scheduler/load-policy.ts',
      find: "this.history.relieved(leader, 'split')",
      put: 'void leader',
      caughtBy: POLICY,
    },
    {
      name: 'bursts-add-up',
      rule: 'short bursts cause no split',
      where: 'src/placement/scheduler/load-history.ts',
      find: '? 1 : -relief',
      put: '? 1 : 0',
      caughtBy: POLICY,
    },
    {
      name: 'one-sample-splits',
      rule: 'only rounds in which a split would help count toward it',
      where: 'src/placement/scheduler/load-policy.ts',
      find: 'history.splitWouldNotHelp(node)',
      put: 'void node',
      caughtBy: POLICY,
    },
    {
      name: 'leaders-spread-at-once',
      rule: 'one measurement moves no leader',
      where: 'src/placement/scheduler/load-history.ts',
      find: 'const SPREAD_ROUNDS = 2',
      put: 'const SPREAD_ROUNDS = 1',
      caughtBy: GATHERING,
    },
    {
      name: 'spread-set-gathers-under-load',
      rule: 'a steady load comes to rest',
      where: 'src/placement/scheduler/leader-gathering.ts',
      find: 'if (!history.isSpread) history.shortages++',
      put: '',
      caughtBy: GATHERING,
    },
    {
      name: 'read-load-unreported',
      rule: 'a shard that only serves reads reports its load',
      where: 'src/server/store/replica/load-meter.ts',
      find: 'hotKeys.sampledShards.add(this.shard)',
      put: '',
      caughtBy: CAUSES,
    },
    {
      name: 'split-cause-ungated',
      rule: 'no cause is stored that an older member would drop',
      where: 'src/placement/scheduler/split-checker.ts',
      find: "hasFeature(view, 'loadPolicy')",
      put: "hasFeature(view, 'base')",
      caughtBy: CAUSES,
    },
    {
      name: 'costly-token-for-older-leader',
      rule: 'an older placement leader gets no token that divides transactions',
      where: 'src/server/control/membership/shard-loads.ts',
      find: 'isOffered ? middle : 0',
      put: 'middle',
      caughtBy: { tests: ['test/server/control/membership/shard-loads.test.ts'] },
    },
  ],
}
