/**
 * Reports the low-water marks that no write carries. Each write tells its node the mark of its
 * series, so after the last of several concurrent writes the shards would keep all their outcomes
 * until they expire. A node gets the mark once the series has stopped writing through it, and when
 * the client closes.
 */
import type { Scheduler, Timer } from '../../base/clock.ts'
import type { OperationIds, SentId } from '../../base/operation-ids.ts'
import type { Header } from './call.ts'
import type { Receiver, Session } from './session.ts'

/** A series is idle at a node after one to two such periods without a write, in milliseconds. */
const IDLE_MS = 500
/** How long `close` waits for the nodes' responses, in milliseconds. */
const CLOSE_WAIT_MS = 250

/** What one node knows about one series. */
interface Progress {
  /** The id with the highest sequence. */
  last: SentId
  mark: number
  /** Whether the node got a write in this period. */
  isActive: boolean
}

export interface LastMarksOptions {
  readonly ids: OperationIds
  readonly scheduler: Scheduler
  readonly clusterTime: () => number
  readonly sessionOf: (address: string) => Session | undefined
}

export class LastMarks {
  private readonly options: LastMarksOptions
  /** By address and series. A series that writes one at a time has no entry. */
  private readonly nodes = new Map<string, Map<SentId['client'], Progress>>()
  /** Runs only while there are entries. */
  private timer: Timer | undefined

  constructor(options: LastMarksOptions) {
    this.options = options
  }

  /** Records that a write was sent to the node. */
  sent(address: string, { id, lowWater }: Header): void {
    const progress = this.nodes.get(address)?.get(id.client)
    if (progress !== undefined) {
      if (id.sequence > progress.last.sequence) progress.last = id
      progress.mark = lowWater
      progress.isActive = true
    } else if (lowWater < id.sequence) {
      const series = this.nodes.get(address) ?? new Map<SentId['client'], Progress>()
      this.nodes.set(address, series.set(id.client, { last: id, mark: lowWater, isActive: true }))
      this.timer ??= this.options.scheduler.every(IDLE_MS, () => this.tick())
    }
  }

  /**
   * Reports all marks, because the writes that carry them may not have left yet. Calls `done` when
   * the nodes have responded, after `CLOSE_WAIT_MS`, or at once if there are no marks.
   */
  close(done: () => void): void {
    this.timer?.cancel()
    let awaited = 0
    const finish = (): void => {
      awaited = -1
      timeout?.cancel()
      done()
    }
    const onEnd = (): void => {
      if (--awaited === 0) finish()
    }
    for (const [address, series] of this.nodes)
      if (this.report(address, [...series.values()], onEnd)) awaited++
    const timeout = awaited > 0 ? this.options.scheduler.after(CLOSE_WAIT_MS, finish) : undefined
    if (awaited === 0) finish()
  }

  private tick(): void {
    const now = this.options.clusterTime()
    for (const [address, series] of this.nodes) {
      const due = [...series.values()].filter(
        ({ isActive, last, mark }) => !isActive && this.options.ids.lowWater(last) > mark,
      )
      this.report(address, due, () => undefined)
      for (const [client, progress] of series) {
        progress.isActive = false
        const { mark, last } = progress
        if (mark > last.sequence || last.expiry < now) series.delete(client)
      }
      if (series.size === 0) this.nodes.delete(address)
    }
    if (this.nodes.size > 0) return
    this.timer?.cancel()
    this.timer = undefined
  }

  /** Returns whether there was a request. */
  private report(address: string, series: readonly Progress[], onEnd: () => void): boolean {
    const { ids, sessionOf } = this.options
    const session = sessionOf(address)
    if (session === undefined || series.length === 0) return false
    const marks = series.map(({ last }) => ({ client: last.client, lowWater: ids.lowWater(last) }))
    const receiver: Receiver = { onResponse: onEnd, onBroken: onEnd }
    try {
      session.send({ acknowledge: { marks } }, receiver)
    } catch {
      // The node is not reading. The next period tries again.
      return false
    }
    series.forEach((progress, i) => (progress.mark = marks[i]!.lowWater))
    return true
  }
}
