import assert from 'node:assert/strict'
import sinon from 'sinon'
import type { PendingRows } from '../../../../src/server/store/multiraft/replicated-state.ts'
import { RowReader } from '../../../../src/server/store/multiraft/row-reader.ts'
import { APPLY_LIMITS } from '../../../../src/shard/evaluation/apply-limits.ts'
import type { Engine, Row, ScanRange } from '../../../../src/storage/engine.ts'
import { MemoryStore } from '../../../storage/memory/memory-engine.ts'
import { WriteBatch } from '../../../../src/storage/write-batch.ts'
import { promisesSettle } from '../../promises.ts'

type Wanted = Omit<PendingRows, 'fill'> & {
  readonly fill: sinon.SinonSpy<
    [readonly (Buffer | undefined)[], readonly (readonly Row[])[]],
    void
  >
}

function wanted(keys: readonly string[], ranges: readonly ScanRange[] = []): Wanted {
  const left = { keys: keys.map((key) => Buffer.from(key)), ranges: [...ranges] }
  const fill = sinon.fake((values: readonly unknown[], pages: readonly unknown[]) => {
    left.keys.splice(0, values.length)
    left.ranges.splice(0, pages.length)
  })
  return { ...left, meanBytes: 0, fill }
}

function range(gte: string, lt: string): ScanRange {
  return { gte: Buffer.from(gte), lt: Buffer.from(lt) }
}

describe('the row reader', () => {
  let engine: Engine
  let multiGet: sinon.SinonSpy
  let fatal: sinon.SinonSpy<[unknown], unknown>
  let reader: RowReader

  beforeEach(async () => {
    engine = new MemoryStore().open()
    const batch = new WriteBatch()
    for (const key of ['a', 'b', 'c']) batch.put(Buffer.from(key), Buffer.from(key.toUpperCase()))
    await engine.write(batch)
    multiGet = sinon.spy(engine, 'multiGet')
    fatal = sinon.fake()
    reader = new RowReader(engine, { limits: APPLY_LIMITS, loaded: () => undefined, fatal })
  })

  it('ends the read in flight when it is closed, and starts no other', async () => {
    const request = wanted(Array(200).fill('a'))
    reader.request(request, () => undefined)
    reader.start()
    await reader.close()
    assert.equal(request.fill.callCount, 1)
    await promisesSettle()
    assert.equal(multiGet.callCount, 1)
  })

  it('begins a request with few keys, and divides the next ones among four jobs', async () => {
    const request = wanted([...Array(157).fill('none'), 'a', 'b', 'c'])
    reader.request(request, () => undefined)
    reader.start()
    await promisesSettle()
    assert.deepEqual(
      multiGet.args.map(([keys]) => keys.length),
      [32, 32, 32, 32, 32],
    )
    assert.deepEqual(request.fill.secondCall.args[0].slice(124).map(String), [
      'undefined',
      'A',
      'B',
      'C',
    ])
  })

  it('reports an engine failure at once, whichever of its reads fails', async () => {
    multiGet.restore()
    sinon.replace(engine, 'multiGet', () => new Promise(() => undefined))
    sinon.replace(engine, 'iterate', () => Promise.reject(new Error('the disk is gone')))
    reader.request(wanted(['a'], [range('a', 'c')]), () => undefined)
    reader.start()
    // A promise that rejects before it is awaited would end the process.
    await promisesSettle()
    sinon.assert.calledOnce(fatal)
  })

  it('gives each request its rows, in order, from one read', async () => {
    const first = wanted(['b', 'nothing'], [range('a', 'c')])
    const second = wanted(['c', 'a'], [range('c', 'z'), range('x', 'y')])
    const third = wanted([], [range('b', 'c')])
    for (const rows of [first, second, third]) reader.request(rows, () => undefined)
    reader.start()
    await promisesSettle()
    sinon.assert.calledOnce(multiGet)
    const reported = [first, second, third].map(({ fill }) => {
      sinon.assert.calledOnce(fill)
      const [values, found] = fill.firstCall.args
      return [
        values.map((value) => value?.toString()),
        found.map((rows) => rows.map(({ key }) => String(key))),
      ]
    })
    assert.deepEqual(reported, [
      [['B', undefined], [['a', 'b']]],
      [
        ['C', 'A'],
        [['c'], []],
      ],
      [[], [['b']]],
    ])
  })

  it('reads only after start, and one batch at a time', async () => {
    const rows = ['a', 'b', 'c'].map((key) => wanted([key]))
    const done = sinon.fake()
    reader.request(rows[0]!, done)
    await promisesSettle()
    sinon.assert.notCalled(multiGet)
    reader.start()
    reader.request(rows[1]!, done)
    reader.request(rows[2]!, done)
    reader.start()
    sinon.assert.calledOnce(multiGet)
    await promisesSettle()
    sinon.assert.calledTwice(multiGet)
    sinon.assert.calledThrice(done)
    sinon.assert.callOrder(rows[0]!.fill, rows[1]!.fill, rows[2]!.fill)
  })

  it('reads large rows a few at a time, and serves other requests in between', async () => {
    const keys = Array.from({ length: 100 }, (_, i) => `large-${i}`)
    const batch = new WriteBatch()
    const value = Buffer.alloc(1 << 20)
    for (const key of keys) batch.put(Buffer.from(key), value)
    await engine.write(batch)
    const [large, small] = [wanted(keys), wanted(['a'])]
    const finished: string[] = []
    reader.request(large, () => finished.push('large'))
    reader.start()
    reader.request(small, () => finished.push('small'))
    while (finished.length < 2) await promisesSettle()
    assert.deepEqual(finished, ['small', 'large'])
    const counts = large.fill.args.map(([values]) => values.length)
    assert.deepEqual(counts, [32, ...Array<number>(17).fill(4)])
  })

  it('fills no request when the read fails, and reports the failure', async () => {
    const rows = wanted(['a'])
    const done = sinon.fake()
    multiGet.restore()
    sinon.stub(engine, 'multiGet').rejects(new Error('EIO'))
    reader.request(rows, done)
    reader.start()
    await promisesSettle()
    sinon.assert.calledOnce(fatal)
    sinon.assert.notCalled(rows.fill)
    sinon.assert.notCalled(done)
  })
})
