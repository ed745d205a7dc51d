/** Two-phase commit with parallel commits, its recovery, and read validation. */
import type { MutantGroup } from '../mutant.ts'

const PARTICIPANT = 'test/txn/participant-rules.test.ts'
const COORDINATOR = 'test/txn/coordinator.test.ts'
const RECOVERY = 'test/txn/recovery.test.ts'
const EXPLORER = 'test/txn/commit-explorer.test.ts'
const READ_TIMESTAMPS = 'test/cluster/clocks/read-timestamps.test.ts'
const RESENDS = 'test/cluster/requests/sent-twice.test.ts'

export const COMMIT: MutantGroup = {
  title: 'Cross-shard commit',
  mutants: [
    {
      name: 'fence-writes-nothing',
      rule: 'a fence writes an abort record',
      where: 'src/shard/commands/resolve.ts',
      find: "writeAbortRecord(context, id, 'RETRY', NOT_PREPARED)",
      put: "participantReply(outcomeResponse({ kind: 'rejected', code: 'RETRY', message: NOT_PREPARED }))",
      caughtBy: { tests: [PARTICIPANT] },
    },
    {
      name: 'abort-writes-nothing',
      rule: 'an Abort that finds a prepare record leaves an abort record',
      where: 'src/shard/commands/abort.ts',
      find: '(prepared)\n      return writeAbortRecord(context, id, code, message)',
      put: "(prepared)\n      return participantReply(outcomeResponse({ kind: 'rejected', code, message }))",
      caughtBy: { tests: ['test/txn/abort-records.test.ts'] },
    },
    {
      name: 'commit-without-all-votes',
      rule: 'a transaction commits only when all participants have voted yes',
      where: 'src/txn/votes.ts',
      find: "    if (this.unknown > 0) return 'open'\n",
      put: "    if (this.unknown > 1) return 'open'\n    if (this.unknown === 1 && this.prepared > 0) return 'commit'\n",
      caughtBy: { sim: { workloads: ['bank', 'lists'] } },
    },
    {
      name: 'commit-timestamp-from-last-vote',
      rule: 'the commit timestamp is at or above every prepare timestamp, including those of read-only participants',
      where: 'src/txn/votes.ts',
      find: `if (response.prepareTimestamp > this.highestTimestamp)
          this.highestTimestamp = response.prepareTimestamp`,
      put: 'this.highestTimestamp = response.prepareTimestamp',
      caughtBy: { sim: { workloads: ['bank', 'lists'] } },
    },
    {
      name: 'commit-at-earliest-expiry',
      rule: 'a transaction aborts if its commit timestamp reaches the earliest expiry of the values that it read',
      where: 'src/txn/votes.ts',
      find: 'if (this.highestTimestamp >= this.leastExpiry) {',
      put: 'if (this.highestTimestamp > this.leastExpiry) {',
      caughtBy: { tests: [COORDINATOR] },
    },
    {
      name: 'expiry-not-in-the-vote',
      rule: 'a vote carries the earliest expiry of the values that were read or modified',
      where: 'src/shard/evaluation/transaction-work.ts',
      find: 'this.leastExpiry = lesserExpiry(this.leastExpiry, evaluated.builtOnExpiry)',
      put: 'void 0',
      caughtBy: { tests: [PARTICIPANT] },
    },
    {
      name: 'aborted-without-proof',
      rule: 'an abort is reported only after an Abort found a prepare record, or an abort record was found',
      where: 'src/txn/votes.ts',
      find: "return this.prepared > 0 ? 'abort-unproven' : 'expired'",
      put: `if (this.prepared === 0) return 'expired'
    this.firstRejection ??= EXPIRED_REJECTION
    return 'abort'`,
      caughtBy: { tests: [RECOVERY] },
    },
    {
      name: 'expired-reported-as-aborted',
      rule: 'finding no record after the id has expired yields OUTCOME_EXPIRED, never an abort',
      where: 'src/txn/recovery.ts',
      find: `    } else if (!this.proven) {
      this.report({ kind: 'expired' })`,
      put: `    } else if (!this.proven) {
      this.report({ kind: 'aborted', rejection: this.rejection })`,
      caughtBy: { tests: [RECOVERY] },
    },
    {
      name: 'missing-vote-counts-as-no',
      rule: 'a response without a vote is not a rejection',
      where: 'src/txn/votes.ts',
      find: `      case 'no-vote':
        this.states[index] = 'gone'`,
      put: `      case 'no-vote':
        this.firstRejection ??= EXPIRED_REJECTION
        this.states[index] = 'gone'`,
      caughtBy: { tests: [RECOVERY, COORDINATOR] },
    },
    {
      name: 'unlogged-rejection-counts-as-vote',
      rule: 'a rejection that is not logged is not a vote, so the participant is fenced first',
      where: 'src/txn/coordinator.ts',
      find: `      const recovery = this.handOver(nowMs, finalRejection(rejection))
      recovery.startWith(nowMs, ticket, this.votesByMs)`,
      put: "      this.recoverWith(nowMs, ticket, { kind: 'rejected', rejection: finalRejection(rejection) })",
      caughtBy: { tests: [COORDINATOR] },
    },
    {
      name: 'late-vote-counts-as-no',
      rule: 'a late vote starts recovery instead of counting as no',
      where: 'src/txn/coordinator.ts',
      find: '    else if (nowMs >= this.votesByMs) this.recover(nowMs)\n',
      put: `    else if (nowMs >= this.votesByMs) {
      const rejection = { code: 'RETRY', message: 'late', conflicts: [] } as const
      const late = this.options.participants.findIndex((_, index) => !this.votes.isKnown(index))
      this.recoverWith(nowMs, late, { kind: 'rejected', rejection })
    }
`,
      caughtBy: { tests: [COORDINATOR] },
    },
    {
      name: 'prepare-record-expires',
      rule: 'a prepare record is never dropped before its outcome is known',
      where: 'src/shard/machine.ts',
      find: '    state.heads.unpin()\n',
      put: `    state.heads.unpin()
    for (const record of [...state.prepared.all()]) {
      if (record.id.expiry < state.lastTimestamp) state.prepared.release(record)
    }
`,
      caughtBy: { tests: [PARTICIPANT] },
    },
    {
      name: 'resolved-prepare-keeps-its-row',
      rule: 'the row of a resolved prepare record is deleted, so that a restart does not take its locks again',
      where: 'src/txn/participant.ts',
      find: 'if (this.written.delete(record)) this.voided.push(id)',
      put: 'this.written.delete(record)',
      caughtBy: { tests: ['test/shard/model.test.ts'] },
    },
    {
      name: 'loaded-prepare-keeps-its-row',
      rule: 'the row of a prepare record that was loaded at startup is deleted when it is resolved',
      where: 'src/txn/participant.ts',
      find: '    this.add(record)\n    this.written.add(record)\n',
      put: '    this.add(record)\n',
      caughtBy: { tests: ['test/shard/model.test.ts'] },
    },
    {
      name: 'open-prepare-not-persisted',
      rule: 'a prepare record that is still open at an engine write is persisted with that write',
      where: 'src/txn/participant.ts',
      find: '      visit(record.id, record)\n',
      put: '',
      caughtBy: { tests: ['test/shard/model.test.ts'] },
    },
    {
      name: 'vote-under-another-list',
      rule: 'a prepare record with a different participant list is not a vote, and is recovered with that list',
      where: 'src/txn/participant.ts',
      find: 'if (callerList.length > 0 && !sameParticipants(callerList, participants)) {',
      put: 'if (callerList.length > 0 && participants.length === 0) {',
      caughtBy: { tests: [PARTICIPANT] },
    },
    {
      name: 'coordinator-accepts-any-list',
      rule: 'a coordinator does not count a vote for a different participant list',
      where: 'src/txn/coordinator.ts',
      find: `        if (sameParticipants(response.participants, this.options.participants)) {
          this.recordVote(nowMs, ticket, response)`,
      put: `        if (response.participants.length > 0) {
          this.recordVote(nowMs, ticket, response)`,
      caughtBy: { tests: [COORDINATOR] },
    },
    {
      name: 'outcome-only-under-its-list',
      rule: 'a recorded outcome applies regardless of the participant list',
      where: 'src/txn/recovery.ts',
      find: "      if (response.kind === 'committed') this.foundCommit(nowMs, response, false)\n",
      put: '',
      caughtBy: { tests: [RECOVERY] },
    },
    {
      name: 'cycle-of-lists-keeps-its-locks',
      rule: 'a recovery that gives up still aborts the lists that it has abandoned',
      where: 'src/txn/recovery.ts',
      find: `      this.report({ kind: 'unknown' })
      this.cleanUpNext(nowMs)`,
      put: `      this.report({ kind: 'unknown' })
      this.finish()`,
      caughtBy: { tests: [RECOVERY] },
    },
    {
      name: 'commit-elsewhere-aborts-a-list',
      rule: 'only a record at one of its own members shows that a list can never commit',
      where: 'src/txn/recovery.ts',
      find: '!isOwn && isFromMember',
      put: '!isOwn',
      caughtBy: { tests: [RECOVERY] },
    },
    {
      name: 'earlier-abort-drops-a-prepare',
      rule: 'an abort spares the prepare of a later use of its id',
      where: 'src/shard/commands/abort.ts',
      find: 'prepared.id.expiry > id.expiry',
      put: 'false',
      caughtBy: { tests: ['test/shard/reused-sequences.test.ts'] },
    },
    {
      name: 'earlier-forget-drops-a-commit',
      rule: 'a forget spares the commit of a later use of its id',
      where: 'src/shard/state/outcomes.ts',
      find: 'record.expiry > id.expiry) return',
      put: 'false) return',
      caughtBy: { tests: ['test/shard/reused-sequences.test.ts'] },
    },
    {
      name: 'kept-id-passed-by-mark',
      rule: 'the outcome of a kept id stays until it expires',
      where: 'src/shard/state/outcomes.ts',
      find: ' && !this.isKept(client.name, sequence, shardTime)',
      put: '',
      caughtBy: { tests: ['test/cluster/requests/last-marks.test.ts'] },
    },
    {
      name: 'unkept-id-acknowledged',
      rule: 'a mark passes an unknown outcome only if the shards keep it',
      where: 'src/base/operation-ids.ts',
      find: 'if (isKept) this.acknowledge(id)',
      put: 'this.acknowledge(id)',
      caughtBy: { tests: ['test/base/operation-ids.test.ts'] },
    },
    {
      name: 'kept-ids-loaded-last',
      rule: 'a replica that loads its outcomes retains those of kept ids',
      where: 'src/shard/state/outcomes.ts',
      find: 'const isKept of [true, false]',
      put: 'const isKept of [false, true]',
      caughtBy: { tests: ['test/shard/state/outcomes.test.ts'] },
    },
    {
      name: 'id-kept-behind-mark',
      rule: 'an id that the mark has passed cannot be kept, or a late copy would be applied again',
      where: 'src/shard/state/outcomes.ts',
      find: 'this.isAcknowledged(id, shardTime) || this.isKept(',
      put: 'this.isKept(',
      caughtBy: { tests: ['test/shard/state/outcomes.test.ts'] },
    },
    {
      name: 'idle-lock-recovered-at-once',
      rule: 'a broken link to its coordinator does not abort a transaction that blocks nobody',
      where: 'src/server/store/replica/txn/transaction-sweeper.ts',
      find: 'isBlocking && environment',
      put: 'environment',
      caughtBy: { tests: ['test/cluster/transactions/dead-coordinator.test.ts'] },
    },
    {
      name: 'later-use-not-fenced',
      rule: 'a no vote lasts until the expiry of the id that received it',
      where: 'src/shard/evaluation/id-lookup.ts',
      find: 'knownUntil < id.expiry',
      put: 'false',
      caughtBy: { tests: ['test/cluster/requests/reused-ids.test.ts'] },
    },
    {
      name: 'sequence-fence-not-looked-up',
      rule: 'a shard that has fenced a sequence number looks for a fence for every new id',
      where: 'src/shard/state/outcomes.ts',
      find: 'name.startsWith(FENCE_PREFIX)',
      put: 'false',
      caughtBy: { tests: ['test/cluster/requests/reused-ids.test.ts'] },
    },
    {
      name: 'fence-of-reuse-not-extended',
      rule: 'the fence of a reused sequence number lasts until the latest expiry',
      where: 'src/shard/state/outcomes.ts',
      find: '    this.markChanged(record.row)\n    this.scheduleRowCleanup(record.row)',
      put: '    this.scheduleRowCleanup(record.row)',
      caughtBy: { tests: ['test/shard/reused-sequences.test.ts'] },
    },
    {
      name: 'votes-combined-across-expiries',
      rule: 'votes for different expiries of an id never form a commit',
      where: 'src/server/gateway/txn/two-phase-commit.ts',
      find: 'digest + id.expiry',
      put: 'digest + id.expiry * 0',
      caughtBy: { tests: ['test/cluster/requests/reused-ids.test.ts'] },
    },
    {
      name: 'forget-under-another-expiry',
      rule: 'a recovery that finds a commit record sends no forget',
      where: 'src/txn/recovery.ts',
      find: 'if (!this.isCommitFromRecord) this',
      put: 'if (!this.isCommitFromRecord || this.list.length > 0) this',
      caughtBy: { tests: ['test/cluster/requests/reused-ids.test.ts'] },
    },
    {
      name: 'write-passes-fence-of-reuse',
      rule: 'the fence of a reused sequence number also rejects writes on one shard',
      where: 'src/shard/evaluation/replies.ts',
      find: 'record(context, { id, lowWater: 0 }, found.outcome)\n      return recordedReply(id, found.outcome)',
      put: 'return undefined',
      caughtBy: { tests: ['test/shard/reused-sequences.test.ts'] },
    },
    {
      name: 'earlier-commit-shows-an-intent',
      rule: 'a reservation reads an intent only with the commit of its own transaction',
      where: 'src/server/store/replica/txn/reservation-grants.ts',
      find: 'release.at < prepareTimestamp',
      put: 'false',
      caughtBy: { tests: ['test/server/store/replica/txn/reservations.test.ts'] },
    },
    {
      name: 'commit-record-ignored',
      rule: 'a commit record on any participant decides the outcome',
      where: 'src/txn/recovery.ts',
      find: `    if (response.kind === 'committed') {
      this.round.close(index)
      this.foundCommit(nowMs, response)
      return
    }`,
      put: `    if (response.kind === 'committed') {
      this.round.close(index)
      return
    }`,
      caughtBy: { tests: [RECOVERY, EXPLORER] },
    },
    {
      name: 'resent-is-prepared',
      rule: 'a transaction that is flagged as resent is resolved, not prepared',
      where: 'src/server/gateway/txn/transaction-plan.ts',
      find: "  if (resent && !isReadOnly(transaction)) return { kind: 'resolve' }\n",
      put: '',
      caughtBy: { tests: ['test/server/gateway/txn/resent-transactions.test.ts'] },
    },
    {
      name: 'replaced-keyspace-denies-a-commit',
      rule: 'a commit to a dropped and recreated keyspace is rejected only if no earlier attempt has committed',
      where: 'src/server/gateway/txn/transactions.ts',
      find: 'return call.recoverOutcome(outdated)',
      put: 'throw outdated',
      caughtBy: { tests: ['test/cluster/transactions/transaction-keyspaces.test.ts'] },
    },
    {
      name: 'abort-loses-error-code',
      rule: 'every participant of a rejected transaction records the error that the client received',
      where: 'src/txn/recovery.ts',
      find: "ABORT_CODES.find((code) => code === rejection.code) ?? 'RETRY'",
      put: "ABORT_CODES.find((code) => code === 'RETRY')!",
      caughtBy: { tests: [RESENDS] },
    },
    {
      name: 'duplicate-gets-fresh-results',
      rule: 'a duplicate of a committed transaction is answered from the record, not from its own reads',
      where: 'src/server/gateway/txn/two-phase-commit.ts',
      find: 'call.fromRecord(outcome)',
      put: 'call.committed({ succeeded, results: [], timestamp: at })',
      caughtBy: { tests: [RESENDS] },
    },
    {
      name: 'reading-branch-leaves-no-record',
      rule: 'a one-shot transaction that can write leaves a record, even if the chosen branch only reads',
      where: 'src/server/gateway/txn/transaction-plan.ts',
      find: 'if (isReadOnly({ then, otherwise })) {',
      put: 'if (!operations.some(isWrite)) {',
      caughtBy: { tests: [RESENDS] },
    },
    {
      name: 'stray-prepares-not-aborted',
      rule: 'prepares under a participant list that can never commit are aborted',
      where: 'src/txn/recovery.ts',
      find: '    if (!isOwn && isFromMember) this.abandonList()\n',
      put: '',
      caughtBy: { tests: [RECOVERY] },
    },
    {
      name: 'commit-sent-to-stray-prepares',
      rule: 'a single-shard commit is not delivered to participants of another attempt',
      where: 'src/txn/recovery.ts',
      find: '    const own = participants\n',
      put: '    const own = participants.length === 0 ? this.list : participants\n',
      caughtBy: { tests: [RECOVERY] },
    },
    {
      name: 'rejection-proves-abort-without-anchor',
      rule: 'a rejection proves that the id is aborted only together with a record at the anchor participant',
      where: 'src/txn/recovery.ts',
      find: '        if (this.hasAnchorRecord) this.proveAborted(this.rejection)\n',
      put: '        this.proveAborted(this.rejection)\n',
      caughtBy: { tests: [COORDINATOR] },
    },
    {
      name: 'votes-of-two-plans',
      rule: 'votes for two different plans do not add up to a commit',
      where: 'src/txn/votes.ts',
      find: 'this.reject(PLAN_MISMATCH_REJECTION)',
      put: 'void 0',
      caughtBy: { tests: [COORDINATOR] },
    },
    {
      name: 'results-of-another-plan',
      rule: 'a gateway returns only the results of votes for its own plan',
      where: 'src/txn/coordinator.ts',
      find: 'if (ticket >= this.results.length || vote.plan !== plan) return',
      put: 'if (ticket >= this.results.length || vote.plan < plan) return',
      caughtBy: { tests: [COORDINATOR] },
    },
    {
      name: 'forgotten-before-all-applied',
      rule: 'an outcome is forgotten only when every participant has applied it',
      where: 'src/txn/recovery.ts',
      find: 'this.report(withReportedFacts(outcome, commit))',
      put: 'this.report(withReportedFacts(outcome, commit)); this.actions.applied(own)',
      caughtBy: { tests: [COORDINATOR] },
    },
    {
      name: 'reads-not-validated',
      rule: 'every version that was read must still be the newest at commit',
      where: 'src/shard/evaluation/transaction-work.ts',
      find: `      if (validity.kind === 'changed')
        return validationFailed(\`key "\${describeValue(keyText(check.key))}"\`)
`,
      put: "      if (validity.kind === 'changed') continue\n",
      caughtBy: { sim: { workloads: ['bank', 'lists'] } },
    },
    {
      name: 'ranges-not-validated',
      rule: 'every range that was read must be unchanged at commit',
      where: 'src/shard/evaluation/transaction-work.ts',
      find: "      if (validity.kind === 'changed') return validationFailed('a range')\n",
      put: "      if (validity.kind === 'changed') continue\n",
      caughtBy: {
        sim: { workloads: ['rooms'] },
        tests: [PARTICIPANT, 'test/shard/machine.test.ts', 'test/shard/model.test.ts'],
      },
    },
    {
      name: 'absence-past-the-gc-point',
      rule: 'a read of an absent key fails validation once the GC point has passed the read',
      where: 'src/shard/reads/validation.ts',
      find: 'return check.timestamp === 0 && gcPoint <= check.readAt ? VALID : changed(keyspace, key)',
      put: 'return check.timestamp === 0 ? VALID : changed(keyspace, key)',
      caughtBy: { tests: [PARTICIPANT] },
    },
    {
      name: 'absence-despite-a-tombstone',
      rule: 'a read of an absent key is validated against its tombstone',
      where: 'src/shard/reads/validation.ts',
      find: 'if (!isSame) return changed(keyspace, key)',
      put: `if (!isSame && version.value !== undefined) {
    return changed(keyspace, key)
  }`,
      caughtBy: { tests: [PARTICIPANT] },
    },
    {
      name: 'range-deletion-not-seen',
      rule: 'range validation also detects deletions',
      where: 'src/shard/reads/validation.ts',
      find: '    if (!this.isNotNewer(key, head)) return false\n',
      put: '',
      caughtBy: { tests: [PARTICIPANT, 'test/shard/machine.test.ts', 'test/shard/model.test.ts'] },
    },
    {
      name: 'gc-point-passes-future-writes',
      rule: 'the GC point stays below every timestamp that can still be written',
      where: 'src/shard/commands/collect.ts',
      find: 'const point = timestamp(Math.min(command.point, least - 1))',
      put: 'const point = timestamp(command.point)',
      caughtBy: { tests: ['test/shard/machine.test.ts', 'test/shard/model.test.ts'] },
    },
    {
      name: 'expired-forward-stays-queued',
      rule: 'a forwarded request that fails while it is unsent is never sent',
      where: 'src/net/peer/forward-queue.ts',
      find: '    if (withdrawn.length > 0) this.unsent = this.unsent.filter((open) => !isDue(open))\n',
      put: '',
      caughtBy: {
        sim: { workloads: ['unary'], faults: ['pause', 'isolate', 'one-way'] },
        tests: ['test/net/peer/forward-queue.test.ts'],
      },
    },
    {
      name: 'sent-forward-reported-as-not-applied',
      rule: 'a forwarded command that was sent and got no response has an unknown outcome',
      where: 'src/net/peer/forward-queue.ts',
      find: 'localRejection(code, message, request.command !== undefined)',
      put: 'localRejection(code, message, request.command === null)',
      caughtBy: { sim: { workloads: ['unary'], faults: ['pause', 'isolate', 'one-way'] } },
    },
    {
      name: 'batch-get-at-latest-shard',
      rule: 'the rows of a batch read are a snapshot at its read timestamp',
      where: 'src/server/gateway/read/read-snapshot.ts',
      find: 'if (read.at !== 0) return first',
      put: 'if (read.at >= 0) return first',
      caughtBy: { tests: [READ_TIMESTAMPS] },
    },
    {
      name: 'read-timestamp-above-unapplied-write',
      rule: 'the timestamp of a strict read is below every write that is in flight',
      where: 'src/server/store/replica/read/leader-reads.ts',
      find: '      if (batch !== undefined) return batch.writeTimestamp\n',
      put: '      if (batch !== undefined) break\n',
      caughtBy: { tests: [READ_TIMESTAMPS] },
    },
  ],
}
