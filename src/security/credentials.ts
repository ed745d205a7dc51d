/**
 * What a program shows and trusts: its certificate with the key, and the CAs. They are checked
 * together before they are used, because a connection that fails tells little of the reason.
 */
import { createPrivateKey, X509Certificate, type KeyObject } from 'node:crypto'
import { RingKvError } from '../base/errors.ts'
import { certificateIdOf } from './certificate-id.ts'
import { readPrivate, readPublic } from './private-file.ts'
import { NODE_NAME } from '../base/user-name.ts'

/** Where the three files are. */
export interface CredentialFiles {
  /** The trusted CAs, one or more certificates. */
  readonly ca: string
  readonly certificate: string
  readonly key: string
}

/** Files that fit together, as PEM. */
export interface Credentials {
  readonly ca: string
  readonly certificate: string
  readonly key: string
  /** `node`, or the user. */
  readonly name: string
  /** Of the certificate; hexadecimal, in capitals. */
  readonly serial: string
  /** See `certificateIdOf`. */
  readonly fingerprint: string
  readonly expiresMs: number
  /** The same as a date, for people. */
  readonly expires: string
  /** Of this certificate and of each trusted CA. */
  readonly expiries: readonly Expiry[]
}

export interface Expiry {
  /** `certificate`, or `ca` with its name: `ca: RingKV CA`. */
  readonly of: string
  readonly expiresMs: number
}

const BLOCK = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g

/**
 * Reads and checks them. Throws `NOT_FOUND`, `PERMISSION_DENIED` or `INVALID_ARGUMENT`, and names
 * the file that is missing or wrong.
 */
export function readCredentials(files: CredentialFiles, nowMs: number): Credentials {
  const ca = readPublic(files.ca, 'the CA certificate')
  const certificate = readPublic(files.certificate, 'the certificate')
  const key = readPrivate(files.key, 'the private key')
  const trusted = certificatesIn(ca, files.ca)
  const [own] = certificatesIn(certificate, files.certificate)
  if (!own!.checkPrivateKey(parseKey(key, files.key))) {
    throw wrong(`${files.key} is not the key of the certificate ${files.certificate}`)
  }
  checkTime(own!, files.certificate, nowMs)
  const issuer = trusted.find((each) => isIssuedBy(own!, each))
  if (issuer === undefined) {
    throw wrong(`the certificate ${files.certificate} is not signed by a CA in ${files.ca}`)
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

/** As `readCredentials`. Throws `INVALID_ARGUMENT` as well if they are not those of a node. */
export function readNodeCredentials(files: CredentialFiles, nowMs: number): Credentials {
  const credentials = readCredentials(files, nowMs)
  if (credentials.name === NODE_NAME) return credentials
  throw wrong(
    `the certificate ${files.certificate} is one of the user "${credentials.name}": a node needs one made by kvctl cert create-node`,
  )
}

/** All certificates of a PEM file. Throws `INVALID_ARGUMENT` if it has none, or a damaged one. */
export function certificatesIn(pem: string, path: string): X509Certificate[] {
  const blocks = pem.match(BLOCK) ?? []
  if (blocks.length === 0) throw wrong(`${path} has no certificate in it (PEM is expected)`)
  try {
    return blocks.map((block) => new X509Certificate(block))
  } catch {
    throw wrong(`${path} has a damaged certificate in it`)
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
    throw wrong(`${path} has no private key in it that can be read (PEM without password)`)
  }
}

function checkTime({ validFrom, validTo }: X509Certificate, path: string, nowMs: number): void {
  if (Date.parse(validTo) <= nowMs) {
    throw wrong(`the certificate ${path} expired on ${validTo}: kvctl cert renew makes a new one`)
  }
  if (Date.parse(validFrom) > nowMs) {
    throw wrong(`the certificate ${path} is valid from ${validFrom} on: is this clock right?`)
  }
}

function wrong(message: string): RingKvError {
  return new RingKvError('INVALID_ARGUMENT', message)
}
