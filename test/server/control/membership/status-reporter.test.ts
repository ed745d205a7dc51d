import assert from 'node:assert/strict'
import {
  DEFAULT_KEYSPACE as KEYSPACE,
  nodeId,
  shardId,
  type NodeId,
  type ShardId,
} from '../../../../src/base/ids.ts'
import {
  RejectedByPeer,
  type StatusReportResponse,
  type StatusReport,
} from '../../../../src/net/peer/transport.ts'
import { StatusReporter } from '../../../../src/server/control/membership/status-reporter.ts'
import type { KvReplica } from '../../../../src/server/store/replica/kv-replica.ts'
import { FakeTime } from '../../../client/fake-time.ts'

const SELF = nodeId(9)
const KNOWN: StatusReportResponse = {
  notLeader: false,
  leader: nodeId(0),
  wantFull: false,
  certain: true,
  identity: '',
  wallMicros: 0,
  mapVersion: 0,
  rejection: undefined,
}

interface Shown {
  readonly shard: number
  serving: boolean
  term: number
  keys: number
}

const replicaOf = ({ shard, serving, term, keys }: Shown): KvReplica =>
  ({
    shard: shardId(shard),
    serving,
    appliedIndex: 1,
    raft: { lastElection: { cause: 'startup' }, term },
    descriptor: { epoch: { config: 1, range: 1 } },
    machine: {
      liveUsage: () => ({
        usage: [{ keyspace: KEYSPACE, keys, bytes: 0, historyBytes: 0, receiptBytes: 0 }],
        changesAt: Infinity,
      }),
    },
  }) as unknown as KvReplica

describe('the status reporter', () => {
  let time: FakeTime
  let shown: Shown[]
  let changed: Shown[]
  let sent: { to: NodeId; heartbeat: StatusReport }[]
  let response: (to: NodeId) => Promise<StatusReportResponse>
  let heartbeats: StatusReporter
  let rejections: (string | undefined)[]
  /** Shards that had a load. */
  let busy: ShardId[]
  let probes: number
  /** The leader according to the local placement replica. */
  let known: NodeId | undefined
  let isBootstrapped: boolean

  beforeEach(() => {
    time = new FakeTime()
    shown = [1, 2, 3].map((shard) => ({ shard, serving: false, term: 1, keys: 0 }))
    changed = []
    sent = []
    rejections = []
    busy = []
    probes = 0
    known = undefined
    isBootstrapped = true
    response = () => Promise.resolve(KNOWN)
    heartbeats = new StatusReporter({
      self: SELF,
      clock: time,
      scheduler: time,
      transport: {
        call: (to, _name, heartbeat) => {
          sent.push({ to, heartbeat })
          return response(to)
        },
      },
      nextCandidate: () => nodeId(1 + (probes++ % 2)),
      knownLeader: () => known,
      handleLocally: () => assert.fail('it does not lead placement'),
      replicas: () => shown.map(replicaOf),
      now: () => 0,
      changedReplicas: () => changed.splice(0).map(replicaOf),
      isBootstrapped: () => isBootstrapped,
      sizes: {
        enqueue: () => undefined,
        measureNext: () => Promise.resolve(),
        takeChanged: () => [],
        bytesOf: () => 0,
        splitTokenOf: () => 0,
      },
      replicaOf: (shard) => shown.filter((one) => one.shard === shard).map(replicaOf)[0],
      loads: {
        get busy() {
          return new Set(busy)
        },
        measure: () => ({ load: 0, loadMiddle: 0 }),
      },
      describe: () => ({}) as Omit<StatusReport, 'shards' | 'full'>,
      onResponse: () => undefined,
      onVerdict: (rejection) => rejections.push(rejection?.message),
    })
  })

  afterEach(() => heartbeats.close())

  const reported = (): number[][] =>
    sent.map(({ heartbeat }) => heartbeat.shards.map(({ shard }) => shard))

  it('reports all shards at first, and then only changes', async () => {
    heartbeats.start()
    await time.settle()
    assert.deepEqual(reported(), [[1, 2, 3]])
    assert.equal(sent[0]!.heartbeat.full, true)
    shown[1]!.term = 2
    changed.push(shown[1]!, shown[2]!)
    await time.pass(2_000)
    assert.deepEqual(reported().slice(1), [[2], []], 'shard 3 was checked and is unchanged')
    assert.equal(sent[1]!.heartbeat.full, false)
  })

  it('omits a large number of shards until it finds the leader, and then reports all', async () => {
    shown = Array.from({ length: 300 }, (_, shard) => ({ shard, serving: true, term: 1, keys: 0 }))
    response = () => Promise.reject(new Error('away'))
    heartbeats.start()
    await time.pass(500)
    response = () => Promise.resolve(KNOWN)
    await time.pass(500)
    assert.deepEqual(
      sent.map(({ heartbeat }) => `${heartbeat.shards.length} ${heartbeat.full}`),
      ['300 true', '0 false', '0 false', '0 false', '300 true'],
    )
  })

  it('builds a report on many shards over several turns, without those removed meanwhile', async () => {
    shown = Array.from({ length: 1200 }, (_, shard) => ({ shard, serving: true, term: 1, keys: 0 }))
    heartbeats.start()
    assert.equal(sent.length, 0)
    shown.pop()
    await time.pass(100)
    assert.deepEqual(reported(), [shown.map(({ shard }) => shard)])
    assert.equal(sent[0]!.heartbeat.full, true)
  })

  it('passes on a rejection by placement, or by a node of another cluster', async () => {
    response = () =>
      Promise.resolve({
        ...KNOWN,
        rejection: { error: 'NOT_FOUND', message: 'there is no node 9' },
      })
    heartbeats.start()
    await time.settle()
    response = () => Promise.reject(new RejectedByPeer('this node belongs to cluster b, not to a'))
    await time.pass(1_000)
    response = () => Promise.resolve(KNOWN)
    await time.pass(1_000)
    assert.deepEqual(rejections.slice(0, 3), [
      'there is no node 9',
      'a peer rejected the connection: this node belongs to cluster b, not to a',
      undefined,
    ])
  })

  it('finds the leader if the local placement replica knows a stale one', async () => {
    known = nodeId(3)
    response = (to) =>
      Promise.resolve(to === 1 ? KNOWN : { ...KNOWN, notLeader: true, leader: nodeId(1) })
    heartbeats.start()
    await time.pass(2_000)
    assert.deepEqual(
      sent.map(({ to }) => to),
      [3, 1, 1],
    )
  })

  it('finds the leader if the one known to the local placement replica is down', async () => {
    known = nodeId(3)
    response = (to) => (to === 2 ? Promise.resolve(KNOWN) : Promise.reject(new Error('away')))
    heartbeats.start()
    await time.pass(2_000)
    assert.deepEqual(
      sent.map(({ to }) => to),
      [3, 1, 2, 2],
    )
    known = nodeId(1)
    response = () => Promise.resolve(KNOWN)
    await time.pass(1_000)
    assert.equal(sent.at(-1)!.to, 1, 'a leader that the replica learns of later is tried again')
  })

  it('reports all shards after a lost report, so that no change is lost', async () => {
    heartbeats.start()
    await time.settle()
    response = () => Promise.reject(new Error('away'))
    shown[0]!.serving = true
    changed.push(shown[0]!)
    await time.pass(1_000)
    response = () => Promise.resolve(KNOWN)
    await time.pass(300)
    const [, failed, again] = sent
    assert.deepEqual(failed!.heartbeat.shards.length, 1)
    assert.deepEqual(
      again!.heartbeat.shards.map(({ leading }) => leading),
      [true, false, false],
    )
    assert.equal(again!.heartbeat.full, true)
  })

  it('reports the usage per keyspace of the shards that it leads, when that changes', async () => {
    shown[0]!.serving = true
    heartbeats.start()
    await time.settle()
    const usage = () => sent.at(-1)!.heartbeat.shards.map((report) => report.usage)
    assert.deepEqual(
      usage().map((uses) => uses.length),
      [1, 0, 0],
    )
    shown[0]!.keys = 9
    changed.push(shown[0]!)
    await time.pass(1_000)
    assert.equal(usage()[0]![0]!.keys, 9)
  })

  it('reports all shards to a leader that requests it, and to a new leader', async () => {
    response = () => Promise.resolve({ ...KNOWN, wantFull: true })
    heartbeats.start()
    await time.settle()
    response = () => Promise.resolve({ ...KNOWN, notLeader: true, leader: nodeId(2) })
    await time.pass(250)
    response = () => Promise.resolve(KNOWN)
    await time.pass(250)
    assert.deepEqual(reported(), [
      [1, 2, 3],
      [1, 2, 3],
      [1, 2, 3],
    ])
    assert.equal(sent[2]!.to, 2)
  })

  it('keeps reporting every second while a report hangs, and then repeats its content', async () => {
    let fail = (): void => undefined
    response = () => new Promise((_, reject) => (fail = () => reject(new Error('timeout'))))
    known = nodeId(1)
    heartbeats.start()
    response = () => Promise.resolve({ ...KNOWN, wantFull: true })
    await time.pass(3_500)
    assert.deepEqual(reported(), [[1, 2, 3], [], [], []])
    response = () => Promise.resolve(KNOWN)
    fail()
    await time.pass(1_000)
    assert.deepEqual(reported()[4], [1, 2, 3])
    assert.equal(heartbeats.confirmedLeader, 1)
  })

  it('reaches a new leader while every call to the old one hangs', async () => {
    heartbeats.start()
    await time.settle()
    response = (to) => (to === 2 ? Promise.resolve(KNOWN) : new Promise(() => undefined))
    await time.pass(3_500)
    assert.equal(heartbeats.confirmedLeader, 2)
  })

  it('sends no more than one report a second to a leader that responds slowly', async () => {
    response = () => new Promise((resolve) => time.after(1_500, () => resolve(KNOWN)))
    known = nodeId(1)
    heartbeats.start()
    await time.pass(9_500)
    assert.equal(sent.length, 10)
    assert.equal(sent.filter(({ heartbeat }) => heartbeat.full).length, 1)
    assert.equal(heartbeats.confirmedLeader, 1)
  })

  it('reports early while placement waits for the first shards or for a new shard leader', async () => {
    isBootstrapped = false
    heartbeats.start()
    await time.pass(450)
    assert.equal(sent.length, 3)
    isBootstrapped = true
    await time.pass(200)
    shown[0]!.serving = true
    changed.push(shown[0]!)
    heartbeats.expedite()
    heartbeats.expedite()
    await time.pass(250)
    assert.deepEqual(reported().slice(4), [[1]])
    await time.pass(900)
    assert.equal(sent.length, 5, 'then it goes on as before')
  })
})
