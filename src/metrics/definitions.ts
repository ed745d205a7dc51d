/**
 * The Prometheus metrics of a node, named `ringkv_<subsystem>_<name>_<unit>`. This list also
 * generates the reference page. No label holds a shard, peer, key or client, and every label has a
 * bounded number of values, so the number of series does not grow with the cluster.
 */
import type { LimitRow } from '../flow/limits.ts'
import {
  by,
  counter,
  gauge,
  histogram,
  type Definition,
  type Series,
  type Reader,
} from './definition.ts'
import type { KeyspaceMeasures, Measurement } from './measures.ts'

/** Maximum number of keyspaces with series of their own. */
const KEYSPACES_MAX = 150
/** The label value for all further keyspaces. It is not a valid name. */
const OTHER_KEYSPACES = '(other)'

const REQUESTS = [
  counter(
    'ringkv_requests_total',
    'Client requests that this node has responded to as gateway. A watch counts once, when it starts.',
    {
      labels: ['kind', 'code'],
      read: ({ meters }) =>
        Object.values(meters.requests.kinds).flatMap(({ kind, succeeded, errors }) => {
          const codes = [['OK', succeeded] as const, ...errors]
          return codes.map(([code, count]): Series<number> => [[kind, code], count])
        }),
    },
  ),
  counter(
    'ringkv_request_failures_total',
    'Client requests that the cluster failed to serve: NO_QUORUM, DEADLINE, OUTCOME_UNKNOWN, OVERLOADED, DISK_FULL or INTERNAL.',
    ({ meters }) => meters.requests.failures,
  ),
  histogram(
    'ringkv_request_duration_seconds',
    'Time from the arrival of a client request at the gateway to its response.',
    {
      labels: ['kind'],
      read: ({ meters }) =>
        Object.values(meters.requests.kinds)
          .filter(({ kind }) => !['watch', 'list_wait', 'acknowledge', 'unknown'].includes(kind))
          .map(({ kind, latency }) => [[kind], latency]),
    },
  ),
  counter(
    'ringkv_slow_requests_total',
    'Client requests that took longer than the slowRequest setting.',
    ({ meters }) => meters.slowRequests,
  ),
  counter(
    'ringkv_overload_rejections_total',
    'Client requests that were rejected with OVERLOADED.',
    ({ meters }) => meters.requests.overloaded,
  ),
  counter(
    'ringkv_limit_waits_total',
    'Requests and other work that have waited at each limit of this node.',
    byLimit('order', 'waits'),
  ),
  counter(
    'ringkv_limit_refusals_total',
    'Requests that each limit of this node has refused, including those that were then retried.',
    byLimit('refusal', 'refusals'),
  ),
  counter(
    'ringkv_client_bytes_total',
    'Size of the encoded requests and responses that this node has exchanged with clients.',
    by('direction', ({ meters }) => meters.clientBytes),
  ),
  counter(
    'ringkv_http_responses_total',
    'Responses of the HTTP API, by the class of their status, such as 4xx.',
    by('status', ({ meters }) => meters.httpResponses),
  ),
  gauge(
    'ringkv_http_connections',
    'Number of open connections to the HTTP API.',
    ({ meters }) => meters.httpConnections,
  ),
  gauge('ringkv_sessions', 'Number of open client sessions.', ({ node }) => node.sessions),
  gauge('ringkv_watches', 'Number of open client watches.', ({ node }) => node.watches),
  gauge(
    'ringkv_watch_lag_seconds',
    'Longest time since a connected client was last up to date with one of its watches.',
    ({ node }) => node.watchLagSeconds,
  ),
]

const WRITES = [
  histogram(
    'ringkv_write_stage_seconds',
    'Time that writes spend in each stage on the shard leader. One write of each Raft entry is measured.',
    by('stage', ({ meters }) => meters.writeStages),
  ),
  counter(
    'ringkv_scheduler_wait_seconds_total',
    'Time that work has waited for a turn of the event loop.',
    by('class', ({ meters }) => meters.schedulerWaitSeconds),
  ),
  counter(
    'ringkv_scheduler_waits_total',
    'Number of those waits. Requests that wait behind each other in a connection count as one.',
    by('class', ({ meters }) => meters.schedulerWaits),
  ),
  histogram(
    'ringkv_log_sync_seconds',
    'Time to write a batch to the write-ahead log and make it durable.',
    ({ meters }) => meters.logWrites,
  ),
  histogram(
    'ringkv_log_batch_entries',
    'Number of Raft entries in one write to the write-ahead log.',
    ({ meters }) => meters.logBatches,
  ),
  gauge(
    'ringkv_log_files_bytes',
    'Size of the write-ahead log on disk.',
    ({ node }) => node.logBytes,
  ),
]

const TRANSACTIONS = [
  counter(
    'ringkv_transactions_total',
    'Attempts of this node, as gateway, to commit a transaction through the Raft log.',
    by('shards', ({ meters }) => meters.transactions),
  ),
  counter(
    'ringkv_txn_retries_total',
    'Transactions that lost to a concurrent one: they ended with RETRY, or the SDK expected that and sent no commit.',
    ({ meters }) => meters.requests.retries,
  ),
  counter(
    'ringkv_lock_waits_total',
    'Requests that had to wait for a lock or a reservation on this node.',
    ({ meters }) => meters.lockWaits,
  ),
  counter(
    'ringkv_reservations_expired_total',
    'Reservations on this node that were not renewed or reached reservationMaxMs.',
    ({ meters }) => meters.expiredReservations,
  ),
  gauge(
    'ringkv_txn_prepared',
    'Number of prepared transactions on this node that await their outcome.',
    ({ node }) => node.locksHeld,
  ),
  counter('ringkv_conflicts_total', 'Write conflicts in the shards that this node leads.', {
    labels: ['outcome', 'reason'],
    read: ({ meters }) => [
      ...Object.entries(meters.resolvedConflicts).map(([outcome, count]): Series<number> => [
        [outcome, 'RESOLVED'],
        count,
      ]),
      ...Object.entries(meters.rejectedConflicts).map(([reason, count]): Series<number> => [
        ['REJECTED', reason],
        count,
      ]),
    ],
  }),
  gauge(
    'ringkv_outcomes_bytes',
    'Memory used by the recorded outcomes that deduplicate retried operations.',
    ({ node }) => node.outcomeBytes,
  ),
]

const REPLICATION = [
  gauge('ringkv_shard_replicas', 'Number of replicas on this node.', ({ node }) => node.replicas),
  gauge(
    'ringkv_shard_leaders',
    'Number of shards for which this node is the serving leader.',
    ({ node }) => node.leaders,
  ),
  counter(
    'ringkv_elections_total',
    'Raft elections that replicas on this node have won.',
    by('cause', ({ meters }) => meters.elections),
  ),
  counter(
    'ringkv_leader_transfers_total',
    'Leaderships that other nodes have transferred to this one.',
    ({ meters }) => meters.elections.transfer,
  ),
  counter(
    'ringkv_snapshots_total',
    'Snapshots of shards whose transfer was completed.',
    by('direction', ({ meters }) => meters.snapshots),
  ),
  counter(
    'ringkv_snapshot_bytes_total',
    'Size of the rows in snapshot transfers, including unfinished ones.',
    by('direction', ({ meters }) => meters.snapshotBytes),
  ),
  gauge(
    'ringkv_apply_lag_entries',
    'Greatest number of entries that a replica on this node knows to be committed and has not applied.',
    ({ node }) => node.applyLagEntries,
  ),
  gauge(
    'ringkv_closed_lag_seconds',
    'Maximum lag of closed timestamps behind the applied state on this node.',
    ({ node }) => node.closedLagSeconds,
  ),
]

const CLUSTER = [
  gauge(
    'ringkv_cluster_nodes',
    'Number of nodes in the cluster, as this node sees them.',
    by('state', ({ node }) => node.nodes),
  ),
  gauge(
    'ringkv_map_shards',
    "Number of shards in this node's shard map.",
    ({ node }) => node.shards,
  ),
  gauge(
    'ringkv_map_shards_without_leader',
    'Number of shards without a known leader.',
    ({ node }) => node.shardsWithoutLeader,
  ),
  gauge(
    'ringkv_map_shards_under_replicated',
    'Number of shards with a replica on a node that is not up. Members of the placement group also count those with too few voters.',
    ({ node }) => node.shardsUnderReplicated,
  ),
  gauge(
    'ringkv_tasks',
    'Number of unfinished tasks, such as drains. It is 0 except on the placement leader.',
    by('state', ({ node }) => node.tasks),
  ),
  gauge(
    'ringkv_peers_unreachable',
    'Number of other nodes that have not responded to this one for several election timeouts.',
    ({ node }) => node.peersUnreachable,
  ),
  gauge(
    'ringkv_peer_round_trip_seconds',
    'Latest heartbeat round trip, summarized over the peers that have responded in the last 8 s; 0 if there are none.',
    by('statistic', ({ node }) => node.roundTripSeconds),
  ),
  gauge(
    'ringkv_clock_offset_seconds',
    "How far this machine's clock is ahead of the median of the nodes' clocks; negative if it is behind.",
    ({ node }) => node.clockOffsetSeconds,
  ),
  gauge(
    'ringkv_cluster_version',
    'The cluster version, which determines the enabled features.',
    ({ node }) => node.clusterVersion,
  ),
]

const STORAGE = [
  gauge('ringkv_disk_free_bytes', 'Free bytes on the data disk.', ({ node }) => node.diskFreeBytes),
  gauge(
    'ringkv_disk_reserve_bytes',
    'Free bytes on the data disk below which the node rejects writes.',
    ({ node }) => node.diskReserveBytes,
  ),
  gauge('ringkv_disk_size_bytes', 'Size of the data disk.', ({ node }) => node.diskTotalBytes),
  counter(
    'ringkv_cache_reads_total',
    'Reads of keys by replicas on this node. A miss needs the storage engine.',
    by('result', ({ meters }) => meters.cacheReads),
  ),
  counter(
    'ringkv_apply_loaded_bytes_total',
    'Bytes that replicas on this node have read from the storage engine to apply log entries.',
    ({ meters }) => meters.apply.loadedBytes,
  ),
  counter(
    'ringkv_apply_work_bytes_total',
    'Bytes of values that they have parsed, searched or compared, plus a fixed amount per operation.',
    ({ meters }) => meters.apply.work,
  ),
  gauge(
    'ringkv_cache_bytes',
    "Memory used by the cache of the keys' latest versions.",
    ({ node }) => node.cacheBytes,
  ),
  gauge(
    'ringkv_key_index_built_ratio',
    'Fraction of the key index that is built. Until it is 1, scans by prefix read all keys.',
    ({ node }) => node.keyIndexRatio,
  ),
  gauge(
    'ringkv_indexes_building',
    'Indexes of collections that this node has not finished building.',
    ({ node }) => node.indexesBuilding,
  ),
  gauge(
    'ringkv_index_built_ratio',
    'Mean built fraction of the indexes that this node is building; 1 if there are none.',
    ({ node }) => node.indexBuiltRatio,
  ),
  counter(
    'ringkv_index_rows_written_total',
    'Rows that this node has added to or deleted from the indexes of collections.',
    ({ node }) => node.indexRowsWritten,
  ),
  counter(
    'ringkv_scan_engine_rows_total',
    'Engine rows that scans have read. It is far above the rows returned if they pass many deleted keys.',
    ({ meters }) => meters.scanRowsRead,
  ),
  counter(
    'ringkv_scan_cache_rows_total',
    'Index rows that scans in key order, queries and counts have read. A miss needs the storage engine.',
    by('result', ({ meters }) => meters.scanCacheRows),
  ),
  gauge(
    'ringkv_scan_cache_bytes',
    'Memory and disk space used by the cache of scanned rows.',
    by('medium', ({ node }) => node.scanCacheBytes),
  ),
  counter(
    'ringkv_engine_stall_seconds_total',
    'Time for which RocksDB has delayed or stopped writes, because flushes or compactions were behind.',
    ({ engine }) => engine.stallSeconds,
  ),
  gauge(
    'ringkv_engine_compaction_debt_bytes',
    "RocksDB's estimate of the bytes that compaction has yet to rewrite.",
    ({ engine }) => engine.compactionDebtBytes,
  ),
  gauge(
    'ringkv_gc_lag_seconds',
    'How long the oldest MVCC garbage on this node has been collectable without being collected; 0 if there is none. A few seconds are normal.',
    ({ node }) => node.gcLagSeconds,
  ),
  gauge(
    'ringkv_keyspace_keys',
    'Number of live keys in the shards that this node leads.',
    by('keyspace', (measurement) => usageOf(measurement, 'keys')),
  ),
  gauge(
    'ringkv_keyspace_live_bytes',
    'Size of live keys and values in the shards that this node leads.',
    by('keyspace', (measurement) => usageOf(measurement, 'bytes')),
  ),
  gauge(
    'ringkv_keyspace_history_bytes',
    'Size of superseded but still readable versions in the shards that this node leads.',
    by('keyspace', (measurement) => usageOf(measurement, 'historyBytes')),
  ),
  gauge(
    // A label for the keyspace would exceed the documented number of series.
    'ringkv_receipt_bytes',
    'Size of the receipts of offline edits, of all keyspaces, in the shards that this node leads.',
    ({ keyspaces }) => keyspaces.reduce((sum, each) => sum + each.receiptBytes, 0),
  ),
]

const BACKUPS = [
  gauge(
    'ringkv_backup_age_seconds',
    'Time since the newest restorable moment of the backup repository that is furthest behind; 0 if there is none.',
    ({ node }) => node.backupAgeSeconds,
  ),
  gauge(
    'ringkv_backups_broken',
    'Backup repositories whose writer reports lost files or a missing keyspace. Alert above 0.',
    ({ node }) => node.backupsBroken,
  ),
  gauge(
    'ringkv_backup_protection_age_ratio',
    "Greatest age of a backup's protected timestamp, as a fraction of its maximum age. Alert above 0.5; at 1 it lapses.",
    ({ node }) => node.backupProtectionRatio,
  ),
  gauge(
    'ringkv_protected_timestamp_age_seconds',
    'Age of the oldest protected timestamp that still holds back MVCC garbage collection; 0 if there is none.',
    ({ node }) => node.protectedAgeSeconds,
  ),
]

const SECURITY = [
  gauge(
    'ringkv_certificate_left_seconds',
    'Time until a certificate that this node uses or trusts expires.',
    by('certificate', ({ certificates }) =>
      Object.fromEntries(certificates.map(({ of, secondsLeft }) => [of, secondsLeft])),
    ),
  ),
  counter(
    'ringkv_login_failures_total',
    'Password logins that this node has rejected.',
    ({ meters }) => meters.failedLogins,
  ),
  counter(
    'ringkv_audit_dropped_lines_total',
    'Audit entries that could not be written.',
    ({ process }) => process.auditLinesDropped,
  ),
]

const PROCESS = [
  gauge(
    'ringkv_build_info',
    "Always 1. The label holds the version of this node's software.",
    by('version', ({ node }) => ({ [node.version]: 1 })),
  ),
  gauge('ringkv_ready', '1 if the readiness probe succeeds, otherwise 0.', ({ isReady }) =>
    Number(isReady),
  ),
  gauge(
    'ringkv_cpu_busy_ratio',
    'Utilization of the event loop, or of the CPU quota if that is higher.',
    ({ node }) => node.cpuBusy,
  ),
  gauge(
    'ringkv_cpu_spare_ratio',
    'How much more the node could do, given the other processes on its cores.',
    ({ node }) => node.cpuSpare,
  ),
  gauge(
    'ringkv_cpu_short',
    '1 if the node is short of CPU. If that lasts, its leaders move or its shards split.',
    ({ node }) => Number(node.isShortOfCpu),
  ),
  gauge('ringkv_memory_bytes', 'Resident memory of the process.', ({ node }) => node.memoryBytes),
  gauge(
    'ringkv_memory_limit_bytes',
    'The memory setting. Above it the node shrinks its caches.',
    ({ node }) => node.memoryLimitBytes,
  ),
  gauge(
    'ringkv_memory_pool_used_ratio',
    'Use of each pool of memory for clients, as a share of its maximum. A pool can be full below 1, while others borrow the common memory or the node is above its limit.',
    by('pool', ({ node }) => node.poolRatios),
  ),
  gauge(
    'ringkv_load_level',
    'How busy the node is: 0 idle, 1 serving, 2 strained, 3 overloaded. Background work slows down as it rises.',
    ({ node }) => node.loadLevel,
  ),
  counter(
    'ringkv_logger_dropped_lines_total',
    'Log lines that could not be written.',
    ({ process }) => process.logLinesDropped,
  ),
  counter(
    'ringkv_connections_rejected_total',
    'Connections that were rejected or closed to stay within the limit on open files.',
    ({ process }) => process.connectionsRejected,
  ),
]

/** By the heading on the reference page. event-loop-lag.ts adds the delay of the event loop. */
export const DEFINITIONS: Readonly<Record<string, readonly Definition[]>> = {
  Requests: REQUESTS,
  Writes: WRITES,
  'Transactions and conflicts': TRANSACTIONS,
  Replication: REPLICATION,
  Cluster: CLUSTER,
  Storage: STORAGE,
  Backups: BACKUPS,
  Security: SECURITY,
  Process: PROCESS,
}

/** The oldest keyspaces are the same on every node, so that sums over the nodes stay correct. */
function usageOf(
  { keyspaces }: Measurement,
  what: Exclude<keyof KeyspaceMeasures, 'id' | 'name'>,
): Record<string, number> {
  const usage = keyspaces.slice(0, KEYSPACES_MAX).map((each) => [each.name, each[what]] as const)
  const others = keyspaces.slice(KEYSPACES_MAX)
  if (others.length > 0)
    usage.push([OTHER_KEYSPACES, others.reduce((sum, each) => sum + each[what], 0)])
  return Object.fromEntries(usage)
}

/** One count of each limit whose row has this property. */
function byLimit(property: keyof LimitRow, count: 'waits' | 'refusals'): Reader<number> {
  return by('limit', ({ meters }) => {
    const limits = Object.entries(meters.limits).filter(([, { row }]) => property in row)
    return Object.fromEntries(limits.map(([name, limit]) => [name, limit[count]]))
  })
}
