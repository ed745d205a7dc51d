/**
 * A node that announces a graceful shutdown finishes its requests and gets no new ones. A node that
 * announces that it is partitioned may not even respond.
 */
import assert from 'node:assert/strict'
import { FakeCluster, outcomeOf, type Arrival } from './fake-cluster.ts'

const WRITTEN = { written: { outcome: 1, timestamp: 77 } }

describe('client: a node that is shutting down', () => {
  it('finishes its requests, gets no new ones, and then has its session closed', async () => {
    const cluster = new FakeCluster(['a:1', 'b:1'])
    const open: Arrival[] = []
    cluster.behaviour = (arrival) => open.push(arrival)
    const kv = await cluster.client()
    const first = Promise.all([kv.put('k', '1'), kv.put('k', '2')])
    await cluster.time.settle()
    assert.deepEqual(open.map(({ address }) => address).sort(), ['a:1', 'b:1'])
    const [session] = cluster.node('a:1').sessions
    session!.events.leaving()
    cluster.behaviour = ({ reply }) => reply(WRITTEN)
    for (let i = 0; i < 4; i++) {
      const { error } = await outcomeOf(cluster.time, kv.put('k', 'v'))
      assert.equal(error, undefined)
    }
    assert.deepEqual(
      cluster.arrivals.slice(2).map(({ address }) => address),
      ['b:1', 'b:1', 'b:1', 'b:1'],
    )
    assert.equal(session!.isOpen, true, 'a request is outstanding')
    for (const { reply } of open) reply(WRITTEN)
    const { error } = await outcomeOf(cluster.time, first)
    assert.equal(error, undefined)
    assert.equal(session!.isOpen, false)
    await kv.close()
  })

  it('is still used while no other node is reachable', async () => {
    const cluster = new FakeCluster(['a:1', 'b:1'])
    cluster.node('b:1').up = false
    cluster.behaviour = ({ reply }) => reply(WRITTEN)
    const kv = await cluster.client()
    cluster.node('a:1').sessions[0]!.events.leaving()
    assert.equal((await outcomeOf(cluster.time, kv.put('k', 'v'))).error, undefined)
    // The node stops listening; open sessions stay.
    cluster.node('a:1').up = false
    cluster.node('b:1').up = true
    await cluster.time.pass(2_000)
    assert.equal((await outcomeOf(cluster.time, kv.put('k', 'v'))).error, undefined)
    assert.deepEqual(
      cluster.arrivals.map(({ address }) => address),
      ['a:1', 'b:1'],
    )
    await kv.close()
  })
})

describe('client: many addresses', () => {
  it('finds the only node that is still up', async () => {
    const addresses = Array.from({ length: 9 }, (_, number) => `node-${number}:1`)
    for (const left of addresses) {
      const cluster = new FakeCluster(addresses)
      for (const address of addresses) cluster.node(address).up = address === left
      const kv = await cluster.client()
      await cluster.time.pass(1_000)
      assert.equal(cluster.node(left).sessions.length, 1)
      await kv.close()
    }
  })
})

describe('client: a node that is partitioned from most others', () => {
  it('has its requests moved immediately, and is used again after the partition', async () => {
    const cluster = new FakeCluster(['a:1', 'b:1'])
    const open: Arrival[] = []
    cluster.behaviour = (arrival) => open.push(arrival)
    const kv = await cluster.client()
    const calls = Promise.all([kv.put('k', '1'), kv.put('k', '2')])
    await cluster.time.settle()
    const [session] = cluster.node('a:1').sessions
    cluster.behaviour = ({ reply }) => reply(WRITTEN)
    session!.events.cutOff(true)
    await cluster.time.settle()
    assert.deepEqual(
      cluster.arrivals
        .slice(2)
        .map(({ address, request }) => [address, request.put?.header?.resent]),
      [['b:1', true]],
    )
    for (const { address, reply } of open) if (address === 'b:1') reply(WRITTEN)
    assert.equal((await outcomeOf(cluster.time, calls)).error, undefined)
    for (let i = 0; i < 3; i++) await outcomeOf(cluster.time, kv.put('k', 'v'))
    assert(cluster.arrivals.slice(2).every(({ address }) => address === 'b:1'))
    session!.events.cutOff(false)
    for (let i = 0; i < 3; i++) await outcomeOf(cluster.time, kv.put('k', 'v'))
    assert(cluster.arrivals.slice(-3).some(({ address }) => address === 'a:1'))
    assert.equal(cluster.node('a:1').sessions.length, 1, 'the session stayed')
    await kv.close()
  })

  it('is still used when all nodes are partitioned', async () => {
    const cluster = new FakeCluster(['a:1', 'b:1'])
    cluster.behaviour = ({ reply }) => reply(WRITTEN)
    const kv = await cluster.client()
    for (const address of ['a:1', 'b:1']) {
      cluster.node(address).sessions[0]!.events.cutOff(true)
    }
    assert.equal((await outcomeOf(cluster.time, kv.put('k', 'v'))).error, undefined)
    await kv.close()
  })
})
