/**
 * The rules of a put or delete that some evaluation version has added. Each function states its
 * rule as it holds today, and does not look at the version. migrations/older-writes.ts replaces
 * them for older log entries, so callers get them from `writeRulesOf` there.
 */
import {
  assumesExpiry,
  expiresUnseenWrite,
  hasStayedEmpty,
  mayHaveExpired,
  mayWinOverExpiry,
  missesExpiry,
  missesHiddenExpiry,
  missesNewExpiry,
  recreationMissed,
  repeatsExpiry,
  undoesDeletion,
  withExpiredPutAsDelete,
} from './deletions.ts'
import { prunedDotOf } from './pruned-dots.ts'
import { fieldOrderOf } from './write-order.ts'

export const WRITE_RULES = {
  withExpiredPutAsDelete,
  hasStayedEmpty,
  missesExpiry,
  missesHiddenExpiry,
  missesNewExpiry,
  mayWinOverExpiry,
  assumesExpiry,
  recreationMissed,
  mayHaveExpired,
  undoesDeletion,
  fieldOrderOf,
  expiresUnseenWrite,
  repeatsExpiry,
  prunedDotOf,
}
