import assert from 'node:assert/strict'
import type { KeyedEntry, ScanOptions } from '../../../../src/client/index.ts'
import { FakeCluster, outcomeOf } from '../../fake-cluster.ts'

const PAGE = 10

/** Serves `total` rows in pages; the cursor is the next row's number. */
function cluster(total: number): FakeCluster {
  const fake = new FakeCluster(['a:1'])
  fake.behaviour = ({ request, reply }) => {
    const { cursor = new Uint8Array(0), limit } = request.scan!
    const from = cursor!.length === 0 ? 0 : Number(Buffer.from(cursor!).toString())
    const to = Math.min(total, from + Math.min(limit!, PAGE))
    const rows = Array.from({ length: to - from }, (_, i) => ({
      key: Buffer.from(`k${from + i}`),
      timestamp: 1,
      value: { int: BigInt(from + i) },
    }))
    reply({ scan: { rows, cursor: Buffer.from(to < total ? String(to) : ''), readAt: 777 } })
  }
  return fake
}

async function collect(fake: FakeCluster, options: ScanOptions): Promise<KeyedEntry[]> {
  const kv = await fake.client()
  const rows: KeyedEntry[] = []
  const run = (async () => {
    for await (const row of kv.scan(options)) rows.push(row)
  })()
  const { error } = await outcomeOf(fake.time, run, 1000)
  await kv.close()
  if (error !== undefined) throw error
  return rows
}

describe('client: scans', () => {
  it('read all pages at the timestamp of the first', async () => {
    const fake = cluster(25)
    const rows = await collect(fake, { prefix: 'k', order: 'ring' })
    assert.deepEqual(
      rows.map(({ key }) => key),
      Array.from({ length: 25 }, (_, i) => `k${i}`),
    )
    assert.deepEqual(
      fake.arrivals.map(({ request }) => request.scan!.at),
      [0, 777, 777],
    )
  })

  it('fetch parts in parallel, and return their rows in order', async () => {
    const fake = new FakeCluster(['a:1'])
    let inFlight = 0
    let most = 0
    const responses: (() => void)[] = []
    // A cursor "4-9" stands for rows 4 to 8. A page has two rows; the first page divides the rest
    // into parts.
    fake.behaviour = ({ request, reply }) => {
      const text = Buffer.from(request.scan!.cursor ?? []).toString() || '0-2'
      const [from, end] = text.split('-').map(Number) as [number, number]
      const to = Math.min(from + 2, end)
      const rows = Array.from({ length: to - from }, (_, i) => ({
        key: Buffer.from(`k${from + i}`),
        timestamp: 1,
        value: { int: 1n },
      }))
      const parts = from === 0 ? ['2-4', '4-9', '9-10', '10-12', '12-13'] : []
      const rest = to < end ? `${to}-${end}` : ''
      most = Math.max(most, ++inFlight)
      responses.push(() => {
        inFlight--
        reply({
          scan: {
            rows,
            cursor: Buffer.from(rest),
            parts: parts.map((each) => ({ cursor: Buffer.from(each), token: 1 })),
          },
        })
      })
      // Respond in reverse order.
      void Promise.resolve().then(() => responses.pop()?.())
    }
    const rows = await collect(fake, {})
    assert.deepEqual(
      rows.map(({ key }) => key),
      Array.from({ length: 13 }, (_, i) => `k${i}`),
    )
    assert.equal(most, 4)
  })

  it('stop at the limit without requesting more pages', async () => {
    const fake = cluster(100)
    const rows = await collect(fake, { limit: 15, order: 'ring' })
    assert.equal(rows.length, 15)
    assert.equal(fake.arrivals.length, 2)
  })

  it('return no rows for an empty range', async () => {
    assert.deepEqual(await collect(cluster(0), {}), [])
  })

  it('reject contradictory options', async () => {
    await assert.rejects(collect(cluster(1), { after: 'a', order: 'ring' }), /needs key order/)
    await assert.rejects(collect(cluster(1), { limit: 0 }), /above 0/)
    await assert.rejects(collect(cluster(1), { pageRows: 0 }), /pageRows/)
  })
})
