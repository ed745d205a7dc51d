/**
 * What only older log entries need in the evaluation of a put or delete. Each row names a rule of
 * versions/evaluation-rules.ts, and replaces the functions of write-rules.ts for entries from
 * before that rule. The rows are in the order of their releases, and their results must never
 * change.
 */
import { maxSkewMicros } from '../base/clock-skew.ts'
import type { OlderWriteEvaluator } from '../shard/evaluation/entry-context.ts'
import { mayHaveExpired } from '../versions/deletions.ts'
import { evaluateWrite } from '../versions/evaluate.ts'
import { WRITE_RULES } from '../versions/write-rules.ts'
import { evaluateOwnDots } from './own-dots.ts'
import { byEvaluation } from '../versions/evaluation-rules.ts'

const never = (): boolean => false
const none = (): undefined => undefined

export const writeRulesOf = byEvaluation(WRITE_RULES, {
  respectsDeletions: { missesExpiry: never, recreationMissed: none, undoesDeletion: never },
  deletesExpiredPuts: { withExpiredPutAsDelete: (input) => input },
  keepsRenewedBases: {
    mayHaveExpired: (input, base) =>
      mayHaveExpired({ ...input, baseSupersededAt: undefined }, base),
  },
  ignoresEmptyDeletes: { hasStayedEmpty: never },
  sparesUnseenWrites: { expiresUnseenWrite: never },
  keepsUnseenExpiry: { missesNewExpiry: never },
  keepsHiddenExpiry: { missesHiddenExpiry: never, mayWinOverExpiry: never },
  ignoresRepeatedExpiry: { mayRepeatExpiry: never },
})

export const evaluateOlderWrite: OlderWriteEvaluator = (input, write, limits) => {
  const { evaluation } = input
  const rules = writeRulesOf(evaluation)
  if (write.ownDots.length === 0) return evaluateWrite(input, rules)
  const aheadMicrosMax = evaluation.allowsSkewedDots
    ? maxSkewMicros(limits)
    : limits.clockMaxAheadMicros
  return evaluateOwnDots(input, { ...write, aheadMicrosMax }, rules)
}
