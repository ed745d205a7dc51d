/** Conflict detection and resolution, offline edits, and the conflict log. */
import type { MutantGroup } from '../mutant.ts'

const COMPARISON = 'test/shard/comparison.test.ts'
const LOG = 'test/shard/state/conflict-log.test.ts'
const OFFLINE = 'test/cluster/offline-session.test.ts'

export const CONFLICTS: MutantGroup = {
  title: 'Conflicts and offline edits',
  mutants: [
    {
      name: 'context-of-any-key',
      rule: 'a context is valid only for its own key',
      where: 'src/versions/context.ts',
      find: '  if (sum !== checksum(keyspace, key, bytes, end)) return undefined\n',
      put: '  if (sum === checksum(keyspace, key, bytes, end) + 1) return undefined\n',
      caughtBy: { tests: [COMPARISON] },
    },
    {
      name: 'duplicate-applied-again',
      rule: 'an edit whose dot the key already has is reported as applied, and has no effect',
      where: 'src/versions/evaluate.ts',
      find: 'if (isDuplicate(current, incoming.actor, ownDots)) {',
      put: 'if (isDuplicate(current, incoming.actor, []) && current) {',
      caughtBy: { tests: [COMPARISON] },
    },
    {
      name: 'chain-with-gaps',
      rule: "the context must contain the actor's previous dot on the key",
      where: 'src/versions/compare.ts',
      find: "return contained ? undefined : 'PREVIOUS_DOT_MISSING'",
      put: "return contained || newest > 0 ? undefined : 'PREVIOUS_DOT_MISSING'",
      caughtBy: { tests: [COMPARISON] },
    },
    {
      name: 'chain-counted-twice',
      rule: "an edit is rejected with BASE_GONE, not merged, if its actor's earlier edits arrived after its context",
      where: 'src/versions/evaluate.ts',
      find: "  if (actor !== '' && mayHaveLaterDot(head.clock, base?.clock ?? EMPTY_CLOCK, actor)) return 'gone'\n",
      put: "  if (mayHaveLaterDot(head.clock, head.clock, actor)) return 'gone'\n",
      caughtBy: { tests: [COMPARISON] },
    },
    {
      name: 'rejected-resolution-logged',
      rule: 'conflict resolutions of a rejected transaction are not logged as applied',
      where: 'src/shard/evaluation/transaction-work.ts',
      find: '      context.dropResolved()\n',
      put: '',
      caughtBy: { tests: [LOG] },
    },
    {
      name: 'prepared-resolution-not-logged',
      rule: 'conflict resolutions of a prepare are logged when it commits',
      where: 'src/shard/commands/prepare.ts',
      find: '    conflicts: context.takeConflicts(),\n',
      put: '    conflicts: [],\n',
      caughtBy: { tests: [LOG] },
    },
    {
      name: 'conflict-log-loses-mine',
      rule: 'the conflict log keeps a rejected or losing value in full',
      where: 'src/shard/rows/conflict-codec.ts',
      find: '      theirs: theirs && cutSide(theirs, SIDE_BOUNDS),\n',
      put: '      theirs: theirs && cutSide(theirs, SIDE_BOUNDS),\n      mine: cutSide(explanation.mine, SIDE_BOUNDS),\n',
      caughtBy: { tests: [LOG] },
    },
    {
      name: 'conflicts-of-one-shard-only',
      rule: 'the conflicts of all participants are reported',
      where: 'src/txn/coordinator.ts',
      find: 'if (answer.refusal.conflicts.length > 0) this.learnConflicts(nowMs, ticket, answer)',
      put: 'if (answer.refusal.conflicts.length < 0) this.learnConflicts(nowMs, ticket, answer)',
      caughtBy: { tests: ['test/cluster/conflicts.test.ts'] },
    },
    {
      name: 'repeated-conflict-has-newer-context',
      rule: 'a repeated rejection carries the context of the version that the write conflicted with',
      where: 'src/server/gateway/explain-conflicts.ts',
      find: 'newestAt(timestamp(own.at - 1), (newest) => {',
      put: 'newestAt(timestamp(0), (newest) => {',
      caughtBy: { tests: ['test/cluster/sent-twice.test.ts'] },
    },
    {
      name: 'dots-in-doubt-forgotten',
      rule: 'a dot that may have reached the store is sent with every later edit',
      where: 'src/client/offline/offline-session.ts',
      find: 'if (error instanceof RingKvError && !isOutcomeUnknown(error)) {',
      put: 'if (error instanceof RingKvError) {',
      caughtBy: { tests: [OFFLINE] },
    },
    {
      name: 'unsaved-date-sent',
      rule: 'an offline edit is sent with the date that the application has saved',
      where: 'src/client/offline/offline-session.ts',
      find: 'state: sending(state) }))',
      put: 'state: sending(redated(state, kv.core.dispatcher.clusterClock.now())) }))',
      caughtBy: { tests: [OFFLINE] },
    },
    {
      name: 'redone-twice',
      rule: 'operations of an edit that the store already has are not applied again',
      where: 'src/client/offline/offline-key.ts',
      find: 'filter((operation) => firstDateOf(operation) > known)',
      put: 'filter((operation) => firstDateOf(operation) > known - known)',
      caughtBy: { tests: [OFFLINE] },
    },
    {
      name: 'first-date-forgotten',
      rule: 'a redone edit is also identified by its original date, because an earlier commit may still deliver it',
      where: 'src/client/offline/offline-key.ts',
      find: 'return firstDate ?? date',
      put: 'return firstDate === undefined ? date : date',
      caughtBy: { tests: [OFFLINE] },
    },
    {
      name: 'follower-skips-reads',
      rule: 'a read of a locked key also stops its transaction on replicas that produce no reply',
      where: 'src/shard/evaluation/transaction-work.ts',
      find: "if (operation.op === 'get') {",
      put: "if (operation.op === 'get') { if (!this.context.answers) continue",
      caughtBy: { tests: ['test/shard/machine.test.ts'] },
    },
  ],
}
