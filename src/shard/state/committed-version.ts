/** Moves a write intent from its prepare timestamp to the commit timestamp. */
import type { Timestamp } from '../../base/ids.ts'
import type { Intent } from '../../txn/types.ts'
import { endOfTtl } from '../../versions/expiry.ts'
import { redateVersion } from '../../versions/store-version.ts'
import { withOptionalFields } from '../../versions/version-codec.ts'
import type { Version } from '../../versions/version.ts'

export function committedVersion(intent: Intent, at: Timestamp, incarnation: string): Version {
  const { version } = intent
  const redated = withOptionalFields(
    redateVersion(version, at, intent.storeDot, incarnation),
    version,
  )
  if (intent.relativeExpiry !== true) return redated
  return { ...redated, expiry: endOfTtl(at, version.expiry - version.timestamp) }
}
