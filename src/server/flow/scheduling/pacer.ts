/**
 * Paces all background work of a node, so that it does not hurt request latency. Each job has a
 * full rate. In every second in which the node is strained or overloaded, the jobs' share of their
 * rates is halved. Otherwise it recovers gradually, and at once on an idle node.
 */
import type { Clock, Scheduler } from '../../../base/clock.ts'
import { RateLimit } from '../../../base/rate-limit.ts'
import { sleep } from '../../../base/sleep.ts'
import type { NodeLoad } from '../signals/node-load.ts'

/** Growth of the share per second. It doubles in about seven seconds. */
const RECOVERY_FACTOR = 1.1
/** A node that is short of CPU stays strained, but the moves that relieve it must end. */
const SHARE_MIN = 1 / 16
/** The weight of the last second in `recentShare`. */
const RECENT_WEIGHT = 1 / 3
/** The least share of work that must keep up with the writes, or on which safety depends. */
export const URGENT_SHARE = 1 / 4
/** A longer compaction counts as this long, so that freeing disk space never waits for minutes. */
const COMPACTION_MS_MAX = 4000

/** The full rates, per second. The setting `snapshotRate` gives that of snapshots. */
const RATES = {
  /** Bytes. An idle node exports without a limit. */
  export: 32 << 20,
  /** Heads. */
  indexBuild: 100_000,
  /** Index rows. */
  indexSweep: 20_000,
  /** Bytes read. */
  replicaCheck: 4 << 20,
  /** Bytes of the deleted keys. */
  garbageCollection: 8 << 20,
}

export type Job = keyof typeof RATES | 'snapshot'

export class Pacer {
  private readonly clock: Clock
  private readonly scheduler: Scheduler
  private readonly load: Pick<NodeLoad, 'level'>
  private readonly limits: Record<Job, RateLimit>
  private share = 1
  /** The geometric moving average of `share`. */
  private recentShare = 1
  /** The duration is infinite while it runs. */
  private lastCompaction = { startMs: -Infinity, durationMs: 0 }

  constructor(
    { clock, scheduler }: { readonly clock: Clock; readonly scheduler: Scheduler },
    load: Pacer['load'],
    snapshotRate: number,
  ) {
    const limits = Object.entries({ ...RATES, snapshot: snapshotRate }).map(([job, rate]) => {
      return [job, new RateLimit(clock, (ms) => sleep(scheduler, ms), rate)]
    })
    this.clock = clock
    this.scheduler = scheduler
    this.load = load
    this.limits = Object.fromEntries(limits) as Pacer['limits']
  }

  /**
   * The share that a large job can expect. It is the square of the recent one, because the job
   * itself adds to the strain that has lowered the share.
   */
  get expectedShare(): number {
    return Math.max(SHARE_MIN, this.recentShare ** 2)
  }

  /** The full rate of snapshots, in bytes per second; 0 = unlimited. */
  get snapshotRate(): number {
    return this.limits.snapshot.rate
  }

  changeSnapshotRate(bytesPerSecond: number): void {
    this.limits.snapshot.changeRate(bytesPerSecond)
  }

  everySecond(): void {
    const { level } = this.load
    if (level === 'idle') this.share = 1
    else if (level === 'serving') this.share = Math.min(1, this.share * RECOVERY_FACTOR)
    else this.share = Math.max(SHARE_MIN, this.share / 2)
    this.recentShare *= (this.share / this.recentShare) ** (level === 'idle' ? 1 : RECENT_WEIGHT)
  }

  /** How much of `wanted` the job may do in one step that stands for `stepMs` of its rate. */
  stepOf(job: Job, wanted: number, stepMs: number, shareMin = URGENT_SHARE): number {
    if (this.isUnlimited(job)) return wanted
    return this.limits[job].stepOf(wanted, stepMs * Math.max(shareMin, this.share))
  }

  /** Resolves when this amount of work fits the job's present rate. */
  async pace(job: Job, amount: number, shareMin = URGENT_SHARE): Promise<void> {
    if (this.isUnlimited(job)) return
    await this.limits[job].take(amount / Math.max(shareMin, this.share))
  }

  /**
   * Spaces manual compactions out while the share is lowered. A running compaction cannot be slowed
   * down, so the next one waits until the node has had time for its backlog.
   */
  async paceCompaction<Result>(compact: () => Promise<Result>): Promise<Result> {
    // The share changes once a second.
    for (let ms; (ms = this.compactionDelayMs()) > 0;)
      await sleep(this.scheduler, Math.min(ms, 1000))
    const own = { startMs: this.clock.monotonicMs(), durationMs: Infinity }
    this.lastCompaction = own
    return compact().finally(() => (own.durationMs = this.clock.monotonicMs() - own.startMs))
  }

  private compactionDelayMs(): number {
    if (this.share === 1) return 0
    const { startMs, durationMs } = this.lastCompaction
    const periodMs = Math.min(durationMs, COMPACTION_MS_MAX) / Math.max(URGENT_SHARE, this.share)
    return Math.ceil(startMs + periodMs - this.clock.monotonicMs())
  }

  private isUnlimited(job: Job): boolean {
    return job === 'export' && this.load.level === 'idle'
  }
}
