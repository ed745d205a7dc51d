/** Lists and documents that have grown beyond the size of a response, on real connections. */
import assert from 'node:assert/strict'
import { RingKv, type RingKvClient } from '../../src/client/index.ts'
import { useCluster } from './harness/cluster.ts'
import { eventually } from './harness/eventually.ts'
import { NO_TIMEOUT } from './harness/real-cluster.ts'

/** Three of them exceed a response. */
const PARTS = ['a', 'b', 'c'].map((letter) => letter.repeat(6_000_000))

describe('a value that is larger than a response', () => {
  const cluster = useCluster({ nodes: 1, shards: 1 })
  let kv: RingKvClient

  async function fill(key: string): Promise<void> {
    for (const part of PARTS) await kv.listAppend(key, [part], { omitValue: true })
  }

  /** Compares without a diff of megabytes. */
  function assertParts(elements: unknown): void {
    assert(Array.isArray(elements) && elements.length === PARTS.length, 'elements are missing')
    assert(PARTS.every((part, at) => part === elements[at]))
  }

  before(async () => {
    const { stderr } = await cluster.current.kvctl(['config', 'set', 'valueBytes=32MiB'])
    assert.match(stderr, /warning: valueBytes is above the 16 MiB that a response holds/)
    kv = await RingKv.connect(cluster.current.endpoints, NO_TIMEOUT)
    await eventually('the new limit', () => kv.put('probe', 'x'.repeat(1_100_000)))
  })
  after(() => kv.close())

  it('is edited without an error, fails reads by name, and is popped whole', async () => {
    await fill('inbox')
    const { value, timestamp } = await kv.listAppend('inbox', ['last'])
    assert.equal(value, undefined)
    const named = { code: 'ANSWER_TOO_LARGE', message: /key "inbox" does not fit/ }
    await assert.rejects(kv.get('inbox'), named)
    await assert.rejects(kv.getMany(['probe', 'inbox']), named)
    await assert.rejects(kv.watch({ key: 'inbox', from: timestamp - 1 }).next(), named)

    assertParts(await kv.listPopMany('inbox', 3))
    assert.deepEqual(await kv.getList('inbox'), ['last'])
  })

  it('is popped whole by a one-shot transaction', async () => {
    await fill('outbox')
    const { results } = await kv.transactOnce({ then: [{ op: 'pop', key: 'outbox', count: 9 }] })
    assertParts(results?.[0]?.kind === 'written' && results[0].value)
  })
})
