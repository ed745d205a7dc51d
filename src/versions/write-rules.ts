/**
 * The rules of a put or delete that some evaluation version has added. Each function states its
 * rule as it holds today, and does not look at the version. migrations/older-writes.ts replaces
 * them for older log entries.
 */
import {
  expiresUnseenWrite,
  hasStayedEmpty,
  mayHaveExpired,
  mayRepeatExpiry,
  mayWinOverExpiry,
  missesExpiry,
  missesHiddenExpiry,
  missesNewExpiry,
  recreationMissed,
  undoesDeletion,
  withExpiredPutAsDelete,
} from './deletions.ts'

export const WRITE_RULES = {
  withExpiredPutAsDelete,
  hasStayedEmpty,
  missesExpiry,
  missesHiddenExpiry,
  missesNewExpiry,
  mayWinOverExpiry,
  mayRepeatExpiry,
  recreationMissed,
  mayHaveExpired,
  undoesDeletion,
  expiresUnseenWrite,
}

export type WriteRules = typeof WRITE_RULES
