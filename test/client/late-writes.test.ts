import assert from 'node:assert/strict'
import type { RingKvError } from '../../src/base/errors.ts'
import type { Client } from '../../src/client/api/client.ts'
import { FakeCluster, outcomeOf, rowsRead } from './fake-cluster.ts'

describe('client: a write whose time has run out', () => {
  const options = { timeoutMs: 1000 }
  let cluster: FakeCluster
  let kv: Client

  const overrun = (): void => cluster.time.stall(options.timeoutMs)
  const sent = (): number => cluster.arrivals.filter(({ request }) => !request.batchGet).length
  const codeOf = async (call: Promise<unknown>): Promise<string> =>
    ((await outcomeOf(cluster.time, call, 2000)).error as RingKvError).code

  beforeEach(async () => {
    cluster = new FakeCluster(['a:1', 'b:1'])
    cluster.behaviour = ({ request, reply }) => {
      if (request.batchGet) reply(rowsRead([{}], 1))
    }
    kv = await cluster.client({ actor: 'ada' })
  })
  afterEach(() => kv.close())

  it('is not sent after a slow function of transact or update', async () => {
    assert.equal(
      await codeOf(
        kv.transact((tx) => {
          overrun()
          tx.put('k', 1n)
        }, options),
      ),
      'DEADLINE',
    )
    assert.equal(await codeOf(kv.update('k', () => (overrun(), 1n), options)), 'DEADLINE')
    assert.equal(sent(), 0)
  })

  it('is not sent after an abort during the function', async () => {
    const stop = new AbortController()
    const call = kv.transact(
      (tx) => {
        stop.abort()
        tx.put('k', 1n)
      },
      { signal: stop.signal },
    )
    assert.equal((await outcomeOf(cluster.time, call)).error, stop.signal.reason)
    assert.equal(sent(), 0)
  })

  it('is not sent after an earlier put of its batch', async () => {
    cluster.behaviour = ({ reject }) => {
      overrun()
      reject('TYPE_MISMATCH')
    }
    const puts = [1n, 2n].map((value) => ({ key: 'k', value }))
    const { result } = await outcomeOf(
      cluster.time,
      kv.batchPut(puts, { ...options, settled: true }),
      2000,
    )
    assert.deepEqual([(result![1] as RingKvError).code, sent()], ['DEADLINE', 1])
  })

  it('is not sent again, and stays in doubt', async () => {
    cluster.behaviour = ({ address }) => {
      overrun()
      cluster.node(address).crash()
    }
    assert.deepEqual([await codeOf(kv.increment('k', 1n, options)), sent()], ['OUTCOME_UNKNOWN', 1])
  })

  it('is not sent after the lookups of an offline commit', async () => {
    const session = kv.offlineSession()
    session.put('k', 'v')
    const call = session.commit(kv, options)
    overrun()
    assert.deepEqual([await codeOf(call), sent()], ['RETRY', 0])
  })
})
