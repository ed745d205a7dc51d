/**
 * Decides whether one latency of this node, that of its disk or of its links, is lastingly worse
 * than that of its peers. The verdict needs most seconds of a window, so a hiccup has no effect.
 */

/** A latency is slow above this many milliseconds, if it is also `SLOW_FACTOR` times the peers'. */
export const SLOW_MS = 100
const SLOW_FACTOR = 10
/** A node is slow if this many of the last `WINDOW_SECONDS` measured seconds were. */
const SLOW_SECONDS = 7
const WINDOW_SECONDS = 10
/** A second counts toward recovery only below this share of one of the two limits. */
const RECOVERED_SHARE = 0.75
/** The good seconds that end the verdict. Each relapse doubles them, up to the maximum. */
const RECOVERY_SECONDS = 15
const RECOVERY_SECONDS_MAX = 480
/** A verdict within this many measured seconds of a recovery is a relapse. */
const RELAPSE_SECONDS = 600

/** One second's latencies, in milliseconds. */
export interface Comparison {
  readonly ownMs: number
  /** That of a typical peer; Infinity if no peer has reported one. */
  readonly peersMs: number
}

/** @param excusedMs how much of the latency this node's own event loop may have caused */
export function isSlowLatency({ ownMs, peersMs }: Comparison, excusedMs: number): boolean {
  return ownMs - excusedMs > SLOW_MS && ownMs >= SLOW_FACTOR * peersMs
}

export class Slowness {
  /** The latest slow second while the node is slow; otherwise undefined. */
  verdict: Comparison | undefined
  /** Whether each measured second was slow, newest last. */
  private readonly window: boolean[] = []
  private goodSeconds = 0
  private recoverySeconds = RECOVERY_SECONDS
  private secondsSinceRecovery = Infinity

  /** Whether the latency should be measured every second, even if the node is idle. */
  get isSuspect(): boolean {
    return this.verdict !== undefined || this.window.includes(true)
  }

  /** Whether the process is too new for a verdict, but has mostly been slow so far. */
  get hasStartedSlow(): boolean {
    return this.window.length < WINDOW_SECONDS && 2 * this.slowSeconds > this.window.length
  }

  /** Whether enough seconds were slow for a verdict that has not been given. */
  get isDue(): boolean {
    return this.verdict === undefined && this.slowSeconds >= SLOW_SECONDS
  }

  /** @param mayBegin false while the slow seconds may have another cause */
  record(second: Comparison, excusedMs: number, mayBegin = true): void {
    const isSlow = isSlowLatency(second, excusedMs)
    if (this.window.push(isSlow) > WINDOW_SECONDS) this.window.shift()
    if (this.verdict !== undefined) {
      if (isSlow) this.verdict = second
      this.countRecovery(second)
    } else if (this.isDue && mayBegin) this.begin(second)
    else this.secondsSinceRecovery++
  }

  /** Forgets the slow seconds so far, because they had another cause. */
  dismiss(): void {
    this.window.fill(false)
  }

  private get slowSeconds(): number {
    return this.window.filter(Boolean).length
  }

  /** If leading itself makes a node slow, the growing wait keeps the lead from circling. */
  private begin(second: Comparison): void {
    const isRelapse = this.secondsSinceRecovery < RELAPSE_SECONDS
    this.recoverySeconds = isRelapse
      ? Math.min(2 * this.recoverySeconds, RECOVERY_SECONDS_MAX)
      : RECOVERY_SECONDS
    this.goodSeconds = 0
    this.verdict = second
  }

  private countRecovery({ ownMs, peersMs }: Comparison): void {
    // The silence of the peers is no sign of recovery.
    const limitMs = peersMs === Infinity ? SLOW_MS : Math.max(SLOW_MS, SLOW_FACTOR * peersMs)
    if (ownMs < RECOVERED_SHARE * limitMs) this.goodSeconds++
    else this.goodSeconds = Math.max(0, this.goodSeconds - WINDOW_SECONDS)
    if (this.goodSeconds < this.recoverySeconds) return
    this.verdict = undefined
    this.secondsSinceRecovery = 0
  }
}
