/** The remaining validity of the certificates in use, for metrics, alarms and the log. */
import { type CertificateValidity } from '../../metrics/measures.ts'
import type { Credentials } from '../../security/credentials.ts'
import { expiresSoon, warningPeriodMs } from '../../security/lifetime.ts'
import type { ProcessAlarm } from '../common/context/environment.ts'

const MINUTE_MS = 60_000
const HOUR_MS = 60 * MINUTE_MS
const DAY_MS = 24 * HOUR_MS
/** The minimum number of log lines about a certificate before it expires. */
const WARNINGS_MIN = 4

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
  const expiring = credentials.expiries.filter((expiry) => expiresSoon(expiry, nowMs))
  const texts = expiring.map(({ of, expiresMs }) => {
    const name =
      of === 'certificate' ? 'its certificate' : `the trusted CA "${of.replace(/^ca: /, '')}"`
    if (expiresMs <= nowMs) return `${name} has expired`
    return `${name} expires in ${durationText(expiresMs - nowMs)}`
  })
  if (reloadError !== '') texts.push(`its changed certificate files are not used: ${reloadError}`)
  return texts.map((text) => ({ kind: 'certificate', text }))
}

/**
 * The interval between expiry warnings in the log: a day, or less for a short-lived certificate.
 */
export function warningIntervalMs({ expiries }: Credentials): number {
  const shortestMs = Math.min(...expiries.map(warningPeriodMs))
  return Math.max(MINUTE_MS, Math.min(DAY_MS, shortestMs / WARNINGS_MIN))
}

function durationText(ms: number): string {
  const [unit, unitMs] =
    ms >= DAY_MS ? ['day', DAY_MS] : ms >= HOUR_MS ? ['hour', HOUR_MS] : ['minute', MINUTE_MS]
  const count = Math.max(1, Math.floor(ms / unitMs))
  return `${count} ${unit}${count === 1 ? '' : 's'}`
}
