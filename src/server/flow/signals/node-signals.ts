/**
 * What a node measures of itself: disk latency, round trips, event loop lag and CPU load. Each is
 * measured here once, and the rules that act on it have only their thresholds.
 */
import type { Clock } from '../../../base/clock.ts'
import type { Meters } from '../../../metrics/meters.ts'
import type { CpuLoad } from '../../../placement/scheduler/cpu-load.ts'
import type { RaftLog } from '../../../storage/raft-log.ts'
import { DiskLatency } from './disk-latency.ts'
import { EventLoop, Lag } from './event-loop.ts'
import { RoundTrips } from './round-trips.ts'
import { WriteBaseline } from './write-baseline.ts'

export interface NodeSignalsOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly meters: Pick<Meters, 'logWrites'>
  readonly raftLog: Pick<RaftLog, 'probe' | 'observeWrites'>
  readonly resources: () => { readonly cpuLoad?: CpuLoad | undefined }
  readonly idleMs?: () => number
}

/** The measurements of one second. */
export interface Second {
  readonly lag: Lag
  /** The mean time of a small log write without queueing, in milliseconds; undefined = none. */
  readonly diskMs: number | undefined
  /** The mean time of all log writes with queueing, as a multiple of its usual value. */
  readonly logSlowness: number
  readonly cpuLoad: CpuLoad | undefined
}

export class NodeSignals {
  readonly loop: EventLoop
  readonly roundTrips: RoundTrips
  readonly disk: DiskLatency
  lastSecond: Second = { lag: new Lag(), diskMs: undefined, logSlowness: 1, cpuLoad: undefined }
  private readonly options: NodeSignalsOptions
  private readonly baseline: WriteBaseline

  constructor(options: NodeSignalsOptions) {
    const { clock, meters, raftLog, idleMs = () => 0 } = options
    this.options = options
    this.loop = new EventLoop(clock, idleMs)
    this.roundTrips = new RoundTrips(clock)
    this.disk = new DiskLatency(clock, raftLog)
    this.baseline = new WriteBaseline(meters.logWrites)
    raftLog.observeWrites(this.disk)
  }

  /** Call before the rules. */
  everySecond(): void {
    this.roundTrips.everySecond()
    this.lastSecond = {
      lag: this.loop.takeLag(),
      diskMs: this.disk.takeMs(),
      logSlowness: this.baseline.takeSlowness(),
      cpuLoad: this.options.resources().cpuLoad,
    }
  }
}
