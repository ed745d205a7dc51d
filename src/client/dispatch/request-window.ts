/**
 * An adaptive concurrency limit: the number of requests that this client may have outstanding at
 * one node. An overloaded node responds late, and eventually serves only requests that have already
 * timed out (congestion collapse). The client therefore sends only what the node can serve in time.
 *
 * Queueing delay is measured with probes: requests that any node serves locally, and that queue
 * behind all others, first to be read and then to be committed. If a probe behind 1,000 requests
 * takes 100 ms, one behind 2,000 is expected to take 200 ms. The fastest probe gives the network
 * round-trip time, which is subtracted. Requests that wait for a lock, a leader or a watch event do
 * not delay a probe, so they do not shrink the window.
 *
 * The window shrinks immediately, even before a slow probe returns. It grows gradually, because all
 * clients of a node see spare capacity at the same time and each would claim all of it. Only a
 * probe that meets no queue, as after a pause, resets the delay estimate at once.
 */

/** This many outstanding requests are always allowed. At or below it, the node is not probed. */
export const WINDOW_MIN = 16
/** The limit on outstanding requests until a probe has measured the node. */
const WINDOW_INITIAL = 1024
/** Maximum growth factor of the window from one probe to the next. */
const GROWTH_MAX = 1.5
/** A probe that waits at most this many milliseconds has met no queue. */
const NO_QUEUE_MS = 10
/**
 * Fraction of its timeout that a request may spend queued at the node. The rest is a safety margin.
 */
const WAIT_SHARE = 0.25
/** Pause between probes in milliseconds; skipped while the window blocks requests. */
const PROBE_PAUSE_MS = 100

interface Probe {
  /** Number of outstanding requests when the probe was sent. */
  readonly outstanding: number
  readonly sentMs: number
}

export class RequestWindow {
  /** Estimated queueing delay at the node per outstanding request, in milliseconds. */
  private msPerRequest = 0
  /** Upper bound on outstanding requests: no probe has measured a queue close to this length. */
  private outstandingMax = WINDOW_INITIAL
  private roundTripMs = 0
  /** The probe in flight. */
  private probe: Probe | undefined
  private nextProbeMs = 0

  /**
   * Whether a request with `remainingMs` left may be sent.
   * @param outstanding this client's requests that the node has not responded to
   */
  hasCapacity(outstanding: number, remainingMs: number): boolean {
    if (outstanding <= WINDOW_MIN) return true
    const mayWaitMs = Math.max(0, remainingMs - this.roundTripMs) * WAIT_SHARE
    if (outstanding < this.outstandingMax && outstanding * this.msPerRequest <= mayWaitMs)
      return true
    this.nextProbeMs = 0
    return false
  }

  /** Records the round-trip time of the session's first probe. */
  opened(roundTripMs: number): void {
    this.roundTripMs = roundTripMs
  }

  /** Advances time. Returns whether a probe is due. */
  tick(nowMs: number): boolean {
    if (this.probe === undefined) return nowMs >= this.nextProbeMs
    const soFar = this.waitedMs(this.probe, nowMs) / this.probe.outstanding
    this.msPerRequest = Math.max(this.msPerRequest, soFar)
    return false
  }

  /**
   * Returns a function to call with the time of the probe's response, or with undefined if it is
   * lost.
   */
  probeSent(outstanding: number, sentMs: number): (nowMs: number | undefined) => void {
    const probe = { outstanding, sentMs }
    this.probe = probe
    return (nowMs) => {
      if (this.probe !== probe) return
      this.probe = undefined
      if (nowMs === undefined) return
      this.roundTripMs = Math.min(this.roundTripMs, nowMs - sentMs)
      const waitedMs = this.waitedMs(probe, nowMs)
      const atLeast = waitedMs <= NO_QUEUE_MS ? 0 : this.msPerRequest / GROWTH_MAX
      this.msPerRequest = Math.max(atLeast, waitedMs / outstanding)
      this.outstandingMax = Math.max(WINDOW_INITIAL, outstanding * GROWTH_MAX)
      this.nextProbeMs = nowMs + PROBE_PAUSE_MS
    }
  }

  /** Discards the measurements, which are out of date. */
  reset(): void {
    this.msPerRequest = 0
    this.outstandingMax = WINDOW_INITIAL
    this.probe = undefined
    this.nextProbeMs = 0
  }

  private waitedMs({ sentMs }: Probe, nowMs: number): number {
    return nowMs - sentMs - this.roundTripMs
  }
}
