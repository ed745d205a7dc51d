/**
 * The memory of one page. A page from several shards holds their rows until the slowest has
 * responded. It therefore waits until its ticket has room for an estimate, and for at most half of
 * its time.
 */
import type { Timer } from '../../../base/clock.ts'
import type { Refusal } from '../../../flow/limits.ts'
import type { ReadAccount } from '../../../flow/request-scope.ts'
import type { ReadRow } from '../../../shard/messages/request.ts'
import { rowsMemory } from '../../common/calls/read-replies.ts'
import { ROW_OBJECT_BYTES } from '../../common/calls/row-bytes.ts'
import type { GatewayContext } from '../shared/context.ts'
import { PAGE_BYTES } from './scan-cursors.ts'

/** The size of a row until it is known, in bytes. */
const ROW_BYTES_GUESS = 4096
/**
 * After this many milliseconds only the rows that have arrived are charged, so that pages which
 * wait for a lock or a leader do not keep out the others. Under overload all pages are slow, so
 * they keep the estimate for half their time, or the replies would be dropped and read again.
 */
const ESTIMATE_MS = 1_000

interface Call {
  readonly context: GatewayContext
  readonly startMs: number
  readonly deadlineMs: number
  readonly isLate: boolean
}

export class PageMemory {
  private readonly call: Call
  private readonly account: ReadAccount | undefined
  private timer: Timer | undefined
  private estimate = 0
  private bytes = 0

  constructor(call: Call, account: ReadAccount | undefined) {
    this.account = account
    this.call = call
  }

  /** Waits for room for this many full replies of up to `limit` rows. */
  reserve(replies: number, limit: number, done: (refusal?: Refusal) => void): void {
    const { account, call } = this
    const { router, options } = call.context
    const bytes =
      replies * (Math.min(PAGE_BYTES, limit * ROW_BYTES_GUESS) + limit * ROW_OBJECT_BYTES)
    const begin = (): void => {
      account?.keepRows(0, (this.estimate = bytes))
      this.timer = router.options.scheduler.every(ESTIMATE_MS, () => {
        if (call.isLate || !options.load.isOverloaded) this.dropEstimate()
      })
      done()
    }
    if (account === undefined || account.takeRows(bytes, true)) begin()
    else {
      const waited = (refusal?: Refusal): void => (refusal ? done(refusal) : begin())
      account.waitForRows(bytes, { call, done: waited })
    }
  }

  /** Charges the ticket for only these rows, and any estimate. */
  hold(rows: readonly ReadRow[]): void {
    this.account?.keepRows((this.bytes = rowsMemory(rows)), this.estimate)
  }

  dropEstimate(): void {
    this.timer?.cancel()
    this.account?.keepRows(this.bytes, (this.estimate = 0))
  }

  release(): void {
    this.timer?.cancel()
    this.account?.keepRows(0, 0)
  }
}
