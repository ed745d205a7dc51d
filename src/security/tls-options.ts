/** The OpenSSL context options for a set of TLS files, shared by all clients and servers. */
import { X509Certificate } from 'node:crypto'
import type { SecureContextOptions } from 'node:tls'
import { isIssuedBy, isSelfSigned } from './chain.ts'
import { CERTIFICATE_BLOCK } from './pem.ts'

/** The trusted CAs, and this side's certificate chain and key, as PEM. */
export interface TlsMaterial {
  readonly ca: string
  readonly certificate: string
  readonly key: string
}

/** The TLS material of a client without a certificate. */
export interface TrustedOnly {
  readonly ca: string
  readonly certificate?: undefined
  readonly key?: undefined
}

/** OpenSSL's trust settings (X509_CERT_AUX) for server and client authentication, as DER. */
const TRUSTED_FOR_TLS = Buffer.from('3016301406082b0601050507030106082b06010505070302', 'hex')

export function contextOptionsOf(material: TlsMaterial | TrustedOnly): SecureContextOptions {
  const { ca, certificate, key } = material
  const own = certificate === undefined ? {} : { cert: certificate, key }
  return { ca: withTrustAnchors(ca), ...own, minVersion: 'TLSv1.3' }
}

/**
 * OpenSSL ends a chain only at a root, or at a certificate with explicit trust settings. This adds
 * such settings to each intermediate CA whose issuer is not in the file, so that a cluster can
 * trust one intermediate without everything else under its root. The option
 * `allowPartialTrustChain` is no substitute: `tls.Server` does not pass it on.
 */
function withTrustAnchors(pem: string): string {
  const parsed = new Map((pem.match(CERTIFICATE_BLOCK) ?? []).flatMap(parsedBlock))
  const all = [...parsed.values()]
  return pem.replaceAll(CERTIFICATE_BLOCK, (block) => {
    const certificate = parsed.get(block)
    if (certificate?.ca !== true || isSelfSigned(certificate)) return block
    if (all.some((each) => isIssuedBy(certificate, each))) return block
    const text = Buffer.concat([certificate.raw, TRUSTED_FOR_TLS]).toString('base64')
    const lines = text.match(/.{1,64}/g)!.join('\n')
    return `-----BEGIN TRUSTED CERTIFICATE-----\n${lines}\n-----END TRUSTED CERTIFICATE-----`
  })
}

/** A corrupt block is left for OpenSSL, which does not trust it. */
function parsedBlock(block: string): [string, X509Certificate][] {
  try {
    return [[block, new X509Certificate(block)]]
  } catch {
    return []
  }
}
