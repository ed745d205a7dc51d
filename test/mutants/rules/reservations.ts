/** Reservations: they never affect safety, never deadlock, and always end. */
import type { MutantGroup } from '../mutant.ts'

const TABLE = 'test/txn/reservations.test.ts'
const LEADER = 'test/server/replica/reservations.test.ts'
const CLUSTER = 'test/cluster/reservations.test.ts'

export const RESERVATIONS_GROUP: MutantGroup = {
  title: 'Reservations',
  mutants: [
    {
      name: 'unordered-reservation-waits-for-older',
      rule: 'a reservation in the middle of a body does not wait for an older transaction',
      where: 'src/txn/reservations.ts',
      find: 'holder.isComplete && isOlder(owner, holder)',
      put: 'holder.isComplete',
      caughtBy: { tests: [TABLE] },
    },
    {
      name: 'unordered-reservation-waits-for-ordered',
      rule: 'a reservation in the middle of a body does not wait for a transaction that is still acquiring keys in order',
      where: 'src/txn/reservations.ts',
      find: 'holder.isComplete && isOlder(owner, holder)',
      put: 'isOlder(owner, holder)',
      caughtBy: { tests: [TABLE] },
    },
    {
      name: 'reservation-renewed-forever',
      rule: 'renewals keep a reservation only up to the maximum',
      where: 'src/txn/reservations.ts',
      find: 'owner.sinceMs + holdMsMax <= nowMs',
      put: 'owner.leaseEndMs + holdMsMax <= nowMs',
      caughtBy: { tests: [TABLE] },
    },
    {
      name: 'shards-reserved-in-any-order',
      rule: 'the shards of a reservation are acquired in ring order',
      where: 'src/server/gateway/key-acquisition.ts',
      find: '.sort((one, other) => one.tokens[0]! - other.tokens[0]!)',
      put: '',
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'grant-before-pending-write',
      rule: 'a grant waits for the proposed writes of its keys',
      where: 'src/server/replica/reservation-grants.ts',
      find: '.some((name) => names.has(name))',
      put: '.some(() => false)',
      caughtBy: { tests: [LEADER] },
    },
    {
      name: 'grant-before-prepared-commit',
      rule: 'a grant waits for a prepared transaction that writes its keys',
      where: 'src/server/replica/reservation-grants.ts',
      find: '    if (keys.some((key) => this.isLocked(key))) return true\n',
      put: '',
      caughtBy: { tests: [LEADER] },
    },
    {
      name: 'point-read-skips-earlier-proposals',
      rule: 'a point read skips the wait for proposals only if all of them are above its timestamp',
      where: 'src/server/replica/shard-read.ts',
      find: ' && this.at < this.host.firstUnappliedTimestamp',
      put: '',
      caughtBy: { tests: [LEADER] },
    },
    {
      name: 'granted-rows-of-different-times',
      rule: 'the rows of a grant form one snapshot, even if a reservation is lost meanwhile',
      where: 'src/server/gateway/key-acquisition.ts',
      find: '(this.found.get(shard)?.readAt ?? -1) < changedAt',
      put: '!this.found.has(shard)',
      caughtBy: { tests: ['test/server/gateway/key-acquisition.test.ts'] },
    },
    {
      name: 'logged-commit-turned-away',
      rule: 'a reservation does not reject a commit that may already be in the log',
      where: 'src/server/replica/shard-reservations.ts',
      find: '    if (call.mustLog || this.proposals.hasCopyOf(command)) return false\n',
      put: '',
      caughtBy: { tests: [LEADER] },
    },
    {
      name: 'turned-away-commit-not-fenced',
      rule: 'a commit that a reservation rejects is fenced before its client starts over',
      where: 'src/server/gateway/one-phase-commit.ts',
      find: 'this.call.recoverOutcome({ fallbackError: error })',
      put: 'this.call.caller.fail(error)',
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'snapshot-moved-without-validation',
      rule: 'a locking read moves the read timestamp only after it has validated the earlier reads',
      where: 'src/client/api/transaction-reads.ts',
      find: '    await this.read({ commit }, name, () => undefined)\n',
      put: '',
      caughtBy: {
        tests: [CLUSTER],
        sim: { workloads: ['reserved'], faults: ['lose-reservations'] },
      },
    },
    {
      name: 'snapshot-moved-under-a-read',
      rule: 'a locking read does not move the read timestamp while another read is in flight',
      where: 'src/client/api/transaction-reads.ts',
      find: 'if (this.inFlight > 0) {',
      put: 'if (this.inFlight < 0) {',
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'reservation-without-write-permission',
      rule: 'a caller reserves only keys that it may write',
      where: 'src/server/gateway/reservations.ts',
      find: "      if (!permissions.coversKey('write', keyspace, bytes)) return undefined\n",
      put: '',
      caughtBy: { tests: ['test/cluster/reservation-access.test.ts'] },
    },
    {
      name: 'grant-without-read-permission',
      rule: 'a grant carries only rows that the caller may read',
      where: 'src/server/gateway/reservations.ts',
      find: "permissions.coversKey('read', keyspace, bytes) ? key : { ...key, withRow: false }",
      put: 'key',
      caughtBy: { tests: ['test/cluster/reservation-access.test.ts'] },
    },
  ],
}
