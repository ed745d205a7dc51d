/** All mutants by subject, and the safety rules that have no mutant, each with the reason. */
import type { MutantGroup } from '../mutant.ts'
import { ACCESS_GROUP } from './access.ts'
import { DEDUPLICATION, LOCKS, TIMESTAMPS } from './apply.ts'
import { APPLY_STEPS } from './apply-steps.ts'
import { BACKUP_NODES } from './backup.ts'
import { CERTIFICATES_GROUP } from './certificates.ts'
import { CLIENTS } from './clients.ts'
import { CLOCKS } from './clocks.ts'
import { COMMIT } from './commit.ts'
import { CONFLICTS } from './conflicts.ts'
import { RECEIPTS_GROUP } from './receipts.ts'
import { CONSENSUS } from './consensus.ts'
import { DOCUMENTS_GROUP } from './documents.ts'
import { MERGES } from './merges.ts'
import { DOCUMENT_COPIES } from './document-copies.ts'
import { FAILURE_DOMAINS } from './failure-domains.ts'
import { GARBAGE_GROUP } from './garbage.ts'
import { CONNECTION_LIMITS } from './connection-limits.ts'
import { PROCESS_GROUP } from './process.ts'
import { FIELD_INDEXES } from './field-indexes.ts'
import { KEY_INDEX } from './key-index.ts'
import { HTTP_API } from './http-api.ts'
import { KEYSPACES } from './keyspaces.ts'
import { LAGGING_NODES } from './lagging-nodes.ts'
import { LARGE_SHARDS } from './large-shards.ts'
import { LARGE_VALUES_GROUP } from './large-values.ts'
import { LAST_STEPS } from './last-steps.ts'
import { LIST_DELTAS_GROUP } from './list-deltas.ts'
import { LIVE_QUERIES } from './live-queries.ts'
import { LOST_SHARDS } from './lost-shards.ts'
import { MIGRATION } from './migration.ts'
import { MEMBERS } from './members.ts'
import { MEMBERSHIP } from './membership.ts'
import { PARTITION_QUERIES } from './partition-queries.ts'
import { PLACEMENT } from './placement.ts'
import { LOAD_POLICY } from './load-policy.ts'
import { LONG_QUERIES } from './long-queries.ts'
import { QUERIES } from './queries.ts'
import { QUEUES } from './queues.ts'
import { READS_GROUP } from './reads.ts'
import { REBALANCING } from './rebalancing.ts'
import { RECIPES } from './recipes.ts'
import { REPLICA_CHECKS } from './replica-checks.ts'
import { REFUSALS } from './refusals.ts'
import { READ_INTERVALS } from './read-intervals.ts'
import { RESERVATIONS_GROUP } from './reservations.ts'
import { ROLLING_GROUP } from './rolling.ts'
import { SCAN_CACHE } from './scan-cache.ts'
import { SCANS } from './scans.ts'
import { SPLITS } from './splits.ts'
import { OFFLINE } from './offline.ts'
import { OLDER_ENTRIES } from './older-entries.ts'
import { OUTCOMES_GROUP } from './outcomes.ts'
import { SLOW_NODES } from './slow-nodes.ts'
import { STORAGE } from './storage.ts'
import { STORED_HEADS } from './stored-heads.ts'
import { VERSIONS } from './versions.ts'
import { BACKUP_REPOSITORY } from './backup-repository.ts'
import { CHANGE_FEED } from './change-feed.ts'
import { CONSOLE_GROUP } from './console.ts'
import { DEFINITIONS } from './definitions.ts'
import { DIAGNOSTICS } from './diagnostics.ts'
import { DIRECT_FRAMES } from './direct-frames.ts'
import { WATCHES_GROUP } from './watches.ts'
import { SCHEDULING } from './scheduling.ts'

export const GROUPS: readonly MutantGroup[] = [
  CONSENSUS,
  STORAGE,
  STORED_HEADS,
  DEDUPLICATION,
  OUTCOMES_GROUP,
  LOCKS,
  TIMESTAMPS,
  CLOCKS,
  COMMIT,
  RESERVATIONS_GROUP,
  READ_INTERVALS,
  REFUSALS,
  LAST_STEPS,
  CONFLICTS,
  OFFLINE,
  RECEIPTS_GROUP,
  READS_GROUP,
  GARBAGE_GROUP,
  LARGE_VALUES_GROUP,
  APPLY_STEPS,
  LIST_DELTAS_GROUP,
  DOCUMENTS_GROUP,
  KEYSPACES,
  DEFINITIONS,
  SCANS,
  KEY_INDEX,
  SCAN_CACHE,
  QUERIES,
  LIVE_QUERIES,
  LONG_QUERIES,
  PARTITION_QUERIES,
  FIELD_INDEXES,
  BACKUP_NODES,
  WATCHES_GROUP,
  QUEUES,
  RECIPES,
  CHANGE_FEED,
  SPLITS,
  MEMBERS,
  LOST_SHARDS,
  MEMBERSHIP,
  LAGGING_NODES,
  SLOW_NODES,
  PLACEMENT,
  FAILURE_DOMAINS,
  ROLLING_GROUP,
  REPLICA_CHECKS,
  LARGE_SHARDS,
  CERTIFICATES_GROUP,
  VERSIONS,
  MIGRATION,
  OLDER_ENTRIES,
  ACCESS_GROUP,
  DIAGNOSTICS,
  CONSOLE_GROUP,
  CONNECTION_LIMITS,
  DIRECT_FRAMES,
  PROCESS_GROUP,
  BACKUP_REPOSITORY,
  DOCUMENT_COPIES,
  MERGES,
  CLIENTS,
  HTTP_API,
  SCHEDULING,
  REBALANCING,
  LOAD_POLICY,
]

export const WITHOUT_MUTANT: readonly string[] = [
  'A replica keeps the id in its Raft log until it is destroyed, regardless of its descriptor. The two differ only if a replaced voter learns of its replacement from a leader that does not know of it yet, and no simulator run reaches that state.',
  'A single-shard transaction whose keys are separated by a concurrent split is recovered rather than prepared. Anything logged under the old epoch was either applied before the split, so that both halves know the outcome, or never takes effect. Preparing it would therefore give the same result. test/cluster/placement/split.test.ts checks the response.',
  'A node with a wiped disk does not recreate its key-value replicas. Two independent checks enforce this, at node startup and in the replica lifecycle, so no single patch breaks the rule. test/cluster/replication/replica-ids.test.ts covers it.',
]
