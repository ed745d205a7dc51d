/**
 * Decides whether an initial member with an empty data directory may create its placement replica.
 *
 * It may if the cluster is new. It must not if it has lost its disk: the votes and entries that it
 * acknowledged are gone, and a replica under the old id could elect a leader that lacks committed
 * entries. The node cannot tell the two cases apart, but the other initial members can. The
 * registration of its former directory was committed, so at least one of them has it in its log.
 * The node therefore queries *all* of them, and a response counts only once that member has applied
 * its whole log. (A disk lost in the cluster's first second, before the node was registered, goes
 * undetected.)
 *
 * Bootstrap thus needs every initial member to be up. That is no extra restriction, because the
 * first shards are created only once all initial members are registered.
 */
import type { Scheduler, Timer } from '../../../base/clock.ts'
import type { NodeId } from '../../../base/ids.ts'
import type { StatusReportResponse } from '../../../net/peer/transport.ts'

const RETRY_MS = 100
/** Interval between log messages that list the members still missing. */
const LOG_INTERVAL_MS = 10_000

export interface BootstrapperOptions {
  /**
   * The other initial members of the placement group; if there are none, the other configured
   * members.
   */
  readonly others: readonly NodeId[]
  /** The id of this node's data directory. */
  readonly identity: string
  readonly scheduler: Scheduler
  /** Sends a status report to another member. */
  readonly query: (member: NodeId) => Promise<StatusReportResponse>
  /** Called once, when no member knows this node id with another data directory. */
  readonly onConfirmed: () => void
  /** Called once, if the cluster knows this node id with another data directory. */
  readonly onForeignDirectory: () => void
  readonly onWaiting: (members: readonly NodeId[]) => void
}

export class Bootstrapper {
  private readonly options: BootstrapperOptions
  private readonly pending: Set<NodeId>
  private readonly timers = new Set<Timer>()
  private finished = false

  constructor(options: BootstrapperOptions) {
    this.options = options
    this.pending = new Set(options.others)
  }

  start(): void {
    const { scheduler, onWaiting } = this.options
    this.timers.add(scheduler.every(LOG_INTERVAL_MS, () => onWaiting([...this.pending])))
    for (const member of this.pending) void this.query(member)
    this.finishIfConfirmed()
  }

  close(): void {
    this.finished = true
    for (const timer of this.timers) timer.cancel()
    this.timers.clear()
  }

  private async query(member: NodeId): Promise<void> {
    const { identity } = this.options
    try {
      const response = await this.options.query(member)
      if (this.isFinished()) return
      if (response.identity !== '' && response.identity !== identity) {
        this.close()
        this.options.onForeignDirectory()
        return
      }
      if (response.certain) this.pending.delete(member)
    } catch {
      // That member is not up yet.
    }
    if (this.isFinished()) return
    if (this.pending.has(member)) this.retry(member)
    else this.finishIfConfirmed()
  }

  private retry(member: NodeId): void {
    const timer = this.options.scheduler.after(RETRY_MS, () => {
      this.timers.delete(timer)
      void this.query(member)
    })
    this.timers.add(timer)
  }

  private finishIfConfirmed(): void {
    if (this.finished || this.pending.size > 0) return
    this.close()
    this.options.onConfirmed()
  }

  /** A method, so that the compiler does not narrow `finished` across an await. */
  private isFinished(): boolean {
    return this.finished
  }
}
