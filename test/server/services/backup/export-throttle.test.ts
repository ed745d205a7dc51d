import assert from 'node:assert/strict'
import { ExportThrottle } from '../../../../src/server/services/backup/export-throttle.ts'
import type { LoadLevel } from '../../../../src/server/common/memory/node-load.ts'
import { Pacer } from '../../../../src/server/common/memory/pacer.ts'
import { NodeTime, RigTime } from '../../../cluster/rig/rig-time.ts'

const MIB = 1 << 20

describe('the export throttle', () => {
  /** Reads six pages of 5 ms each, and returns their sizes and the times at which they started. */
  async function pagesOf(level: LoadLevel): Promise<[bytes: number, atMs: number][]> {
    const rig = new RigTime()
    const time = new NodeTime(rig)
    const throttle = new ExportThrottle(new Pacer({ clock: time, scheduler: time }, { level }, 0))
    const startMs = rig.nowMs
    const pages: [number, number][] = []
    const read = async (bytes: number) => {
      pages.push([bytes, Math.round(rig.nowMs - startMs)])
      await new Promise<void>((resolve) => time.after(5, resolve))
      return { block: Buffer.alloc(bytes) }
    }
    const all = Array.from({ length: 6 }, () => throttle.run(MIB, read))
    await rig.waitFor(Promise.all(all), 'the pages')
    return pages
  }

  it('reads two full pages at a time on an idle node', async () => {
    assert.deepEqual(
      await pagesOf('idle'),
      [0, 0, 5, 5, 10, 10].map((atMs) => [MIB, atMs]),
    )
  })

  it('reads small pages at 32 MiB/s while clients send requests', async () => {
    assert.deepEqual(
      await pagesOf('serving'),
      [0, 0, 5, 9, 13, 17].map((atMs) => [Math.ceil(32 * MIB * 0.004), atMs]),
    )
  })
})
