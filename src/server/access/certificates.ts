/** What this node and the others show each other, for who judges callers. */
import type { RevokedSerial } from '../../net/grpc/revocations.ts'
import type { CertificateId } from '../../security/certificate-id.ts'

export interface Certificates {
  /** The certificate that this node currently presents. */
  readonly own: CertificateId
  /** Refuses these too, and ends connections on which they were shown. */
  revoke(certificates: readonly RevokedSerial[]): void
  isRevoked(certificate: CertificateId): boolean
}
