import assert from 'node:assert/strict'
import {
  EngineThreads,
  type ScheduledEngines,
} from '../../../../src/server/flow/scheduling/engine-threads.ts'
import type { Engine } from '../../../../src/storage/engine.ts'
import { ManualLoop } from './support.ts'
import { promisesSettle } from '../../promises.ts'

describe('the threads of engine reads', () => {
  let loop: ManualLoop
  let engines: ScheduledEngines
  /** The reads that the engine has started and not finished. */
  let running: { name: string; finish: () => void; fail: (error: Error) => void }[]
  let closed: number

  beforeEach(() => {
    loop = new ManualLoop()
    loop.work.writeArrived()
    running = []
    closed = 0
    const multiGet = (keys: readonly Buffer[]) =>
      new Promise((resolve, fail) => {
        running.push({ name: String(keys[0]), finish: () => resolve(keys), fail })
      })
    const snapshot = () => ({ multiGet, close: () => Promise.resolve(closed++) })
    engines = new EngineThreads(loop.work, 8).scheduled({ multiGet, snapshot } as unknown as Engine)
  })

  const keys = (name: string, count = 100): Buffer[] => Array<Buffer>(count).fill(Buffer.from(name))
  const names = (): string => running.map(({ name }) => name).join('')
  const read = (readClass: keyof ScheduledEngines) =>
    engines[readClass].snapshot().multiGet(keys(readClass[0]!))

  it('leave one to writes, and give each class some', () => {
    for (const readClass of ['read', 'page', 'background'] as const)
      for (let i = 0; i < 20; i++) void read(readClass)
    assert.equal(names(), 'rrrrppb')
  })

  it('are not limited to the pool without writes', () => {
    loop.work.hasWrites = false
    for (let i = 0; i < 200; i++) void read('page')
    assert.equal(running.length, 128)
  })

  it('count the gets that the engine reads together as one', () => {
    for (let i = 0; i < 1000; i++) void engines.read.multiGet(keys('r', 1))
    assert.equal(running.length, 4 * 32)
  })

  it('resume only as many pages in a turn as its budget allows', async () => {
    let resumed = 0
    for (let i = 0; i < 2; i++)
      void engines.page
        .snapshot()
        .multiGet(keys('p', 1000))
        .then(() => resumed++)
    for (const { finish } of running.splice(0)) finish()
    await promisesSettle()
    assert.equal(resumed, 1)
    await loop.turn(2)
    assert.equal(resumed, 2)
  })

  it('become free when a read fails, and close a snapshot only after its waiting reads', async () => {
    const failed = assert.rejects(read('page'), /broken/)
    void read('page')
    const snapshot = engines.page.snapshot()
    const [values, closing] = [snapshot.multiGet(keys('s', 1)), snapshot.close()]
    await loop.turn()
    assert.deepEqual([names(), closed], ['pp', 0])
    running.shift()!.fail(new Error('broken'))
    await failed
    running.pop()!.finish()
    assert.deepEqual(await values, keys('s', 1))
    await closing
    assert.equal(closed, 1)
  })
})
