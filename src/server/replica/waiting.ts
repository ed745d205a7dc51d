/**
 * Commands that met a lock wait here, on the leader, until the transaction that holds it is over
 * (docs/design/05-transactions.md "Waiting, not thrashing"); txn/waiting.ts has the rules, this
 * file connects them to calls.
 */
import { operationKey, type Key, type KeyspaceId } from '../../base/ids.ts'
import type { OperationId, Timestamp } from '../../base/ids.ts'
import { Waiter, WaitQueues, type WaitHolder } from '../../txn/waiting.ts'
import type { Command, WriteOperation } from '../../shard/messages/command.ts'
import { refused, type CommandCall, type Refused } from '../calls/calls.ts'

const LIMITS = { waitersMax: 16_384, bytesMax: 32 * 2 ** 20 }

/** The lock that a command has met. */
export interface Obstacle {
  readonly id: OperationId
  readonly age: Timestamp
  readonly keyspace: KeyspaceId
  readonly key: Key
}

export class WaitingCommands {
  private readonly queues = new WaitQueues<CommandCall>(LIMITS)
  /** A call keeps its waiter, and with it its place, over all its waits. */
  private readonly waiters = new WeakMap<CommandCall, Waiter<CommandCall>>()
  private readonly goOn: (call: CommandCall) => void
  private readonly isKnown: (command: Command) => boolean

  /**
   * @param goOn the command may try again
   * @param isKnown whether a copy of the command is in the log
   */
  constructor(goOn: (call: CommandCall) => void, isKnown: (command: Command) => boolean) {
    this.goOn = goOn
    this.isKnown = isKnown
  }

  get isEmpty(): boolean {
    return this.queues.size === 0
  }

  /** The call waits for the holder of the lock; it is answered here only if it may not wait. */
  wait(call: CommandCall, obstacle: Obstacle): void {
    const { id, age, keyspace, key } = obstacle
    this.stand(call, keyspace, key, { id: operationKey(id), age })
  }

  private stand(call: CommandCall, keyspace: KeyspaceId, key: Key, holder: WaitHolder): void {
    const waiter = this.waiterOf(call)
    // The gateway of a waiting command may send it again, after it asked another leader in vain.
    this.queues.cancel(waiter)
    const verdict = this.queues.wait(waiter, keyspace, key, holder)
    if (verdict === 'dies') this.die(call)
    else if (verdict === 'overloaded') {
      call.answered(
        refused('OVERLOADED', 'too many commands wait for locks on this shard', {
          retryAfterMs: 100,
        }),
      )
    }
    this.drainQueues()
  }

  /**
   * Puts a new command behind those that wait for one of the keys that it writes. False if there is
   * no such line.
   */
  joinLine(call: CommandCall): boolean {
    for (const { keyspace, key } of writesOf(call.command)) {
      const holder = this.queues.lineHolder(keyspace, key)
      // A repeated prepare must not wait for itself.
      if (holder === undefined || holder.id === this.waiterOf(call).id) continue
      this.stand(call, keyspace, key, holder)
      return true
    }
    return false
  }

  /** The transaction holds nothing, or no more: commands that waited for it go on. */
  released(id: OperationId): void {
    if (this.isEmpty) return
    this.queues.release(operationKey(id))
    this.drainQueues()
  }

  /** Answers commands whose time is up. */
  tick(nowMs: number): void {
    let waitingIds: ReadonlySet<string> | undefined
    for (const { id, command: call } of this.queues.expire(nowMs)) {
      // A copy with a later deadline stays in the queue, and can still take effect.
      const hasWaitingCopy = (waitingIds ??= this.queues.waitingIds()).has(id)
      const maybeLogged = this.isKnown(call.command) || hasWaitingCopy
      const consequence = maybeLogged
        ? 'it was sent before, and may have happened'
        : 'nothing happened'
      const message = `waited for a lock until the deadline; ${consequence}`
      call.answered(refused('DEADLINE', message, { maybeLogged }))
    }
    this.drainQueues()
  }

  /** Refuses all of them. */
  end(refusal: Refused): void {
    for (const { command } of this.queues.drain()) command.answered(refusal)
  }

  private drainQueues(): void {
    for (const { command } of this.queues.takeDead()) this.die(command)
    for (const { command } of this.queues.takeReady()) this.goOn(command)
  }

  private die(call: CommandCall): void {
    call.answered(refused('RETRY', 'an older transaction holds or awaits a key; try again'))
  }

  private waiterOf(call: CommandCall): Waiter<CommandCall> {
    let waiter = this.waiters.get(call)
    if (waiter === undefined) {
      const { command } = call
      const id = 'id' in command ? operationKey(command.id) : ''
      const age = command.kind === 'prepare' ? command.age : undefined
      waiter = new Waiter(call, id, age, call.bytes.length, call.deadlineMs)
      this.waiters.set(call, waiter)
    }
    return waiter
  }
}

const NO_WRITES: readonly WriteOperation[] = []

function writesOf(
  command: Command,
): readonly { readonly keyspace: KeyspaceId; readonly key: Key }[] {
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
