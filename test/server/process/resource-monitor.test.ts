import assert from 'node:assert/strict'
import fs from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import sinon from 'sinon'
import { diskReserveOf } from '../../../src/server/common/context/environment.ts'
import { ResourceMonitor } from '../../../src/server/process/resource-monitor.ts'
import { isTooFullToBuild } from '../../../src/server/store/maintenance/index-worker.ts'
import { DiskSpace } from '../../../src/server/store/replica/limits/disk-space.ts'
import { nodeFileSystem } from '../../../src/storage/node-files.ts'

describe('the size of a disk', () => {
  afterEach(() => {
    sinon.restore()
    syncBuiltinESMExports()
  })

  it('is counted in its blocks, although virtiofs prefers larger transfers', async () => {
    const virtiofs = { bsize: 1 << 20, frsize: 4096, blocks: 1000, bfree: 20, bavail: 10 }
    sinon.stub(fs, 'statfs').resolves(virtiofs as never)
    syncBuiltinESMExports()
    const monitor = new ResourceMonitor('.')
    monitor.close()
    await monitor.measure()
    const { diskFreeBytes, diskTotalBytes } = monitor.latest
    assert.deepEqual([diskFreeBytes, diskTotalBytes], [40_960, 4_096_000])
    assert.equal(await nodeFileSystem.freeBytes('.'), 40_960)
  })
})

describe('the reserve that the engine needs', () => {
  it('pauses the build of an index only just above it', () => {
    const pauses = (diskFreeBytes: number) =>
      isTooFullToBuild({
        config: { diskReserve: 256 },
        resources: () => ({
          diskFreeBytes,
          diskReserveBytes: 1792,
          diskTotalBytes: 0,
          memoryBytes: 0,
        }),
      })
    assert.deepEqual([1919, 1920].map(pauses), [true, false])
  })

  it('replaces the setting, and rises only with a second measurement', async () => {
    const needed = [500, 300, 500, 500]
    const monitor = new ResourceMonitor('.', {
      reserveBytes: () => Promise.resolve(needed.shift()!),
    })
    monitor.close()
    const node = { config: { diskReserve: 100 }, resources: () => monitor.latest }
    const reserves = [diskReserveOf(node)]
    while (needed.length > 0) {
      await monitor.measure()
      reserves.push(diskReserveOf(node))
    }
    assert.deepEqual(reserves, [100, 500, 300, 300, 500])
  })

  it('makes a disk short of space until a quarter of the setting is free above it', () => {
    const space = new DiskSpace(100)
    const states = [500, 499, 524, 525].map((free) => {
      space.update(free, 500)
      return space.isShort
    })
    assert.deepEqual(states, [false, true, true, false])
  })
})
