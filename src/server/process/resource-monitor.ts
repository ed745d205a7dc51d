/** Measures free disk space, memory and CPU time once a second, and feeds the memory limiter. */
import { statfs } from 'node:fs/promises'
import { systemScheduler, type Timer } from '../../base/clock.ts'
import type { Resources } from '../context/environment.ts'
import type { MemoryLimiter } from './memory-limiter.ts'

const INTERVAL_MS = 1_000

export class ResourceMonitor {
  latest: Resources = { diskFreeBytes: 0, diskTotalBytes: 0, memoryBytes: 0 }
  private readonly path: string
  private readonly timer: Timer
  private memory: MemoryLimiter | undefined
  private pressureChanged: (isUnderPressure: boolean) => void = () => undefined

  /** @param path any path on the disk to measure */
  constructor(path: string) {
    this.path = path
    this.timer = systemScheduler.every(INTERVAL_MS, () => void this.measure())
  }

  /**
   * Passes each later measurement to `memory`. Calls `pressureChanged` when memory pressure starts
   * or ends.
   */
  watch(memory: MemoryLimiter, pressureChanged: (isUnderPressure: boolean) => void): void {
    this.memory = memory
    this.pressureChanged = pressureChanged
  }

  async measure(): Promise<void> {
    const memoryBytes = residentBytes() ?? this.latest.memoryBytes
    const { user, system } = process.cpuUsage()
    this.latest = { ...this.latest, memoryBytes, cpuMs: (user + system) / 1000 }
    const wasUnderPressure = this.memory?.isUnderPressure
    this.memory?.update(memoryBytes)
    if (this.memory?.isUnderPressure !== wasUnderPressure)
      this.pressureChanged(wasUnderPressure === false)
    try {
      const { bavail, blocks, bsize } = await statfs(this.path)
      const disk = { diskFreeBytes: bavail * bsize, diskTotalBytes: blocks * bsize }
      this.latest = { ...this.latest, ...disk }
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
