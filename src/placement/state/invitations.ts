/**
 * Invitations and revoked certificates. An invitation delivers a certificate to one new machine
 * without putting the CA key on any node: kvctl issues the certificate and encrypts it with the
 * secret of a single-use join token. The new machine fetches the encrypted packet (the field
 * `sealed`) by the hash of that secret. Only the placement group stores the packet; all nodes know
 * the invitation.
 */
import { isRecord } from '../../base/is-record.ts'
import type { Timestamp } from '../../base/ids.ts'
import { describeValue } from '../../base/describe-value.ts'

export interface Invitation {
  /** SHA-256 of the join token's secret, hexadecimal. It does not reveal the secret. */
  readonly secretHash: string
  /** Host names and addresses that the certificate is valid for. */
  readonly hosts: readonly string[]
  readonly until: Timestamp
  /** Random id of the data directory that redeemed the invitation; undefined = unused. */
  readonly takenBy: string | undefined
}

/** A certificate that is rejected although a trusted CA signed it. */
export interface RevokedCertificate {
  /** Hexadecimal, in upper case. A stored one may have leading zeros. */
  readonly serial: string
  /** See src/security/certificate-id.ts. Missing = this serial number of every CA. */
  readonly fingerprint?: string | undefined
  /** The certificate's subject, for display only; may be empty. */
  readonly name: string
  /** The certificate's expiry, after which this record can be dropped. */
  readonly until: Timestamp
}

/** Changes to invitations and revocations. All of them are idempotent. */
export type AdmissionChange =
  /** Creates an invitation, unless one with the same hash exists. */
  | {
      readonly kind: 'invite'
      readonly at: Timestamp
      readonly invitation: Omit<Invitation, 'takenBy'>
      /** The encrypted packet, in base64. */
      readonly sealed: string
    }
  /**
   * Redeems an invitation. The reply has the encrypted packet, and the same directory may ask
   * repeatedly.
   */
  | {
      readonly kind: 'take-invitation'
      readonly at: Timestamp
      readonly secretHash: string
      readonly directory: string
    }
  /** No-op if the invitation no longer exists. */
  | { readonly kind: 'withdraw-invitation'; readonly secretHash: string }
  /** Certificates that are already revoked are skipped. */
  | {
      readonly kind: 'revoke'
      readonly certificates: readonly RevokedCertificate[]
      /**
       * Whether to invalidate all login tokens, because the holder of a node certificate could read
       * the token keys. A new key is created only after connections that use the revoked
       * certificate have been closed.
       */
      readonly voidsTokens: boolean
    }
  /** Drops expired invitations and revocations. */
  | { readonly kind: 'forget-expired'; readonly at: Timestamp }

/** Every node stores these lists, so their size is bounded. */
export const INVITATIONS_MAX = 100
export const REVOKED_MAX = 2000
/**
 * Maximum length of a packet in base64. A certificate with its key and CAs takes about 4,000
 * characters.
 */
export const ENCRYPTED_CHARS_MAX = 32_768
export const INVITATION_MS_MAX = 24 * 3_600_000
const HOSTS_MAX = 100
const TEXT_MAX = 256

const HASH = /^[0-9a-f]{64}$/
const DIRECTORY = /^[0-9a-f]{8,64}$/
const SERIAL = /^([0-9A-F]{2}){1,32}$/
const BASE64 = /^[A-Za-z0-9+/]+={0,2}$/

/** Why this data directory cannot redeem the invitation; undefined if it can. */
export function redemptionProblem(
  invitation: Invitation | undefined,
  directory: string,
  now: Timestamp,
): { readonly error: 'NOT_FOUND' | 'CONFLICT'; readonly message: string } | undefined {
  if (invitation === undefined) {
    return {
      error: 'NOT_FOUND',
      message:
        'this cluster does not know the join token: it has expired, was withdrawn, or belongs to another cluster',
    }
  }
  if (invitation.until <= now) {
    return { error: 'CONFLICT', message: 'the join token has expired' }
  }
  const { takenBy } = invitation
  return takenBy === undefined || takenBy === directory
    ? undefined
    : { error: 'CONFLICT', message: 'the join token has been used by another data directory' }
}

export function isAdmissionChange(change: { readonly kind: unknown }): change is AdmissionChange {
  return ADMISSION_KINDS.includes(change.kind)
}

const ADMISSION_KINDS: readonly unknown[] = [
  'invite',
  'take-invitation',
  'withdraw-invitation',
  'revoke',
  'forget-expired',
] satisfies readonly AdmissionChange['kind'][]

/** Validates the shape of a change. Returns the error message, or undefined if it is valid. */
export function admissionProblem(change: Readonly<Record<string, unknown>>): string | undefined {
  const { kind, at, secretHash, directory, invitation, sealed, certificates, voidsTokens } = change
  switch (kind) {
    case 'invite':
      return timeProblem(at) ?? invitationProblem(invitation) ?? encryptedPacketProblem(sealed)
    case 'take-invitation':
      return (
        timeProblem(at) ??
        hashProblem(secretHash) ??
        (isText(directory, DIRECTORY) ? undefined : 'the data directory id is missing or invalid')
      )
    case 'withdraw-invitation':
      return hashProblem(secretHash)
    case 'revoke':
      return (
        revokedProblem(certificates) ??
        (typeof voidsTokens === 'boolean' ? undefined : 'the field "voidsTokens" must be a boolean')
      )
    default:
      return timeProblem(at)
  }
}

function invitationProblem(invitation: unknown): string | undefined {
  if (!isRecord(invitation)) return 'the invitation is not an object'
  const { secretHash, hosts, until } = invitation
  if (!isTexts(hosts) || hosts.length === 0 || hosts.length > HOSTS_MAX) {
    return `an invitation must list 1 to ${HOSTS_MAX} host names or addresses`
  }
  return hashProblem(secretHash) ?? timeProblem(until)
}

function revokedProblem(certificates: unknown): string | undefined {
  if (!Array.isArray(certificates) || certificates.length === 0)
    return 'at least one certificate is required'
  for (const each of certificates as readonly unknown[]) {
    if (!isRecord(each)) return 'a certificate is not an object'
    const { serial, fingerprint, name, until } = each
    if (!isText(serial, SERIAL)) return `invalid certificate serial number ${describeValue(serial)}`
    if (fingerprint !== undefined && !isText(fingerprint, HASH)) {
      return 'the fingerprint of a certificate must have 64 lower-case hexadecimal digits'
    }
    if (!isTexts([name]))
      return `a certificate name must be a string of at most ${TEXT_MAX} characters`
    const problem = timeProblem(until)
    if (problem !== undefined) return problem
  }
  return undefined
}

function encryptedPacketProblem(sealed: unknown): string | undefined {
  const isValid = isText(sealed, BASE64) && (sealed as string).length <= ENCRYPTED_CHARS_MAX
  return isValid
    ? undefined
    : `an encrypted packet must be base64 of at most ${ENCRYPTED_CHARS_MAX} characters`
}

function hashProblem(hash: unknown): string | undefined {
  return isText(hash, HASH) ? undefined : 'invalid join token hash'
}

export function timeProblem(at: unknown): string | undefined {
  return Number.isSafeInteger(at) && Number(at) >= 0 ? undefined : 'the time is not a timestamp'
}

function isText(value: unknown, form: RegExp): boolean {
  return typeof value === 'string' && form.test(value)
}

function isTexts(values: unknown): values is readonly string[] {
  return (
    Array.isArray(values) &&
    values.every((value) => typeof value === 'string' && value.length <= TEXT_MAX)
  )
}
