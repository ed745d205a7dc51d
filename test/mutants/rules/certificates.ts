/** Mutual TLS: which certificates are trusted, and how they are renewed and revoked. */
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
      name: 'user-certificate-accepted-as-node',
      rule: 'the node-to-node services accept only node certificates',
      where: 'src/net/peer/peer-identity.ts',
      find: 'if (isNodeCertificate(certificate)) return undefined',
      put: 'if (certificate !== undefined) return undefined',
      caughtBy: { tests: [SERVICES] },
    },
    {
      name: 'revoked-node-accepted',
      rule: 'a revoked node certificate grants no access',
      where: 'src/net/peer/peer-identity.ts',
      find: 'if (revocations.covers(id)) {',
      put: "if (revocations.covers(id) && peer === '') {",
      caughtBy: { tests: [SERVICES] },
    },
    {
      name: 'connections-outlive-revocation',
      rule: 'open connections are closed when their certificate is revoked',
      where: 'src/net/grpc/revocations.ts',
      find: `if (this.revoked.add(certificates))
      this.scheduler`,
      put: 'if (this.revoked.add(certificates) && certificates.length > 1) this.scheduler',
      caughtBy: { tests: [SERVICES] },
    },
    {
      name: 'mismatched-pair-used',
      rule: 'new certificate files are used only if the key matches the certificate',
      where: 'src/security/credentials.ts',
      find: '  checkKey(chain, { certificate, key }, files)\n',
      put: '',
      caughtBy: { tests: [CERTIFICATES] },
    },
    {
      name: 'unusable-certificate-reloaded',
      rule: 'new certificate files are used only if they pass a handshake',
      where: 'src/security/renewal.ts',
      find: '} else if (verify === undefined) {',
      put: '} else if (verify === undefined || read.name !== "") {',
      caughtBy: { tests: ['test/server/process/transport-security.test.ts'] },
    },
    {
      name: 'second-ca-too-early',
      rule: 'no host presents a certificate from a new CA before all nodes trust that CA',
      where: 'src/deploy/plan/rotate-authority.ts',
      find: 'if (rotation.startedStep() === 1) await distribute(current)',
      put: '',
      caughtBy: { tests: [DEPLOYED] },
    },
    {
      name: 'unverified-certificates-accepted',
      rule: 'a certificate is accepted only if a trusted CA has signed it',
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
