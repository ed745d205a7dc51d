/**
 * The leader's lock wait queues. A command that is blocked by a lock waits here until the holder
 * commits or aborts, instead of being retried by its client. The wait-die rules are in
 * txn/lock-queues.ts; this module connects them to calls.
 */
import {
  operationKey,
  type Key,
  type KeyRef,
  type KeyspaceId,
  type OperationId,
  type Timestamp,
} from '../../../../base/ids.ts'
import type { Limit } from '../../../../flow/limits.ts'
import { LockWaiter, LockQueues, type WaitHolder } from '../../../../txn/lock-queues.ts'
import {
  takesLocks,
  type Command,
  type WriteOperation,
} from '../../../../shard/messages/command.ts'
import {
  refusedBy,
  rejected,
  type CommandCall,
  type CallRejection,
} from '../../../common/calls/calls.ts'

const LIMITS = { waitersMax: 16_384, bytesMax: 32 * 2 ** 20 }

/** The lock that blocks a command. */
export interface BlockingLock extends KeyRef {
  readonly id: OperationId
  readonly age: Timestamp
}

export class LockWaiters {
  private readonly queues = new LockQueues<CommandCall>(LIMITS)
  /** A call keeps its waiter, and thus its queue position, across all of its waits. */
  private readonly waiters = new WeakMap<CommandCall, LockWaiter<CommandCall>>()
  private readonly limit: Limit
  private readonly retry: (call: CommandCall) => void
  private readonly hasCopyOf: (command: Command) => boolean
  private readonly onWait: (call: CommandCall, locked: KeyRef) => void

  /**
   * @param retry resubmits a command that no longer has to wait
   * @param hasCopyOf whether a copy of the command is applied or in flight
   * @param onWait called when a command has entered a queue
   */
  constructor(
    limit: Limit,
    retry: (call: CommandCall) => void,
    hasCopyOf: (command: Command) => boolean,
    onWait: (call: CommandCall, locked: KeyRef) => void,
  ) {
    this.limit = limit
    this.onWait = onWait
    this.retry = retry
    this.hasCopyOf = hasCopyOf
  }

  get isEmpty(): boolean {
    return this.queues.size === 0
  }

  waitsFor(holder: OperationId): boolean {
    return !this.isEmpty && this.queues.waitsFor(operationKey(holder))
  }

  /** Queues the call behind the lock holder. The call is rejected if it is not allowed to wait. */
  wait(call: CommandCall, lock: BlockingLock): void {
    const { id, age, keyspace, key } = lock
    this.enqueue(call, keyspace, key, { id: operationKey(id), age })
  }

  private enqueue(call: CommandCall, keyspace: KeyspaceId, key: Key, holder: WaitHolder): void {
    const waiter = this.waiterOf(call)
    // The gateway may resubmit a waiting call after it has tried another node without success.
    this.queues.cancel(waiter)
    const verdict = this.queues.wait(waiter, keyspace, key, holder)
    if (verdict === 'dies') this.die(call)
    else if (verdict === 'overloaded') call.onOutcome(refusedBy(this.limit))
    else {
      this.limit.waits++
      this.onWait(call, { keyspace, key })
    }
    this.drainQueues()
  }

  /**
   * Queues a new command behind those already waiting for a key that it writes. Returns false if
   * there is no such queue.
   */
  joinQueue(call: CommandCall): boolean {
    for (const { keyspace, key } of writesOf(call.command)) {
      const holder = this.queues.queueHolder(keyspace, key)
      // A duplicate prepare must not wait for itself.
      if (holder === undefined || holder.id === this.waiterOf(call).id) continue
      this.enqueue(call, keyspace, key, holder)
      return true
    }
    return false
  }

  /**
   * Resumes the commands that were waiting for a transaction that no longer holds, or never
   * acquired, its locks.
   */
  released(id: OperationId): void {
    if (this.isEmpty) return
    this.queues.release(operationKey(id))
    this.drainQueues()
  }

  /** Fails commands whose deadline has passed. */
  tick(nowMs: number): void {
    let waitingIds: ReadonlySet<string> | undefined
    for (const { id, command: call } of this.queues.expire(nowMs)) {
      // A copy with a later deadline stays in the queue, and can still take effect.
      const hasWaitingCopy = (waitingIds ??= this.queues.waitingIds()).has(id)
      const maybeLogged = this.hasCopyOf(call.command) || hasWaitingCopy
      const consequence = maybeLogged
        ? 'an earlier attempt may have taken effect'
        : 'the request had no effect'
      const message = `waited for a lock until the deadline; ${consequence}`
      call.onOutcome(rejected('DEADLINE', message, { maybeLogged }))
    }
    this.drainQueues()
  }

  /** Rejects all waiting commands. */
  rejectAll(rejection: CallRejection): void {
    for (const { command } of this.queues.drain()) command.onOutcome(rejection)
  }

  private drainQueues(): void {
    for (const { command } of this.queues.takeDead()) this.die(command)
    for (const { command } of this.queues.takeReady()) this.retry(command)
  }

  private die(call: CommandCall): void {
    // The coordinator copies this message into abort commands; see txn/stored-messages.ts.
    call.onOutcome(rejected('RETRY', 'an older transaction holds or awaits a key; try again'))
  }

  private waiterOf(call: CommandCall): LockWaiter<CommandCall> {
    let waiter = this.waiters.get(call)
    if (waiter === undefined) {
      const { command } = call
      const id = 'id' in command ? operationKey(command.id) : ''
      const age = command.kind === 'prepare' ? command.age : undefined
      waiter = new LockWaiter(
        call,
        id,
        age,
        call.bytes.length,
        call.deadlineMs,
        takesLocks(command),
      )
      this.waiters.set(call, waiter)
    }
    return waiter
  }
}

const NO_WRITES: readonly WriteOperation[] = []

function writesOf(command: Command): readonly KeyRef[] {
  switch (command.kind) {
    case 'write':
      return [command.write]
    case 'prepare':
      return command.writes
    case 'transact':
      return command.then
    default:
      return NO_WRITES
  }
}
