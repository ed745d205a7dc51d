/** Limits on the resources that clients can use, and the required audit log. */
import type { MutantGroup } from '../mutant.ts'

const POOLS = { tests: ['test/server/intake/pool.test.ts'] }
const SCANS = { tests: ['test/cluster/scan-memory.test.ts'] }

export const CONNECTION_LIMITS: MutantGroup = {
  title: 'Connection limits and audit',
  mutants: [
    {
      name: 'nodes-count-as-clients',
      rule: 'client connections never crowd out node connections',
      where: 'src/server/intake/connections.ts',
      find: 'if (isNodeCertificate(certificate))',
      put: 'if (socket.destroyed)',
      caughtBy: { tests: ['test/server/intake/misbehaving-clients.test.ts'] },
    },
    {
      name: 'forged-node-exempt-from-limits',
      rule: 'a certificate that no trusted CA has signed gives no exemption from connection limits',
      where: 'src/server/intake/connections.ts',
      find: 'if (!socket.authorized) return',
      put: 'if (socket.destroyed) return',
      caughtBy: { tests: ['test/server/intake/misbehaving-clients.test.ts'] },
    },
    {
      name: 'silent-calls-stay-open',
      rule: 'a call whose first message never arrives is closed',
      where: 'src/server/intake/grpc-streams.ts',
      find: 'if (hasStalled) cutOff(call.stream)',
      put: 'if (hasStalled) continue',
      caughtBy: { tests: ['test/server/intake/misbehaving-clients.test.ts'] },
    },
    {
      name: 'first-request-skips-admission',
      rule: "a session's first request needs a client slot",
      where: 'src/server/intake/session-server.ts',
      find: 'this.hasHello || this.takeSlot()',
      put: 'true',
      caughtBy: { tests: ['test/server/intake/connection-slots.test.ts'] },
    },
    {
      name: 'pools-borrow-twice',
      rule: 'the pools together hold no more than their total',
      where: 'src/server/intake/pool.ts',
      find: 'if (pool !== this) free -=',
      put: 'if (pool === this) free -=',
      caughtBy: POOLS,
    },
    {
      name: 'active-transfer-evicted',
      rule: 'a client that stalls does not displace one that makes progress',
      where: 'src/server/intake/pool.ts',
      find: 'held * (this.flow - since + this.bytesMax / 2)',
      put: 'held',
      caughtBy: POOLS,
    },
    {
      name: 'unfinished-messages-uncounted',
      rule: 'a message counts against the memory of the node while it arrives',
      where: 'src/server/intake/grpc-streams.ts',
      find: 'Math.max(this.received, stream.readableLength)',
      put: 'stream.readableLength',
      caughtBy: { tests: ['test/server/intake/misbehaving-clients.test.ts'] },
    },
    {
      name: 'abandoned-page-read-to-its-end',
      rule: 'a replica stops reading a page for which nobody waits',
      where: 'src/server/replica/scan-page.ts',
      find: 'if (call.isAbandoned === true) return undefined',
      put: '',
      caughtBy: SCANS,
    },
    {
      name: 'scan-outlives-its-caller',
      rule: 'a scan stops when its caller is gone',
      where: 'src/server/gateway/read/page-reads.ts',
      find: 'this.isFinished || !this.from.connected',
      put: 'this.isFinished',
      caughtBy: SCANS,
    },
    {
      name: 'engine-reads-unbounded',
      rule: 'a replica reads only as many pages at once as its memory allows',
      where: 'src/server/replica/scan-page.ts',
      find: 'pools.reads.hold(snapshot, bytes)',
      put: '',
      caughtBy: SCANS,
    },
    {
      name: 'pages-unbounded',
      rule: 'a gateway assembles only as many pages at once as its memory allows',
      where: 'src/server/gateway/read/page-reads.ts',
      find: 'if (scans.admits(this, bindToScope(begin))) begin()',
      put: 'if (limit > 0) begin()',
      caughtBy: SCANS,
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
