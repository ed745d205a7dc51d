/** Measures free disk space, memory and CPU time once a second. */
import { statfs } from 'node:fs/promises'
import { systemScheduler, type Timer } from '../../base/clock.ts'
import type { Engine } from '../../storage/engine.ts'
import type { Resources } from '../common/context/environment.ts'
import { cpuLoadBetween, sampleCpu } from './cpu-meter.ts'

const INTERVAL_MS = 1_000
/** The CPU load is an average over at least this long, which is three intervals. */
const CPU_WINDOW_MS = 2_500

export class ResourceMonitor {
  latest: Resources = { diskFreeBytes: 0, diskTotalBytes: 0, memoryBytes: 0 }
  private readonly path: string
  private readonly engine: Pick<Engine, 'reserveBytes'>
  private readonly timer: Timer
  private cpuSample = sampleCpu()
  private cpuSampledAtMs = performance.now()
  private lastReserveBytes = Infinity

  /** @param path any path on the disk to measure */
  constructor(path: string, engine: Pick<Engine, 'reserveBytes'> = {}) {
    this.path = path
    this.engine = engine
    this.timer = systemScheduler.every(INTERVAL_MS, () => void this.measure())
  }

  async measure(): Promise<void> {
    const memoryBytes = residentBytes() ?? this.latest.memoryBytes
    const { user, system } = process.cpuUsage()
    this.latest = { ...this.latest, memoryBytes, cpuMs: (user + system) / 1000 }
    this.measureCpuLoad()
    const reserve = await this.measureReserve()
    try {
      const { bavail, blocks, frsize } = await statfs(this.path)
      const disk = { diskFreeBytes: bavail * frsize, diskTotalBytes: blocks * frsize }
      this.latest = { ...this.latest, ...disk, ...reserve }
    } catch {
      // The disk may be unavailable for a moment; the last measurement stays in use.
    }
  }

  close(): void {
    this.timer.cancel()
  }

  /**
   * The smaller of the last two measurements, because the input of a compaction that has just ended
   * still takes its space for a moment.
   */
  private async measureReserve(): Promise<Pick<Resources, 'diskReserveBytes'>> {
    // The node learns of an engine failure from its own calls.
    const bytes = await this.engine.reserveBytes?.().catch(() => undefined)
    if (bytes === undefined) return {}
    const diskReserveBytes = Math.min(bytes, this.lastReserveBytes)
    this.lastReserveBytes = bytes
    return { diskReserveBytes }
  }

  private measureCpuLoad(): void {
    if (performance.now() - this.cpuSampledAtMs < CPU_WINDOW_MS) return
    const before = this.cpuSample
    this.cpuSampledAtMs = performance.now()
    this.cpuSample = sampleCpu()
    this.latest = { ...this.latest, cpuLoad: cpuLoadBetween(before, this.cpuSample) }
  }
}

/**
 * Undefined while the process has no free file descriptor: on Linux the figure is read from /proc.
 */
export function residentBytes(): number | undefined {
  try {
    return process.memoryUsage.rss()
  } catch {
    return undefined
  }
}
