/**
 * What only older log entries need in the evaluation of a put or delete. Each row names a rule of
 * migrations/shard-entries.ts, and replaces the functions of write-rules.ts for entries from
 * before that rule. The rows are in the order of their releases, and their results must never
 * change.
 */
import { mayHaveExpired } from '../versions/deletions.ts'
import { byEvaluation } from './shard-entries.ts'
import { WRITE_RULES } from '../versions/write-rules.ts'

const never = (): boolean => false
const none = (): undefined => undefined

/** For an entry of the newest evaluation version, these are `WRITE_RULES` unchanged. */
export const writeRulesOf = byEvaluation(WRITE_RULES, {
  keepsUnchangedExpiry: { repeatsExpiry: never },
  datesFields: { fieldOrderOf: none },
  respectsDeletions: { missesExpiry: never, recreationMissed: none, undoesDeletion: never },
  keepsPrunedDots: { prunedDotOf: none },
  deletesExpiredPuts: { withExpiredPutAsDelete: (input) => input },
  keepsRenewedBases: {
    mayHaveExpired: (input, base) =>
      mayHaveExpired({ ...input, baseSupersededAt: undefined }, base),
  },
  ignoresEmptyDeletes: { hasStayedEmpty: never },
  sparesUnseenWrites: { expiresUnseenWrite: never },
  checksAssumedExpiries: { assumesExpiry: never },
  keepsUnseenExpiry: { missesNewExpiry: never },
  keepsHiddenExpiry: { missesHiddenExpiry: never, mayWinOverExpiry: never },
})
