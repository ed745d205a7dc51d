import assert from 'node:assert/strict'
import { TableReader } from '../../../../src/server/store/multiraft/table-reader.ts'
import { MemoryStore } from '../../../storage/memory/memory-engine.ts'
import { WriteBatch } from '../../../../src/storage/write-batch.ts'

const TABLE = 7
const bounds = (first: number, end: number) => ({
  gte: Buffer.from([TABLE, first >> 8, first & 255]),
  lt: Buffer.from([TABLE, end >> 8, end & 255]),
})

describe('the table reader', () => {
  it('returns the rows of each range across pages, skips those in between, and ends', async () => {
    const engine = new MemoryStore().open()
    const batch = new WriteBatch().put(Buffer.from([TABLE + 1]), Buffer.from('another table'))
    for (let row = 0; row < 5000; row += 2) batch.put(bounds(row, 0).gte, Buffer.from(`${row}`))
    await engine.write(batch)
    const table = new TableReader(engine, {
      gte: Buffer.from([TABLE]),
      lt: Buffer.from([TABLE + 1]),
    })
    const read = async (first: number, end: number) => {
      const rows = await table.rowsOf(bounds(first, end))
      return rows.map(({ value }) => Number(value.toString()))
    }
    assert.deepEqual(await read(0, 5), [0, 2, 4])
    assert.deepEqual(await read(5, 6), [])
    const middle = await read(100, 4000)
    assert.deepEqual([middle.length, middle[0], middle.at(-1)], [1950, 100, 3998])
    assert.deepEqual(await read(4996, 60_000), [4996, 4998])
    assert.deepEqual(await read(60_000, 60_001), [])
  })

  it('calls the engine once, however many ranges of an empty table are read', async () => {
    const engine = new MemoryStore().open()
    let reads = 0
    const counting = {
      ...engine,
      iterate: (range: Parameters<typeof engine.iterate>[0]) => {
        reads++
        return engine.iterate(range)
      },
    }
    const table = new TableReader(counting, {
      gte: Buffer.from([TABLE]),
      lt: Buffer.from([TABLE + 1]),
    })
    for (let range = 0; range < 100; range++) await table.rowsOf(bounds(range, range + 1))
    assert.equal(reads, 1)
  })
})
