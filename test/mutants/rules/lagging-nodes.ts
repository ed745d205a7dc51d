/** Nodes that lack the newest cluster map, or an index. */
import type { MutantGroup } from '../mutant.ts'

const tests = ['test/cluster/replication/lagging-nodes.test.ts']
const FENCES = ['test/cluster/data-model/name-fences.test.ts']
const RUN = { nodes: 3, shards: 4, seconds: 25, workloads: ['available'] }
const LINK_DOWN = { ...RUN, faults: ['link-down'] }
const DISK_LOW = { ...RUN, faults: ['disk-low'] }

export const LAGGING_NODES: MutantGroup = {
  title: 'Lagging nodes',
  mutants: [
    {
      name: 'ordered-read-unfenced',
      rule: 'scans in key order, queries and counts are checked against the name fences',
      where: 'src/server/store/replica/read/ordered-read.ts',
      find: 'mapVersion: call.mapVersion,',
      put: 'mapVersion: undefined,',
      caughtBy: { sim: { ...LINK_DOWN, seconds: 10 }, tests: FENCES },
    },
    {
      name: 'late-read-takes-new-map',
      rule: 'a read carries the map version by which its request was decoded',
      where: 'src/server/common/routing/retry-loop.ts',
      find: ' ?? this.scope?.mapVersion',
      put: '',
      caughtBy: { tests: FENCES },
    },
    {
      name: 'map-only-from-placement',
      rule: 'a node whose map stands still gets it from a peer that is ahead',
      where: 'src/server/common/cluster/peer-map-feed.ts',
      find: 'if (this.wait === undefined) this.awaitProgress(1)',
      put: '',
      caughtBy: { sim: LINK_DOWN, tests },
    },
    {
      name: 'old-map-denies-index',
      rule: 'a node that knows of a newer map does not say that an index is unknown',
      where: 'src/server/gateway/gateway.ts',
      find: 'cluster.view.version >= newestPeerVersion && ',
      put: 'newestPeerVersion >= 0 && ',
      caughtBy: { tests },
    },
    {
      name: 'placement-commit-notice-lazy',
      rule: 'the followers of placement learn of a commit without waiting for a heartbeat',
      where: 'src/server/store/lifecycle/raft-core.ts',
      find: 'shard !== PLACEMENT_SHARD',
      put: 'true',
      caughtBy: { tests },
    },
    {
      name: 'placement-command-not-relayed',
      rule: 'another member relays a command to a placement leader that the node cannot reach',
      where: 'src/server/control/membership/placement-client.ts',
      find: 'if (mayRelay) {',
      put: 'if (mayRelay && this.closed) {',
      caughtBy: { sim: LINK_DOWN, tests },
    },
    {
      name: 'unsent-placement-command-in-doubt',
      rule: 'a placement command that found no connection is sent to the next leader',
      where: 'src/server/control/membership/placement-client.ts',
      find: 'if (error instanceof CallNotSent) return undefined',
      put: '',
      caughtBy: { tests: ['test/cluster/requests/blocked-dials.test.ts'] },
    },
    {
      name: 'unrelayed-placement-command-in-doubt',
      rule: 'a relay that found no connection tells the sender to try again',
      where: 'src/server/control/membership/placement-service.ts',
      find: 'if (error instanceof CallNotSent) return notLeader(placement)',
      put: '',
      caughtBy: { tests: ['test/cluster/requests/blocked-dials.test.ts'] },
    },
    {
      name: 'failed-dial-ignored',
      rule: 'requests and placement commands bypass a leader that the node cannot dial',
      where: 'src/server/common/peers/peers.ts',
      find: '!this.dials.isFailing(peer) ||',
      put: 'peer > 0 ||',
      caughtBy: {
        sim: { ...RUN, faults: ['dial-blocked'] },
        tests: ['test/cluster/requests/blocked-dials.test.ts'],
      },
    },
    {
      name: 'leader-lacks-index',
      rule: 'a node that lacks an index of its peers leads no shard',
      where: 'src/server/node/leader-fitness.ts',
      find: 'this.lacksIndex() ||',
      put: '',
      caughtBy: { sim: DISK_LOW, tests },
    },
    {
      name: 'paused-build-blocks-worker',
      rule: 'dropped indexes are compacted while a build waits for disk space',
      where: 'src/server/store/maintenance/index-worker.ts',
      find: 'if (this.canBuild()) return this.complete()',
      put: 'if (this.canBuild() || keyIndex.all().some(({ build }) => build)) return this.complete()',
      caughtBy: { sim: DISK_LOW, tests },
    },
  ],
}
