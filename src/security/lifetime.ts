/** Decides when a certificate is due for renewal. */
import type { X509Certificate } from 'node:crypto'

/** A validity period, in milliseconds since 1970. */
export interface Lifetime {
  readonly validFromMs: number
  readonly expiresMs: number
}

/**
 * The final share of its lifetime in which a certificate expires soon. Automatic issuers renew
 * earlier, commonly with a third left, so a working one causes no warning.
 */
const FINAL_SHARE = 0.1

export function lifetimeOf({ validFrom, validTo }: X509Certificate): Lifetime {
  return { validFromMs: Date.parse(validFrom), expiresMs: Date.parse(validTo) }
}

/** The length of the period before the expiry in which warnings are given. */
export function warningPeriodMs({ validFromMs, expiresMs }: Lifetime): number {
  return (expiresMs - validFromMs) * FINAL_SHARE
}

/** Also true once it has expired. */
export function expiresSoon(lifetime: Lifetime, nowMs: number): boolean {
  return lifetime.expiresMs - nowMs < warningPeriodMs(lifetime)
}
