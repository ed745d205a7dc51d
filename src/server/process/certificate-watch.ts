/** The remaining validity of the certificates in use, for metrics, alarms and the log. */
import type { Credentials } from '../../security/credentials.ts'
import type { ProcessAlarm } from '../context/environment.ts'

const DAY_MS = 24 * 3600 * 1000
/** How long before a certificate expires the warnings start. */
export const WARNED_BEFORE_MS = 30 * DAY_MS

export interface CertificateLife {
  /** `certificate`, or `ca: NAME`. */
  readonly of: string
  /** Negative when it has expired. */
  readonly secondsLeft: number
}

export function livesOf({ expiries }: Credentials, nowMs: number): readonly CertificateLife[] {
  return expiries.map(({ of, expiresMs }) => ({ of, secondsLeft: (expiresMs - nowMs) / 1000 }))
}

/**
 * Alarms for certificates that expire soon or have expired, and for a failed reload.
 * @param reloadError why the changed files were rejected; empty if they were not
 */
export function certificateAlarms(
  credentials: Credentials,
  refused: string,
  nowMs: number,
): readonly ProcessAlarm[] {
  const ending = livesOf(credentials, nowMs).filter((life) => {
    return life.secondsLeft * 1000 < WARNED_BEFORE_MS
  })
  const texts = ending.map(({ of, secondsLeft }) => {
    const days = Math.floor((secondsLeft * 1000) / DAY_MS)
    const name = of === 'certificate' ? 'its certificate' : `the trusted ${of}`
    if (secondsLeft <= 0) return `${name} has expired`
    return `${name} expires in ${days === 1 ? '1 day' : `${days} days`}`
  })
  if (refused !== '') texts.push(`its changed certificate files are not used: ${refused}`)
  return texts.map((text) => ({ kind: 'certificate', text }))
}
