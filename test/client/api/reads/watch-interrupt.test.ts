/** Watches and scans that are ended or aborted while they wait or have items buffered. */
import assert from 'node:assert/strict'
import { getEventListeners } from 'node:events'
import type { Client } from '../../../../src/client/api/client.ts'
import { FakeCluster } from '../../fake-cluster.ts'

const ROWS = [1, 2, 3].map((n) => ({ key: Buffer.from(`k${n}`), timestamp: n, value: { int: 1n } }))
const DONE = { done: true, value: undefined }

for (const name of ['watch', 'scan'] as const) {
  describe(`client: the iterator of a ${name}`, () => {
    let fake: FakeCluster
    let kv: Client

    beforeEach(async () => {
      fake = new FakeCluster(['a:1'])
      fake.behaviour = () => undefined
      kv = await fake.client()
    })

    afterEach(() => kv.close())

    const open = (signal?: AbortSignal): AsyncGenerator<unknown, void, undefined> =>
      kv[name](signal === undefined ? {} : { signal })

    /** The first response has three items, and is the last page of a scan. */
    function respondOnce(): void {
      fake.behaviour = ({ reply }) => {
        fake.behaviour = () => undefined
        if (name === 'scan') reply({ scan: { rows: ROWS, readAt: 9 } })
        else reply({ watch: { events: ROWS, token: Buffer.from('t') } })
      }
    }

    // Simulated time does not advance while these tests await, so only promises that need no timer
    // settle.

    it('settles return() and a pending next() at once', async () => {
      const iterator = open()
      const pending = iterator.next()
      await fake.time.pass(10)
      assert.deepEqual(await Promise.all([pending, iterator.return()]), [DONE, DONE])
      assert.deepEqual(await iterator.next(), DONE)
    })

    it('settles throw() and a pending next() at once', async () => {
      const iterator = open()
      const pending = iterator.next()
      await fake.time.pass(10)
      await assert.rejects(iterator.throw(new Error('enough')), /enough/)
      assert.deepEqual(await pending, DONE)
    })

    for (const taken of [1, ROWS.length]) {
      it(`throws the reason of an abort after ${taken} of 3 received items`, async () => {
        respondOnce()
        const stop = new AbortController()
        const iterator = open(stop.signal)
        const items = Array.from({ length: taken }, () => iterator.next())
        await fake.time.pass(10)
        await Promise.all(items)
        stop.abort(new Error('enough'))
        await assert.rejects(iterator.next(), /enough/)
      })
    }

    it('sends nothing if its signal is aborted already', async () => {
      await assert.rejects(open(AbortSignal.abort(new Error('enough'))).next(), /enough/)
      await fake.time.pass(10)
      assert.equal(fake.arrivals.length, 0)
    })

    it('leaves no listener on its signal', async () => {
      const { signal } = new AbortController()
      const iterator = open(signal)
      await Promise.all([iterator.next(), iterator.return()])
      assert.deepEqual(getEventListeners(signal, 'abort'), [])
    })
  })
}
