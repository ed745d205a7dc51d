/** Measures free disk space and resident memory once a second, and feeds the memory limiter. */
import { statfs } from 'node:fs/promises'
import { systemScheduler, type Timer } from '../../base/clock.ts'
import type { Resources } from '../context/environment.ts'
import type { MemoryWatch } from './memory-limit.ts'

const INTERVAL_MS = 1_000

export class MeasuredResources {
  now: Resources = { diskFreeBytes: 0, diskTotalBytes: 0, memoryBytes: 0 }
  private readonly path: string
  private readonly timer: Timer
  private memory: MemoryWatch | undefined
  private tightChanged: (isTight: boolean) => void = () => undefined

  /** @param path any path on the disk to measure */
  constructor(path: string) {
    this.path = path
    this.timer = systemScheduler.every(INTERVAL_MS, () => void this.look())
  }

  /**
   * Passes each later measurement to `memory`. Calls `pressureChanged` when memory pressure starts
   * or ends.
   */
  watch(memory: MemoryWatch, tightChanged: (isTight: boolean) => void): void {
    this.memory = memory
    this.tightChanged = tightChanged
  }

  async look(): Promise<void> {
    const memoryBytes = residentBytes() ?? this.now.memoryBytes
    this.now = { ...this.now, memoryBytes }
    const wasTight = this.memory?.isTight
    this.memory?.look(memoryBytes)
    if (this.memory?.isTight !== wasTight) this.tightChanged(wasTight === false)
    try {
      const { bavail, blocks, bsize } = await statfs(this.path)
      const disk = { diskFreeBytes: bavail * bsize, diskTotalBytes: blocks * bsize }
      this.now = { ...this.now, ...disk }
    } catch {
      // The disk may be unavailable for a moment; the last measurement stays in use.
    }
  }

  close(): void {
    this.timer.cancel()
  }
}

/**
 * Undefined while the process has no free file descriptor: on Linux the figure is read from /proc.
 */
function residentBytes(): number | undefined {
  try {
    return process.memoryUsage.rss()
  } catch {
    return undefined
  }
}
