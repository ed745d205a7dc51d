/** Limits on the resources that clients can use, and the required audit log. */
import type { MutantGroup } from '../mutant.ts'

export const CONNECTION_LIMITS: MutantGroup = {
  title: 'Connection limits and audit',
  mutants: [
    {
      name: 'nodes-count-as-clients',
      rule: 'client connections never crowd out node connections',
      where: 'src/net/grpc/connection-guard.ts',
      find: 'if (isNodeCertificate(certificate))',
      put: 'if (socket.destroyed)',
      caughtBy: { tests: ['test/net/grpc/misbehaving-clients.test.ts'] },
    },
    {
      name: 'forged-node-exempt-from-limits',
      rule: 'a certificate that no trusted CA has signed gives no exemption from connection limits',
      where: 'src/net/grpc/connection-guard.ts',
      find: 'if (!socket.authorized) return',
      put: 'if (socket.destroyed) return',
      caughtBy: { tests: ['test/net/grpc/misbehaving-clients.test.ts'] },
    },
    {
      name: 'silent-calls-stay-open',
      rule: 'a call whose first message never arrives is closed',
      where: 'src/net/grpc/connection-guard.ts',
      find: 'for (const receiving of this.stalled) cutOff(receiving)',
      put: 'for (const receiving of this.stalled) this.progressing.add(receiving)',
      caughtBy: { tests: ['test/net/grpc/misbehaving-clients.test.ts'] },
    },
    {
      name: 'change-without-audit-record',
      rule: 'no change is made while a required audit file cannot be written',
      where: 'src/server/admin/audit.ts',
      find: "outcome: 'begun' }) && this.options.required",
      put: "outcome: 'begun' }) && !this.options.required",
      caughtBy: { tests: ['test/server/admin/audit.test.ts'] },
    },
  ],
}
