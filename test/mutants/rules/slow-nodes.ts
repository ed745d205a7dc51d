/** Nodes whose disk or links are much slower than their peers'. */
import type { MutantGroup } from '../mutant.ts'

const UNIT = { tests: ['test/server/node/slowness.test.ts'] }
const CLUSTER = { tests: ['test/cluster/replication/slow-nodes.test.ts'] }
const LOG = { tests: ['test/storage/raft-log.test.ts'] }

export const SLOW_NODES: MutantGroup = {
  title: 'Slow nodes',
  mutants: [
    {
      name: 'slow-for-one-second',
      rule: 'a hiccup moves no leader',
      where: 'src/server/node/slowness.ts',
      find: 'this.slowSeconds >= SLOW_SECONDS',
      put: 'this.slowSeconds >= 1',
      caughtBy: UNIT,
    },
    {
      name: 'slow-without-comparison',
      rule: 'a node is slow only in comparison with its peers',
      where: 'src/server/node/slowness.ts',
      find: ' && ownMs >= SLOW_FACTOR * peersMs',
      put: '',
      caughtBy: UNIT,
    },
    {
      name: 'slow-for-lack-of-cpu',
      rule: 'the lag of the event loop does not count as latency',
      where: 'src/server/node/slowness.ts',
      find: 'ownMs - excusedMs > SLOW_MS',
      put: 'ownMs > SLOW_MS',
      caughtBy: UNIT,
    },
    {
      name: 'backlog-counts-as-slow-link',
      rule: 'a node does not take its own backlog for a slow link',
      where: 'src/server/node/latency-monitor.ts',
      find: 'isLinkSlow || !linkCheck.mayHaveBacklog',
      put: 'true',
      caughtBy: CLUSTER,
    },
    {
      name: 'backlog-hides-slow-link',
      rule: 'a slow link costs the lead under load too',
      where: 'src/server/common/peers/link-check.ts',
      find: "this.end('slow')",
      put: "this.end('backlog')",
      caughtBy: CLUSTER,
    },
    {
      name: 'relapse-recovers-as-fast',
      rule: 'each relapse lengthens the recovery',
      where: 'src/server/node/slowness.ts',
      find: '2 * this.recoverySeconds',
      put: 'this.recoverySeconds',
      caughtBy: UNIT,
    },
    {
      name: 'large-writes-count-as-slow',
      rule: 'large log writes do not make a disk slow',
      where: 'src/server/flow/signals/disk-latency.ts',
      find: 'if (bytes > SMALL_WRITE_BYTES) return',
      put: '',
      caughtBy: CLUSTER,
    },
    {
      name: 'idle-disk-not-probed',
      rule: 'an idle node measures its disk',
      where: 'src/server/flow/signals/disk-latency.ts',
      find: 'this.log.probe()',
      put: 'return',
      caughtBy: CLUSTER,
    },
    {
      name: 'probe-overwrites-last-frame',
      rule: 'a probe writes beyond the end of the log',
      where: 'src/storage/wal.ts',
      find: 'write(PROBE, this.offset)',
      put: 'write(PROBE, this.offset - PAGE_BYTES)',
      caughtBy: LOG,
    },
    {
      name: 'restart-clears-slow-flag',
      rule: 'a slow node stays flagged until it has measured itself after a restart',
      where: 'src/server/common/peers/peer-health.ts',
      find: '{ slow, ...reported }',
      put: 'reported',
      caughtBy: CLUSTER,
    },
    {
      name: 'slow-transfer-awaits-acknowledgment',
      rule: 'a transfer succeeds over a round trip that is longer than its timeout',
      where: 'src/server/store/multiraft/leader-eviction.ts',
      find: 'raft.hastenTransfer()',
      put: 'driver.touch(replica.shard)',
      caughtBy: CLUSTER,
    },
    {
      name: 'slow-node-never-succeeds',
      rule: 'a slow node takes over from one that must not lead, if no other can',
      where: 'src/server/store/multiraft/leader-eviction.ts',
      find: 'hasHealthyPeer ? undefined : lastResort',
      put: 'undefined',
      caughtBy: CLUSTER,
    },
    {
      name: 'distant-node-evicts-pinned-leader',
      rule: 'a distant node keeps the leaders that an administrator chose',
      where: 'src/server/node/leader-fitness.ts',
      find: 'isLeaderPinned === true',
      put: 'isLeaderPinned === null',
      caughtBy: CLUSTER,
    },
  ],
}
