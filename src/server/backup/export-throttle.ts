/**
 * Admission control for exports on one node. Only a few pages are read at a time, which bounds
 * their memory. While clients are sending requests, pages are small and each is followed by a
 * pause, so that an export delays a request by at most one short step.
 */
import type { Clock, Scheduler } from '../../base/clock.ts'
import { RingKvError } from '../../base/errors.ts'

const PAGES_AT_ONCE = 2
const WAITING_MAX = 256
/** The node counts as busy for this long after a client request, in milliseconds. */
const BUSY_MS = 200
const BUSY_PAGE_BYTES = 128 << 10
/** The pause after a page of `BUSY_PAGE_BYTES` on a busy node, in milliseconds. */
const BUSY_PAUSE_MS = 10

export interface ExportThrottleOptions {
  readonly clock: Clock
  readonly scheduler: Scheduler
  /** The number of client requests that the node has received. */
  readonly requestCount: () => number
}

export class ExportThrottle {
  private readonly options: ExportThrottleOptions
  private readonly waiting: (() => void)[] = []
  private running = 0
  private seenRequests: number
  private busyUntilMs = -Infinity

  constructor(options: ExportThrottleOptions) {
    this.options = options
    this.seenRequests = options.requestCount()
  }

  /**
   * Waits for its turn, then reads a page of at most about `maxBytes`.
   * @throws RingKvError OVERLOADED
   */
  async run<Page extends { readonly block: Uint8Array }>(
    maxBytes: number,
    read: (maxBytes: number) => Promise<Page>,
  ): Promise<Page> {
    await this.acquire()
    let pauseMs = 0
    try {
      const isBusy = this.isBusy()
      const page = await read(isBusy ? Math.min(maxBytes, BUSY_PAGE_BYTES) : maxBytes)
      if (isBusy) pauseMs = Math.floor((BUSY_PAUSE_MS * page.block.length) / BUSY_PAGE_BYTES)
      return page
    } finally {
      if (pauseMs === 0) this.release()
      else this.options.scheduler.after(pauseMs, () => this.release())
    }
  }

  private async acquire(): Promise<void> {
    if (this.waiting.length >= WAITING_MAX) {
      throw new RingKvError('OVERLOADED', 'too many exports are waiting on this node', {
        retryAfterMs: 200,
      })
    }
    if (this.running < PAGES_AT_ONCE) this.running++
    else await new Promise<void>((resume) => this.waiting.push(resume))
  }

  private release(): void {
    const resume = this.waiting.shift()
    if (resume === undefined) this.running--
    else resume()
  }

  private isBusy(): boolean {
    const nowMs = this.options.clock.monotonicMs()
    const requests = this.options.requestCount()
    if (requests !== this.seenRequests) this.busyUntilMs = nowMs + BUSY_MS
    this.seenRequests = requests
    return nowMs < this.busyUntilMs
  }
}
