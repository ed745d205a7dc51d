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
import type { Scheduler, Timer } from '../../base/clock.ts'
import type { NodeId } from '../../base/ids.ts'
import type { StatusReportResponse } from '../../net/peer/transport.ts'

const ASK_AGAIN_MS = 100
/** Interval between log messages that list the members still missing. */
const REMIND_MS = 10_000

export interface FoundingOptions {
  /**
   * The other initial members of the placement group; if there are none, the other configured
   * members.
   */
  readonly others: readonly NodeId[]
  /** The id of this node's data directory. */
  readonly identity: string
  readonly scheduler: Scheduler
  /** Sends a status report to another member. */
  readonly ask: (founder: NodeId) => Promise<StatusReportResponse>
  /** Called once, when no member knows this node id with another data directory. */
  readonly free: () => void
  /** Called once, if the cluster knows this node id with another data directory. */
  readonly foreign: () => void
  readonly waitingFor: (founders: readonly NodeId[]) => void
}

export class Founding {
  private readonly options: FoundingOptions
  private readonly unheard: Set<NodeId>
  private readonly timers = new Set<Timer>()
  private over = false

  constructor(options: FoundingOptions) {
    this.options = options
    this.unheard = new Set(options.others)
  }

  start(): void {
    const { scheduler, waitingFor } = this.options
    this.timers.add(scheduler.every(REMIND_MS, () => waitingFor([...this.unheard])))
    for (const founder of this.unheard) void this.ask(founder)
    this.finishIfFree()
  }

  close(): void {
    this.over = true
    for (const timer of this.timers) timer.cancel()
    this.timers.clear()
  }

  private async ask(founder: NodeId): Promise<void> {
    const { identity } = this.options
    try {
      const answer = await this.options.ask(founder)
      if (this.isOver()) return
      if (answer.identity !== '' && answer.identity !== identity) {
        this.close()
        this.options.foreign()
        return
      }
      if (answer.certain) this.unheard.delete(founder)
    } catch {
      // That member is not up yet.
    }
    if (this.isOver()) return
    if (this.unheard.has(founder)) this.askAgain(founder)
    else this.finishIfFree()
  }

  private askAgain(founder: NodeId): void {
    const timer = this.options.scheduler.after(ASK_AGAIN_MS, () => {
      this.timers.delete(timer)
      void this.ask(founder)
    })
    this.timers.add(timer)
  }

  private finishIfFree(): void {
    if (this.over || this.unheard.size > 0) return
    this.close()
    this.options.free()
  }

  /** A method, so that the compiler does not narrow `finished` across an await. */
  private isOver(): boolean {
    return this.over
  }
}
