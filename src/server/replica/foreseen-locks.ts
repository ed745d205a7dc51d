/**
 * Projects the lock table forward to the point where all of the leader's proposals are applied: the
 * state machine's locks, minus those that an in-flight commit or abort will release, plus those
 * that an in-flight prepare will acquire.
 *
 * The Raft log preserves the order of proposals. A command that is blocked by a lock whose release
 * is already in flight can therefore be proposed right behind that release, one Raft round earlier.
 * A command that would be blocked by an in-flight prepare waits immediately instead of wasting a
 * round.
 *
 * This is only an optimization, because apply checks the locks again exactly. A key that is
 * projected to be free may turn out to be locked (the release never reached the log, or there is a
 * second holder), and the command then waits after all.
 */
import { timestamp } from '../../base/ids.ts'
import { OperationMap } from '../../base/operation-map.ts'
import { tokenOf } from '../../base/token.ts'
import type { Command } from '../../shard/messages/command.ts'
import type { ShardMachine } from '../../shard/machine.ts'
import { LockTable, type Footprint, type LockBlock } from '../../txn/locks.ts'
import type { Conditions } from './conditions.ts'

type Prepare = Extract<Command, { kind: 'prepare' }>
type End = Extract<Command, { kind: 'commit' | 'abort' }>

/**
 * A prepare gets its timestamp only when it is proposed. Historical reads never consult this table,
 * so none is needed.
 */
const NO_STAMP = timestamp(0)

export class ForeseenLocks {
  private readonly machine: ShardMachine
  private readonly conditions: Pick<Conditions, 'settings'>
  /** The locks of in-flight prepares that are not followed by their commit or abort. */
  private readonly taken = new LockTable()
  /**
   * Transactions with an in-flight commit or abort, which will release their locks in the state
   * machine.
   */
  private readonly ending = new OperationMap<true>()

  constructor(machine: ShardMachine, conditions: Pick<Conditions, 'settings'>) {
    this.machine = machine
    this.conditions = conditions
  }

  /** The lock that would block `command` if it were proposed now. */
  blockerOf(command: Command): LockBlock | undefined {
    const { machine, taken, ending } = this
    if (machine.locks.isEmpty && taken.isEmpty) return undefined
    const { keyspaces } = this.conditions.settings
    // A duplicate prepare does not wait for its own locks: it gets the recorded vote.
    const held = machine.lockedBy(command, keyspaces)
    if (held !== undefined && !isOwn(held, command) && !ending.has(held.holder.id)) return held
    const coming = machine.lockedBy(command, keyspaces, taken)
    return coming === undefined || isOwn(coming, command) ? undefined : coming
  }

  /**
   * Records a command that was queued behind all earlier ones, after `blockerOf` found no blocker.
   */
  proposed(command: Command): void {
    if (command.kind === 'prepare') this.take(command)
    else if (isEnd(command)) {
      this.ending.set(command.id, true)
      this.taken.release(command.id)
    }
  }

  /**
   * Records that a command was applied or dropped. The state machine's locks now reflect its
   * effect.
   */
  settled(command: Command): void {
    if (command.kind === 'prepare') this.taken.release(command.id)
    else if (isEnd(command)) this.ending.delete(command.id)
  }

  private take(command: Prepare): void {
    const { id, age } = command
    if (!this.taken.isHolder(id)) {
      this.taken.acquire({ id, age, prepareTimestamp: NO_STAMP }, this.footprintOf(command))
    }
  }

  private footprintOf({ writes, reads, ranges }: Prepare): Footprint {
    const { keyspaces } = this.conditions.settings
    const points = []
    for (const { keyspace, key } of writes) {
      const rules = keyspaces.get(keyspace)
      // A command for a keyspace that this node does not know is never proposed.
      if (rules !== undefined)
        points.push({ keyspace, key, token: tokenOf(keyspace, key, rules.partition) })
    }
    return { writes: points, reads, ranges }
  }
}

function isOwn({ holder: { id } }: LockBlock, command: Command): boolean {
  return 'id' in command && command.id.sequence === id.sequence && command.id.client === id.client
}

export function isEnd(command: Command): command is End {
  return command.kind === 'commit' || command.kind === 'abort'
}
