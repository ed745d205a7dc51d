/**
 * Loads mTLS credentials: a certificate with its chain, its key and the trusted CAs. They are
 * validated together before use, because a failed handshake says little about its cause.
 */
import type { X509Certificate } from 'node:crypto'
import { checkServerIdentity, createSecureContext } from 'node:tls'
import { invalid } from '../base/errors.ts'
import { NODE_NAME } from '../base/user-name.ts'
import { certificateIdOf } from './certificate-id.ts'
import { issuersOf } from './chain.ts'
import { purposesOf } from './der.ts'
import { lifetimeOf, type Lifetime } from './lifetime.ts'
import { certificatesIn, commonNameOf, commonNamesOf, parseKey } from './pem.ts'
import { readPrivate, readPublic } from './private-file.ts'
import { CLIENT_PURPOSE, SERVER_PURPOSE } from './subject.ts'
import type { TlsMaterial } from './tls-options.ts'

/** The paths of the three files. */
export interface CredentialFiles {
  /** The trusted CAs, one or more certificates. */
  readonly ca: string
  /** The certificate, followed by any intermediate CAs. */
  readonly certificate: string
  readonly key: string
}

/** A validated set of credentials, as PEM. */
export interface Credentials extends TlsMaterial {
  /** `node`, or the user name. */
  readonly name: string
  /** The certificate's serial number, in uppercase hexadecimal. */
  readonly serial: string
  /** See `certificateIdOf`. */
  readonly fingerprint: string
  /** The certificate's expiry, as an ISO 8601 date. */
  readonly expires: string
  /** The lifetime of this certificate, of its intermediate CAs and of each trusted CA. */
  readonly expiries: readonly Expiry[]
}

export interface Expiry extends Lifetime {
  /** `certificate`, or `ca` with its name: `ca: RingKV CA`. */
  readonly of: string
}

/**
 * Reads and validates the files. Throws `NOT_FOUND`, `PERMISSION_DENIED` or `INVALID_ARGUMENT`,
 * naming the missing or invalid file.
 */
export function readCredentials(files: CredentialFiles, nowMs: number): Credentials {
  const ca = readPublic(files.ca, 'the CA certificate')
  const certificate = readPublic(files.certificate, 'the certificate')
  const key = readPrivate(files.key, 'the private key')
  const trusted = certificatesIn(ca, files.ca)
  const chain = certificatesIn(certificate, files.certificate)
  const own = chain[0]!
  checkKey(chain, { certificate, key }, files)
  checkTime(own, `the certificate ${files.certificate}`, nowMs)
  const intermediates = checkChain(chain, trusted, files, nowMs)
  checkPurpose(own, files.certificate)
  const { expiresMs } = lifetimeOf(own)
  return {
    ca,
    certificate,
    key,
    name: commonNameOf(own),
    ...certificateIdOf(own),
    expires: new Date(expiresMs).toISOString(),
    expiries: [
      { of: 'certificate', ...lifetimeOf(own) },
      ...[...intermediates, ...trusted].map((each) => ({
        of: `ca: ${commonNameOf(each)}`,
        ...lifetimeOf(each),
      })),
    ],
  }
}

/**
 * Like `readCredentials`, but also throws `INVALID_ARGUMENT` if other nodes would not accept the
 * certificate as that of a node.
 * @param hosts the names and addresses that the certificate must cover
 */
export function readNodeCredentials(
  files: CredentialFiles,
  nowMs: number,
  hosts: readonly string[] = [],
): Credentials {
  const credentials = readCredentials(files, nowMs)
  const what = `the certificate ${files.certificate}`
  if (credentials.name !== NODE_NAME) {
    throw invalid(
      `${what} belongs to the user "${credentials.name}"; a node needs one with the common name ` +
        `"${NODE_NAME}", such as from kvctl cert create-node`,
    )
  }
  const own = certificatesIn(credentials.certificate, files.certificate)[0]!
  if (purposesOf(own)?.includes(SERVER_PURPOSE) !== true) {
    throw invalid(`${what} lacks the extended key usage serverAuth, which identifies a node`)
  }
  const missing = hosts.find((host) => checkServerIdentity(host, own.toLegacyObject()))
  if (missing !== undefined) {
    const names = own.subjectAltName?.replaceAll(/DNS:|IP Address:/g, '') ?? 'none'
    throw invalid(
      `${what} is not valid for ${missing}, so clients and other nodes would reject it; ` +
        `its subject alternative names are: ${names}`,
    )
  }
  return credentials
}

function checkKey(
  chain: readonly X509Certificate[],
  { certificate, key }: Omit<TlsMaterial, 'ca'>,
  files: CredentialFiles,
): void {
  const parsed = parseKey(key, files.key)
  const position = chain.findIndex((each) => each.checkPrivateKey(parsed))
  if (position < 0) {
    throw invalid(`${files.key} is not the key of the certificate ${files.certificate}`)
  }
  if (position > 0) {
    throw invalid(`${files.certificate} must start with the certificate, followed by its CAs`)
  }
  try {
    createSecureContext({ cert: certificate, key })
  } catch (error) {
    const { reason, message } = error as Error & { readonly reason?: string }
    throw invalid(`OpenSSL rejects the certificate ${files.certificate}: ${reason ?? message}`)
  }
}

/** Returns the CAs of the chain that are only in the certificate file. */
function checkChain(
  [own, ...supplied]: readonly X509Certificate[],
  trusted: readonly X509Certificate[],
  files: CredentialFiles,
  nowMs: number,
): readonly X509Certificate[] {
  const issuers = issuersOf(own!, [...trusted, ...supplied], nowMs)
  const anchor = issuers.findLastIndex((each) => trusted.includes(each))
  // A trusted self-signed certificate is its own CA.
  const isOwnAnchor = own!.ca && trusted.some(({ raw }) => raw.equals(own!.raw))
  if (anchor < 0 && !isOwnAnchor) {
    const names = [own!, ...issuers].map(({ issuer }) => issuer.replaceAll('\n', ', '))
    const chain = [...new Set(names)].map((name) => JSON.stringify(name)).join(' under ')
    throw invalid(
      `the certificate ${files.certificate} is not signed by a CA in ${files.ca}: it is issued by ` +
        `${chain}. One of the files is outdated or lacks an intermediate CA, or an issuer is not marked as a CA`,
    )
  }
  const used = issuers.slice(0, anchor + 1)
  for (const each of used) {
    const path = trusted.includes(each) ? files.ca : files.certificate
    checkTime(each, `the CA "${commonNameOf(each)}" in ${path}`, nowMs)
  }
  return used.filter((each) => !trusted.includes(each))
}

function checkPurpose(own: X509Certificate, path: string): void {
  if (purposesOf(own)?.includes(CLIENT_PURPOSE) === false) {
    throw invalid(
      `the certificate ${path} lacks the extended key usage clientAuth, which it needs to connect to nodes`,
    )
  }
  const names = commonNamesOf(own).length
  if (names !== 1) {
    throw invalid(
      `the certificate ${path} has ${names} common names; it needs one: "${NODE_NAME}" or a user name`,
    )
  }
}

function checkTime({ validFrom, validTo }: X509Certificate, what: string, nowMs: number): void {
  if (Date.parse(validTo) <= nowMs) {
    throw invalid(`${what} expired on ${validTo}; renew it with kvctl cert renew, or at your CA`)
  }
  if (Date.parse(validFrom) > nowMs) {
    throw invalid(`${what} is not valid before ${validFrom}; check this machine's clock`)
  }
}
