/**
 * How many answers a node may owe this client. A node that gets more than it can do answers late.
 * In the end it would only answer requests that nobody waits for any more, and so do nothing
 * useful. So a client sends only what can be answered in time (docs/decisions/0053).
 *
 * It finds that out by _probes_: requests that every node answers by itself, and that stand in line
 * with all others, first to be read and then to be committed. If a probe behind 1 000 requests
 * takes 100 ms, one behind 2 000 will take 200. The time of the fastest probe is that of the
 * network, and does not count. Requests that wait for a lock, a leader or a change do not delay a
 * probe, so they do not keep others out.
 *
 * Bad news counts at once, even before the probe is back. Good news counts step by step: all
 * clients of a node hear it together, and each would take the whole room for itself. Only a probe
 * that meets no line at all opens the window at once, as after a pause (docs/decisions/0054).
 */

/** A node may always owe so many. With no more than these it is not probed. */
export const OWED_ALWAYS = 16
/** And so many until a probe says otherwise. */
const OWED_AT_FIRST = 1024
/** From one probe to the next, a window grows by this factor at most. */
const GROWTH_MAX = 1.5
/** A probe that waits no longer than this has met no line. */
const NO_LINE_MS = 10
/** A request may spend this share of its time in the node's line: the rest is for bad luck. */
const WAIT_SHARE = 0.25
/** So long after an answered probe comes the next one, unless requests wait for it. */
const PROBE_PAUSE_MS = 100

interface Probe {
  /** What the node owed when it was sent. */
  readonly owed: number
  readonly sentMs: number
}

export class RequestWindow {
  /** How long a request waits at the node for each answer that is owed before it. */
  private msPerAnswer = 0
  /** Of a longer line than this, no probe has told anything. */
  private owedMax = OWED_AT_FIRST
  private roundTripMs = 0
  /** The probe under way. */
  private probe: Probe | undefined
  private nextProbeMs = 0

  /**
   * Whether a request with so much time left may be sent.
   * @param owed answers that the node owes this client
   */
  hasRoom(owed: number, remainingMs: number): boolean {
    if (owed <= OWED_ALWAYS) return true
    const mayWaitMs = Math.max(0, remainingMs - this.roundTripMs) * WAIT_SHARE
    if (owed < this.owedMax && owed * this.msPerAnswer <= mayWaitMs) return true
    this.nextProbeMs = 0
    return false
  }

  /** The first probe of a session has taken so long. */
  opened(roundTripMs: number): void {
    this.roundTripMs = roundTripMs
  }

  /** Time has passed. Returns whether a probe is to be sent. */
  tick(nowMs: number): boolean {
    if (this.probe === undefined) return nowMs >= this.nextProbeMs
    const soFar = this.waitedMs(this.probe, nowMs) / this.probe.owed
    this.msPerAnswer = Math.max(this.msPerAnswer, soFar)
    return false
  }

  /** Returns what to call with the time of its answer, or without one if it is lost. */
  probeSent(owed: number, sentMs: number): (nowMs: number | undefined) => void {
    const probe = { owed, sentMs }
    this.probe = probe
    return (nowMs) => {
      if (this.probe !== probe) return
      this.probe = undefined
      if (nowMs === undefined) return
      this.roundTripMs = Math.min(this.roundTripMs, nowMs - sentMs)
      const waitedMs = this.waitedMs(probe, nowMs)
      const atLeast = waitedMs <= NO_LINE_MS ? 0 : this.msPerAnswer / GROWTH_MAX
      this.msPerAnswer = Math.max(atLeast, waitedMs / owed)
      this.owedMax = Math.max(OWED_AT_FIRST, owed * GROWTH_MAX)
      this.nextProbeMs = nowMs + PROBE_PAUSE_MS
    }
  }

  /** What was found out says nothing any more. */
  forget(): void {
    this.msPerAnswer = 0
    this.owedMax = OWED_AT_FIRST
    this.probe = undefined
    this.nextProbeMs = 0
  }

  private waitedMs({ sentMs }: Probe, nowMs: number): number {
    return nowMs - sentMs - this.roundTripMs
  }
}
