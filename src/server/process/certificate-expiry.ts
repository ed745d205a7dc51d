/** The remaining validity of the certificates in use, for metrics, alarms and the log. */
import type { Credentials } from '../../security/credentials.ts'
import type { ProcessAlarm } from '../context/environment.ts'

const DAY_MS = 24 * 3600 * 1000
/** How long before a certificate expires the warnings start. */
export const EXPIRY_WARNING_MS = 30 * DAY_MS

export interface CertificateValidity {
  /** `certificate`, or `ca: NAME`. */
  readonly of: string
  /** Negative when it has expired. */
  readonly secondsLeft: number
}

export function validitiesOf(
  { expiries }: Credentials,
  nowMs: number,
): readonly CertificateValidity[] {
  return expiries.map(({ of, expiresMs }) => ({ of, secondsLeft: (expiresMs - nowMs) / 1000 }))
}

/**
 * Alarms for certificates that expire soon or have expired, and for a failed reload.
 * @param reloadError why the changed files were rejected; empty if they were not
 */
export function certificateAlarms(
  credentials: Credentials,
  reloadError: string,
  nowMs: number,
): readonly ProcessAlarm[] {
  const expiring = validitiesOf(credentials, nowMs).filter((validity) => {
    return validity.secondsLeft * 1000 < EXPIRY_WARNING_MS
  })
  const texts = expiring.map(({ of, secondsLeft }) => {
    const days = Math.floor((secondsLeft * 1000) / DAY_MS)
    const name =
      of === 'certificate' ? 'its certificate' : `the trusted CA "${of.replace(/^ca: /, '')}"`
    if (secondsLeft <= 0) return `${name} has expired`
    return `${name} expires in ${days === 1 ? '1 day' : `${days} days`}`
  })
  if (reloadError !== '') texts.push(`its changed certificate files are not used: ${reloadError}`)
  return texts.map((text) => ({ kind: 'certificate', text }))
}
