import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { EngineMeter } from '../../../src/server/process/engine-measures.ts'
import { openRocksEngine } from '../../../src/storage/rocks-engine.ts'
import { NodeTime, RigTime } from '../../cluster/rig/rig-time.ts'

describe("the engine's measures", () => {
  it("are parsed from RocksDB's properties, and repeated while it does not respond", async () => {
    const path = mkdtempSync(join(tmpdir(), 'ringkv-measures-'))
    const engine = await openRocksEngine({ path, createIfMissing: true, writeBufferBytes: 2 ** 22 })
    const properties = new Map<string, string | undefined>()
    for (const name of ['rocksdb.dbstats', 'rocksdb.estimate-pending-compaction-bytes'])
      properties.set(name, await engine.property(name))
    await engine.close()
    rmSync(path, { recursive: true })

    let isStuck = false
    const property = (name: string): Promise<string | undefined> => {
      const text = properties.get(name)?.replace('stall: 00:00:0.000', 'stall: 01:02:3.500')
      return isStuck ? new Promise(() => undefined) : Promise.resolve(text?.replace(/^0$/, '42'))
    }
    const time = new RigTime()
    const meter = new EngineMeter({ property }, new NodeTime(time))
    const expected = { stallSeconds: 3723.5, compactionDebtBytes: 42 }
    assert.deepEqual(await meter.measure(), expected)
    isStuck = true
    assert.deepEqual(await time.waitFor(meter.measure(), 'the measures'), expected)
  })
})
