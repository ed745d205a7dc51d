/** Exchanging a shard's members (design docs/design/06-placement.md "Replacing a replica"). */
import type { MutantGroup } from '../mutant.ts'

const CHANGES = 'test/server/replica/member-changes.test.ts'
const DESCRIPTOR = 'test/shard/membership.test.ts'
const REMOVAL = 'test/server/store/replica-removal.test.ts'
const CLUSTER = 'test/cluster/replace.test.ts'
const GROUP = 'test/cluster/placement-group.test.ts'

export const MEMBERS: MutantGroup = {
  title: 'Members of a shard',
  mutants: [
    {
      name: 'overtaken-change-applied',
      rule: 'a change of the members is void when another change or a split came between',
      where: 'src/shard/membership.ts',
      find: '  if (!sameEpoch(epoch, before.epoch)) return undefined\n',
      put: '',
      caughtBy: { tests: [DESCRIPTOR] },
    },
    {
      name: 'joint-counts-as-settled',
      rule: 'an exchange of voters leaves the membership unsettled',
      where: 'src/shard/membership.ts',
      find: "      replicas = withRole(replicas, id, 'outgoing')\n      settled = false",
      put: "      replicas = withRole(replicas, id, 'outgoing')",
      caughtBy: { tests: [DESCRIPTOR] },
    },
    {
      name: 'destroyed-unsettled',
      rule: 'a replica is destroyed only when every earlier membership is left for good',
      where: 'src/server/store/replica-removal.ts',
      find: '    onMap.settled &&\n',
      put: '',
      caughtBy: { tests: [REMOVAL] },
    },
    {
      name: 'destroyed-by-an-old-map',
      rule: 'a replica is destroyed only by a map that is as new as what it has applied',
      where: 'src/server/store/replica-removal.ts',
      find: '    onMap.epoch.config >= descriptor.epoch.config &&\n',
      put: '',
      caughtBy: { tests: [REMOVAL] },
    },
    {
      name: 'rows-deleted-before-the-log-says-so',
      rule: 'the log records that a replica is gone before its rows are deleted',
      where: 'src/server/store/replica-removal.ts',
      find: '    await raftLog.drop(shard, replicaId(replica + 1))\n',
      put: '',
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'swap-needs-the-new-voter',
      rule: 'voters are exchanged only where the others can go on without the new one',
      where: 'src/server/replica/member-changes.ts',
      find: 'return active.length < needed',
      put: 'return active.length < needed - 1',
      caughtBy: { tests: [CHANGES] },
    },
    {
      name: 'swap-before-the-last-is-settled',
      rule: 'voters are exchanged only when the last exchange is settled',
      where: 'src/server/replica/member-changes.ts',
      find: "if (!descriptor.settled) return 'the last exchange of voters is not settled'",
      put: '',
      caughtBy: { tests: [CHANGES] },
    },
    {
      name: 'leader-removes-itself',
      rule: 'a leader that is to go hands over first',
      where: 'src/server/replica/member-changes.ts',
      find: '      return this.handOver(staying)',
      put: "      return { kind: 'swap', add, remove }",
      caughtBy: { tests: [CHANGES] },
    },
    {
      name: 'unknown-leader-is-not-answered',
      rule: 'a replica answers whoever leads, also if it has not heard of that member yet',
      where: 'src/server/replica/kv-replica.ts',
      find: 'return this.memberNode(replica) ?? this.strangers.get(replica)',
      put: 'return this.memberNode(replica)',
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'founds-again',
      rule: 'a founder that has left the placement group never founds again',
      where: 'src/server/node/node.ts',
      find: ' && !host.hasLeftPlacement',
      put: '',
      caughtBy: { tests: [GROUP] },
    },
    {
      name: 'trusts-its-own-old-map',
      rule: 'a source of the map is left that does not have what the placement leader has',
      where: 'src/server/cluster/map-feed.ts',
      find: 'isOwnSource() && !this.trails',
      put: 'isOwnSource()',
      caughtBy: { tests: [GROUP] },
    },
  ],
}
