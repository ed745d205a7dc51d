/**
 * Access control's interface to this node's TLS layer: its own certificate, and the revocation
 * list.
 */
import type { RevokedSerial } from '../../../net/grpc/revocations.ts'
import type { CertificateId } from '../../../security/certificate-id.ts'

export interface Certificates {
  /** The certificate that this node currently presents. */
  readonly own: CertificateId
  /** Adds certificates to the revocation list, and closes the connections that presented them. */
  revoke(certificates: readonly RevokedSerial[]): void
  isRevoked(certificate: CertificateId): boolean
}
