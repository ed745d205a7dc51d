/**
 * The `forget` and `acknowledge` commands that wait on a leader for an entry to share. They only
 * free memory, and on a shard with few writes each would otherwise cost an entry of its own.
 *
 * They wait outside the open batch, whose commands count as the node's commit backlog and are
 * proposed at the next tick.
 */
import type { CallRejection, CommandCall } from '../../../common/calls/calls.ts'
import type { Proposals } from '../proposals.ts'

/**
 * How long a command waits before it gets an entry of its own, in milliseconds. This is well below
 * the gateway's timeout, and below the delay of engine writes.
 */
const WAIT_MS = 500

export class DeferredForgets {
  private readonly proposals: Pick<Proposals, 'submit'>
  private readonly calls: CommandCall[] = []
  /** Monotonic time at which the oldest call has waited long enough, in milliseconds. */
  private dueMs = Infinity

  constructor(proposals: Pick<Proposals, 'submit'>) {
    this.proposals = proposals
  }

  get isEmpty(): boolean {
    return this.calls.length === 0
  }

  add(call: CommandCall, nowMs: number): void {
    if (this.isEmpty) this.dueMs = nowMs + WAIT_MS
    this.calls.push(call)
  }

  tick(nowMs: number): void {
    if (nowMs >= this.dueMs) this.submit()
  }

  /** Adds the commands to the open batch. */
  submit(): void {
    for (const call of this.take()) this.proposals.submit(call)
  }

  rejectAll(rejection: CallRejection): void {
    for (const call of this.take()) call.onOutcome(rejection)
  }

  private take(): readonly CommandCall[] {
    this.dueMs = Infinity
    return this.calls.splice(0)
  }
}
