/** A session on which bytes arrive is alive, however long its frame takes. */
import assert from 'node:assert/strict'
import { FakeCluster, outcomeOf } from './fake-cluster.ts'

const WRITTEN = { written: { outcome: 1, timestamp: 77 } }

describe('client: a slow link', () => {
  /** A put whose node sends no frame from now on. */
  async function putInTransit(addresses: readonly string[]) {
    const cluster = new FakeCluster(addresses)
    const kv = await cluster.client({ timeoutMs: 60_000 })
    const put = outcomeOf(cluster.time, kv.put('k', 'v'))
    await cluster.time.settle()
    const node = cluster.node(cluster.arrivals[0]!.address)
    node.silent = true
    const session = node.sessions[0]!
    const trickle = async (times: number, gapMs: number): Promise<void> => {
      for (let i = 0; i < times; i++) {
        await cluster.time.pass(gapMs)
        session.receivedBytes += 13
      }
    }
    return { cluster, kv, put, session, trickle }
  }

  it('neither closes the session nor resends while bytes arrive', async () => {
    const { cluster, kv, put, trickle } = await putInTransit(['a:1', 'b:1'])
    await trickle(25, 200)
    assert.equal(cluster.arrivals.length, 1)
    cluster.arrivals[0]!.reply(WRITTEN)
    assert.equal((await put).error, undefined)
    await kv.close()
  })

  it('keeps using a session whose window updates come seconds apart', async () => {
    const { cluster, kv, session, trickle } = await putInTransit(['a:1'])
    await trickle(1, 2_500)
    await trickle(1, 4_000)
    assert(session.isOpen)
    assert.deepEqual(kv.dispatcher.openAddresses(), ['a:1'])
    assert.equal(cluster.arrivals.length, 1)
    await kv.close()
  })

  it('fails over within a second when the bytes stop', async () => {
    const { cluster, kv, trickle } = await putInTransit(['a:1', 'b:1'])
    await trickle(5, 200)
    await cluster.time.pass(800)
    assert.equal(new Set(cluster.arrivals.map(({ address }) => address)).size, 2)
    await kv.close()
  })

  it('waits for a first frame that takes longer than the limit for opening', async () => {
    const cluster = new FakeCluster(['a:1'])
    cluster.node('a:1').silent = true
    const kv = await cluster.client()
    const session = cluster.node('a:1').sessions[0]!
    session.receivedBytes = 100_000
    await cluster.time.pass(4_000)
    assert(session.isOpen)
    await cluster.time.pass(3_000)
    assert(!session.isOpen)
    await kv.close()
  })
})
