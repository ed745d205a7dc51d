import assert from 'node:assert/strict'
import sinon from 'sinon'
import type { wire } from '../../../../src/net/wire/protobuf.ts'
import { keysFrom, OrderedData } from '../../../cluster/rig/ordered-data.ts'
import { ApiRig } from '../../services/http/api-rig.ts'

describe('counts that take longer than a timeout', () => {
  let data: OrderedData
  const ask = (body: wire.Request.$Properties) => data.run(data.cluster.client(1).ask(body))

  afterEach(() => {
    sinon.restore()
    data.cluster.assertHealthy()
  })

  /** Each round of a count reads 100 rows, in about this time. */
  function slowDown(roundMs: number): void {
    for (const { node, time } of data.cluster.running) {
      const { router } = node.requests
      const original = router.read.bind(router)
      sinon.stub(router, 'read').callsFake((token, read, deadlineMs, done, options) => {
        const short = 'limit' in read ? { ...read, limit: Math.min(read.limit, 100) } : read
        original(
          token,
          short,
          deadlineMs,
          (reply) => time.after(roundMs, () => done(reply)),
          options,
        )
      })
    }
  }

  before(async () => {
    data = await OrderedData.started({ settings: { initialShards: 1 } })
    await data.run(data.kv.defineCollection('many', { prefix: 'many:', indexes: { n: ['/n'] } }))
    const then = keysFrom('many:{p}', 1500).map(
      (key, n) => ({ op: 'put', key, value: { n } }) as const,
    )
    for (let at = 0; at < then.length; at += 500)
      await data.run(data.kv.transactOnce({ then: then.slice(at, at + 500) }))
  })

  const COUNTS: Record<string, [() => Promise<number>, number]> = {
    prefix: [() => data.kv.count({ prefix: 'many:' }), 1500],
    limit: [() => data.kv.count({ prefix: 'many:', limit: 1450 }), 1450],
    partition: [() => data.kv.count({ prefix: 'many:', partition: 'p' }), 1500],
    index: [() => data.kv.count('many', 'n', { gte: 10 }), 1490],
    'index of a partition': [() => data.kv.count('many', 'n', { partition: 'p' }), 1500],
  }
  for (const [name, [count, expected]] of Object.entries(COUNTS)) {
    it(`finish by default, in one snapshot: ${name}`, async () => {
      slowDown(1_000)
      const startMs = data.cluster.time.nowMs
      const counting = count()
      await data.cluster.time.pass(3_000)
      await data.run(data.kv.put('many:{p}z', { n: 9_999 }))
      assert.equal(await data.run(counting), expected)
      assert(data.cluster.time.nowMs - startMs > 10_000 || name.startsWith('index of'))
      await data.run(data.kv.delete('many:{p}z'))
    })
  }

  it('finish in one request if that has no timeout', async () => {
    slowDown(1_000)
    const { count } = await ask({ count: { prefix: Buffer.from('many:') }, timeoutMs: 0 })
    assert.equal(count!.count, 1500)
  })

  it('finish over HTTP, in one response or with a cursor', async () => {
    const api = await new ApiRig(data.cluster).start()
    slowDown(300)
    const target = 'GET /count?collection=many&index=n&gte=10'
    assert.equal((await api.ok(target)).json.count, 1490)
    const counts: number[] = []
    let more = ''
    do {
      const { count, cursor } = (await api.ok(`${target}&partial=true&timeoutMs=6000${more}`)).json
      counts.push(count)
      more = cursor === undefined ? '' : `&cursor=${cursor}`
    } while (more !== '')
    await api.close()
    assert.deepEqual([counts.length > 1, counts.at(-1)], [true, 1490])
  })

  it('say how far they have come at a timeout that the caller has set', async () => {
    slowDown(300)
    const message = /^timed out; the count had reached [1-9]\d+: set a limit/
    const counting = data.kv.count({ prefix: 'many:', timeoutMs: 2_000 })
    await assert.rejects(data.run(counting), { code: 'DEADLINE', message })
    const asking = ask({ count: { prefix: Buffer.from('many:') }, timeoutMs: 2_000 })
    await assert.rejects(asking, { code: 'DEADLINE', message })
  })

  it('refuse a cursor that is damaged, or of another count', async () => {
    slowDown(1_000)
    const count = { prefix: Buffer.from('many:'), partial: true }
    const cursor = Buffer.from((await ask({ count, timeoutMs: 3_000 })).count!.cursor!)
    const raised = Buffer.concat([Buffer.of(1), cursor.subarray(1)])
    for (const other of [
      { cursor: raised },
      { cursor: Buffer.of(1) },
      { prefix: Buffer.from('m') },
      { limit: 1 },
    ])
      await assert.rejects(ask({ count: { ...count, cursor, ...other } }), {
        code: 'INVALID_ARGUMENT',
      })
  })
})
