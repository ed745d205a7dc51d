/** Measures disk and memory once a second, and tells the memory watch. */
import { statfs } from 'node:fs/promises'
import { cpus } from 'node:os'
import { systemScheduler, type Timer } from '../../base/clock.ts'
import type { Resources } from '../context/environment.ts'
import type { MemoryWatch } from './memory-limit.ts'

const INTERVAL_MS = 1_000

export class MeasuredResources {
  now: Resources = {
    diskFreeBytes: 0,
    diskTotalBytes: 0,
    memoryBytes: 0,
    // Not those that this process may use: other nodes may be bound to the others.
    processors: cpus().length,
  }
  private readonly path: string
  private readonly timer: Timer
  private memory: MemoryWatch | undefined
  private tightChanged: (isTight: boolean) => void = () => undefined

  /** `path` lies on the disk that is measured. */
  constructor(path: string) {
    this.path = path
    this.timer = systemScheduler.every(INTERVAL_MS, () => void this.look())
  }

  /**
   * From now on `memory` is told what the process uses. `tightChanged` is called when it begins or
   * ceases to hold something back.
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
      // The disk may be unreachable for a moment; the last figures stand.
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
