/**
 * The schema of a node's configuration: every setting with its default, bounds and description. It
 * turns a partial configuration (file, environment and flags, merged by load.ts) into a complete,
 * frozen one. Constraints between settings are checked here, so that no other code sees an invalid
 * combination.
 */
import { z } from 'zod'
import { REPLICATION_FACTOR_MAX } from '../base/replication-factor.ts'
import { defaultMemory, MEMORY_MIN_BYTES, partsOf } from './memory.ts'
import { count, derivedCount, derivedSize, setting, size, time, wholeNumber } from './setting.ts'
import { shownDuration } from './units.ts'
import {
  address,
  commaList,
  file,
  labels,
  member,
  NODE_ID_MAX,
  numeric,
  oneOf,
  path,
  yesOrNo,
} from './value-schemas.ts'
import { SNAPSHOT_RATE_MIN } from '../base/rate-limit.ts'

const KIB = 2 ** 10
const MIB = 2 ** 20
const GIB = 2 ** 30
const SECOND = 1_000
const MINUTE = 60 * SECOND
const HOUR = 60 * MINUTE

/** The settings, in help order. Durations are in milliseconds, sizes in bytes. */
const shape = {
  nodeId: setting(
    wholeNumber
      .refine((id) => id >= 1 && id <= NODE_ID_MAX, `expected 1 to ${NODE_ID_MAX}`)
      .optional(),
    {
      description:
        'The id of an initial member; must be listed in members. Joining nodes are assigned an id by the cluster.',
      value: 'NUMBER',
      bounds: '1 to 65535',
    },
  ),
  clusterId: setting(
    z
      .string('expected text: put a number in quotation marks')
      .min(1, 'must not be empty')
      .max(64, 'must have at most 64 characters')
      .regex(/^[\x21-\x7e]*$/, 'expected ASCII characters without spaces')
      .optional(),
    {
      description:
        'The name of the cluster. Nodes of different clusters reject each other. By default, a new cluster gets a random id.',
      value: 'NAME',
      bounds: '1 to 64 ASCII characters without spaces',
    },
  ),
  members: setting(commaList(member).default([]), {
    description:
      'The initial members, to bootstrap a new cluster. The list must be the same on all of them. The first three (or five) host the placement group.',
    value: 'ID=HOST:PORT,…',
  }),
  join: setting(commaList(address).default([]), {
    description:
      'Addresses of existing nodes, to join their cluster. After joining, the node needs only its data directory.',
    value: 'HOST:PORT,…',
  }),
  joinToken: setting(z.string().min(1, 'must not be empty').optional(), {
    description:
      'A single-use token from kvctl node invite, with which a joining node obtains its certificate. Other users can see command-line arguments, so prefer RINGKV_JOIN_TOKEN or joinTokenFile.',
    value: 'TOKEN',
  }),
  joinTokenFile: setting(file, {
    description: 'A file that contains the join token. It must be readable only by its owner.',
    value: 'FILE',
  }),
  listen: setting(address.default('127.0.0.1:7400'), {
    description: 'The address on which this node serves gRPC.',
    value: 'HOST:PORT',
    initial: '127.0.0.1:7400',
  }),
  advertise: setting(address.optional(), {
    description: 'The address at which clients and peers reach this node. Defaults to listen.',
    value: 'HOST:PORT',
  }),
  http: setting(z.union([address, z.literal('')], 'expected HOST:PORT').default(''), {
    description:
      'The address on which metrics and health checks are served over HTTP. Disabled by default.',
    value: 'HOST:PORT',
  }),
  api: setting(z.union([address, z.literal('')], 'expected HOST:PORT').default(''), {
    description:
      'The address on which the HTTP API serves data, with the same TLS and permissions as gRPC. Disabled by default.',
    value: 'HOST:PORT',
  }),
  metricsKeyspaceNames: setting(yesOrNo.default(false), {
    description:
      'Label metrics with the names of keyspaces instead of their ids, although anybody who can reach the HTTP port can read them. An insecure node always does.',
    value: '',
  }),
  data: setting(
    path.refine((name) => name !== '', 'must not be empty'),
    {
      description: 'The data directory. It must not be shared with another node.',
      value: 'DIRECTORY',
    },
  ),
  insecure: setting(yesOrNo.default(false), {
    description:
      'Use plaintext without authentication instead of mTLS. Allowed only on loopback addresses.',
    value: '',
  }),
  tlsCa: setting(file, {
    description: 'The trusted CA certificates (one or more) for node and client certificates.',
    value: 'FILE',
  }),
  tlsCert: setting(file, {
    description:
      "This node's certificate, from kvctl cert create-node. It is reloaded without a restart.",
    value: 'FILE',
  }),
  tlsKey: setting(file, {
    description: 'The private key of tlsCert. It must be readable only by its owner.',
    value: 'FILE',
  }),
  labels: setting(labels.default({}), {
    description: 'The failure domains of this node: zone=…, rack=…, host=….',
    value: 'NAME=VALUE,…',
  }),
  capacity: setting(
    numeric('expected a number')
      .refine((share) => share >= 0.001 && share <= 1000, 'expected 0.001 to 1000')
      .default(1),
    {
      description: "This node's weight for replica placement, relative to the other nodes.",
      value: 'NUMBER',
      bounds: '0.001 to 1000',
      initial: '1',
    },
  ),
  logLevel: setting(oneOf(['debug', 'info', 'warn', 'error']).default('info'), {
    description: 'The minimum severity of logged messages.',
    value: 'LEVEL',
    bounds: 'debug, info, warn or error',
    initial: 'info',
  }),
  logFile: setting(path.default(''), {
    description: 'The log file. Defaults to standard error.',
    value: 'FILE',
  }),
  auditFile: setting(path.default(''), {
    description:
      'The audit log, which records administrative changes and denied requests as JSON lines. Disabled by default.',
    value: 'FILE',
  }),
  auditFileSize: size(
    'The size at which the audit log is rotated: it is renamed to .1, and older files to .2 and so on.',
    64 * MIB,
    [64 * KIB, GIB],
  ),
  auditFiles: count('The number of rotated audit logs to keep.', 10, [1, 1000]),
  auditRequired: setting(yesOrNo.default(false), {
    description:
      'Reject administrative changes while the audit log cannot be written. Requires auditFile.',
    value: '',
  }),

  replicas: count(
    'The number of replicas per shard in a new cluster. There must be at least as many `members`. To change it after bootstrap, use `kvctl cluster replicas`.',
    3,
    [1, REPLICATION_FACTOR_MAX],
  ),
  initialShards: derivedCount(
    'The initial number of shards. Defaults to the fewest that spread the data evenly: one on three nodes, two on six. Fixed at bootstrap. The JSON of --print-config has the default for members of equal capacity and without labels.',
    [1, 65_536],
  ),

  raftTick: time('The duration of one Raft tick.', 50, [1, SECOND]),
  raftHeartbeat: time('The interval between Raft heartbeats.', 100, [1, 10 * SECOND]),
  raftElection: time(
    'The election timeout. A follower campaigns after a random 1 to 2 times this period without contact from its leader. At least 5 × raftHeartbeat.',
    500,
    [5, MINUTE],
  ),
  raftHibernateAfter: time(
    'The idle time after which a shard hibernates: it sends no heartbeats and holds no lease. 0ms disables hibernation.',
    SECOND,
    [0, HOUR],
  ),
  raftLeaseDrift: time(
    'The safety margin of a leader lease, in addition to one tick, for drift between monotonic clocks.',
    50,
    [0, MINUTE],
  ),
  raftMaxMessage: size(
    'The maximum size of the entries in one Raft message, and of the commands in one entry.',
    MIB,
    [4 * KIB, 64 * MIB],
  ),
  raftMaxInflightMessages: count(
    'The maximum number of Raft messages in flight to one follower of one shard.',
    256,
    [1, 65_536],
  ),
  raftMaxInflight: size('The maximum bytes in flight to one follower of one shard.', 16 * MIB, [
    64 * KIB,
    GIB,
  ]),
  raftMaxUncommitted: size(
    'The maximum size of uncommitted proposals per shard. Further writes are rejected with OVERLOADED.',
    64 * MIB,
    [64 * KIB, 4 * GIB],
  ),
  logFileSize: size('The size of one write-ahead log file.', 64 * MIB, [64 * KIB, GIB]),
  logMax: size(
    'The maximum size of the Raft log that the node retains for lagging followers. Beyond it, the followers that lag most are sent snapshots.',
    512 * MIB,
    [128 * KIB, 1024 * GIB],
  ),
  snapshotConcurrent: count(
    'The maximum number of snapshots that this node sends concurrently. Others are queued.',
    2,
    [1, 64],
  ),
  snapshotRate: size(
    'The maximum bytes per second of snapshots that this node sends, across all followers. 0B means no limit. The cluster setting of this name overrides it.',
    64 * MIB,
    [0, 16 * GIB],
  ),
  memory: derivedSize(
    "The memory budget of this process, shared by caches, tables, requests and the storage engine. It also raises V8's heap limit. Defaults to a quarter of the machine's memory, at most 512MiB.",
    [MEMORY_MIN_BYTES, 1024 * GIB],
  ),
  logCache: derivedSize(
    'The size of the node-wide cache of recent log entries. Defaults to a share of memory.',
    [0, 64 * GIB],
  ),

  reads: setting(oneOf(['lease', 'read-index']).default('lease'), {
    description:
      'How a leader confirms its leadership before serving a read: lease (local; assumes bounded drift of monotonic clocks) or read-index (one heartbeat round per batch of reads; no clock assumptions).',
    value: 'MODE',
    bounds: 'lease or read-index',
    initial: 'lease',
  }),
  cacheHeads: derivedSize(
    'The size of the node-wide cache of the newest version of each key. Defaults to a share of memory.',
    [0, 256 * GIB],
  ),
  writeBuffer: derivedSize(
    'The size of one write buffer of the storage engine, which has at most two. Defaults to a share of memory.',
    [64 * KIB, 4 * GIB],
  ),
  checkpointBytes: size(
    'The bytes written to the storage engine between checkpoints, which make them durable. Varied by up to 20% so that nodes do not checkpoint together.',
    24 * MIB,
    [4 * KIB, 16 * GIB],
  ),
  checkpointInterval: time(
    'The maximum time between checkpoints. The log after the last checkpoint is replayed at startup.',
    30 * SECOND,
    [100, HOUR],
  ),
  outcomesMax: derivedSize(
    'The node-wide memory limit for recorded outcomes, which deduplicate retried writes. Beyond it, new writes are rejected with OVERLOADED. Defaults to a share of memory.',
    [64 * KIB, 64 * GIB],
  ),
  nodeDownAfter: time(
    'The time after which an unresponsive node is considered down and its replicas are replaced. Use the same value on all nodes.',
    5 * MINUTE,
    [10 * SECOND, 24 * HOUR],
  ),
  replicaCheckEvery: time(
    "The interval between background consistency checks of each shard's replicas. 0ms disables them; `kvctl shard check` still works.",
    24 * HOUR,
    [0, 365 * 24 * HOUR],
  ),
  diskReserve: size(
    'The minimum free space on the data disk. Below it, the node transfers leadership where possible and rejects writes. The default, or a larger value, grows to what a compaction needs: at most 1.75 GiB.',
    256 * MIB,
    [0, 1024 * GIB],
  ),

  requestTimeout: time('The timeout of client requests that specify none.', 10 * SECOND, [
    10,
    HOUR,
  ]),
  slowRequest: time(
    'The duration from which a client request is logged as slow and listed by "kvctl slow". 0 disables this.',
    500,
    [0, HOUR],
  ),
  stopGrace: time(
    'The maximum time that a graceful shutdown spends transferring leadership and finishing requests.',
    5 * SECOND,
    [0, HOUR],
  ),
  requestsMax: derivedSize(
    'The node-wide memory limit for client requests in flight. Beyond it, new requests are rejected with OVERLOADED. Defaults to a share of memory.',
    [MIB, 64 * GIB],
  ),
  sessionMaxRequests: count(
    'The maximum number of requests in flight per client session.',
    16_384,
    [1, 1_000_000],
  ),
  sessionMaxBytes: size('The maximum bytes of requests in flight per client session.', 64 * MIB, [
    64 * KIB,
    16 * GIB,
  ]),
  slowReaderTimeout: time(
    'The time after which a client that does not read its pending responses is disconnected.',
    30 * SECOND,
    [100, HOUR],
  ),
  connectionsPerAddress: count(
    'The maximum number of client connections from one address. Further ones are closed. With TLS, connections from nodes do not count.',
    1024,
    [1, 65_536],
  ),
  connectionMaxStreams: count(
    'The maximum number of concurrent calls and sessions per connection. Each streaming watch is one call; a gRPC client queues further calls without an error.',
    16_384,
    [16, 65_536],
  ),
}

export const configSchema = z
  .strictObject(shape)
  .superRefine((config, context) => {
    const issue = (path: string, message: string) =>
      context.addIssue({ code: 'custom', path: [path], message })
    if (config.raftElection < 5 * config.raftHeartbeat) {
      issue(
        'raftElection',
        `must be at least 5 × raftHeartbeat (${shownDuration(config.raftHeartbeat)})`,
      )
    }
    if (config.raftHeartbeat < config.raftTick)
      issue('raftHeartbeat', 'must be at least one raftTick')
    if (config.raftTick + config.raftLeaseDrift >= config.raftElection) {
      issue('raftLeaseDrift', 'raftTick + raftLeaseDrift must be below raftElection')
    }
    if (config.snapshotRate > 0 && config.snapshotRate < SNAPSHOT_RATE_MIN) {
      issue(
        'snapshotRate',
        'must be at least 64KiB (or 0B): a slower transfer is indistinguishable from a failed one',
      )
    }
    const ids = config.members.map(({ node }) => node)
    if (new Set(ids).size !== ids.length) issue('members', 'a node id appears twice')
    const addresses = new Set(config.members.map(({ address }) => address))
    if (addresses.size !== ids.length) issue('members', 'an address appears twice')
    if (ids.length > 0) {
      if (config.nodeId === undefined) {
        issue('nodeId', `must be given with members, as one of ${ids.join(', ')}`)
      } else if (!ids.includes(config.nodeId)) {
        issue('members', `nodeId ${config.nodeId} is not among ${ids.join(', ')}`)
      }
      if (ids.length < config.replicas) {
        issue('replicas', `needs at least as many members, but there are ${ids.length}`)
      }
    }
    if (config.auditRequired && config.auditFile === '') {
      issue('auditRequired', 'needs auditFile to be set')
    }
    const tls = ['tlsCa', 'tlsCert', 'tlsKey'] as const
    const missing = tls.filter((key) => config[key] === undefined)
    const token = config.joinToken === undefined ? 'joinTokenFile' : 'joinToken'
    const hasToken = config[token] !== undefined
    if (config.joinToken !== undefined && config.joinTokenFile !== undefined) {
      issue('joinTokenFile', 'cannot be combined with joinToken; remove one of them')
    }
    if (hasToken && config.insecure) {
      issue(token, 'is for secure clusters; remove it, or remove insecure')
    } else if (hasToken && missing.length === tls.length) {
      if (config.join.length === 0) issue('join', 'must be given with a join token')
    } else if (config.insecure && missing.length < tls.length) {
      issue('insecure', 'cannot be combined with TLS settings; remove one of them')
    } else if (!config.insecure && missing.length === tls.length) {
      issue(
        'insecure',
        'TLS needs tlsCa, tlsCert and tlsKey (see kvctl cert), or a joinToken for a new node; ' +
          'otherwise set insecure (loopback addresses only)',
      )
    } else if (!config.insecure) {
      for (const key of missing) issue(key, 'must be given: TLS needs tlsCa, tlsCert and tlsKey')
    } else if (!isLoopback(config.listen)) {
      issue('listen', `plaintext is served on loopback addresses only, not on ${config.listen}`)
    } else if (config.api !== '' && !isLoopback(config.api)) {
      issue('api', `plaintext is served on loopback addresses only, not on ${config.api}`)
    }
  })
  .transform((config) => {
    const memory = config.memory ?? defaultMemory()
    const parts = partsOf(memory)
    return Object.freeze({
      ...config,
      advertise: config.advertise ?? config.listen,
      memory,
      logCache: config.logCache ?? parts.logCache,
      cacheHeads: config.cacheHeads ?? parts.cacheHeads,
      writeBuffer: config.writeBuffer ?? parts.writeBuffer,
      outcomesMax: config.outcomesMax ?? parts.outcomesMax,
      requestsMax: config.requestsMax ?? parts.requestsMax,
    })
  })

export type Config = z.output<typeof configSchema>

/** The configuration of a node that belongs to a cluster. */
export type NodeConfig = Config & { readonly nodeId: number; readonly clusterId: string }

/** Whether the address is reachable only from the same machine. */
export function isLoopback(listen: string): boolean {
  return /^(localhost|127\.\d+\.\d+\.\d+|\[::1\]):/.test(listen)
}
