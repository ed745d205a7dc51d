/** Parses PEM certificates and keys, with errors that name the file. */
import { createPrivateKey, X509Certificate, type KeyObject } from 'node:crypto'
import { invalid } from '../base/errors.ts'

export const CERTIFICATE_BLOCK = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g

/**
 * Parses all certificates of a PEM file. Throws `INVALID_ARGUMENT` if there is none or one is
 * corrupt.
 */
export function certificatesIn(pem: string, path: string): X509Certificate[] {
  const blocks = pem.match(CERTIFICATE_BLOCK) ?? []
  if (blocks.length === 0) throw invalid(`${path} contains no certificate (PEM is expected)`)
  try {
    return blocks.map((block) => new X509Certificate(block))
  } catch {
    throw invalid(`${path} contains a corrupt certificate`)
  }
}

/** Accepts PKCS #8, PKCS #1 and SEC 1. Throws `INVALID_ARGUMENT`. */
export function parseKey(pem: string, path: string): KeyObject {
  if (/^(-----BEGIN ENCRYPTED |Proc-Type: 4,ENCRYPTED)/m.test(pem)) {
    throw invalid(`the key ${path} is encrypted; decrypt it with openssl pkey`)
  }
  try {
    return createPrivateKey(pem)
  } catch {
    throw invalid(`${path} contains no readable private key (unencrypted PEM is expected)`)
  }
}

/** Empty if the subject has no common name. */
export function commonNameOf(certificate: X509Certificate): string {
  return commonNamesOf(certificate)[0] ?? ''
}

export function commonNamesOf({ subject }: Partial<X509Certificate>): string[] {
  return [...(subject ?? '').matchAll(/(?:^| \+ )CN=(.*?)(?= \+ |$)/gm)].map(([, name]) => name!)
}
