/**
 * Keeps a node's log from filling with large commands, behind which small ones would wait. Only a
 * few megabytes of them are uncommitted at a time, and the others wait here, before their shard
 * has seen them. To the protocol, that is a delay in the network.
 *
 * A command overtakes them unless it comes from the same connection or writes one of their keys.
 */
import type { Clock, Scheduler } from '../../../base/clock.ts'
import { currentScope, runInScope, type RequestScope } from '../../../base/request-scope.ts'
import { rejected, type CommandCall } from '../../common/calls/calls.ts'
import type { CommitBacklog } from '../../common/calls/commit-backlog.ts'
import { LARGE_BYTES } from '../../common/scheduling/work-costs.ts'
import { nameOf, writtenKeys } from './command-keys.ts'

export interface LargeCommandsOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly scheduler: Pick<Scheduler, 'endOfTurn'>
  readonly backlog: Pick<CommitBacklog, 'largeBytes' | 'onLargeRemoved'>
  /** More than one on a slow link, which needs more bytes in flight. */
  readonly entriesInFlight: () => number
  /** Commands beyond this many waiting bytes are rejected. */
  readonly waitingBytesMax: number
}

/** Enough for the next command to be sent while the followers write one. */
const UNCOMMITTED_BYTES = 2 << 20

const TOO_MANY = rejected(
  'OVERLOADED',
  'the node cannot commit large writes fast enough; try again',
  {
    retryAfterMs: 100,
  },
)
const TOO_LATE = rejected('DEADLINE', 'the write has waited behind large writes until its deadline')

interface Waiting {
  readonly call: CommandCall
  readonly submit: () => void
  readonly scope: RequestScope | undefined
  /** Its connection and its keys. */
  readonly names: readonly string[]
}

export class LargeCommands {
  private readonly options: LargeCommandsOptions
  /** In order of arrival. */
  private readonly waiting = new Set<Waiting>()
  /** How many waiting commands have each name. */
  private readonly names = new Map<string, number>()
  private waitingBytes = 0
  private isScheduled = false

  constructor(options: LargeCommandsOptions) {
    this.options = options
    options.backlog.onLargeRemoved(() => this.schedule())
  }

  /** Cheap, and false for most calls. */
  mayDelay(call: CommandCall): boolean {
    return this.waiting.size > 0 || (isLarge(call) && !this.hasRoom)
  }

  /** Calls `submit` now or later, or rejects the call. Requires `mayDelay`. */
  admit(call: CommandCall, submit: () => void): void {
    const scope = currentScope()
    const names = writtenKeys(call.command).map(nameOf)
    // Commands that end a transaction name no keys, and must not keep its locks waiting.
    if (names.length > 0 && scope?.peer !== undefined) names.push(scope.peer)
    if (!isLarge(call) && !names.some((name) => this.names.has(name))) submit()
    else if (this.waitingBytes >= this.options.waitingBytesMax) call.onOutcome(TOO_MANY)
    else {
      const waiting = { call, submit, scope, names }
      this.waiting.add(waiting)
      this.count(waiting, 1)
    }
  }

  private get hasRoom(): boolean {
    const { backlog, entriesInFlight } = this.options
    return backlog.largeBytes < UNCOMMITTED_BYTES * entriesInFlight()
  }

  private count({ call, names }: Waiting, change: 1 | -1): void {
    this.waitingBytes += change * call.bytes.length
    for (const name of names) {
      const count = (this.names.get(name) ?? 0) + change
      if (count === 0) this.names.delete(name)
      else this.names.set(name, count)
    }
  }

  /** Not within apply. */
  private schedule(): void {
    if (this.isScheduled || this.waiting.size === 0) return
    this.isScheduled = true
    this.options.scheduler.endOfTurn(() => {
      this.isScheduled = false
      this.submitWaiting()
    })
  }

  private submitWaiting(): void {
    const nowMs = this.options.clock.monotonicMs()
    for (const waiting of this.waiting) {
      const { call, scope, submit } = waiting
      const isLate = nowMs >= call.deadlineMs
      if (!isLate && isLarge(call) && !this.hasRoom) return
      this.waiting.delete(waiting)
      this.count(waiting, -1)
      runInScope(scope, isLate ? () => call.onOutcome(TOO_LATE) : submit)
    }
  }
}

function isLarge({ bytes }: CommandCall): boolean {
  return bytes.length > LARGE_BYTES
}
