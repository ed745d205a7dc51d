/** A fake node that serves only the Admin service, describing a small, fixed cluster. */
import {
  Server,
  ServerCredentials,
  type sendUnaryData,
  type UntypedServiceImplementation,
} from '@grpc/grpc-js'
import { ADMIN_SERVICE } from '../../src/net/grpc/services.ts'
import { wire } from '../../src/net/wire/protobuf.ts'

type Node = wire.NodeInfo.$Properties
type Shard = wire.ShardInfo.$Properties

const GIB = 2 ** 30

function node(id: number, more: Node = {}): Node {
  const { liveness = 'up', intent = 'member' } = more
  return {
    id,
    address: `10.0.0.${id}:7401`,
    liveness,
    intent,
    state: intent === 'member' ? liveness : intent,
    version: '0.1.0',
    labels: { zone: ['a', 'b', 'c'][id % 3]! },
    replicas: 4,
    leaders: 1,
    cpuBusy: id === 1 ? 0.93 : 0.4,
    cpuSpare: id === 1 ? 0.07 : 0.5,
    cpuShort: id === 1,
    memoryBytes: 200 * 2 ** 20,
    uptimeSeconds: 3725,
    diskFreeBytes: 60 * GIB,
    diskTotalBytes: 100 * GIB,
    clockKnown: true,
    bytesKnown: true,
    bytes: (8 + id) * 2 ** 20,
    shareBytes: 10 * 2 ** 20,
    ...more,
  }
}

/** Each shard covers a quarter of the ring. */
function shard(id: number, leader: number, nodes: readonly number[]): Shard {
  const start = (id - 1) * 2 ** 30
  return {
    shard: id,
    start,
    end: start + 2 ** 30,
    leader,
    configEpoch: 1,
    rangeEpoch: 2,
    replicas: nodes.map((each, i) => ({ replica: i + 1, node: each, learner: i === 3 })),
    appliedIndex: 100 + id,
    approximateBytes: id * 2 ** 20,
    ...(id === 3 && { splitCause: 'it exceeded the split size' }),
  }
}

export const NODES: readonly Node[] = [node(1, { leaders: 2 }), node(2), node(3)]

export const SHARDS: readonly Shard[] = [
  shard(1, 1, [1, 2, 3]),
  shard(2, 2, [1, 2, 3]),
  shard(3, 3, [3, 1, 2]),
  shard(4, 1, [2, 3, 1]),
]

export const STATUS: wire.StatusResponse.$Properties = {
  clusterId: '5df641b9f1080641',
  nodeId: 1,
  version: '0.1.0',
  nodes: 3,
  nodesUp: 3,
  shards: 4,
  shardsWithLeader: 4,
  replicasWanted: 3,
  placementLeader: 2,
  placementNodes: [1, 2, 3],
  clock: 1_795_396_292_651_000,
  closedLagMs: 350,
  timeAgreed: true,
}

const KEYSPACES: readonly wire.KeyspaceInfo.$Properties[] = [
  {
    id: 1,
    name: 'default',
    policy: wire.ConflictPolicy.CONFLICT_POLICY_AUTO,
    retentionMs: 3_600_000,
    keys: 12,
    bytes: 4096,
  },
  {
    id: 2,
    name: 'users',
    partition: { kind: wire.PartitionRule.Kind.KIND_FIRST, parts: 2, separator: ':' },
    policy: wire.ConflictPolicy.CONFLICT_POLICY_TEXT,
    retentionMs: 604_800_000,
    quotaBytes: 10 * GIB,
    createdAt: 1_795_396_292_651_000,
    keys: 3,
    bytes: 2 ** 20,
    historyBytes: 2 ** 21,
    receiptBytes: 2 ** 12,
    writtenBytes: 100,
    writtenSeconds: 100,
  },
]

export const SETTINGS: wire.SettingInfo.$Properties[] = [
  { name: 'keyBytes', value: 4096, initial: 4096, least: 1, greatest: 65_536 },
  { name: 'clockActors', value: 64, initial: 64, least: 1, greatest: 4096 },
  { name: 'clockMaxAheadMs', value: 500, initial: 500, least: 1, greatest: 60_000 },
  { name: 'transactionLifetimeMs', value: 30_000, initial: 60_000, least: 1000, greatest: 600_000 },
]

const PERMISSIONS: wire.Right.$Properties[] = [
  { name: 'read', keyspace: 'users', prefix: Buffer.from('eu:\xff', 'latin1') },
  { name: 'write', keyspace: '*' },
  { name: 'observe' },
]

const ASKED_AT = 1_795_396_292_651_000

const TASKS: readonly wire.TaskInfo.$Properties[] = [
  {
    id: 3,
    kind: 'move',
    text: 'move shard 2 from node 1 to node 4',
    by: 'ada',
    state: 'done',
    createdAt: ASKED_AT,
    endedAt: ASKED_AT + 60_000_000,
  },
  {
    id: 4,
    kind: 'drain',
    text: 'drain node 3',
    by: 'bob',
    state: 'running',
    createdAt: ASKED_AT,
    left: 12,
    bytesLeft: 3 * GIB,
    lately: 2,
    latelyMs: 60_000,
    bytesLately: GIB,
    waiting: [
      { shard: 2, code: 'CATCHING_UP', detail: '10/90' },
      { shard: 3, code: 'THROTTLED' },
    ],
  },
]

const EVENTS: readonly wire.EventInfo.$Properties[] = [
  {
    at: ASKED_AT,
    kind: 'operator',
    id: 17,
    state: 'failed',
    by: 'repair',
    text: 'add a replica of shard 2 on node 4',
    note: 'node 4 no longer accepts replicas',
  },
  {
    at: ASKED_AT + 60_000_000,
    kind: 'task',
    id: 3,
    state: 'done',
    by: 'ada',
    text: 'move shard 2 from node 1 to node 4',
  },
]

const PLANNED: wire.PlannedTask.$Properties = {
  moves: [
    { shard: 2, from: 3, to: 0, bytes: 2 ** 20 },
    { shard: 3, from: 3, to: 4, bytes: 2 ** 21 },
  ],
  bytes: 3 * 2 ** 20,
  seconds: 90,
  nodes: [
    { node: 3, bytesBefore: 3 * 2 ** 20, shareBefore: 2 ** 21 },
    {
      node: 4,
      bytesBefore: 2 ** 20,
      shareBefore: 2 ** 21,
      bytesAfter: 2 ** 22,
      shareAfter: 2 ** 22,
    },
  ],
  shardsBefore: 3,
  shardsAfter: 3,
  failuresBefore: 1,
  failuresDuring: 1,
  failuresAfter: 1,
}

const RESPONSES: Partial<Record<keyof typeof ADMIN_SERVICE, object>> = {
  Status: STATUS,
  ListNodes: { nodes: NODES },
  ListShards: { shards: SHARDS },
  ListTasks: { tasks: TASKS },
  ListOperators: {
    operators: [
      {
        id: 18,
        shard: 2,
        kind: 'replace',
        reason: 'balance',
        from: 3,
        to: 4,
        bytes: 2 * GIB,
        bytesCopied: GIB,
      },
    ],
  },
  CancelTask: { id: 5, kind: 'move', text: 'rebalance by plan 5ad8', state: 'cancelled' },
  ListEvents: { events: EVENTS },
  DrainNode: PLANNED,
  ReplaceNode: PLANNED,
  RestNode: { leaders: 3 },
  MoveReplica: { ...PLANNED, task: TASKS[0], existed: true },
  SetReplicas: {
    moves: [
      { shard: 1, removes: true },
      { shard: 2, removes: true },
    ],
    failuresBefore: 1,
    failuresDuring: 0,
    failuresAfter: 0,
    warnings: ['2 replicas tolerate no more failures than 1'],
  },
  Rebalance: {
    planned: {
      ...PLANNED,
      plan: '5ad8d0a3e6b0c1f2',
      splits: [{ shard: 2, token: 9 }],
      shardsAfter: 4,
    },
  },
  ListMaintenance: { windows: [{ labels: { zone: 'a' }, until: ASKED_AT, nodes: [2, 5] }] },
  SetMaintenance: { nodes: [2, 5] },
  CheckRemoval: { problems: [] },
  ListKeyspaces: { keyspaces: KEYSPACES },
  ShowKeyspace: { keyspace: KEYSPACES[1], shards: [{ shard: 3, keys: 3, bytes: 2 ** 20 }] },
  ListBackups: { backups: [] },
  ListImports: { imports: [] },
  ListSymptoms: {},
  ShowVersion: {
    version: 16,
    software: '0.17.0',
    held: true,
    reachable: 16,
    holders: [
      { node: 2, software: '0.17.0', newest: 16 },
      { node: 3, software: '0.18.0' },
    ],
  },
  FinalizeVersion: { version: 17, software: '0.18.0', reachable: 17 },
  ListSettings: { settings: SETTINGS },
  ChangeSettings: { changes: [{ name: 'clockActors', from: 64, to: 128 }] },
  WhoAmI: {
    user: 'ada',
    roles: ['readers'],
    rights: PERMISSIONS,
    shown: 'certificate',
    expiresAt: ASKED_AT,
  },
  ListInvitations: {
    invitations: [
      { id: '5f0c1d9a77e2', hosts: ['db4.example', '10.0.0.4'], until: ASKED_AT },
      { id: '9d0e61b2c3a4', hosts: ['db5.example'], until: ASKED_AT, taken: true },
    ],
  },
  RevokeCertificates: {},
  ListRevoked: {
    certificates: [
      { serial: '4F019C22', name: 'node db1.example', endsAt: ASKED_AT },
      { serial: 'AB01', endsAt: ASKED_AT },
    ],
  },
  ListUsers: {
    users: [
      { name: 'ada', roles: ['readers'] },
      { name: 'admin', roles: ['root'] },
      { name: 'report', roles: [], hasPassword: true },
    ],
  },
  ListRoles: {
    roles: [
      { name: 'root', rights: [], users: ['admin'] },
      { name: 'readers', rights: PERMISSIONS, users: ['ada'] },
    ],
  },
}

/** Returns the fixture's address and a function that stops it. */
export async function serveFixture(): Promise<{ address: string; close: () => void }> {
  const server = new Server()
  const handlers: UntypedServiceImplementation = {}
  for (const [name, response] of Object.entries(RESPONSES)) {
    handlers[name] = (_: unknown, callback: sendUnaryData<object>) => callback(null, response)
  }
  server.addService(ADMIN_SERVICE, handlers)
  const port = await new Promise<number>((resolve, reject) => {
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (error, bound) =>
      error === null ? resolve(bound) : reject(error),
    )
  })
  return { address: `127.0.0.1:${port}`, close: () => server.forceShutdown() }
}
