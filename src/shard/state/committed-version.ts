/** Moves a write intent from its prepare timestamp to the commit timestamp. */
import type { Timestamp } from '../../base/ids.ts'
import type { Intent } from '../../txn/types.ts'
import { redateVersion } from '../../versions/evaluate.ts'
import { endOfTtl } from '../../versions/expiry.ts'
import type { Version } from '../../versions/version.ts'

export function committedVersion(intent: Intent, at: Timestamp, incarnation: string): Version {
  const { version } = intent
  const redated = redateVersion(version, at, intent.storeDot, incarnation)
  if (intent.relativeExpiry !== true) return redated
  return { ...redated, expiry: endOfTtl(at, version.expiry - version.timestamp) }
}
