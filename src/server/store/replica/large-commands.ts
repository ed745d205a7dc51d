/**
 * Keeps a node's log from filling with large commands, behind which small ones would wait. Only a
 * few of them are uncommitted at a time, and the others wait here, before their shard
 * has seen them. To the protocol, that is a delay in the network.
 *
 * A command overtakes them unless it comes from the same connection, writes one of their keys or
 * has one of their operation ids. The commands of an operation share the place of its first one.
 */
import type { Clock, Scheduler } from '../../../base/clock.ts'
import { currentScope, runInScope, type RequestScope } from '../../../base/request-scope.ts'
import { rejected, type CommandCall } from '../../common/calls/calls.ts'
import { isLarge, type CommitBacklog } from '../../common/calls/commit-backlog.ts'
import { nameOf, writtenKeys } from './command-keys.ts'
import { operationKey, type ShardId } from '../../../base/ids.ts'
import { TRANSACTION_TIMING } from '../../../txn/round.ts'

export interface LargeCommandsOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly scheduler: Pick<Scheduler, 'endOfTurn'>
  readonly backlog: Pick<CommitBacklog, 'largeBytes' | 'hasLarge' | 'onLargeRemoved'>
  /** More than one on a slow link. */
  readonly entriesInFlight: () => number
  /** Then nothing waits: the log may be stuck, and the shard must be able to reject commands. */
  readonly isDiskShort: () => boolean
  /** Commands beyond this many waiting bytes of a shard are rejected. */
  readonly waitingBytesMax: number
}

/** A small write waits for these bytes, and for the command that exceeds them. */
const UNCOMMITTED_BYTES = 512 << 10
/** A slow link needs more bytes in flight. */
const PIPELINED_BYTES = 8 << 20

const TOO_MANY = rejected(
  'OVERLOADED',
  'the node cannot commit large writes fast enough; try again',
  {
    retryAfterMs: 100,
  },
)
const TOO_LATE = rejected('DEADLINE', 'the write has waited behind large writes until its deadline')

/** The name of a range deletion, which may write any key of its shard. */
const ANY_KEY = ''

interface Waiting {
  readonly call: CommandCall
  readonly submit: () => void
  readonly scope: RequestScope | undefined
  /** Its connection and its keys. */
  readonly names: readonly string[]
}

/** The key of an operation id, or a call without one. */
type Operation = string | CommandCall

/** The waiting commands of one shard. */
class Queue {
  /** Both the operations and their commands are in order of arrival. */
  readonly operations = new Map<Operation, Waiting[]>()
  bytes = 0
  /** How many of them have each name. */
  private readonly names = new Map<string, number>()

  hasAny(names: readonly string[]): boolean {
    return names.some((name) => this.names.has(name))
  }

  add(operation: Operation, waiting: Waiting): void {
    const commands = this.operations.get(operation) ?? []
    commands.push(waiting)
    this.operations.set(operation, commands)
    this.count(waiting, 1)
  }

  deleteFirst(operation: Operation): void {
    const commands = this.operations.get(operation)!
    this.count(commands.shift()!, -1)
    if (commands.length === 0) this.operations.delete(operation)
  }

  private count({ call, names }: Waiting, change: 1 | -1): void {
    this.bytes += change * call.bytes.length
    for (const name of names) {
      const count = (this.names.get(name) ?? 0) + change
      if (count === 0) this.names.delete(name)
      else this.names.set(name, count)
    }
  }
}

export class LargeCommands {
  private readonly options: LargeCommandsOptions
  /** None is empty. */
  private readonly queues = new Map<ShardId, Queue>()
  private isScheduled = false

  constructor(options: LargeCommandsOptions) {
    this.options = options
    options.backlog.onLargeRemoved(() => this.recheck())
  }

  /** Cheap, and false for most calls. */
  mayDelay(shard: ShardId, call: CommandCall): boolean {
    return this.queues.has(shard) || (isLarge(call) && !this.hasRoom(shard))
  }

  /** Calls `submit` now or later, or rejects the call. Requires `mayDelay`. */
  admit(shard: ShardId, call: CommandCall, submit: () => void): void {
    const scope = currentScope()
    const queue = this.queues.get(shard) ?? new Queue()
    const { command } = call
    const operation = 'id' in command ? operationKey(command.id) : call
    const names = writtenKeys(command).map(nameOf)
    const isRange = command.kind === 'delete-range'
    // Commands that end a transaction name no keys, and must not keep its locks waiting.
    if ((isRange || names.length > 0) && scope?.peer !== undefined) names.push(scope.peer)
    const isBehind = isRange || (names.length > 0 && queue.hasAny([...names, ANY_KEY]))
    const needsPlace = isLarge(call) || isBehind
    if (!needsPlace && !queue.operations.has(operation)) submit()
    else if (needsPlace && queue.bytes >= this.options.waitingBytesMax) call.onOutcome(TOO_MANY)
    else {
      queue.add(operation, { call, submit, scope, names: isRange ? [...names, ANY_KEY] : names })
      this.queues.set(shard, queue)
    }
  }

  /** Every shard may have one, so that a shard that is stuck does not hold up the others. */
  private hasRoom(shard: ShardId): boolean {
    const { backlog, entriesInFlight, isDiskShort } = this.options
    if (!backlog.hasLarge(shard) || isDiskShort()) return true
    return backlog.largeBytes < (entriesInFlight() > 1 ? PIPELINED_BYTES : UNCOMMITTED_BYTES)
  }

  /** Submits what no longer has to wait, but not within apply. Also call it once a second. */
  recheck(): void {
    if (this.isScheduled || this.queues.size === 0) return
    this.isScheduled = true
    this.options.scheduler.endOfTurn(() => {
      this.isScheduled = false
      for (const [shard, queue] of this.queues) this.submitWaiting(shard, queue)
    })
  }

  private submitWaiting(shard: ShardId, queue: Queue): void {
    const nowMs = this.options.clock.monotonicMs()
    for (const [operation, commands] of queue.operations) {
      for (let first = commands[0]; first !== undefined; first = commands[0]) {
        const { call, scope, submit } = first
        const isLate = nowMs >= deadlineOf(call, commands)
        if (!isLate && isLarge(call) && !this.hasRoom(shard)) return
        queue.deleteFirst(operation)
        // What follows may be a copy, which can still take effect.
        const maybeLogged = commands.length > 0
        runInScope(scope, isLate ? () => call.onOutcome({ ...TOO_LATE, maybeLogged }) : submit)
      }
    }
    this.queues.delete(shard)
  }
}

/**
 * The deadline of a prepare is not that of its transaction. The coordinator then sends a `resolve`
 * to ask for the vote, so the prepare stays while one may be on its way or is waiting.
 */
function deadlineOf(call: CommandCall, operation: readonly Waiting[]): number {
  if (call.command.kind !== 'prepare') return call.deadlineMs
  const latestMs = operation.reduce((ms, each) => Math.max(ms, each.call.deadlineMs), 0)
  return latestMs + TRANSACTION_TIMING.voteTimeoutMs
}
