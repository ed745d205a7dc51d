/**
 * Admission control for exports on one node. Only a few pages are read at a time, which bounds
 * their memory. While clients are sending requests, pages are small and paced, so that an export
 * delays a request by at most one short step.
 */
import { RingKvError } from '../../../base/errors.ts'
import { type Pacer } from '../../common/memory/pacer.ts'

const PAGES_AT_ONCE = 2
const WAITING_MAX = 256
/** A page of a busy node has the bytes of this many milliseconds of the export rate. */
const PAGE_MS = 4
/** The least share of the export rate, so that a continuous backup keeps up with heavy writes. */
const SHARE_MIN = 1 / 2

export class ExportThrottle {
  private readonly pacer: Pacer
  private readonly waiting: (() => void)[] = []
  private running = 0

  constructor(pacer: Pacer) {
    this.pacer = pacer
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
    try {
      const page = await read(this.pacer.stepOf('export', maxBytes, PAGE_MS, SHARE_MIN))
      await this.pacer.pace('export', page.block.length, SHARE_MIN)
      return page
    } finally {
      this.release()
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
