import assert from 'node:assert/strict'
import type { Client } from '../../../src/client/api/client.ts'
import { keyOfText } from '../../../src/base/ids.ts'
import type { WireRequest } from '../../../src/client/dispatch/session.ts'
import { OLDEST_SERVED } from '../../../src/base/release.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { FakeCluster } from '../fake-cluster.ts'

type State = 'UNAVAILABLE' | 'SPARE' | 'BUSY' | 'SATURATED'
const ADDRESSES = ['a', 'b', 'c']
const READ = { batchGet: { inTransaction: true } }

describe('client: followers as gateways', () => {
  let cluster: FakeCluster
  let kv: Client

  beforeEach(async () => {
    cluster = new FakeCluster(ADDRESSES)
    cluster.routes = {
      full: true,
      clusterVersion: OLDEST_SERVED,
      nodes: ADDRESSES.map((address, at) => ({ id: at + 1, address })),
      shards: [{ shard: 1, start: 1, leader: 1, replicas: [1, 2, 3] }],
      keyspaces: [{ id: 1, name: 'default' }],
    }
    cluster.behaviour = ({ reply }) => reply({})
    kv = await cluster.client()
    report('SATURATED')
    await commitMany('without-route')
    report('UNAVAILABLE')
  })

  afterEach(() => kv.close())

  const eventsOf = (address: string) => cluster.node(address).sessions[0]!.events

  function report(...states: State[]): void {
    for (const [at, state] of states.entries())
      eventsOf(ADDRESSES[at]!).cpuState!(wire.CpuState[`CPU_STATE_${state}`])
  }

  /**
   * The nodes that receive the requests.
   * @param keyspace that of another key of each commit
   */
  async function send(
    requests: WireRequest[] = [{ commit: {} }, READ],
    keyspace = 'without-route',
  ): Promise<string> {
    const { dispatcher } = kv.core
    const call = { keyspace: '', key: keyOfText('k'), kind: 'read' } as const
    const keys = [{ keyspace, key: Buffer.from('other') }]
    for (const request of requests) {
      const invocation = { ...call, ...(request.commit && { keys }), request: { ...request } }
      kv.core.invoke(invocation, dispatcher.nowMs() + 5_000, undefined, () => 0).catch(() => 0)
    }
    await cluster.time.settle()
    return cluster.arrivals
      .splice(0)
      .map(({ address }) => address)
      .join('')
  }

  function commitMany(keyspace: string): Promise<string> {
    return send(
      Array.from({ length: 300 }, () => ({ commit: {} })),
      keyspace,
    )
  }

  for (const [receivers, ...states] of [
    ['aa'],
    ['bc', 'SATURATED', 'SPARE', 'SPARE'],
    ['aa', 'BUSY', 'SPARE', 'SPARE'],
    ['ca', 'SATURATED', 'UNAVAILABLE', 'SPARE'],
    ['aa', 'SATURATED', 'BUSY', 'SATURATED'],
  ] as const) {
    it(`sends a commit and a read to ${receivers} with the states [${states.join()}]`, async () => {
      report(...states)
      assert.equal(await send(), receivers)
      assert.equal(
        await send([{ get: {} }, { batchGet: {} }, { put: {} }, { reserve: {} }]),
        'aaaa',
      )
    })
  }

  it('sends a commit with one leader the way of the reads', async () => {
    report('SATURATED', 'SPARE', 'SPARE')
    assert.equal(await send(undefined, 'default'), 'cc')
    report('SATURATED', 'SPARE', 'UNAVAILABLE')
    assert.equal(await send(undefined, 'default'), 'ba')
  })

  it('goes on while all are busy and through a lull, and ends with the load', async () => {
    report('SATURATED', 'SPARE', 'SPARE')
    const receivers = []
    for (const state of ['BUSY', 'BUSY', 'SPARE', 'BUSY', 'SPARE', 'SPARE', 'SPARE'] as const) {
      await send()
      report(state, 'BUSY', 'BUSY')
      await cluster.time.pass(4_000)
      receivers.push(await send())
    }
    assert.deepEqual(receivers, ['bc', 'bc', 'bc', 'bc', 'bc', 'bc', 'aa'])
  })

  for (const [title, change] of Object.entries({
    'becomes unavailable': () => report('SATURATED', 'UNAVAILABLE'),
    'is busier than the leader': () => report('BUSY', 'SATURATED'),
    crashes: () => cluster.node('b').crash(),
    'is cut off': () => eventsOf('b').cutOff(true),
    'begins to lead': () => eventsOf('a').routes({ shards: [{ shard: 2, end: 1, leader: 2 }] }),
  })) {
    it(`leaves out a follower that ${title}`, async () => {
      report('SATURATED', 'SPARE', 'SPARE')
      assert.equal(await send(), 'bc')
      change()
      assert.equal(await send(), 'ca')
    })
  }

  it("leaves a backlog to the leader's request window", async () => {
    report('SATURATED', 'SPARE', 'SPARE')
    cluster.behaviour = () => undefined
    assert.match(await send(Array.from({ length: 300 }, () => READ)), /^c{256}a{44}$/)
    assert.equal(await send(), 'ba')
    await cluster.time.pass(600)
    assert.equal(await send(), 'aa')
  })

  it('starts no transaction past the queue of an overloaded leader', async () => {
    report('SATURATED', 'SPARE', 'SPARE')
    cluster.behaviour = () => undefined
    assert.ok((await send(Array.from({ length: 1_100 }, () => ({ get: {} })))).length < 1_100)
    assert.equal(await send([READ]), '')
  })

  it('leaves the followers to a split while commits have one leader', async () => {
    report('SATURATED', 'SPARE', 'SPARE')
    await commitMany('default')
    assert.equal(await send(), 'aa')
  })

  it('adds no hop while transactions queue for hot keys', async () => {
    report('SATURATED', 'SPARE', 'SPARE')
    for (let i = 0; i < 50; i++) await send([READ, { reserve: {} }, { commit: {} }])
    assert.equal(await send(), 'aa')
  })
})
