/** The migration of a cluster whose version is below the oldest that is served. */
import type { MutantGroup } from '../mutant.ts'

const RAISE = 'src/migrations/cluster.ts'
const GUARD = 'src/migrations/guard.ts'
const CLUSTER = { tests: ['test/cluster/admin/versions-migration.test.ts'] }
const PEERS = { tests: ['test/server/process/migration-guard.test.ts'] }

export const MIGRATION: MutantGroup = {
  title: 'Migration of old clusters',
  mutants: [
    {
      name: 'migration-over-older-node',
      rule: 'the version is not raised while a node of an older release runs',
      where: RAISE,
      find: 'speaks.newest >= this.options.release.supported.newest',
      put: 'speaks.newest > 0',
      caughtBy: CLUSTER,
    },
    {
      name: 'migration-before-reports',
      rule: 'a new placement leader gives every node time to report its release',
      where: RAISE,
      find: 'silentSeconds < SILENT_SECONDS ||',
      put: '(this.heardAt.has(node) && silentSeconds < SILENT_SECONDS) ||',
      caughtBy: CLUSTER,
    },
    {
      name: 'migration-drops-hold',
      rule: 'a held version is still held after the migration',
      where: RAISE,
      find: 'software, held, lives',
      put: 'software, held: held && to === 0, lives',
      caughtBy: CLUSTER,
    },
    {
      name: 'gateway-serves-old-version',
      rule: 'a gateway holds requests while its map has a version that is not served',
      where: 'src/server/gateway/gateway.ts',
      find: ' && !cluster.isMigrating',
      put: '',
      caughtBy: CLUSTER,
    },
    {
      name: 'routes-of-old-version',
      rule: 'a client waits for a cluster that is migrating, and does not refuse it',
      where: 'src/server/gateway/route-feed.ts',
      find: 'this.cluster.isMigrating ? [] : shards',
      put: 'shards',
      caughtBy: CLUSTER,
    },
    {
      name: 'leader-serves-old-version',
      rule: 'a shard leader serves nothing while its map has a version that is not served',
      where: 'src/server/common/cluster/cluster-state.ts',
      find: 'isMigrating: this.isMigrating',
      put: 'isMigrating: false',
      caughtBy: CLUSTER,
    },
    {
      name: 'admin-changes-old-version',
      rule: 'the Admin service changes nothing before the migration',
      where: 'src/server/services/admin/admin-service.ts',
      find: "if (changes && cluster.isMigrating) throw new RingKvError('NO_QUORUM', MIGRATING)",
      put: "if (changes && MIGRATING.length === 0) throw new RingKvError('NO_QUORUM', MIGRATING)",
      caughtBy: CLUSTER,
    },
    {
      name: 'guard-ignores-older-peer',
      rule: 'a node does not start beside a peer that serves an older cluster version',
      where: GUARD,
      find: 'number >= update.oldestServed',
      put: 'number >= OLDEST_SERVED',
      caughtBy: PEERS,
    },
    {
      name: 'guard-trusts-stale-map',
      rule: 'a peer with a served version overrules the stale map of another',
      where: GUARD,
      find: 'peers.some(',
      put: 'peers.every(',
      caughtBy: PEERS,
    },
    {
      name: 'guard-after-first-write',
      rule: 'a node asks its peers before it writes to its directory',
      where: 'src/storage/data-directory.ts',
      find: 'await options.checkCluster?.(stored)',
      put: 'void options.checkCluster?.(stored).catch(() => undefined)',
      caughtBy: { tests: ['test/storage/data-directory.test.ts'] },
    },
  ],
}
