import assert from 'node:assert/strict'
import { createServer, type Server as TcpServer, type Socket } from 'node:net'
import { crc32c } from '@node-rs/crc32'
import {
  credentials,
  Metadata,
  status,
  type Server,
  type ServerDuplexStream,
  type ServerWritableStream,
  type ServiceError,
} from '@grpc/grpc-js'
import { MalformedBytes } from '../../../src/base/bytes.ts'
import { systemClock, systemScheduler, type Scheduler } from '../../../src/base/clock.ts'
import type { Contacts } from '../../../src/base/contacts.ts'
import { currentScope } from '../../../src/flow/request-scope.ts'
import { ERROR_TABLE, RingKvError } from '../../../src/base/errors.ts'
import {
  keyOfBytes,
  keyspaceId,
  nodeId,
  replicaId,
  shardId,
  timestamp,
  token,
  type NodeId,
  type ShardId,
} from '../../../src/base/ids.ts'
import { OLDEST_SERVED } from '../../../src/base/release.ts'
import { retryAfterMsOf } from '../../../src/net/wire/error-codec.ts'
import { requestJoin } from '../../../src/net/peer/join-client.ts'
import { http2ServersOf } from '../../../src/net/grpc/grpc-internals.ts'
import { Revocations } from '../../../src/net/grpc/revocations.ts'
import { GrpcTransport } from '../../../src/net/peer/grpc-transport.ts'
import { EXCHANGE_PEERS_MIN } from '../../../src/net/peer/raft-links.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { INTERNAL_SERVICE, RAFT_SERVICE } from '../../../src/net/grpc/services.ts'
import { SnapshotDamaged } from '../../../src/net/peer/snapshot-stream.ts'
import { CallFailed, CallNotSent } from '../../../src/net/peer/transport.ts'
import type {
  ClusterReports,
  ForwardResponse,
  ForwardRequest,
  StatusReportResponse,
  JoinResponse,
  JoinRequest,
  MapUpdate,
  MembersResponse,
  MembersRequest,
  PeerHeartbeat,
  Inspection,
  InspectionResult,
  NodeHandlers,
  StoredHeadsMessage,
  StatusReport,
  PlacementResponse,
  RaftEnvelope,
  SnapshotRequest,
  SnapshotSource,
} from '../../../src/net/peer/transport.ts'
import type {
  CheckReport,
  CheckRequest,
  DigestResponse,
  ReplicaAlarm,
} from '../../../src/net/peer/check-codec.ts'
import type { DigestRequest } from '../../../src/shard/range-digest.ts'
import type { Survivor } from '../../../src/net/peer/survivor-codec.ts'
import { message } from '../../../src/raft/messages.ts'
import { waitOptions } from '../../flow/waiting.ts'
import { listen, newServer, RecordingLog, until } from '../support.ts'

type Respond = (response: ForwardResponse) => void

const USE = {
  keyspace: keyspaceId(3),
  keys: 4,
  bytes: 2 ** 41,
  historyBytes: 2 ** 42,
  receiptBytes: 2 ** 43,
}

const ALARM: ReplicaAlarm = { shard: shardId(4), node: nodeId(2), text: 'it differs' }

const REPORTS: ClusterReports = {
  notLeader: false,
  leader: nodeId(0),
  nodes: [
    {
      node: nodeId(2),
      bootCounter: 8,
      speaks: { oldest: 2, newest: 3 },
      diskFreeBytes: 2 ** 50,
      diskTotalBytes: 2 ** 51,
      memoryBytes: 7,
      uptimeSeconds: 8,
      diskReserveBytes: 2 ** 30,
      memoryLimitBytes: 9,
      cpuLoad: { busy: 0, spare: 0.5 },
      snapshotRate: 10,
      healthFlags: { stopping: false, diskFull: true, diskStalled: false, resting: false },
      alarms: [ALARM, { ...ALARM, kind: 'certificate' }],
    },
  ],
  shards: [
    {
      shard: shardId(3),
      approximateBytes: 2 ** 40,
      usage: [USE],
      leaderCause: 'a',
      splitCause: 'b',
      loadVerdict: 'c',
    },
  ],
  refused: [{ node: nodeId(7), address: 'there:1', reason: 'there is no node 7' }],
  replicasWanted: 3,
  growth: [{ keyspace: keyspaceId(2), bytes: 1000, seconds: 60 }],
}

const HEARTBEAT: StatusReport = {
  node: nodeId(1),
  identity: 'disk-1',
  address: 'here:1',
  httpAddress: 'here:2',
  labels: { zone: 'a' },
  capacity: 1.5,
  version: '0.1.0',
  bootId: 'b',
  bootCounter: 8,
  speaks: { oldest: 1, newest: 3 },
  protocol: 2,
  diskFreeBytes: 10,
  diskTotalBytes: 2 ** 50,
  memoryBytes: 3,
  uptimeSeconds: 4,
  diskReserveBytes: 5,
  memoryLimitBytes: 6,
  mapVersion: 7,
  cpuLoad: { busy: 0.75, spare: 0, quota: 0.5, eventLoop: 0.25 },
  snapshotRate: 2 ** 33,
  healthFlags: { stopping: true, diskFull: false, diskStalled: true, resting: false },
  alarms: [ALARM, { ...ALARM, kind: 'certificate' }],
  shards: [
    {
      shard: shardId(5),
      leading: true,
      term: 6,
      approximateBytes: 8,
      byteMiddle: 5,
      load: 6,
      loadMiddle: 7,
      crossingCost: 0.25,
      pinned: true,
      electionCause: 'timeout',
      usage: [USE, { ...USE, keyspace: keyspaceId(4) }],
    },
  ],
  full: true,
}

const RESPONSE: StatusReportResponse = {
  notLeader: true,
  leader: nodeId(3),
  wantFull: true,
  certain: true,
  identity: 'disk-1',
  wallMicros: 1_700_000_000_000_001,
  mapVersion: 77,
  rejection: { error: 'PERMISSION_DENIED', message: 'it was removed' },
}

const CONTACTS: Contacts = {
  placement: [nodeId(1), nodeId(2)],
  nodes: [{ node: nodeId(4), address: 'there:4', bootCounter: 5 }],
}

const JOIN: JoinRequest = {
  clusterId: '',
  identity: 'disk-4',
  node: 0,
  boot: { counter: 3, id: 'b3' },
  protocol: 1,
  speaks: { oldest: 2, newest: 3 },
  addresses: { rpc: 'here:1', http: '' },
  labels: { zone: 'b' },
  capacity: 2,
  version: '0.1.0',
  listening: true,
}

const MEMBER: JoinResponse = {
  kind: 'member',
  clusterId: 'c',
  node: nodeId(4),
  contacts: CONTACTS,
}

const ODD_KEY = keyOfBytes(Buffer.of(0, 255, 10))

const SURVIVING = shardId(7)
const SURVIVOR: Survivor = {
  node: nodeId(2),
  replica: replicaId(5),
  lastTerm: 3,
  lastIndex: 2 ** 40,
  committed: 17,
  applied: 16,
  isJoint: true,
  completeUpTo: timestamp(1_700_000_000_000_001),
  undecided: [
    {
      id: { client: 'ab', sequence: 2 ** 40, expiry: timestamp(7) },
      shard: SURVIVING,
      preparedAt: timestamp(5),
      token: token(2 ** 32 - 1),
      keys: [ODD_KEY],
      keyCount: 9,
    },
  ],
}

const CHECK_REPORT: CheckReport = {
  shard: shardId(3),
  check: 1_700_000_000_000_001,
  state: 'given-up',
  reason: 'it was split',
  ranges: 2,
  versions: 2 ** 40,
  bytes: 2 ** 50,
  replicas: [{ node: nodeId(2), state: 'differs' }],
  differences: [
    { keyspace: keyspaceId(2), first: ODD_KEY, last: ODD_KEY, nodes: [nodeId(2), nodeId(3)] },
  ],
}

/** A scripted node that records what it receives. */
class ScriptedNode implements NodeHandlers {
  readonly clocks: number[] = []
  readonly peerHeartbeats: { from: NodeId; heartbeat: PeerHeartbeat }[] = []
  readonly envelopes: { from: NodeId; envelope: RaftEnvelope }[] = []
  readonly heads: StoredHeadsMessage[] = []
  readonly lost: NodeId[] = []
  readonly undialed: NodeId[] = []
  readonly requests: ForwardRequest[] = []
  onForward: (request: ForwardRequest, respond: Respond) => void = (request, respond) => {
    respond({ kind: 'reply', reply: request.command ?? request.read!, leaderTerm: 3 })
  }
  source: (request: SnapshotRequest) => Promise<SnapshotSource> = () =>
    Promise.reject(new Error('no such shard'))
  heartbeats: StatusReport[] = []
  memberRequests: MembersRequest[] = []
  readonly joins: JoinRequest[] = []
  joined: JoinResponse = MEMBER
  readonly met: Contacts[] = []
  readonly digests: DigestRequest[] = []
  watchers: { since: number; push: (update: MapUpdate) => void; cancelled: AbortSignal }[] = []

  readonly replyWaits = waitOptions

  clockReading(reading: number): void {
    this.clocks.push(reading)
  }

  peerHeartbeat(from: NodeId, heartbeat: PeerHeartbeat): void {
    this.peerHeartbeats.push({ from, heartbeat })
  }

  storedHeads(message: StoredHeadsMessage): void {
    this.heads.push({ ...message, heads: Buffer.from(message.heads) })
  }

  raft(from: NodeId, envelopes: readonly RaftEnvelope[]): void {
    for (const envelope of envelopes) this.envelopes.push({ from, envelope })
  }

  dialFailed(peer: NodeId): void {
    this.undialed.push(peer)
  }

  peerLost(peer: NodeId): void {
    this.lost.push(peer)
  }

  forward(_from: NodeId, request: ForwardRequest, respond: Respond): void {
    this.requests.push(request)
    this.onForward(request, respond)
  }

  snapshot(request: SnapshotRequest): Promise<SnapshotSource> {
    return this.source(request)
  }

  statusReport(heartbeat: StatusReport): StatusReportResponse {
    this.heartbeats.push(heartbeat)
    return RESPONSE
  }

  reports(): ClusterReports {
    return REPORTS
  }

  work(): PlacementResponse {
    return { reply: Buffer.from('work'), notLeader: false, leader: nodeId(9) }
  }

  changeMembers(request: MembersRequest): MembersResponse {
    this.memberRequests.push(request)
    const { config: entries } = request.epoch
    return { notLeader: false, done: true, note: '', entries, entriesTotal: 9 }
  }

  join(request: JoinRequest): Promise<JoinResponse> {
    this.joins.push(request)
    return Promise.resolve(this.joined)
  }

  exchangeContacts(contacts: Contacts): Contacts {
    this.met.push(contacts)
    return CONTACTS
  }

  digest(request: DigestRequest): DigestResponse {
    const { start, end } = request
    this.digests.push(request)
    if (request.cutBytes > 0) return { kind: 'working' }
    return { kind: 'digest', digest: 'ab', versions: 3, bytes: 4, end, first: start, last: end }
  }

  checkReplicas({ shard, check }: CheckRequest): CheckReport {
    return { ...CHECK_REPORT, shard, check }
  }

  survivor(shard: ShardId): Survivor | undefined {
    return shard === SURVIVING ? SURVIVOR : undefined
  }

  inspect({ shard }: Inspection): Promise<InspectionResult> {
    return Promise.resolve(shard ? { shard: { lockHolders: shard.shard! } } : {})
  }

  watchMap(since: number, push: (update: MapUpdate) => void, cancelled: AbortSignal): void {
    this.watchers.push({ since, push, cancelled })
  }

  proposePlacement(command: Uint8Array): Promise<PlacementResponse> {
    if (command.length === 0) return Promise.reject(new Error('empty command'))
    return Promise.resolve({ reply: command, notLeader: false, leader: nodeId(0) })
  }
}

const MEMBER_STEPS: readonly MembersRequest['step'][] = [
  { kind: 'add-learner', node: nodeId(4) },
  { kind: 'catch-up', replica: replicaId(5) },
  { kind: 'lead', replica: replicaId(2), forBalance: true },
  { kind: 'swap', add: replicaId(5), remove: replicaId(1) },
  { kind: 'remove-learner', replica: replicaId(5) },
]

interface RunningNode {
  readonly id: NodeId
  readonly handlers: ScriptedNode
  readonly transport: GrpcTransport
  readonly server: Server
  readonly address: string
  readonly log: RecordingLog
}

const CONF_STATE = {
  voters: [replicaId(1), replicaId(2)],
  votersOutgoing: [],
  learners: [replicaId(3)],
  learnersNext: [],
  autoLeave: true,
}
const HEADER = {
  index: 9,
  term: 2,
  confState: CONF_STATE,
  meta: Buffer.from('meta'),
  firstChunk: 3,
}

/** Decoded messages are instances of generated classes, so only their fields are compared. */
function assertSameFields(actual: unknown, expected: unknown): void {
  assert.deepEqual(structuredClone(actual), structuredClone(expected))
}

describe('grpc transport', () => {
  const running: RunningNode[] = []

  afterEach(() => {
    for (const node of running.splice(0)) stop(node)
  })

  async function start(
    id: number,
    overrides: {
      clusterId?: string
      bootId?: string
      address?: string
      port?: number
      scheduler?: Scheduler
      sharesShards?: boolean
    } = {},
  ): Promise<RunningNode> {
    const handlers = new ScriptedNode()
    const log = new RecordingLog()
    const transport = new GrpcTransport(
      {
        clusterId: overrides.clusterId ?? 'cluster-a',
        node: nodeId(id),
        bootId: overrides.bootId ?? `boot-of-${id}`,
        address: overrides.address ?? '',
        secure: false,
        revocations: new Revocations(systemScheduler),
        clock: systemClock,
        scheduler: overrides.scheduler ?? systemScheduler,
        clockReading: () => id * 1000,
        credentials: credentials.createInsecure(),
        log: log.log,
      },
      handlers,
    )
    if (overrides.sharesShards ?? true) transport.keepConnected(new Set([1, 2, 3].map(nodeId)))
    const server = newServer()
    transport.register(server)
    const address = await listen(server, overrides.port ?? 0)
    const node = { id: nodeId(id), handlers, transport, server, address, log }
    running.push(node)
    return node
  }

  function stop(node: RunningNode): void {
    node.transport.close()
    node.server.forceShutdown()
  }

  /** Two nodes that know each other, with all streams up. */
  async function pair(): Promise<[RunningNode, RunningNode]> {
    const [one, two] = [await start(1), await start(2)]
    one.transport.setPeer(two.id, two.address)
    two.transport.setPeer(one.id, one.address)
    await until(() => [one, two].every((node) => streamsUp(node) === 2))
    return [one, two]
  }

  function streamsUp(node: RunningNode): number {
    return node.log.events.filter(({ kind }) => kind === 'peer-connected').length
  }

  function envelope(index: number, bytes = 8): RaftEnvelope {
    const data = Buffer.alloc(bytes, index)
    const entries = [{ term: 1, index, type: 'normal', data } as const]
    return { shard: shardId(index % 7), message: message('MsgApp', { index, entries }) }
  }

  function request(fields: Partial<ForwardRequest> = {}): ForwardRequest {
    return {
      shard: shardId(1),
      rangeEpoch: 1,
      mapVersion: undefined,
      timeoutMs: 10_000,
      command: Buffer.from('command'),
      read: undefined,
      log: false,
      relay: false,
      ...fields,
    }
  }

  const ask = (from: RunningNode, to: RunningNode, fields: Partial<ForwardRequest> = {}) =>
    new Promise<ForwardResponse>((resolve) => {
      from.transport.forward(to.id, request(fields), resolve)
    })

  describe('raft messages', () => {
    it('arrive in the order they were sent, in both directions', async () => {
      const [one, two] = await pair()
      for (let index = 1; index <= 3000; index++) {
        one.transport.sendRaft(two.id, envelope(index))
        two.transport.sendRaft(one.id, envelope(index))
      }
      for (const [node, peer] of [[one, two] as const, [two, one] as const]) {
        await until(() => node.handlers.envelopes.length === 3000)
        node.handlers.envelopes.forEach(({ from, envelope: { message: received } }, at) => {
          assert.equal(from, peer.id)
          assert.equal(received.index, at + 1)
        })
        assert.ok(node.handlers.clocks.includes(peer.id * 1000))
        assert.equal(node.transport.counters.raftDropped, 0)
      }
    })

    it('may be large, and many frames long', async () => {
      const [one, two] = await pair()
      for (let index = 1; index <= 20; index++) one.transport.sendRaft(two.id, envelope(index, 1e6))
      await until(() => two.handlers.envelopes.length === 20)
      const { entries } = two.handlers.envelopes[19]!.envelope.message
      assert.ok(Buffer.alloc(1e6, 20).equals(entries[0]!.data))
    })

    it('take stored heads along, of which at most a mebibyte waits for them', async () => {
      const [one, two] = await pair()
      const messages = [1, 2, 3].map((index) => {
        const heads = Buffer.alloc(600_000, index)
        return { shard: shardId(4), to: replicaId(2), index, term: 7, heads }
      })
      for (const message of messages) one.transport.sendStoredHeads(two.id, message)
      one.transport.sendStoredHeads(nodeId(9), messages[0]!)
      one.transport.sendRaft(two.id, envelope(1))
      await until(() => two.handlers.envelopes.length === 1)
      assert.deepEqual(two.handlers.heads, messages.slice(0, 2))
      assert.equal(one.transport.counters.raftDropped, 0)
    })

    it('are dropped and counted when the peer is not listening, or its queue is full', async () => {
      const [one, two] = await pair()
      one.transport.sendRaft(nodeId(9), envelope(1))
      assert.equal(one.transport.counters.raftDropped, 1)
      for (let index = 1; index <= 100; index++)
        one.transport.sendRaft(two.id, envelope(index, 1e6))
      const dropped = one.transport.counters.raftDropped - 1
      assert.ok(dropped > 50 && dropped < 100, `${dropped} dropped`)
      await until(() => two.handlers.envelopes.length === 100 - dropped)
      one.transport.sendRaft(two.id, envelope(101))
      await until(() => two.handlers.envelopes.at(-1)?.envelope.message.index === 101)
    })

    it('without entries pass a queue that is full of entries', async () => {
      const [one, two] = await pair()
      while (one.transport.counters.raftDropped === 0)
        one.transport.sendRaft(two.id, envelope(1, 1e6))
      const { shard, message } = envelope(2)
      one.transport.sendRaft(two.id, { shard, message: { ...message, entries: [] } })
      assert.equal(one.transport.counters.raftDropped, 1)
      await until(() => two.handlers.envelopes.at(-1)?.envelope.message.index === 2)
    })
  })

  it('carries peer heartbeats intact, with and without shards, between the messages', async () => {
    const [one, two] = await pair()
    const ids = { shards: [], from: [], to: [] }
    const state = { terms: [], commits: [], rounds: [], asleep: [] }
    const none = { ...ids, ...state, closed: [], closedIndexes: [] }
    const full: PeerHeartbeat = {
      bootId: 'boot',
      healthFlags: { stopping: true, diskFull: false, diskStalled: true, resting: false },
      heartbeats: {
        shards: [shardId(1), shardId(70_000)],
        from: [replicaId(1), replicaId(2)],
        to: [replicaId(3), replicaId(4)],
        terms: [5, 2 ** 50],
        commits: [0, 2 ** 51],
        rounds: [7, 2 ** 52],
        asleep: [true, false],
        closed: [2 ** 50, 0],
        closedIndexes: [2 ** 51, 0],
      },
      heartbeatResponses: none,
      announcements: {
        shards: [shardId(1), shardId(7)],
        terms: [3, 9],
        upTo: 12,
        heard: 4,
        heardOf: 'another boot',
      },
      recoveryEpoch: 3,
      mapVersion: 7,
      pause: 2,
      close: true,
      clock: {
        wallMicros: 2 ** 50 + 1,
        agreedMicros: 2 ** 50 + 2,
        confirmed: true,
        sentMicros: 3,
        echoMicros: 4,
        heldMicros: 5,
      },
    }
    const healthFlags = { stopping: false, diskFull: true, diskStalled: false, resting: false }
    const empty: PeerHeartbeat = {
      bootId: 'boot',
      healthFlags,
      heartbeats: none,
      heartbeatResponses: none,
      announcements: undefined,
      clock: undefined,
      recoveryEpoch: 0,
      mapVersion: 0,
      pause: 0,
      close: false,
    }
    one.transport.sendPeerHeartbeat(two.id, full)
    one.transport.sendRaft(two.id, envelope(3))
    one.transport.sendPeerHeartbeat(two.id, empty)
    one.transport.sendPeerHeartbeat(nodeId(9), empty)
    await until(() => two.handlers.peerHeartbeats.length === 2)
    assertSameFields(
      two.handlers.peerHeartbeats.map(({ from, heartbeat }) => ({ from, heartbeat })),
      [full, empty].map((heartbeat) => ({ from: one.id, heartbeat })),
    )
    assert.equal(two.handlers.envelopes.length, 1)
    assert.equal(one.transport.counters.raftDropped, 1, 'there is no node 9')
  })

  describe('loss of a peer', () => {
    it('is reported once when its process ends, and the streams recover when it restarts', async () => {
      const [one, two] = await pair()
      const port = Number(two.address.split(':')[1])
      stop(two)
      await until(() => one.handlers.lost.length > 0)
      assert.deepEqual(one.handlers.lost, [two.id])
      const again = await start(2, { port, bootId: 'second-boot' })
      again.transport.setPeer(one.id, one.address)
      await until(() => streamsUp(again) === 2 && streamsUp(one) === 4)
      again.transport.sendRaft(one.id, envelope(5))
      await until(() => one.handlers.envelopes.length === 1)
    })

    it('is detected by a new boot id alone', async () => {
      const [one, two] = await pair()
      const third = await start(2, { bootId: 'restarted' })
      // The same node calls from a new process while the old connection is still open.
      third.transport.setPeer(one.id, one.address)
      await until(() => one.handlers.lost.length === 1)
      assert.deepEqual(one.handlers.lost, [two.id])
    })

    it('is not reported for a peer that never connected', async () => {
      const one = await start(1)
      const two = await start(2)
      one.transport.setPeer(nodeId(3), '127.0.0.1:1')
      one.transport.setPeer(two.id, two.address)
      await until(() => streamsUp(one) === 2)
      assert.deepEqual(one.handlers.lost, [])
    })
  })

  describe('strangers', () => {
    it('of another cluster are rejected on every stream, and logged', async () => {
      const one = await start(1)
      const foreign = await start(2, { clusterId: 'cluster-b' })
      foreign.transport.setPeer(one.id, one.address)
      await until(() => one.log.events.filter(({ kind }) => kind === 'foreign-cluster').length >= 2)
      assert.equal(streamsUp(foreign), 0)
      await assert.rejects(
        foreign.transport.call(one.id, 'proposePlacement', Buffer.from('x')),
        /cluster-a/,
      )
      const wanted = { shard: shardId(1), replica: replicaId(1), resume: undefined }
      await assert.rejects(foreign.transport.fetchSnapshot(one.id, wanted), /cluster-a/)
      const response = await ask(foreign, one)
      assert.ok(response.kind === 'error' && !response.maybeLogged)
      assert.equal(one.handlers.requests.length, 0)
    })

    it('that took over an address reject streams meant for its former owner', async () => {
      const one = await start(1)
      const two = await start(2)
      one.transport.setPeer(nodeId(3), two.address)
      one.transport.setPeer(two.id, two.address)
      await until(() => streamsUp(one) === 2)
      const connected = one.log.events.filter(({ kind }) => kind === 'peer-connected')
      assert.deepEqual(
        new Set(connected.map((event) => 'node' in event && event.node)),
        new Set([2]),
      )
    })

    it('that took over an address reject calls meant for its former owner', async () => {
      const one = await start(1)
      const two = await start(2)
      const former = nodeId(3)
      one.transport.setPeer(former, two.address)
      const wanted = { shard: shardId(1), replica: replicaId(1), resume: undefined }
      const calls = [
        one.transport.call(former, 'statusReport', HEARTBEAT),
        one.transport.call(former, 'proposePlacement', Buffer.from('x')),
        one.transport.call(former, 'reports'),
        one.transport.watchMap(former, 0, () => undefined, new AbortController().signal),
        one.transport.fetchSnapshot(former, wanted),
      ]
      await Promise.all(calls.map((call) => assert.rejects(call, /this is node 2, not node 3/)))
      assert.deepEqual([two.handlers.heartbeats, two.handlers.watchers], [[], []])
    })
  })

  describe('a peer at a new address', () => {
    it('is found through the address that it announces', async () => {
      const [one, two] = await pair()
      const spare = await start(3)
      const port = Number(spare.address.split(':')[1])
      stop(spare)
      stop(two)
      await until(() => one.handlers.lost.length > 0)
      const { address } = spare
      const again = await start(2, { port, address, bootId: 'second-boot' })
      again.transport.setPeer(one.id, one.address)
      await until(() => streamsUp(again) === 2 && streamsUp(one) === 4)
      assert.deepEqual(await one.transport.call(two.id, 'statusReport', HEARTBEAT), RESPONSE)
    })

    it('is found even if the newest known address is wrong', async () => {
      const [one, two, three] = [await start(1), await start(2), await start(3)]
      one.transport.setPeer(two.id, two.address)
      // As if nodes 2 and 3 had swapped addresses.
      one.transport.setPeer(two.id, three.address)
      await until(() => streamsUp(one) === 2)
      one.transport.setPeer(two.id, '127.0.0.1:1')
      assert.deepEqual(await one.transport.call(two.id, 'statusReport', HEARTBEAT), RESPONSE)
      assert.equal(three.handlers.heartbeats.length, 0)
    })
  })

  describe('a peer that shares no shard', () => {
    /** Node 1 knows node 2. `pass` ends an interval of its check for idle connections. */
    async function distant() {
      let pass = (): void => undefined
      const every: Scheduler['every'] = (_ms, run) => ((pass = run), { cancel: () => undefined })
      const scheduler = Object.assign(Object.create(systemScheduler) as Scheduler, { every })
      const [one, two] = [await start(1, { scheduler, sharesShards: false }), await start(2)]
      const sockets = new Set<Socket>()
      http2ServersOf(two.server)[0]!.on('connection', (socket: Socket) => {
        sockets.add(socket.once('close', () => sockets.delete(socket)))
      })
      one.transport.setPeer(two.id, two.address)
      await until(() => streamsUp(one) === 1)
      return { one, two, sockets, pass }
    }

    it('is dialed for requests and calls, and again after they were closed as idle', async () => {
      const { one, two, sockets, pass } = await distant()
      for (let round = 0; round < 2; round++) {
        assert.deepEqual([sockets.size, one.transport.dialedCount], [1, 1])
        assert.equal((await ask(one, two)).kind, 'reply')
        await one.transport.call(two.id, 'reports')
        pass()
        assert.deepEqual([sockets.size, one.transport.dialedCount], [3, 3])
        pass()
        await until(() => sockets.size === 1)
      }
      assert.deepEqual(one.handlers.lost, [])
    })

    it('stays connected while a request or a stream is open, or once it shares one', async () => {
      const { one, two, sockets, pass } = await distant()
      let respond: Respond | undefined
      two.handlers.onForward = (_request, late) => (respond = late)
      const [response, watch] = [ask(one, two), new AbortController()]
      const watching = one.transport.watchMap(two.id, 0, () => undefined, watch.signal)
      await until(() => respond !== undefined && two.handlers.watchers.length === 1)
      for (let interval = 0; interval < 3; interval++) pass()
      respond!({ kind: 'reply', reply: Buffer.from('x'), leaderTerm: 3 })
      assert.equal((await response).kind, 'reply')
      watch.abort()
      await watching
      const before = [...sockets]
      one.transport.keepConnected(new Set([two.id]))
      for (let interval = 0; interval < 3; interval++) pass()
      await one.transport.call(two.id, 'reports')
      assert.deepEqual([before.length, streamsUp(one)], [3, 2])
      assert.ok(before.every((socket) => sockets.has(socket)) && sockets.size === 3)
    })

    for (const block of ['refuses', 'ignores']) {
      it(`is reported if it ${block} new connections, and is used again after a probe`, async () => {
        const { one, two } = await distant()
        const server = http2ServersOf(two.server)[0]!
        const accept = server.listeners('connection') as ((socket: Socket) => void)[]
        const held: Socket[] = []
        server.removeAllListeners('connection').on('connection', (socket: Socket) => {
          if (block === 'refuses') socket.destroy()
          else held.push(socket)
        })
        const open = () =>
          (['forward', 'call'] as const).map((it) => one.transport.isOpen(two.id, it))
        const response = await ask(one, two, { timeoutMs: 2_500 })
        assert.ok(response.kind === 'error' && !response.maybeLogged)
        assert.equal(response.code, ERROR_TABLE.NO_QUORUM.wire)
        assert.deepEqual([one.handlers.undialed[0], open()], [two.id, [false, false]])

        server.removeAllListeners('connection')
        for (const listener of accept) server.on('connection', listener)
        await one.transport.probe(two.id, two.address)
        await one.transport.call(two.id, 'reports')
        await until(() => open().every(Boolean))
        assert.equal((await ask(one, two)).kind, 'reply')
        assert.deepEqual(one.handlers.lost, [])
        for (const socket of held) socket.destroy()
      })
    }

    it('is reported if a call or a snapshot cannot connect, but not if it responds with an error', async () => {
      const { one, two } = await distant()
      await assert.rejects(one.transport.call(two.id, 'proposePlacement', Buffer.alloc(0)))
      assert.deepEqual([one.handlers.undialed, one.transport.isOpen(two.id, 'call')], [[], true])
      stop(two)
      // This one may still use the old connection.
      await assert.rejects(one.transport.call(two.id, 'reports'))
      await until(() => one.handlers.lost.length > 0)
      one.handlers.undialed.length = 0
      await assert.rejects(one.transport.call(two.id, 'reports'))
      const snapshot = { shard: shardId(1), replica: replicaId(1), resume: undefined }
      await assert.rejects(one.transport.fetchSnapshot(two.id, snapshot))
      assert.deepEqual(one.handlers.undialed, [two.id, two.id])
    })

    it('gets no request if the dial fails, and the sender learns that', async () => {
      const { one, two } = await distant()
      stop(two)
      for (const response of [await ask(one, two), await ask(one, two)]) {
        assert.ok(response.kind === 'error' && !response.maybeLogged)
        assert.equal(response.code, ERROR_TABLE.NO_QUORUM.wire)
      }
    })
  })

  describe('two peers of a larger cluster that share no shard', () => {
    const LAST = EXCHANGE_PEERS_MIN + 1

    function socketsOf({ server }: RunningNode): Set<Socket> {
      const sockets = new Set<Socket>()
      http2ServersOf(server)[0]!.on('connection', (socket: Socket) => {
        sockets.add(socket.once('close', () => sockets.delete(socket)))
      })
      return sockets
    }

    /** Node 1 knows enough other nodes. It does not know the last one yet. */
    async function first(bootId = 'first boot'): Promise<RunningNode> {
      const one = await start(1, { sharesShards: false, bootId })
      for (let id = 2; id < LAST; id++) one.transport.setPeer(nodeId(id), (await start(id)).address)
      return one
    }

    async function meet(one: RunningNode, last: RunningNode): Promise<Set<Socket>> {
      const [dialedByLast, before] = [socketsOf(one), streamsUp(last)]
      one.transport.setPeer(last.id, last.address)
      last.transport.setPeer(one.id, one.address)
      await until(() => streamsUp(last) > before)
      return dialedByLast
    }

    /** A message may be lost while the streams change, so it is repeated. */
    async function reaches(from: RunningNode, to: RunningNode): Promise<void> {
      const index = to.handlers.envelopes.length + 1000
      await until(() => {
        from.transport.sendRaft(to.id, envelope(index))
        return to.handlers.envelopes.some((each) => each.envelope.message.index === index)
      })
      assert.equal(to.handlers.envelopes.at(-1)!.from, from.id)
    }

    it('have one connection, and two while they share a shard', async () => {
      const [one, last] = [await first(), await start(LAST, { sharesShards: false })]
      const dialedByLast = await meet(one, last)
      for (let round = 0; round < 2; round++) {
        await until(() => dialedByLast.size === round)
        await Promise.all([reaches(one, last), reaches(last, one)])
        assert.equal(dialedByLast.size, round)
        const before = streamsUp(last)
        last.transport.keepConnected(new Set([one.id]))
        // The connection for requests stays until it has been idle for a while.
        await until(() => streamsUp(last) > before && dialedByLast.size === 2)
        await Promise.all([reaches(one, last), reaches(last, one)])
        last.transport.keepConnected(new Set())
      }
      assert.deepEqual([one.handlers.lost, last.handlers.lost], [[], []])
    })

    it('notice the end of the dialing one, and find it at a new address', async () => {
      const [one, last] = [await first(), await start(LAST, { sharesShards: false })]
      const dialedByLast = await meet(one, last)
      await until(() => dialedByLast.size === 0)
      stop(one)
      await until(() => last.handlers.lost.includes(one.id))
      const again = await first('second boot')
      const dialedAgain = await meet(again, last)
      await until(() => dialedAgain.size === 0)
      await Promise.all([reaches(again, last), reaches(last, again)])
      assert.equal((await ask(last, again)).kind, 'reply')
    })

    it('do not keep an address whose stream has outlived the process', async () => {
      const [old, last] = [await start(1), await start(LAST, { sharesShards: false })]
      await meet(old, last)
      await reaches(old, last)
      const again = await first('second boot')
      last.transport.setPeer(again.id, again.address)
      again.transport.setPeer(last.id, last.address)
      await until(() => last.handlers.lost.length > 0)
      stop(old)
      await until(() => streamsUp(last) > 1)
      assert.equal((await ask(last, again)).kind, 'reply')
    })

    it('exchange nothing if they belong to different clusters', async () => {
      const [one, last] = [await first(), await start(LAST, { clusterId: 'cluster-b' })]
      one.transport.setPeer(last.id, last.address)
      await until(() => last.log.has('foreign-cluster'))
      one.transport.sendRaft(last.id, envelope(1))
      last.transport.sendRaft(one.id, envelope(1))
      assert.deepEqual(
        [one, last].map(({ transport }) => transport.counters.raftDropped),
        [1, 1],
      )
    })
  })

  describe('forwarded requests', () => {
    it('each get their own response, in any order', async () => {
      const [one, two] = await pair()
      const held: (() => void)[] = []
      two.handlers.onForward = (asked, respond) => {
        held.push(() => respond({ kind: 'reply', reply: asked.command!, leaderTerm: 3 }))
        if (held.length === 500) for (const late of held.reverse()) late()
      }
      const texts = Array.from({ length: 500 }, (_, i) => `command-${i}`)
      const responses = await Promise.all(
        texts.map((text) => ask(one, two, { command: Buffer.from(text) })),
      )
      responses.forEach((response, at) => {
        assert.ok(response.kind === 'reply')
        assert.equal(Buffer.from(response.reply).toString(), texts[at])
      })
      assert.ok(two.handlers.clocks.includes(1000) && one.handlers.clocks.includes(2000))
    })

    it('with large replies take turns, and small ones pass them', async () => {
      const [one, two] = await pair()
      const turns: (() => void)[] = []
      two.handlers.onForward = ({ read }, respond) => {
        const reply = Buffer.alloc(read!.length === 1 ? 1 << 20 : 1)
        const send = (): void => respond({ kind: 'read-reply', reply, leaderTerm: 3 })
        if (currentScope()!.admitsReply!(reply.length, { done: () => turns.push(send) })) send()
      }
      const read = (text: string) => ask(one, two, { command: undefined, read: Buffer.from(text) })
      const large = Array.from({ length: 12 }, () => read('l'))
      await read('small')
      await Promise.all(large.slice(0, 4))
      for (let round = 0; round < 2; round++) {
        await until(() => turns.length === 4)
        // The stream is idle while those are read again, so a new reply need not wait.
        assert.equal((await read('l')).kind, 'read-reply')
        for (const send of turns.splice(0)) send()
      }
      for (const { kind } of await Promise.all(large)) assert.equal(kind, 'read-reply')
    })

    it('carry all their fields', async () => {
      const [one, two] = await pair()
      const read = Buffer.from('read')
      const sent = {
        command: undefined,
        read,
        log: true,
        relay: true,
        trace: true,
        rangeEpoch: 77,
        mapVersion: 5,
        age: 5,
      }
      await ask(one, two, sent)
      const { timeoutMs, ...received } = two.handlers.requests[0]!
      assert.deepEqual(received, { shard: 1, ...sent })
      // The peer gets the time that is left by the real clock.
      assert.ok(timeoutMs > 1 && timeoutMs <= 10_000, `${timeoutMs} ms`)
    })

    it('return rejections intact', async () => {
      const [one, two] = await pair()
      const rejection: ForwardResponse = {
        kind: 'error',
        code: ERROR_TABLE.NOT_LEADER.wire,
        message: 'ask node 3',
        retryAfterMs: 0,
        leader: nodeId(3),
        leaderTerm: 7,
        maybeLogged: true,
      }
      two.handlers.onForward = (_request, respond) => respond(rejection)
      assert.deepEqual(await ask(one, two), rejection)
    })

    it('end at their deadline, and a late response is ignored', async () => {
      const [one, two] = await pair()
      let late: Respond | undefined
      two.handlers.onForward = (_request, respond) => (late = respond)
      const response = await ask(one, two, { timeoutMs: 60 })
      assert.ok(response.kind === 'error')
      assert.equal(response.code, ERROR_TABLE.DEADLINE.wire)
      assert.equal(response.maybeLogged, true)
      late!({ kind: 'reply', reply: Buffer.from('late'), leaderTerm: 3 })
      two.handlers.onForward = (_request, respond) =>
        respond({ kind: 'reply', reply: Buffer.from('x'), leaderTerm: 3 })
      const next = await ask(one, two)
      assert.ok(next.kind === 'reply' && Buffer.from(next.reply).toString() === 'x')
    })

    it('may have been logged when the stream breaks, if they were commands', async () => {
      const [one, two] = await pair()
      two.handlers.onForward = () => undefined
      const command = ask(one, two)
      const read = ask(one, two, { command: undefined, read: Buffer.from('r') })
      await until(() => two.handlers.requests.length === 2)
      stop(two)
      const responses = await Promise.all([command, read])
      for (const response of responses) {
        assert.ok(response.kind === 'error')
        assert.equal(response.code, ERROR_TABLE.NO_QUORUM.wire)
      }
      assert.deepEqual(
        responses.map((response) => response.kind === 'error' && response.maybeLogged),
        [true, false],
      )
    })

    it('cannot have been logged if they were never sent', async () => {
      const [one, two] = await pair()
      const response = ask(one, two)
      one.transport.close()
      const rejected = await response
      assert.ok(rejected.kind === 'error' && !rejected.maybeLogged)
      assert.equal(two.handlers.requests.length, 0)
    })

    it('never arrive after they expired unsent behind a peer that does not read', async () => {
      const one = await start(1)
      const slow = newServer()
      let stream: ServerDuplexStream<Buffer, Buffer> | undefined
      slow.addService(
        { Forward: INTERNAL_SERVICE.Forward },
        { Forward: (call: typeof stream) => (stream = call)!.sendMetadata(new Metadata()) },
      )
      const send = (fields: Partial<ForwardRequest>): Promise<ForwardResponse> =>
        new Promise((resolve) => one.transport.forward(nodeId(2), request(fields), resolve))
      try {
        one.transport.setPeer(nodeId(2), await listen(slow))
        await until(() => streamsUp(one) === 1)
        // More than the window and the read buffer of the peer hold.
        for (let i = 0; i < 30; i++) void send({ command: Buffer.alloc(1e6), timeoutMs: 60_000 })
        const expired = await send({ shard: shardId(2), timeoutMs: 50 })
        assert.ok(expired.kind === 'error' && !expired.maybeLogged)
        assert.equal(expired.code, ERROR_TABLE.DEADLINE.wire)
        void send({ shard: shardId(3), timeoutMs: 60_000 })
        const shards = new Set<unknown>()
        stream!.on('data', (frame: Buffer) => {
          for (const { shard } of wire.ForwardFrame.decode(frame).requests) shards.add(shard)
        })
        await until(() => shards.has(3))
        assert.deepEqual([...shards], [1, 3])
      } finally {
        slow.forceShutdown()
      }
    })

    it('are rejected immediately but asynchronously when the peer is not connected', async () => {
      const one = await start(1)
      let responded = false
      const rejected = new Promise<ForwardResponse>((resolve) => {
        one.transport.forward(nodeId(7), request(), (response) => {
          responded = true
          resolve(response)
        })
      })
      assert.equal(responded, false)
      const response = await rejected
      assert.ok(response.kind === 'error' && !response.maybeLogged)
      assert.equal(response.code, ERROR_TABLE.NO_QUORUM.wire)
    })
  })

  describe('a peer that accepts connections but never responds', () => {
    let silent: TcpServer
    const sockets: Socket[] = []

    beforeEach((done) => {
      silent = createServer((socket) => sockets.push(socket)).listen(0, '127.0.0.1', done)
    })

    afterEach((done) => {
      for (const socket of sockets.splice(0)) socket.destroy()
      silent.close(done)
    })

    it('is redialed repeatedly, and requests to it are rejected', async () => {
      const impatient: Scheduler = {
        ...systemScheduler,
        after: (delayMs, run) => systemScheduler.after(delayMs / 50, run),
      }
      const one = await start(1, { scheduler: impatient })
      const { port } = silent.address() as { port: number }
      one.transport.setPeer(nodeId(2), `127.0.0.1:${port}`)
      const response = await new Promise<ForwardResponse>((resolve) => {
        one.transport.forward(nodeId(2), request(), resolve)
      })
      assert.ok(response.kind === 'error' && !response.maybeLogged)
      await until(() => sockets.length >= 4)
    })
  })

  describe('snapshots', () => {
    const WANTED = { shard: shardId(4), replica: replicaId(2), resume: undefined }

    async function* chunksOf(...sizes: number[]): AsyncGenerator<Uint8Array> {
      for (const size of sizes) yield await Promise.resolve(Buffer.alloc(size, size % 251))
    }

    async function collect(source: SnapshotSource): Promise<Buffer> {
      const parts: Uint8Array[] = []
      for await (const part of source.chunks) parts.push(Buffer.from(part))
      return Buffer.concat(parts)
    }

    it('arrive intact, whatever the size of their chunks', async () => {
      const [one, two] = await pair()
      const sizes = [1, 300_000, 5, 2_000_000]
      two.handlers.source = () => Promise.resolve({ header: HEADER, chunks: chunksOf(...sizes) })
      const source = await one.transport.fetchSnapshot(two.id, WANTED)
      assert.deepEqual(source.header, HEADER)
      const expected = Buffer.concat(sizes.map((size) => Buffer.alloc(size, size % 251)))
      assert.ok((await collect(source)).equals(expected))
    })

    it("arrive with the sender's chunk boundaries, however large the chunks", async () => {
      const [one, two] = await pair()
      const sizes = [1, 300_000, 5, 3_000_000, 1 << 18, (1 << 18) + 1]
      two.handlers.source = () => Promise.resolve({ header: HEADER, chunks: chunksOf(...sizes) })
      const source = await one.transport.fetchSnapshot(two.id, WANTED)
      const arrived: number[] = []
      for await (const chunk of source.chunks) arrived.push(chunk.length)
      assert.deepEqual(arrived, sizes)
    })

    it('are requested with the position at which an earlier transfer was interrupted', async () => {
      const [one, two] = await pair()
      const asked: SnapshotRequest[] = []
      two.handlers.source = (request) => {
        asked.push(request)
        return Promise.resolve({ header: HEADER, chunks: chunksOf() })
      }
      for (const resume of [undefined, { index: 2 ** 40, chunks: 7 }]) {
        await collect(await one.transport.fetchSnapshot(two.id, { ...WANTED, resume }))
        assert.deepEqual(asked.pop(), { ...WANTED, resume })
      }
    })

    it('may be empty', async () => {
      const [one, two] = await pair()
      two.handlers.source = () => Promise.resolve({ header: HEADER, chunks: chunksOf() })
      const source = await one.transport.fetchSnapshot(two.id, WANTED)
      assert.equal((await collect(source)).length, 0)
    })

    it('are read from the source only as fast as the receiver consumes them', async () => {
      const [one, two] = await pair()
      let produced = 0
      async function* endless(): AsyncGenerator<Uint8Array> {
        for (; produced < 1000; produced++) yield await Promise.resolve(Buffer.alloc(1 << 18))
      }
      two.handlers.source = () => Promise.resolve({ header: HEADER, chunks: endless() })
      const source = await one.transport.fetchSnapshot(two.id, WANTED)
      let taken = 0
      for await (const chunk of source.chunks) {
        taken += chunk.length
        if (taken >= 3 << 20) break
      }
      assert.ok(produced < 500, `${produced} chunks were read for 12 that were wanted`)
    })

    it('fail when the node does not have them, or fails during the transfer', async () => {
      const [one, two] = await pair()
      await assert.rejects(one.transport.fetchSnapshot(two.id, WANTED), /no such shard/)
      two.handlers.source = () =>
        Promise.reject(new RingKvError('OVERLOADED', 'busy with others', { retryAfterMs: 500 }))
      await assert.rejects(one.transport.fetchSnapshot(two.id, WANTED), (error: RingKvError) => {
        assert.equal(error.code, 'OVERLOADED')
        assert.equal(error.message, 'busy with others')
        assert.equal(retryAfterMsOf(error), 500)
        return true
      })
      async function* failing(): AsyncGenerator<Uint8Array> {
        yield await Promise.resolve(Buffer.from('row'))
        throw new Error('disk on fire')
      }
      two.handlers.source = () => Promise.resolve({ header: HEADER, chunks: failing() })
      const source = await one.transport.fetchSnapshot(two.id, WANTED)
      await assert.rejects(collect(source), /disk on fire/)
    })

    type ChunkCall = ServerWritableStream<wire.SnapshotRequest, wire.SnapshotChunk.$Properties>

    /** Fetches from a server that sends a header and then exactly these chunks. */
    async function fetchFrom(chunks: readonly wire.SnapshotChunk.$Properties[]): Promise<Buffer> {
      const one = await start(1)
      const liar = newServer()
      liar.addService(
        { FetchSnapshot: RAFT_SERVICE.FetchSnapshot },
        {
          FetchSnapshot: (call: ChunkCall) => {
            call.write({ header: { index: 1, term: 1 } })
            for (const chunk of chunks) call.write(chunk)
            call.end()
          },
        },
      )
      one.transport.setPeer(nodeId(2), await listen(liar))
      try {
        return await collect(await one.transport.fetchSnapshot(nodeId(2), WANTED))
      } finally {
        liar.forceShutdown()
      }
    }

    const [a, b] = [Buffer.from('first'), Buffer.from('second')]
    const [sumA, sumAb] = [crc32c(a), crc32c(b, crc32c(a))]
    const good = [
      { rows: a, checksum: sumA },
      { rows: b, checksum: sumAb },
      { checksum: sumAb, last: true },
    ]

    it('are accepted when every checksum matches', async () => {
      assert.equal((await fetchFrom(good)).toString(), 'firstsecond')
    })

    for (const [what, chunks] of [
      ['a flipped bit', [good[0]!, { rows: Buffer.from('secone'), checksum: sumAb }, good[2]!]],
      ['a lost chunk', [good[1]!, good[2]!]],
      ['a doubled chunk', [good[0]!, good[0]!, good[1]!, good[2]!]],
      ['a missing end', [good[0]!, good[1]!]],
    ] as const) {
      it(`are rejected with ${what}`, async () => {
        await assert.rejects(fetchFrom(chunks), SnapshotDamaged)
      })
    }
  })

  describe('placement calls', () => {
    it('carry join requests and their responses', async () => {
      const [, two] = await pair()
      const dialling = { clock: systemClock, credentials: credentials.createInsecure() }
      assertSameFields(await requestJoin(two.address, JOIN, dialling), MEMBER)
      assertSameFields(two.handlers.joins, [JOIN])
      const rejection = { error: 'CONFLICT', message: 'a copy' } as const
      two.handlers.joined = { kind: 'rejected', rejection }
      assertSameFields(await requestJoin(two.address, JOIN, dialling), two.handlers.joined)
    })

    it('exchange address books with any node at an address', async () => {
      const [one, two] = await pair()
      assertSameFields(await one.transport.exchangeContacts(two.address, CONTACTS), CONTACTS)
      assertSameFields(two.handlers.met, [CONTACTS])
    })

    it('pass a probe only at the address of the node that it names', async () => {
      const [one, two] = await pair()
      await one.transport.probe(two.id, two.address)
      await assert.rejects(one.transport.probe(two.id, one.address), /this is node 1, not node 2/)
    })

    it('carry status reports and their responses', async () => {
      const [one, two] = await pair()
      const response = await one.transport.call(two.id, 'statusReport', HEARTBEAT)
      assertSameFields(response, RESPONSE)
      assertSameFields(two.handlers.heartbeats, [HEARTBEAT])
    })

    it("carry the placement leader's reports of all nodes", async () => {
      const [one, two] = await pair()
      assertSameFields(await one.transport.call(two.id, 'reports'), REPORTS)
      const { reply, ...work } = await one.transport.call(two.id, 'work')
      assert.equal(Buffer.from(reply).toString(), 'work')
      assertSameFields(work, { notLeader: false, leader: 9 })
    })

    it('carry commands and their replies, and report failures', async () => {
      const [one, two] = await pair()
      for (const step of MEMBER_STEPS) {
        const request = { shard: shardId(7), epoch: { config: 3, range: 4 }, step }
        const response = await one.transport.call(two.id, 'changeMembers', request)
        assert.deepEqual([response.done, response.entries, response.entriesTotal], [true, 3, 9])
        assert.deepEqual(two.handlers.memberRequests.at(-1), request)
      }
      const response = await one.transport.call(two.id, 'proposePlacement', Buffer.from('add'))
      assert.equal(Buffer.from(response.reply).toString(), 'add')
      await assert.rejects(
        one.transport.call(two.id, 'proposePlacement', Buffer.alloc(0)),
        (error) => {
          return (
            error instanceof CallFailed && (error.cause as ServiceError).code === status.INTERNAL
          )
        },
      )
    })

    it('tell a response that cannot be built or encoded from a node that is down', async () => {
      const [one, two] = await pair()
      const reports = () => one.transport.call(two.id, 'reports')
      two.handlers.reports = () => assert.fail('a bug')
      await assert.rejects(reports(), CallFailed)
      two.handlers.reports = () => ({
        ...REPORTS,
        nodes: [{ ...REPORTS.nodes[0]!, bootCounter: -1 }],
      })
      await assert.rejects(reports(), CallFailed)
      stop(two)
      await assert.rejects(reports(), (error) => !(error instanceof CallFailed))
    })

    it('tell a call that a dying node has received from one that was never sent', async () => {
      const [one, two] = await pair()
      const propose = () => one.transport.call(two.id, 'proposePlacement', Buffer.from('add'))
      two.handlers.proposePlacement = () => (stop(two), new Promise(() => undefined))
      await assert.rejects(propose(), (error) => !(error instanceof CallNotSent))
      await assert.rejects(propose(), CallNotSent)
    })

    it('carry digest requests and the results of replica checks', async () => {
      const [one, two] = await pair()
      const start = { token: 2 ** 32 - 1, key: ODD_KEY }
      const request: DigestRequest = {
        shard: shardId(3),
        rangeEpoch: 4,
        index: 2 ** 40,
        keyspace: keyspaceId(2),
        settledAt: timestamp(1_700_000_000_000_001),
        collectedUpTo: timestamp(0),
        start,
        end: undefined,
        cutBytes: 0,
      }
      const response = await one.transport.call(two.id, 'digest', request)
      const counts = { versions: 3, bytes: 4 }
      const places = { end: undefined, first: start, last: undefined }
      assert.deepEqual(response, { kind: 'digest', digest: 'ab', ...counts, ...places })
      const cut = { ...request, end: start, cutBytes: 5 }
      assert.deepEqual(await one.transport.call(two.id, 'digest', cut), { kind: 'working' })
      assert.deepEqual(two.handlers.digests, [request, cut])
      const { shard, check } = CHECK_REPORT
      const report = await one.transport.call(two.id, 'checkReplicas', { shard, check })
      assert.deepEqual(report, CHECK_REPORT)
    })

    it('query the surviving replica of a shard', async () => {
      const [one, two] = await pair()
      assert.deepEqual(await one.transport.call(two.id, 'survivor', SURVIVING), SURVIVOR)
      assert.equal(await one.transport.call(two.id, 'survivor', shardId(8)), undefined)
    })

    it('inspect a node, with an empty result for a subject that it does not know', async () => {
      const [one, two] = await pair()
      const { shard } = await one.transport.call(two.id, 'inspect', { shard: { shard: 7 } })
      assert.equal(shard?.lockHolders, 7)
      assert.equal((await one.transport.call(two.id, 'inspect', { log: {} })).log ?? null, null)
    })

    it('stream the map until the watcher cancels', async () => {
      const [one, two] = await pair()
      const cancelled = new AbortController()
      const seen: MapUpdate[] = []
      const watching = one.transport.watchMap(
        two.id,
        41,
        (update) => seen.push(update),
        cancelled.signal,
      )
      await until(() => two.handlers.watchers.length === 1)
      const [watcher] = two.handlers.watchers
      assert.equal(watcher?.since, 41)
      const update = {
        version: 42,
        delta: Buffer.from('{}'),
        leaders: [{ shard: shardId(1), leader: nodeId(2), term: 3 }],
      }
      watcher.push(update)
      await until(() => seen.length === 1)
      assertSameFields(seen, [{ ...update, oldestServed: OLDEST_SERVED }])
      cancelled.abort()
      await watching
      await until(() => watcher.cancelled.aborted)
    })

    it('end the watch, not the process, when an update is malformed', async () => {
      const [one, two] = await pair()
      const take = (): never => {
        throw new MalformedBytes('a malformed update')
      }
      const { signal } = new AbortController()
      const watching = one.transport.watchMap(two.id, 0, take, signal)
      await until(() => two.handlers.watchers.length === 1)
      const [watcher] = two.handlers.watchers
      watcher!.push({ version: 1, delta: Buffer.from('?'), leaders: [] })
      await assert.rejects(watching, MalformedBytes)
      await until(() => watcher!.cancelled.aborted)
    })

    it('end a watch with an error when the node dies', async () => {
      const [one, two] = await pair()
      const watching = one.transport.watchMap(
        two.id,
        0,
        () => undefined,
        new AbortController().signal,
      )
      await until(() => two.handlers.watchers.length === 1)
      stop(two)
      await assert.rejects(watching)
    })
  })
})
