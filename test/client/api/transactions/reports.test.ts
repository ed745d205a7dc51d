/** Scans of all partitions, and `queryAll`, in transactions and on a collection's handle. */
import assert from 'node:assert/strict'
import type { Collection, Transaction, TransactionScan } from '../../../../src/client/index.ts'
import { keysFrom, OrderedData } from '../../../cluster/rig/ordered-data.ts'

const SNAPSHOT = { consistency: 'snapshot', timeoutMs: 60_000 } as const
const INVALID = { code: 'INVALID_ARGUMENT' }
const SALES = 60

describe('a report', () => {
  let data: OrderedData
  let sales: Collection<{ n: number }>

  const run = <Result>(promise: Promise<Result>) => data.run(promise)
  const report = <Result>(body: (tx: Transaction) => Result) =>
    run(data.kv.transact(body, SNAPSHOT))
  const numbers = Array.from({ length: SALES }, (_, n) => n)
  const numbersOf = (rows: AsyncIterable<{ value: { n: number } }>) =>
    Array.fromAsync(rows, ({ value }) => value.n)
  /** The first ten are in one partition. */
  const idOf = (n: number) => (n < 10 ? `{ada}${n}` : `s${n}`)

  before(async () => {
    data = await OrderedData.started({ spreadLeaders: true, settings: { initialShards: 3 } })
    const definition = { prefix: 'sale:', indexes: { byN: ['/n'] } } as const
    sales = await run(data.kv.defineCollection<{ n: number }>('sales', definition))
  })
  beforeEach(() =>
    run(data.kv.batchPut(numbers.map((n) => ({ key: sales.key(idOf(n)), value: { n } })))),
  )
  afterEach(() => data.cluster.assertHealthy())

  it('scans all partitions in key order, with any bounds, beyond one page', async () => {
    const keys = keysFrom('row:', 2300)
    await data.put([...keys, 'row', 'row;'])
    const cases: [TransactionScan, string[]][] = [
      [{ prefix: 'row:' }, keys],
      [{ prefix: 'row:', reverse: true, limit: 1001 }, keys.toReversed().slice(0, 1001)],
      [{ start: keys[7], end: keys[2007] }, keys.slice(7, 2007)],
      [{ start: keys[7], end: keys[9], reverse: true }, [keys[8]!, keys[7]!]],
      [{ start: keys[9], end: keys[7] }, []],
      [{ limit: 2 }, ['row', keys[0]!]],
      [{ prefix: 'none' }, []],
    ]
    for (const [options, expected] of cases) {
      const found = (await report((tx) => tx.scan(options))).map(({ key }) => key)
      assert.deepEqual(found, expected, JSON.stringify(options))
    }
    assert.equal((await report((tx) => tx.scan())).length, keys.length + 2 + SALES)
    for (const options of [{ limit: 0 }, { prefix: 'a', start: 'a' }, { reverse: 1 as never }])
      await assert.rejects(
        report((tx) => tx.scan(options)),
        INVALID,
      )
  })

  it('reads one state in all scans and pages, while every document moves', async () => {
    let moves = 0
    const move = async () => {
      const by = ++moves % 2 ? -1000 : 1000
      const then = numbers.map((n) => {
        return { op: 'put', key: sales.key(idOf(n)), value: { n: n + by } } as const
      })
      await data.kv.transactOnce({ then })
    }
    async function* whileMoving<Row>(rows: AsyncIterable<Row>): AsyncGenerator<Row> {
      let count = 0
      for await (const row of rows) {
        if (count++ % 20 === 0) await move()
        yield row
      }
    }
    const found = await report(async (tx) => {
      const options = { tx, pageRows: 7 }
      return [
        await numbersOf(whileMoving(sales.queryAll('byN', options))),
        await numbersOf(whileMoving(data.kv.queryAll<{ n: number }>('sales', 'byN', options))),
        await numbersOf(sales.queryAll('byN', { ...options, lt: 30, reverse: true, limit: 9 })),
        (await tx.scan<{ n: number }>({ prefix: 'sale:s' })).map(({ value }) => value.n),
      ]
    })
    assert.deepEqual(found, [numbers, numbers, numbers.slice(21, 30).reverse(), numbers.slice(10)])
    assert.equal(moves, 6)
  })

  it('fails without an effect if it writes, since no commit can validate all partitions', async () => {
    const reads: [(tx: Transaction) => Promise<unknown>, string][] = [
      [(tx) => tx.scan({ prefix: 'sale:' }), 'KEY_INVALID'],
      [(tx) => Array.fromAsync(sales.queryAll('byN', { tx })), 'INVALID_ARGUMENT'],
      [(tx) => Array.fromAsync(data.kv.queryAll('sales', 'byN', { tx })), 'INVALID_ARGUMENT'],
    ]
    for (const [read, code] of reads) {
      const error = { code, message: /consistency: 'snapshot'/ }
      await assert.rejects(run(data.kv.transact(read)), error)
      await assert.rejects(
        report((tx) => read(tx).then(() => tx.put('total', 1))),
        error,
      )
      await assert.rejects(
        report((tx) => (tx.put('total', 1), read(tx))),
        error,
      )
    }
    assert.equal(await run(data.kv.get('total')), undefined)
  })

  it('visits each document of a partition once in a strict loop that moves them', async () => {
    for (const consistency of ['strict', 'snapshot'] as const) {
      const before = await run(numbersOf(sales.queryAll('byN', { partition: 'ada' })))
      const raise = async (tx: Transaction) => {
        const seen = []
        const rows = sales.queryAll('byN', { tx, partition: 'ada', pageRows: 3 })
        for await (const { id, value } of rows) {
          assert(seen.push(value.n) <= 100, 'the loop does not end')
          await sales.put(id, { n: value.n + 100 }, { tx })
        }
        return seen
      }
      assert.deepEqual(await run(data.kv.transact(raise, { consistency })), before)
    }
    const after = await run(numbersOf(sales.queryAll('byN', { gte: 100 })))
    assert.deepEqual(
      after,
      numbers.slice(0, 10).map((n) => n + 200),
    )
  })

  it('refuses bad options at the call, and an iteration after its end', async () => {
    const calls = [
      (options: object) => sales.queryAll('byN', options),
      (options: object) => data.kv.queryAll('sales', 'byN', options),
    ]
    for (const call of calls) {
      const late = await report((tx) => {
        for (const bad of [{ limit: 0 }, { pageRows: 0 }, { cursor: 'a' }, { timeoutMs: 5 }])
          assert.throws(() => call({ tx, ...bad }), INVALID)
        assert.throws(() => call(tx), /as an option/)
        assert.throws(() => call({ tx: data.kv }), INVALID)
        return call({ tx })
      })
      await assert.rejects(run(late.next()), /has ended/)
      assert.equal((await run(Array.fromAsync(call({ tx: undefined })))).length, SALES)
    }
  })

  it("gets ids from a handle's queryAll, until the collection has another prefix", async () => {
    const rows = await run(Array.fromAsync(sales.queryAll('byN', { pageRows: 7 })))
    assert.deepEqual(
      rows.map(({ id }) => id),
      numbers.map(idOf),
    )
    await run(data.kv.dropCollection('sales'))
    await run(data.kv.defineCollection('sales', { prefix: 'new:', indexes: { byN: ['/n'] } }))
    for (let documents = 0; documents < 2; documents++) {
      await assert.rejects(run(Array.fromAsync(sales.queryAll('byN'))), { code: 'NOT_FOUND' })
      await run(data.kv.put('new:1', { n: 1 }))
    }
  })
})
