/**
 * Keeps a node's log from filling with large commands, behind which small ones would wait. Only a
 * few of them are uncommitted at a time, and the others wait here, before their shard
 * has seen them. To the protocol, that is a delay in the network.
 *
 * A command overtakes them unless it comes from the same connection, writes one of their keys or
 * has one of their operation ids. The commands of an operation share the place of its first one.
 */
import { currentScope, runInScope, type RequestScope } from '../../../../flow/request-scope.ts'
import { WaitQueue, type WaitQueueOptions } from '../../../../flow/wait-queue.ts'
import type { Waiter } from '../../../../flow/waiter.ts'
import { refusedBy, rejected, type CommandCall } from '../../../common/calls/calls.ts'
import { isLarge, type CommitBacklog } from '../../../common/calls/commit-backlog.ts'
import { nameOf, writtenKeys } from '../command-keys.ts'
import { operationKey, type ShardId } from '../../../../base/ids.ts'
import { TRANSACTION_TIMING } from '../../../../txn/round.ts'

export interface LargeCommandsOptions extends WaitQueueOptions {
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
type OperationName = string | CommandCall

/** The waiting commands of one operation, in order of arrival. They are submitted together. */
interface Operation extends Waiter {
  readonly shard: ShardId
  readonly commands: Waiting[]
}

/** The waiting commands of one shard. */
class ShardCommands {
  readonly operations = new Map<OperationName, Operation>()
  bytes = 0
  /** How many of them have each name. */
  private readonly names = new Map<string, number>()

  hasAny(names: readonly string[]): boolean {
    return names.some((name) => this.names.has(name))
  }

  count({ call, names }: Waiting, change: 1 | -1): void {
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
  private readonly shards = new Map<ShardId, ShardCommands>()
  /** The shards take turns. */
  private readonly queue: WaitQueue<Operation>

  constructor(options: LargeCommandsOptions) {
    this.options = options
    this.queue = new WaitQueue(options, (operation) => this.isReady(operation))
    options.backlog.onLargeRemoved(() => this.recheck())
  }

  /** Cheap, and false for most calls. */
  mayDelay(shard: ShardId, call: CommandCall): boolean {
    return this.shards.has(shard) || (isLarge(call) && !this.hasRoom(shard))
  }

  /** Calls `submit` now or later, or rejects the call. Requires `mayDelay`. */
  admit(shard: ShardId, call: CommandCall, submit: () => void): void {
    const scope = currentScope()
    const waiting = this.shards.get(shard) ?? new ShardCommands()
    const { command } = call
    const name = 'id' in command ? operationKey(command.id) : call
    const names = writtenKeys(command).map(nameOf)
    const isRange = command.kind === 'delete-range'
    // Commands that end a transaction name no keys, and must not keep its locks waiting.
    if ((isRange || names.length > 0) && scope?.peer !== undefined) names.push(scope.peer)
    const isBehind = isRange || (names.length > 0 && waiting.hasAny([...names, ANY_KEY]))
    const needsPlace = isLarge(call) || isBehind
    if (!needsPlace && !waiting.operations.has(name)) submit()
    else if (needsPlace && waiting.bytes >= this.options.waitingBytesMax)
      call.onOutcome(refusedBy(this.options.limit))
    else {
      this.shards.set(shard, waiting)
      this.add(shard, name, { call, submit, scope, names: isRange ? [...names, ANY_KEY] : names })
    }
  }

  private add(shard: ShardId, name: OperationName, command: Waiting): void {
    const waiting = this.shards.get(shard)!
    const done = (): void => this.submitOperation(shard, name)
    const known = waiting.operations.get(name)
    waiting.count(command, 1)
    if (known !== undefined) known.commands.push(command)
    else {
      const operation = { shard, commands: [command], done }
      waiting.operations.set(name, operation)
      this.queue.add(operation, shard)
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
    this.queue.wake()
  }

  /** A deadline can move (`deadlineOf`), so a late command waits until it is first in the queue. */
  private isReady({ shard, commands }: Operation): boolean {
    if (this.hasRoom(shard)) return true
    return commands.every(({ call }) => !isLarge(call) || this.isLate(call, commands))
  }

  private isLate(call: CommandCall, commands: readonly Waiting[]): boolean {
    return this.options.clock.monotonicMs() >= deadlineOf(call, commands)
  }

  private submitOperation(shard: ShardId, name: OperationName): void {
    const waiting = this.shards.get(shard)!
    const { commands } = waiting.operations.get(name)!
    for (let first = commands[0]; first !== undefined; first = commands[0]) {
      const { call, scope, submit } = first
      const isLate = this.isLate(call, commands)
      commands.shift()
      waiting.count(first, -1)
      if (isLate) this.options.limit.refusals++
      // What follows may be a copy, which can still take effect.
      const maybeLogged = commands.length > 0
      runInScope(scope, isLate ? () => call.onOutcome({ ...TOO_LATE, maybeLogged }) : submit)
    }
    waiting.operations.delete(name)
    if (waiting.operations.size === 0) this.shards.delete(shard)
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
