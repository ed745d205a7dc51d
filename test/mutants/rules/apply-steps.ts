/** Rules for entries that pause, omit values, or rewrite many stored bytes. */
import type { Mutant, MutantGroup } from '../mutant.ts'

const STEPS = 'test/shard/apply-steps.test.ts'
const LIMITS = 'test/shard/rewrite-limit.test.ts'
const PUMP = 'test/server/store/multiraft/apply-pauses.test.ts'
const CLUSTER = 'test/cluster/requests/paused-entries.test.ts'

function mutant(name: string, rule: string, test: string, patch: [string, string, string]): Mutant {
  const [where, find, put] = patch
  return { name, rule, where: `src/${where}`, find, put, caughtBy: { tests: [test] } }
}

export const APPLY_STEPS: MutantGroup = {
  title: 'Apply in steps',
  mutants: [
    mutant(
      'early-value-outlives-a-crash',
      'a value that was written ahead of a lost batch is deleted',
      LIMITS,
      [
        'shard/state/stage-rows.ts',
        "typeof packed !== 'string' && isWrittenAhead(packed)",
        'false',
      ],
    ),
    mutant('part-of-an-entry-staged', 'a shard is not staged while its entry has paused', PUMP, [
      'server/store/multiraft/engine-batches.ts',
      'lane.target.state.isMidEntry === true && ',
      'false && ',
    ]),
    mutant(
      'paused-shard-never-written',
      'a shard that missed its batch is written before its next entry',
      PUMP,
      [
        'server/store/multiraft/engine-batches.ts',
        "        if (isDue) lane.effects = 'overdue'\n",
        '',
      ],
    ),
    mutant(
      'apply-waits-for-its-own-memory',
      'the oldest paused entry never waits for memory',
      PUMP,
      [
        'server/store/multiraft/apply-memory.ts',
        ' || this.paused.values().next().value === holder',
        '',
      ],
    ),
    mutant(
      'part-of-an-entry-read',
      'a read waits for the end of an entry that has paused',
      CLUSTER,
      [
        'server/store/replica/read/shard-read.ts',
        '    else if (!this.canRead) this.awaitApply()\n',
        '',
      ],
    ),
    mutant(
      'paused-entry-loses-heads',
      'the heads of an entry stay cached while it has paused',
      STEPS,
      ['shard/entries/entry-run.ts', '      pinHeads(context.state, context.batch)\n', ''],
    ),
    mutant(
      'outline-stays-cached',
      'the outlines of unchanged heads leave the cache with their entry',
      STEPS,
      [
        'shard/state/head-cache.ts',
        'if (!entry.dirty) this.remove(entry)',
        'if (!entry.dirty) continue',
      ],
    ),
    mutant(
      'outline-is-a-merge-base',
      'an entry waits for the batch with a value that it may need',
      STEPS,
      ['shard/machine.ts', ' || needsOmittedValue(state, batch)', ''],
    ),
    mutant('outline-is-read', 'a read of a stranded outline waits for its batch', LIMITS, [
      'shard/reads/reads.ts',
      "        if (state.heads.hasStranded) return { kind: 'unwritten' }\n",
      '',
    ]),
    mutant(
      'omitted-value-not-copied',
      'a head that is superseded without its value is copied first',
      LIMITS,
      ['shard/state/stage-rows.ts', '    copyAhead(batch, { key: rowKey, at, bytes })\n', ''],
    ),
    mutant('copy-outlives-a-crash', 'a copy whose batch was never written is deleted', LIMITS, [
      'shard/state/stage-rows.ts',
      '  batch.delete(largeKeyFor(rowKey, at))\n',
      '',
    ]),
    mutant(
      'omitted-document-stays-indexed',
      'the index rows of a document are deleted without its value',
      STEPS,
      [
        'shard/state/field-rows.ts',
        'if (isOutline(stored)) this.unindexLater',
        'if (false) this.unindexLater',
      ],
    ),
    mutant(
      'rewrite-limit-before-its-version',
      'an older entry is not subject to the limit on rewrites',
      LIMITS,
      [
        'shard/evaluation/transaction-work.ts',
        'evaluation.limitsRewrites && this.editedBytes',
        'this.editedBytes',
      ],
    ),
    mutant(
      'merge-bases-cut-a-transaction',
      'only a transaction that is rejected anyway ends before its last write',
      LIMITS,
      ['shard/evaluation/transaction-work.ts', 'conflicts.length > 0 && context', 'context'],
    ),
    mutant(
      'small-commands-pass-before-their-version',
      'an older entry defers commands whatever their size',
      LIMITS,
      ['shard/evaluation/rewrites.ts', '!context.evaluation.admitsSmallCommands || ', ''],
    ),
    mutant(
      'documents-count-once-before-their-version',
      'an older entry counts a document for each patch',
      LIMITS,
      ['shard/evaluation/transaction-work.ts', '!context.evaluation.countsDocumentsOnce', 'false'],
    ),
    mutant(
      'rewrites-deferred-before-their-version',
      'an older entry defers only documents',
      LIMITS,
      ['shard/evaluation/rewrites.ts', ' || !evaluation.limitsRewrites', ''],
    ),
  ],
}
