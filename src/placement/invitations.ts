/**
 * Invitations and revoked certificates (docs/decisions/0037-invitations-carry-sealed-keys.md). An
 * invitation gives a certificate to one new machine: whoever knows its token takes a sealed packet
 * that only the token opens. Placement keeps the packet, and all nodes hear of the invitation.
 */
import { isRecord } from '../base/is-record.ts'
import type { Timestamp } from '../base/ids.ts'
import { shown } from '../base/shown.ts'

export interface Invitation {
  /** SHA-256 of the token's secret, hexadecimal. It says nothing about the secret. */
  readonly secretHash: string
  /** Names and addresses that the certificate is for. */
  readonly hosts: readonly string[]
  readonly until: Timestamp
  /** Random id of the data directory that has taken it; undefined = it is open. */
  readonly takenBy: string | undefined
}

/** A certificate that is refused, though a trusted CA has signed it. */
export interface RevokedCertificate {
  /** Hexadecimal, in upper case. Those stored by earlier releases may have leading zeros. */
  readonly serial: string
  /** See src/security/certificate-id.ts. Missing = this serial number of every CA. */
  readonly fingerprint?: string | undefined
  /** Whom it was for, for people; may be empty. */
  readonly name: string
  /** When it ends by itself: from then on nobody needs to know it. */
  readonly until: Timestamp
}

/** Each may come again, and changes nothing then. */
export type AdmissionChange =
  /** The same one again changes nothing. */
  | {
      readonly kind: 'invite'
      readonly at: Timestamp
      readonly invitation: Omit<Invitation, 'takenBy'>
      /** The sealed packet, base64. */
      readonly sealed: string
    }
  /** Answered with the sealed packet, however often the same directory asks. */
  | {
      readonly kind: 'take-invitation'
      readonly at: Timestamp
      readonly secretHash: string
      readonly directory: string
    }
  /** Nothing changes if it is gone. */
  | { readonly kind: 'withdraw-invitation'; readonly secretHash: string }
  /** Those that are revoked already stay as they are. */
  | {
      readonly kind: 'revoke'
      readonly certificates: readonly RevokedCertificate[]
      /**
       * Whether all tokens are void from now on: who had the certificate of a node could read their
       * keys. The next key comes when nobody who shows it hears anything any more.
       */
      readonly voidsTokens: boolean
    }
  /** Drops what has expired. */
  | { readonly kind: 'forget-expired'; readonly at: Timestamp }

/** Every node keeps these lists, so they must stay small. */
export const INVITATIONS_MAX = 100
export const REVOKED_MAX = 2000
/** Base64: a certificate with its key and the CAs has some 4,000 characters. */
export const SEALED_CHARS_MAX = 32_768
export const INVITATION_MS_MAX = 24 * 3_600_000
const HOSTS_MAX = 100
const TEXT_MAX = 256

const HASH = /^[0-9a-f]{64}$/
const DIRECTORY = /^[0-9a-f]{8,64}$/
const SERIAL = /^([0-9A-F]{2}){1,32}$/
const BASE64 = /^[A-Za-z0-9+/]+={0,2}$/

/** Why this directory does not get the invitation; undefined = it does. */
export function takingProblem(
  invitation: Invitation | undefined,
  directory: string,
  now: Timestamp,
): { readonly error: 'NOT_FOUND' | 'CONFLICT'; readonly message: string } | undefined {
  if (invitation === undefined) {
    return {
      error: 'NOT_FOUND',
      message:
        'this cluster does not know the join token: it has expired or was withdrawn, or is of another cluster',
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

/** What is wrong with the shape of a change, as a phrase; undefined when nothing is. */
export function admissionProblem(change: Readonly<Record<string, unknown>>): string | undefined {
  const { kind, at, secretHash, directory, invitation, sealed, certificates, voidsTokens } = change
  switch (kind) {
    case 'invite':
      return timeProblem(at) ?? invitationProblem(invitation) ?? sealedProblem(sealed)
    case 'take-invitation':
      return (
        timeProblem(at) ??
        hashProblem(secretHash) ??
        (isText(directory, DIRECTORY) ? undefined : 'the data directory has no id')
      )
    case 'withdraw-invitation':
      return hashProblem(secretHash)
    case 'revoke':
      return (
        revokedProblem(certificates) ??
        (typeof voidsTokens === 'boolean' ? undefined : 'it is not said whether tokens are void')
      )
    default:
      return timeProblem(at)
  }
}

function invitationProblem(invitation: unknown): string | undefined {
  if (!isRecord(invitation)) return 'the invitation is not an object'
  const { secretHash, hosts, until } = invitation
  if (!isTexts(hosts) || hosts.length === 0 || hosts.length > HOSTS_MAX) {
    return `an invitation is for 1 to ${HOSTS_MAX} names and addresses of a host`
  }
  return hashProblem(secretHash) ?? timeProblem(until)
}

function revokedProblem(certificates: unknown): string | undefined {
  if (!Array.isArray(certificates) || certificates.length === 0) return 'no certificate is named'
  for (const each of certificates as readonly unknown[]) {
    if (!isRecord(each)) return 'a certificate is not an object'
    const { serial, fingerprint, name, until } = each
    if (!isText(serial, SERIAL)) return `${shown(serial)} is no serial number of a certificate`
    if (fingerprint !== undefined && !isText(fingerprint, HASH)) {
      return 'the fingerprint of a certificate must have 64 lower-case hexadecimal digits'
    }
    if (!isTexts([name])) return 'the name of a certificate is no text'
    const problem = timeProblem(until)
    if (problem !== undefined) return problem
  }
  return undefined
}

function sealedProblem(sealed: unknown): string | undefined {
  const isSealed = isText(sealed, BASE64) && (sealed as string).length <= SEALED_CHARS_MAX
  return isSealed ? undefined : `a sealed packet has at most ${SEALED_CHARS_MAX} characters`
}

function hashProblem(hash: unknown): string | undefined {
  return isText(hash, HASH) ? undefined : 'that is no hash of a join token'
}

function timeProblem(at: unknown): string | undefined {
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
