/**
 * Admission control for exports on one node. Only a few pages are read at a time, which bounds
 * their memory. While clients are sending requests, pages are small and each is followed by a
 * pause, so that an export delays a request by at most one short step.
 */
import type { Scheduler } from '../../base/clock.ts'
import { RingKvError } from '../../base/errors.ts'
import type { NodeLoad } from '../context/node-load.ts'

const PAGES_AT_ONCE = 2
const WAITING_MAX = 256
const BUSY_PAGE_BYTES = 128 << 10
/** The pause after a page of `BUSY_PAGE_BYTES` on a busy node, in milliseconds. */
const BUSY_PAUSE_MS = 10

export interface ExportThrottleOptions {
  readonly scheduler: Scheduler
  readonly load: Pick<NodeLoad, 'level'>
}

export class ExportThrottle {
  private readonly options: ExportThrottleOptions
  private readonly waiting: (() => void)[] = []
  private running = 0

  constructor(options: ExportThrottleOptions) {
    this.options = options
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
      const isBusy = this.options.load.level !== 'idle'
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
}
