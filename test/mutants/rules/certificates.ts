/** Who is who in a secure cluster (docs/SECURITY.md). */
import type { MutantGroup } from '../mutant.ts'

const SERVICES = 'test/net/peer/node-certificates.test.ts'
const DEPLOYED = 'test/deploy/certificates.test.ts'
const CERTIFICATES = 'test/security/certificates.test.ts'
const VERIFIED = 'test/net/grpc/verified-peer.test.ts'
const IDS = 'test/security/certificate-id.test.ts'

export const CERTIFICATES_GROUP: MutantGroup = {
  title: 'Certificates',
  mutants: [
    {
      name: 'users-taken-for-nodes',
      rule: 'what nodes say among themselves is open to certificates of nodes only',
      where: 'src/net/peer/peer-identity.ts',
      find: 'if (isNodeCertificate(certificate) && !isRevoked) {',
      put: 'if (certificate !== undefined && !isRevoked) {',
      caughtBy: { tests: [SERVICES] },
    },
    {
      name: 'revoked-nodes-answered',
      rule: 'a revoked certificate of a node opens nothing',
      where: 'src/net/peer/peer-identity.ts',
      find: 'if (isNodeCertificate(certificate) && !isRevoked) {',
      put: 'if (isNodeCertificate(certificate)) {',
      caughtBy: { tests: [SERVICES] },
    },
    {
      name: 'connections-outlive-revocation',
      rule: 'what is open with a certificate ends when it is revoked',
      where: 'src/net/grpc/revocations.ts',
      find: 'if (this.revoked.add(certificates)) this.scheduler',
      put: 'if (this.revoked.add(certificates) && certificates.length > 1) this.scheduler',
      caughtBy: { tests: [SERVICES] },
    },
    {
      name: 'mismatched-pair-used',
      rule: 'new certificate files are used only when key and certificate fit together',
      where: 'src/security/credentials.ts',
      find: 'if (!own!.checkPrivateKey(parseKey(key, files.key))) {',
      put: "if (parseKey(key, files.key).type !== 'private') {",
      caughtBy: { tests: [CERTIFICATES] },
    },
    {
      name: 'second-ca-too-early',
      rule: 'no host shows a certificate of a second CA before all nodes trust that',
      where: 'src/deploy/plan/rotate-authority.ts',
      find: 'if (rotation.begun() === 1) await distribute(current)',
      put: '',
      caughtBy: { tests: [DEPLOYED] },
    },
    {
      name: 'unverified-certificates-accepted',
      rule: 'a certificate counts only if a trusted CA has signed it',
      where: 'src/net/grpc/verified-peer.ts',
      find: 'if (!socket.authorized) return undefined',
      put: '',
      caughtBy: { tests: [VERIFIED] },
    },
    {
      name: 'serials-compared-as-text',
      rule: 'serial numbers are compared as integers',
      where: 'src/security/certificate-id.ts',
      find: 'parseSerial(revocation.serial) ?? revocation.serial',
      put: 'revocation.serial',
      caughtBy: { tests: [IDS] },
    },
    {
      name: 'revocations-cross-cas',
      rule: 'revoking a certificate leaves the same serial number of another CA valid',
      where: 'src/security/certificate-id.ts',
      find: 'revocation.fingerprint ?? EVERY_CA',
      put: 'EVERY_CA',
      caughtBy: { tests: [IDS] },
    },
  ],
}
