/**
 * How revocations identify certificates. A serial number is an integer that is unique only within
 * one CA, so a revocation also has a fingerprint if the certificate itself was available.
 */
import { createHash } from 'node:crypto'
import { signedPartOf } from './der.ts'

export interface CertificateId {
  /** Hexadecimal. */
  readonly serial: string
  /** See `certificateIdOf`. Missing in a revocation = this serial number of every CA. */
  readonly fingerprint?: string | undefined
}

/** Digits, or groups, as tools print them: `0x8f11`, `00:8F:11`, `8f 11`, `serial=8F11`. */
const SERIAL_SPELLING = /^(?:serial=)?-?(?:0x)?([0-9a-f]+(?:[:\s-]+[0-9a-f]+)*):?$/i
const SPELLING_CHARS_MAX = 256
/** RFC 5280 allows 20 bytes; some CAs use more. */
const SERIAL_DIGITS_MAX = 64

/**
 * The spelling of `X509Certificate.serialNumber`: upper case, whole bytes, no leading zero byte.
 * The sign of a (nonconforming) negative number is dropped. Undefined if the text is no
 * hexadecimal integer of at most 32 bytes.
 */
export function parseSerial(text: string): string | undefined {
  if (text.length > SPELLING_CHARS_MAX) return undefined
  const groups = SERIAL_SPELLING.exec(text.trim())?.[1]?.split(/[:\s-]+/)
  if (groups === undefined) return undefined
  // After a separator a single digit stands for a byte; any other odd group would be ambiguous.
  if (groups.slice(1).some(({ length }) => length > 1 && length % 2 === 1)) return undefined
  const digits = groups.map(wholeBytes).join('').replace(/^0+/, '')
  return digits.length > SERIAL_DIGITS_MAX ? undefined : wholeBytes(digits.toUpperCase() || '0')
}

function wholeBytes(digits: string): string {
  return digits.length % 2 === 0 ? digits : `0${digits}`
}

/**
 * The fingerprint is the SHA-256 of the signed part (TBSCertificate), in hexadecimal. A hash of the
 * whole certificate would not do: its holder can rewrite an ECDSA signature into another valid one.
 * @param certificate a certificate that OpenSSL has parsed
 */
export function certificateIdOf(certificate: {
  readonly serialNumber: string
  readonly raw: Buffer
}): CertificateId & { readonly fingerprint: string } {
  const { serialNumber, raw } = certificate
  const signed = signedPartOf(raw).whole
  return {
    serial: parseSerial(serialNumber) ?? serialNumber,
    fingerprint: createHash('sha256').update(signed).digest('hex'),
  }
}

/** In place of a fingerprint: the serial number is revoked for every CA. */
const EVERY_CA = ''

/** A set of revocations, indexed for the check on every request. */
export class RevokedSet<Revocation extends CertificateId> {
  /** By normalized serial number, then by fingerprint. */
  private readonly bySerial = new Map<string, Map<string, Revocation>>()

  constructor(revocations: readonly Revocation[] = []) {
    this.add(revocations)
  }

  get all(): readonly Revocation[] {
    return [...this.bySerial.values()].flatMap((entries) => [...entries.values()])
  }

  /** Returns whether any of them is new. A stored serial number may be as it was typed. */
  add(revocations: readonly Revocation[]): boolean {
    let isNew = false
    for (const revocation of revocations) {
      const serial = parseSerial(revocation.serial) ?? revocation.serial
      const fingerprint = revocation.fingerprint ?? EVERY_CA
      const entries = this.bySerial.get(serial) ?? new Map<string, Revocation>()
      isNew ||= !entries.has(fingerprint)
      this.bySerial.set(serial, entries.set(fingerprint, revocation))
    }
    return isNew
  }

  /** @param certificate as `certificateIdOf` returns it; undefined = none was presented */
  covers(certificate: CertificateId | undefined): boolean {
    if (certificate === undefined) return false
    const entries = this.bySerial.get(certificate.serial)
    if (entries === undefined) return false
    return entries.has(EVERY_CA) || entries.has(certificate.fingerprint ?? EVERY_CA)
  }
}
