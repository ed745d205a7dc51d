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
 *
 * A queue at the node also lengthens the time between a transaction's reads and its commit. More of
 * them abort, and their retries keep the queue long. Under contention the window is thus smaller.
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
/** The shares of aborts among about this many responses at which contention begins and ends. */
const ABORTS = { responses: 512, begin: 0.05, end: 0.005 }
/** The window under contention: this many requests, or more if they wait this many milliseconds. */
const CONTENDED = { outstanding: 128, waitMs: 100 }

interface Probe {
  /** Number of outstanding requests when the probe was sent. */
  readonly outstanding: number
  readonly sentMs: number
}

export class RequestWindow {
  /** Whether many recent responses were aborts. */
  isContended = false
  /** Estimated queueing delay at the node per outstanding request, in milliseconds. */
  private msPerRequest = 0
  /** Upper bound on outstanding requests: no probe has measured a queue close to this length. */
  private outstandingMax = WINDOW_INITIAL
  private roundTripMs = 0
  /** The probe in flight. */
  private probe: Probe | undefined
  private nextProbeMs = 0
  private abortShare = 0
  private reservations = 0

  /**
   * Whether a request with `remainingMs` left may be sent.
   * @param outstanding this client's requests that the node has not responded to
   */
  hasCapacity(outstanding: number, remainingMs: number): boolean {
    if (outstanding <= WINDOW_MIN) return true
    const isAllowed = outstanding < this.outstandingMax && !this.causesAborts(outstanding)
    if (isAllowed && this.isInTime(outstanding, remainingMs)) return true
    this.nextProbeMs = 0
    return false
  }

  /** Whether the node could serve that many in time, even if the window is smaller for now. */
  isInTime(outstanding: number, remainingMs: number): boolean {
    const mayWaitMs = Math.max(0, remainingMs - this.roundTripMs) * WAIT_SHARE
    return outstanding * this.msPerRequest <= mayWaitMs
  }

  /** @param isAbort whether the response says that a transaction lost to another */
  responded(isAbort: boolean): void {
    this.abortShare += (Number(isAbort) - this.abortShare) / ABORTS.responses
    this.isContended = this.abortShare > (this.isContended ? ABORTS.end : ABORTS.begin)
  }

  /** Outstanding reservations wait for keys and cause no aborts, so contention leaves them out. */
  countReservations(change: 1 | -1): void {
    this.reservations += change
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

  private causesAborts(outstanding: number): boolean {
    if (!this.isContended || outstanding - this.reservations <= CONTENDED.outstanding) return false
    return outstanding * this.msPerRequest > CONTENDED.waitMs
  }

  private waitedMs({ sentMs }: Probe, nowMs: number): number {
    return nowMs - sentMs - this.roundTripMs
  }
}
