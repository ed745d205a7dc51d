/** Builds certificate chains the way that OpenSSL does in a handshake. */
import type { X509Certificate } from 'node:crypto'

export function isIssuedBy(certificate: X509Certificate, authority: X509Certificate): boolean {
  return (
    authority.ca && certificate.checkIssued(authority) && certificate.verify(authority.publicKey)
  )
}

/** Whether this is a root CA. */
export function isSelfSigned(certificate: X509Certificate): boolean {
  return certificate.subject === certificate.issuer && certificate.verify(certificate.publicKey)
}

/**
 * The CAs above a certificate, nearest first, as far as the candidates reach. Among CAs with the
 * same name and key, the first one that has not expired is chosen.
 */
export function issuersOf(
  certificate: X509Certificate,
  candidates: readonly X509Certificate[],
  nowMs: number,
): X509Certificate[] {
  if (isSelfSigned(certificate)) return []
  const matching = candidates.filter((each) => isIssuedBy(certificate, each))
  const issuer = matching.find(({ validTo }) => Date.parse(validTo) > nowMs) ?? matching[0]
  if (issuer === undefined) return []
  // Without the issuers, CAs that have signed each other cannot form a loop.
  const others = candidates.filter((each) => !matching.includes(each))
  return [issuer, ...issuersOf(issuer, others, nowMs)]
}
