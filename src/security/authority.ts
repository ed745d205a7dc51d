/**
 * Creates X.509 certificate authorities and issues node and client certificates. New keys are ECDSA
 * P-256, which is small and fast in a handshake.
 */
import 'reflect-metadata'
import { isIP } from 'node:net'
import { createPrivateKey, webcrypto, X509Certificate as ParsedCertificate } from 'node:crypto'
import * as x509 from '@peculiar/x509'
import { invalid } from '../base/errors.ts'
import { NODE_NAME } from '../base/user-name.ts'
import { importSigningKey } from './signing-key.ts'
import { checkUser, NAME_QUALIFIER } from './subject.ts'

/** A certificate and its private key, as PEM. */
export interface Pair {
  readonly certificate: string
  readonly key: string
}

/** The subject of a certificate: a node, identified by its host names and addresses, or a user. */
export type Subject = { readonly hosts: readonly string[] } | { readonly user: string }

/** The start and the length of a certificate's validity period, in milliseconds. */
export interface ValidityPeriod {
  readonly nowMs: number
  readonly forMs: number
}

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' }
/** Certificates are backdated, so that hosts with slightly slow clocks accept them immediately. */
const BACKDATED_MS = 10 * 60_000
/** A host name: labels of letters, digits and hyphens. The first label may be `*`. */
const HOST_NAME =
  /^(\*\.)?([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?)(\.[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?)*$/i

/** Creates a CA: a key and a self-signed certificate. */
export async function createAuthority(name: string, period: ValidityPeriod): Promise<Pair> {
  const keys = await newKeys()
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    name: [{ CN: [name] }],
    ...validity(period),
    keys,
    signingAlgorithm: ALGORITHM,
    extensions: [
      // Path length 0: it may sign node and client certificates, but no other CAs.
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(
        x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign,
        true,
      ),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  })
  return { certificate: pemOf(certificate), key: await pemOfKey(keys.privateKey) }
}

/**
 * Creates a key and a certificate signed by `authority`, which expires no later than the CA. Throws
 * `INVALID_ARGUMENT` for an invalid name or an unsupported CA key.
 */
export async function issue(
  authority: Pair,
  subject: Subject,
  period: ValidityPeriod,
): Promise<Pair> {
  const issuer = new x509.X509Certificate(authority.certificate)
  const keys = await newKeys()
  const { notBefore, notAfter } = validity(period)
  const issued = { [NAME_QUALIFIER]: [`issued ${Math.floor(period.nowMs)}`] }
  const certificate = await x509.X509CertificateGenerator.create({
    subject: [{ CN: [commonName(subject)] }, ...('user' in subject ? [issued] : [])],
    issuer: issuer.subjectName,
    notBefore,
    notAfter: notAfter > issuer.notAfter ? issuer.notAfter : notAfter,
    publicKey: keys.publicKey,
    ...(await importSigningKey(createPrivateKey(authority.key))),
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
      ...authorityKeyIdentifier(issuer),
      ...purposes(subject),
    ],
  })
  return { certificate: pemOf(certificate), key: await pemOfKey(keys.privateKey) }
}

/**
 * Returns the certificate's subject. Throws `INVALID_ARGUMENT` if it is neither a node nor a user.
 */
export function subjectOf(certificate: ParsedCertificate): Subject {
  const name = new x509.X509Certificate(certificate.raw).subjectName.getField('CN')[0] ?? ''
  if (name !== NODE_NAME) {
    checkUser(name)
    return { user: name }
  }
  const names = new x509.X509Certificate(certificate.raw).getExtension(
    x509.SubjectAlternativeNameExtension,
  )
  const hosts = names?.names.items.filter(({ type }) => type === 'dns' || type === 'ip') ?? []
  return { hosts: hosts.map(({ value }) => value) }
}

/** Copied from the CA, because tools derive the identifier from the key in different ways. */
function authorityKeyIdentifier(issuer: x509.X509Certificate): x509.Extension[] {
  const identifier = issuer.getExtension(x509.SubjectKeyIdentifierExtension)
  return identifier === null ? [] : [new x509.AuthorityKeyIdentifierExtension(identifier.keyId)]
}

function commonName(subject: Subject): string {
  if ('hosts' in subject) return NODE_NAME
  checkUser(subject.user)
  return subject.user
}

/**
 * Nodes act as servers and clients, users only as clients, so a user cannot impersonate a server.
 */
function purposes(subject: Subject): x509.Extension[] {
  const { serverAuth, clientAuth } = x509.ExtendedKeyUsage
  if ('user' in subject) return [new x509.ExtendedKeyUsageExtension([clientAuth])]
  return [
    new x509.ExtendedKeyUsageExtension([serverAuth, clientAuth]),
    new x509.SubjectAlternativeNameExtension(subject.hosts.map(alternativeName)),
  ]
}

function alternativeName(host: string): x509.JsonGeneralName {
  if (isIP(host) !== 0) return { type: 'ip', value: host }
  if (HOST_NAME.test(host) && host.length <= 253) return { type: 'dns', value: host }
  throw invalid(`"${host}" is not a host name or IP address; do not include a port`)
}

function validity({ nowMs, forMs }: ValidityPeriod): { notBefore: Date; notAfter: Date } {
  return { notBefore: new Date(nowMs - BACKDATED_MS), notAfter: new Date(nowMs + forMs) }
}

function newKeys(): Promise<webcrypto.CryptoKeyPair> {
  return webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify'])
}

async function pemOfKey(key: webcrypto.CryptoKey): Promise<string> {
  const der = await webcrypto.subtle.exportKey('pkcs8', key)
  return `${x509.PemConverter.encode(der, 'PRIVATE KEY')}\n`
}

function pemOf(certificate: x509.X509Certificate): string {
  return `${certificate.toString('pem')}\n`
}
