import assert from 'node:assert/strict'
import { TableMemory } from '../../../src/server/process/table-memory.ts'
import { openRocksEngine } from '../../../src/storage/rocks-engine.ts'
import { WriteBatch } from '../../../src/storage/write-batch.ts'
import { TemporaryDirectory } from '../../storage/temporary-directory.ts'

describe("the check of the engine's table memory", () => {
  const directories = new TemporaryDirectory()
  after(() => directories.removeAll())

  it('warns once about large indexes, and once about too many tables', async () => {
    const engine = await openRocksEngine({ path: directories.make(), createIfMissing: true })
    const logged: string[] = []
    const limits = { indexBytes: 10_000, openFiles: 1 }
    const tables = new TableMemory(engine, limits, (_level, message) => logged.push(message))
    const addTable = async (rows: number): Promise<void> => {
      const batch = new WriteBatch()
      for (let row = 0; row < rows; row++) batch.put(Buffer.from(`k${row}`), Buffer.from('v'))
      await engine.write(batch)
      await engine.flush()
      await tables.check()
    }
    await addTable(1)
    assert.equal(logged.length, 0)
    await addTable(1)
    await addTable(10_000)
    await tables.check()
    await engine.close()
    assert.equal(logged.length, 2)
    assert.match(logged.join('\n'), /all its tables open.*\n.*indexes and filters exceed/)
  })
})
