/** Replacing the replicas of a shard through joint consensus, and destroying removed replicas. */
import type { MutantGroup } from '../mutant.ts'

const CHANGES = 'test/server/store/replica/member-changes.test.ts'
const DESCRIPTOR = 'test/shard/membership.test.ts'
const REMOVAL = 'test/server/store/lifecycle/replica-removal.test.ts'
const CLUSTER = 'test/cluster/membership/replace.test.ts'
const GROUP = 'test/cluster/placement/placement-group.test.ts'

export const MEMBERS: MutantGroup = {
  title: 'Shard membership changes',
  mutants: [
    {
      name: 'replica-removed-during-creation-stays',
      rule: 'a replica that the map drops during its creation is destroyed',
      where: 'src/server/store/lifecycle/replica-gc.ts',
      find: ' || this.options.isBeingCreated(shard)',
      put: '',
      caughtBy: { tests: ['test/server/store/lifecycle/replica-gc.test.ts'] },
    },
    {
      name: 'replica-removed-before-creation-stays',
      rule: 'a replica that the map has dropped before its creation is destroyed',
      where: 'src/server/store/lifecycle/replica-gc.ts',
      find: '    if (this.isRemoved(shard)) this.due.add(shard)\n',
      put: '',
      caughtBy: { tests: ['test/server/store/lifecycle/replica-gc.test.ts'] },
    },
    {
      name: 'started-replica-not-checked',
      rule: 'replica GC checks each replica when it starts',
      where: 'src/server/store/lifecycle/store.ts',
      find: '    this.reconciler.replicaGc.replicaStarted(replica.shard)\n',
      put: '',
      caughtBy: { tests: ['test/cluster/membership/late-split.test.ts'] },
    },
    {
      name: 'stale-change-applied',
      rule: 'a membership change has no effect if another change or a split was applied first',
      where: 'src/shard/membership.ts',
      find: '  if (!sameEpoch(epoch, before.epoch)) return undefined\n',
      put: '',
      caughtBy: { tests: [DESCRIPTOR] },
    },
    {
      name: 'joint-counts-as-finalized',
      rule: 'a voter swap marks the membership as not finalized',
      where: 'src/shard/membership.ts',
      find: "      replicas = withRole(replicas, id, 'outgoing')\n      settled = false",
      put: "      replicas = withRole(replicas, id, 'outgoing')",
      caughtBy: { tests: [DESCRIPTOR] },
    },
    {
      name: 'destroyed-before-finalized',
      rule: 'a replica is destroyed only after the membership that excludes it is finalized',
      where: 'src/server/store/lifecycle/replica-removal.ts',
      find: '    onMap.settled &&\n',
      put: '',
      caughtBy: { tests: [REMOVAL] },
    },
    {
      name: 'destroyed-by-an-old-map',
      rule: 'a replica is destroyed only based on a map that is at least as new as its applied descriptor',
      where: 'src/server/store/lifecycle/replica-removal.ts',
      find: '    onMap.epoch.config >= descriptor.epoch.config &&\n',
      put: '',
      caughtBy: { tests: [REMOVAL] },
    },
    {
      name: 'rows-deleted-before-removal-logged',
      rule: 'the log records the removal of a replica before its rows are deleted',
      where: 'src/server/store/lifecycle/replica-removal.ts',
      find: '    await raftLog.drop(shard, replicaId(id + 1))\n',
      put: '',
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'swap-needs-the-new-voter',
      rule: 'voters are swapped only if the other voters form a quorum without the new one',
      where: 'src/server/store/replica/member-changes.ts',
      find: 'return active.length < needed',
      put: 'return active.length < needed - 1',
      caughtBy: { tests: [CHANGES] },
    },
    {
      name: 'swap-before-previous-finalized',
      rule: 'voters are swapped only after the previous swap is finalized',
      where: 'src/server/store/replica/member-changes.ts',
      find: "if (!descriptor.settled) return 'the previous voter change is not finalized yet'",
      put: '',
      caughtBy: { tests: [CHANGES] },
    },
    {
      name: 'leader-removes-itself',
      rule: 'a leader that is to be removed transfers leadership first',
      where: 'src/server/store/replica/member-changes.ts',
      find: '      return this.handOver(remaining)',
      put: "      return { kind: 'swap', add, remove }",
      caughtBy: { tests: [CHANGES] },
    },
    {
      name: 'unknown-leader-ignored',
      rule: 'a replica responds to the leader even if it does not yet know it as a member',
      where: 'src/server/store/replica/kv-replica.ts',
      find: 'return this.memberNode(replica) ?? this.nonMemberNodes.get(replica)',
      put: 'return this.memberNode(replica)',
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'bootstraps-again',
      rule: 'an initial member that has left the placement group never bootstraps it again',
      where: 'src/server/control/membership/cluster-membership.ts',
      find: ' && !store.hasLeftPlacement',
      put: '',
      caughtBy: { tests: [GROUP] },
    },
    {
      name: 'trusts-its-own-old-map',
      rule: 'a node abandons a map source that lags behind the placement leader',
      where: 'src/server/common/cluster/map-feed.ts',
      find: 'isOwnSource() && !this.isSourceLagging',
      put: 'isOwnSource()',
      caughtBy: { tests: ['test/server/common/cluster/map-feed.test.ts'] },
    },
    {
      name: 'new-replica-takes-destroyed-rows',
      rule: "the rows of a destroyed replica are not restored with the next replica's log",
      where: 'src/server/store/lifecycle/replica-lifecycle.ts',
      find: ' || isOfEarlier',
      put: '',
      caughtBy: { tests: ['test/cluster/membership/destroyed-replica-rows.test.ts'] },
    },
  ],
}
