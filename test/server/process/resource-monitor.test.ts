import assert from 'node:assert/strict'
import { diskReserveOf } from '../../../src/server/common/context/environment.ts'
import { ResourceMonitor } from '../../../src/server/process/resource-monitor.ts'
import { isTooFullToBuild } from '../../../src/server/store/maintenance/index-worker.ts'
import { DiskSpace } from '../../../src/server/store/replica/limits/disk-space.ts'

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
