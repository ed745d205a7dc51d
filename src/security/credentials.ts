/**
 * Loads mTLS credentials: a certificate, its key and the trusted CAs. They are validated together
 * before use, because a failed handshake says little about its cause.
 */
import { createPrivateKey, X509Certificate, type KeyObject } from 'node:crypto'
import { RingKvError } from '../base/errors.ts'
import { certificateIdOf } from './certificate-id.ts'
import { readPrivate, readPublic } from './private-file.ts'
import { NODE_NAME } from '../base/user-name.ts'

/** The paths of the three files. */
export interface CredentialFiles {
  /** The trusted CAs, one or more certificates. */
  readonly ca: string
  readonly certificate: string
  readonly key: string
}

/** A validated set of credentials, as PEM. */
export interface Credentials {
  readonly ca: string
  readonly certificate: string
  readonly key: string
  /** `node`, or the user name. */
  readonly name: string
  /** The certificate's serial number, in uppercase hexadecimal. */
  readonly serial: string
  /** See `certificateIdOf`. */
  readonly fingerprint: string
  readonly expiresMs: number
  /** `expiresMs` as an ISO 8601 date. */
  readonly expires: string
  /** The expiry of this certificate and of each trusted CA. */
  readonly expiries: readonly Expiry[]
}

export interface Expiry {
  /** `certificate`, or `ca` with its name: `ca: RingKV CA`. */
  readonly of: string
  readonly expiresMs: number
}

const BLOCK = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g

/**
 * Reads and validates the files. Throws `NOT_FOUND`, `PERMISSION_DENIED` or `INVALID_ARGUMENT`,
 * naming the missing or invalid file.
 */
export function readCredentials(files: CredentialFiles, nowMs: number): Credentials {
  const ca = readPublic(files.ca, 'the CA certificate')
  const certificate = readPublic(files.certificate, 'the certificate')
  const key = readPrivate(files.key, 'the private key')
  const trusted = certificatesIn(ca, files.ca)
  const [own] = certificatesIn(certificate, files.certificate)
  if (!own!.checkPrivateKey(parseKey(key, files.key))) {
    throw invalid(`${files.key} is not the key of the certificate ${files.certificate}`)
  }
  checkTime(own!, files.certificate, nowMs)
  const issuer = trusted.find((each) => isIssuedBy(own!, each))
  if (issuer === undefined) {
    throw invalid(`the certificate ${files.certificate} is not signed by a CA in ${files.ca}`)
  }
  checkTime(issuer, files.ca, nowMs)
  const expiry = new Date(own!.validTo)
  return {
    ...{ ca, certificate, key, name: commonNameOf(own!), ...certificateIdOf(own!) },
    ...{ expiresMs: expiry.getTime(), expires: expiry.toISOString() },
    expiries: [
      { of: 'certificate', expiresMs: expiry.getTime() },
      ...trusted.map((each) => ({
        of: `ca: ${commonNameOf(each)}`,
        expiresMs: Date.parse(each.validTo),
      })),
    ],
  }
}

/** Like `readCredentials`, but also throws `INVALID_ARGUMENT` if it is not a node certificate. */
export function readNodeCredentials(files: CredentialFiles, nowMs: number): Credentials {
  const credentials = readCredentials(files, nowMs)
  if (credentials.name === NODE_NAME) return credentials
  throw invalid(
    `the certificate ${files.certificate} belongs to the user "${credentials.name}"; ` +
      'a node needs one from kvctl cert create-node',
  )
}

/**
 * Parses all certificates of a PEM file. Throws `INVALID_ARGUMENT` if there is none or one is
 * corrupt.
 */
export function certificatesIn(pem: string, path: string): X509Certificate[] {
  const blocks = pem.match(BLOCK) ?? []
  if (blocks.length === 0) throw invalid(`${path} contains no certificate (PEM is expected)`)
  try {
    return blocks.map((block) => new X509Certificate(block))
  } catch {
    throw invalid(`${path} contains a corrupt certificate`)
  }
}

export function isIssuedBy(certificate: X509Certificate, authority: X509Certificate): boolean {
  return (
    authority.ca && certificate.checkIssued(authority) && certificate.verify(authority.publicKey)
  )
}

export function commonNameOf({ subject }: X509Certificate): string {
  return /^CN=(.*)$/m.exec(subject)?.[1] ?? ''
}

/** Throws `INVALID_ARGUMENT`. */
export function parseKey(pem: string, path: string): KeyObject {
  try {
    return createPrivateKey(pem)
  } catch {
    throw invalid(`${path} contains no readable private key (unencrypted PEM is expected)`)
  }
}

function checkTime({ validFrom, validTo }: X509Certificate, path: string, nowMs: number): void {
  if (Date.parse(validTo) <= nowMs) {
    throw invalid(`the certificate ${path} expired on ${validTo}; renew it with kvctl cert renew`)
  }
  if (Date.parse(validFrom) > nowMs) {
    throw invalid(
      `the certificate ${path} is not valid before ${validFrom}; check this machine's clock`,
    )
  }
}

function invalid(message: string): RingKvError {
  return new RingKvError('INVALID_ARGUMENT', message)
}
