/**
 * Whether a founder with an empty data directory may make its placement replica
 * (docs/design/06-placement.md; docs/design/11-failures.md "wipe a replica under its old id").
 *
 * It may when the cluster begins. It must not when its disk was lost: the votes and entries that it
 * had acknowledged are gone, and a replica under the old id could elect a leader that lacks
 * committed entries. An empty directory cannot tell the two cases apart, but the other founders
 * can. The registration of this node's former directory was committed, so at least one of them has
 * it in its log. Hence this node asks *all* of them, and each answers only when it has applied
 * everything in its log. (A disk that is lost in the first second of a cluster, before the node was
 * registered, is not noticed.)
 *
 * So a cluster begins when all founders have been reached. That costs nothing: shards are only made
 * when all founders are registered.
 */
import type { Scheduler, Timer } from '../../base/clock.ts'
import type { NodeId } from '../../base/ids.ts'
import type { HeartbeatAnswer } from '../../net/peer/transport.ts'

const ASK_AGAIN_MS = 100
/** How often a founder that waits logs which founders are missing. */
const REMIND_MS = 10_000

export interface FoundingOptions {
  /** The other founders; where there is one founder, the other members. */
  readonly others: readonly NodeId[]
  /** Names this node's data directory. */
  readonly identity: string
  readonly scheduler: Scheduler
  /** Sends a heartbeat to another founder. */
  readonly ask: (founder: NodeId) => Promise<HeartbeatAnswer>
  /** No founder knows this node with another directory. Called once. */
  readonly free: () => void
  /** The cluster knows this node with another directory. Called once. */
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
      // That founder is not up yet.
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

  /** A function, because `over` changes while an answer is awaited. */
  private isOver(): boolean {
    return this.over
  }
}
