/**
 * Every setting of a node, with its default, its bounds and its description. A partial
 * configuration comes in (file, environment, flags; merged by load.ts), a complete frozen one goes
 * out. Relations between settings are checked here, so that no part of the program meets an
 * impossible combination.
 */
import { z } from 'zod'
import { defaultInitialShards } from './initial-shards.ts'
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

const KIB = 2 ** 10
const SNAPSHOT_RATE_MIN = 64 * KIB
const MIB = 2 ** 20
const GIB = 2 ** 30
const SECOND = 1_000
const MINUTE = 60 * SECOND
const HOUR = 60 * MINUTE

/** The settings in the order in which help lists them. Times are milliseconds, sizes bytes. */
const shape = {
  nodeId: setting(
    wholeNumber
      .refine((id) => id >= 1 && id <= NODE_ID_MAX, `expected 1 to ${NODE_ID_MAX}`)
      .optional(),
    {
      description:
        "A founding node's id: one of the members. Other nodes get theirs from the cluster.",
      value: 'NUMBER',
      bounds: '1 to 65535',
    },
  ),
  clusterId: setting(
    z
      .string('expected text: put a number in quotation marks')
      .min(1, 'must not be empty')
      .max(64, 'has at most 64 characters')
      .regex(/^[\x21-\x7e]*$/, 'expected ASCII characters without spaces')
      .optional(),
    {
      description:
        'Names the cluster; nodes of different clusters refuse each other. Unless said, a new cluster gets a random id.',
      value: 'NAME',
      bounds: '1 to 64 ASCII characters without spaces',
    },
  ),
  members: setting(commaList(member).default([]), {
    description:
      'Founds a cluster: its first nodes, the same list on every one of them; the first three (or five) hold the placement group.',
    value: 'ID=HOST:PORT,…',
  }),
  join: setting(commaList(address).default([]), {
    description:
      'Joins a cluster: the addresses of some of its nodes. Once the node has joined, its data directory is enough.',
    value: 'HOST:PORT,…',
  }),
  joinToken: setting(z.string().min(1, 'must not be empty').optional(), {
    description:
      'With join: gets the certificate of a new node, once. Made by kvctl node invite. Others on this machine can see arguments: better use RINGKV_JOIN_TOKEN or joinTokenFile.',
    value: 'TOKEN',
  }),
  joinTokenFile: setting(file, {
    description: 'The same, read from a file that nobody but its owner can read.',
    value: 'FILE',
  }),
  listen: setting(address.default('127.0.0.1:7400'), {
    description: 'Where this node serves gRPC.',
    value: 'HOST:PORT',
    initial: '127.0.0.1:7400',
  }),
  advertise: setting(address.optional(), {
    description: 'The address under which others reach this node; unless said, that of listen.',
    value: 'HOST:PORT',
  }),
  http: setting(z.union([address, z.literal('')], 'expected HOST:PORT').default(''), {
    description: 'Where metrics and health are served over HTTP; unless said, nowhere.',
    value: 'HOST:PORT',
  }),
  data: setting(
    path.refine((name) => name !== '', 'must not be empty'),
    {
      description: 'The data directory. It belongs to this node alone.',
      value: 'DIRECTORY',
    },
  ),
  insecure: setting(yesOrNo.default(false), {
    description:
      'Plaintext without authentication, instead of TLS. Accepted on loopback addresses only.',
    value: '',
  }),
  tlsCa: setting(file, {
    description: 'The trusted CAs, one or more, of nodes and of users with a certificate.',
    value: 'FILE',
  }),
  tlsCert: setting(file, {
    description:
      "This node's certificate, made by kvctl cert create-node. A new one is taken without a restart.",
    value: 'FILE',
  }),
  tlsKey: setting(file, {
    description: 'The key of tlsCert. Nobody but its owner may be able to read it.',
    value: 'FILE',
  }),
  labels: setting(labels.default({}), {
    description: 'Failure domains that this node lies in: zone=…, rack=…, host=….',
    value: 'NAME=VALUE,…',
  }),
  capacity: setting(
    numeric('expected a number')
      .refine((share) => share >= 0.001 && share <= 1000, 'expected 0.001 to 1000')
      .default(1),
    {
      description: 'Share of replicas that this node should carry, relative to the other nodes.',
      value: 'NUMBER',
      bounds: '0.001 to 1000',
      initial: '1',
    },
  ),
  logLevel: setting(oneOf(['debug', 'info', 'warn', 'error']).default('info'), {
    description: 'The least important messages that are logged.',
    value: 'LEVEL',
    bounds: 'debug, info, warn or error',
    initial: 'info',
  }),
  logFile: setting(path.default(''), {
    description: 'Where to log; unless said, to standard error.',
    value: 'FILE',
  }),
  auditFile: setting(path.default(''), {
    description:
      'Where changes by administrators and refused requests are recorded, as lines of JSON; unless said, nowhere.',
    value: 'FILE',
  }),
  auditFileSize: size(
    'An audit file of this size is renamed, to .1, and a new one begins; older ones move on to .2 and so forth.',
    64 * MIB,
    [64 * KIB, GIB],
  ),
  auditFiles: count('Renamed audit files that are kept.', 10, [1, 1000]),
  auditRequired: setting(yesOrNo.default(false), {
    description:
      'Refuse changes by administrators while the audit file cannot be written. Needs auditFile.',
    value: '',
  }),

  replicas: count('Replicas per shard. Fixed when the cluster is founded.', 3, [1, 7]),
  initialShards: derivedCount(
    'Shards that the ring starts with; unless said, four for each founding member. Fixed when the cluster is founded.',
    [1, 65_536],
  ),

  raftTick: time('One tick of the Raft clock.', 50, [1, SECOND]),
  raftHeartbeat: time('How often a leader sends heartbeats.', 100, [1, 10 * SECOND]),
  raftElection: time(
    'Silence of a leader after which followers campaign, each after 1 to 2 times this. At least 5 × raftHeartbeat.',
    500,
    [5, MINUTE],
  ),
  raftHibernateAfter: time(
    'A shard with nothing to do for this long goes to sleep: no heartbeats, no lease. 0ms = never.',
    SECOND,
    [0, HOUR],
  ),
  raftLeaseDrift: time(
    'Margin of a leader lease beyond one tick, for drift between monotonic clocks.',
    50,
    [0, MINUTE],
  ),
  raftMaxMessage: size('Entries of one Raft message and commands of one entry.', MIB, [
    4 * KIB,
    64 * MIB,
  ]),
  raftMaxInflightMessages: count(
    'Raft messages on their way to one follower of one shard.',
    256,
    [1, 65_536],
  ),
  raftMaxInflight: size('Bytes on their way to one follower of one shard.', 16 * MIB, [
    64 * KIB,
    GIB,
  ]),
  raftMaxUncommitted: size(
    'Bytes of a shard that are proposed and not committed; beyond them it answers OVERLOADED.',
    64 * MIB,
    [64 * KIB, 4 * GIB],
  ),
  logFileSize: size('One file of the write-ahead log.', 64 * MIB, [64 * KIB, GIB]),
  logMax: size(
    'Log kept for followers that are behind, on the whole node; beyond it the largest laggards get snapshots.',
    512 * MIB,
    [128 * KIB, 1024 * GIB],
  ),
  snapshotConcurrent: count(
    'Snapshots that this node sends to followers at once; others wait for their turn.',
    2,
    [1, 64],
  ),
  snapshotRate: size(
    'Bytes of snapshots that this node sends in a second, to all followers together. 0B = no limit.',
    64 * MIB,
    [0, 16 * GIB],
  ),
  memory: derivedSize(
    'What this process may use: caches, tables, requests and the engine share it. Unless said, a quarter of the machine, at most 512MiB.',
    [MEMORY_MIN_BYTES, 1024 * GIB],
  ),
  logCache: derivedSize(
    'Recent log entries kept in memory, on the whole node; unless said, a part of memory.',
    [0, 64 * GIB],
  ),

  reads: setting(oneOf(['lease', 'read-index']).default('lease'), {
    description:
      'How leaders make sure that they still lead before they answer a read: by a lease (local, trusts that monotonic clocks drift little), or by read-index (a round of heartbeats for each batch of reads, trusts no clock).',
    value: 'HOW',
    bounds: 'lease or read-index',
    initial: 'lease',
  }),
  cacheHeads: derivedSize(
    'Newest versions kept in memory, on the whole node; unless said, a part of memory.',
    [0, 256 * GIB],
  ),
  writeBuffer: derivedSize(
    'One write buffer of the engine, which has two at most; unless said, a part of memory.',
    [64 * KIB, 4 * GIB],
  ),
  checkpointBytes: size(
    'Bytes written to the engine after which they are made durable there; up to a fifth more or less, so that nodes take turns.',
    24 * MIB,
    [4 * KIB, 16 * GIB],
  ),
  checkpointInterval: time(
    'The longest time between two such checkpoints; what lies behind the last one is replayed at start.',
    30 * SECOND,
    [100, HOUR],
  ),
  outcomesMax: derivedSize(
    'Outcomes of operation ids kept in memory, on the whole node; beyond it new writes get OVERLOADED. Unless said, a part of memory.',
    [64 * KIB, 64 * GIB],
  ),
  nodeDownAfter: time(
    'Silence after which a node counts as lost and its replicas are replaced. The same on all nodes.',
    5 * MINUTE,
    [10 * SECOND, 24 * HOUR],
  ),
  replicaCheckEvery: time(
    'How often the replicas of each shard are compared, in the background. 0ms = only by kvctl shard check.',
    24 * HOUR,
    [0, 365 * 24 * HOUR],
  ),
  diskReserve: size(
    'While less than this is free on the data disk, the node leads nothing that another can lead, and takes no writes.',
    256 * MIB,
    [0, 1024 * GIB],
  ),

  requestTimeout: time("How long a client's request waits when it does not say.", 10 * SECOND, [
    10,
    HOUR,
  ]),
  stopGrace: time(
    'How long a stop takes at most to hand leaders over and to finish requests.',
    5 * SECOND,
    [0, HOUR],
  ),
  requestsMax: derivedSize(
    'Requests of all clients that are being served, on the whole node; beyond it new ones get OVERLOADED. Unless said, a part of memory.',
    [MIB, 64 * GIB],
  ),
  sessionMaxRequests: count(
    'Requests that one client session may have open.',
    16_384,
    [1, 1_000_000],
  ),
  sessionMaxBytes: size('Bytes of the requests that one client session may have open.', 64 * MIB, [
    64 * KIB,
    16 * GIB,
  ]),
  slowReaderTimeout: time(
    'A client that takes no answer for this long, while answers wait for it, is cut off.',
    30 * SECOND,
    [100, HOUR],
  ),
  connectionsPerAddress: count(
    'Connections of clients from one address; beyond them new ones are closed. With TLS, those of nodes do not count.',
    1024,
    [1, 65_536],
  ),
  connectionMaxStreams: count(
    'Calls and sessions that one connection may have open. Each streaming watch is one call; a gRPC client queues further calls without an error.',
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
        'must be at least 64KiB (or 0B): a slower transfer looks like a dead one',
      )
    }
    const ids = config.members.map(({ node }) => node)
    if (new Set(ids).size !== ids.length) issue('members', 'a node id appears twice')
    const addresses = new Set(config.members.map(({ address }) => address))
    if (addresses.size !== ids.length) issue('members', 'an address appears twice')
    if (ids.length > 0) {
      if (config.nodeId === undefined) {
        issue('nodeId', `must be given with members: it is one of ${ids.join(', ')}`)
      } else if (!ids.includes(config.nodeId)) {
        issue('members', `nodeId ${config.nodeId} is not among ${ids.join(', ')}`)
      }
      if (ids.length < config.replicas) {
        issue('replicas', `needs at least as many members, there are ${ids.length}`)
      }
    }
    if (config.auditRequired && config.auditFile === '') {
      issue('auditRequired', 'needs auditFile: it says where to record')
    }
    const tls = ['tlsCa', 'tlsCert', 'tlsKey'] as const
    const missing = tls.filter((key) => config[key] === undefined)
    const token = config.joinToken === undefined ? 'joinTokenFile' : 'joinToken'
    const hasToken = config[token] !== undefined
    if (config.joinToken !== undefined && config.joinTokenFile !== undefined) {
      issue('joinTokenFile', 'cannot be together with joinToken: leave out one of them')
    }
    if (hasToken && config.insecure) {
      issue(token, 'is for secure clusters: leave it out, or leave out insecure')
    } else if (hasToken && missing.length === tls.length) {
      if (config.join.length === 0) issue('join', 'must be given with a join token')
    } else if (config.insecure && missing.length < tls.length) {
      issue('insecure', 'cannot be together with TLS: leave out one of them')
    } else if (!config.insecure && missing.length === tls.length) {
      issue(
        'insecure',
        'TLS needs tlsCa, tlsCert and tlsKey (made by kvctl cert), or a new node a joinToken; or say insecure (loopback addresses only)',
      )
    } else if (!config.insecure) {
      for (const key of missing) issue(key, 'must be given: TLS needs tlsCa, tlsCert and tlsKey')
    } else if (!isLoopback(config.listen)) {
      issue('listen', `plaintext is served on loopback addresses only, not on ${config.listen}`)
    }
  })
  .transform((config) => {
    const memory = config.memory ?? defaultMemory()
    const parts = partsOf(memory)
    return Object.freeze({
      ...config,
      advertise: config.advertise ?? config.listen,
      initialShards: config.initialShards ?? defaultInitialShards(config.members.length),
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

/** Whether only programs of the same machine reach this address. */
export function isLoopback(listen: string): boolean {
  return /^(localhost|127\.\d+\.\d+\.\d+|\[::1\]):/.test(listen)
}
