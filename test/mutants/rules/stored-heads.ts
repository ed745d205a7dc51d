/** The heads that a leader sends to its followers beside the log. */
import type { MutantGroup } from '../mutant.ts'

const SHARD = 'test/shard/stored-heads.test.ts'
const CLUSTER = 'test/cluster/replication/stored-heads.test.ts'

export const STORED_HEADS: MutantGroup = {
  title: 'Stored heads',
  mutants: [
    {
      name: 'stored-heads-taken-after-apply',
      rule: 'a leader sends the heads from before the entry',
      where: 'src/shard/entries/stored-heads.ts',
      find: "if (typeof packed === 'string') writer.latin1(packed)",
      put: "if (typeof entry.packed === 'string') writer.latin1(entry.packed)",
      caughtBy: { tests: [SHARD], sim: { workloads: ['counters', 'fresh', 'keys'] } },
    },
    {
      name: 'stored-heads-used-on-arrival',
      rule: 'a follower uses stored heads only immediately before their entry',
      where: 'src/server/store/replica/kv-replica.ts',
      find: '    this.receivedHeads.add(message, this.descriptor.incarnation)\n',
      put: `    this.receivedHeads.add(message, this.descriptor.incarnation)
    const early = this.receivedHeads.of(message as unknown as Entry)
    if (early !== undefined) this.machine.adoptHeads(early)\n`,
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'stored-heads-of-another-term',
      rule: 'stored heads belong to the entry with their index and term',
      where: 'src/server/store/replica/received-heads.ts',
      find: 'held?.term === term ? held.heads : undefined',
      put: 'term > 0 ? held?.heads : undefined',
      caughtBy: { tests: ['test/server/store/replica/received-heads.test.ts'] },
    },
    {
      name: 'stored-head-replaces-cache-entry',
      rule: "a stored head never replaces an entry of the follower's cache",
      where: 'src/shard/state/head-cache.ts',
      find: '    if (this.has(head.keyspace, head.key)) return\n',
      put: '',
      caughtBy: { tests: [SHARD] },
    },
    {
      name: 'collected-head-sent',
      rule: 'a collected head is not sent, since each replica deletes its row at another time',
      where: 'src/shard/entries/stored-heads.ts',
      find: '    if (!entry.isSimple && this.state.isCollected(keyspace, entry.version!)) return\n',
      put: '',
      caughtBy: { tests: [SHARD] },
    },
    {
      name: 'late-stored-heads-kept',
      rule: 'stored heads that arrive after their entry take no memory',
      where: 'src/server/store/replica/kv-replica.ts',
      find: 'index <= this.machine.appliedIndex || index > this.raft.lastIndex',
      put: 'index > this.raft.lastIndex',
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'stored-heads-outlive-replica',
      rule: 'a replica that is closed frees its stored heads',
      where: 'src/server/store/replica/kv-replica.ts',
      find: '    this.receivedHeads?.clear()\n',
      put: '',
      caughtBy: { tests: [CLUSTER] },
    },
  ],
}
