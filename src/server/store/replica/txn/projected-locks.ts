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
import { timestamp, type OperationId } from '../../../../base/ids.ts'
import { OperationMap } from '../../../../base/operation-map.ts'
import { tokenOf } from '../../../../model/token.ts'
import { takesLocks, type Command, type CommandOf } from '../../../../shard/messages/command.ts'
import type { ShardMachine } from '../../../../shard/machine.ts'
import { LockTable, type Footprint, type LockBlock } from '../../../../txn/locks.ts'
import type { NodeConditions } from '../node-conditions.ts'

type Prepare = CommandOf<'prepare'>
type CommitOrAbort = CommandOf<'commit' | 'abort'>

/**
 * A prepare gets its timestamp only when it is proposed. Historical reads never consult this table,
 * so none is needed.
 */
const NO_TIMESTAMP = timestamp(0)

export class ProjectedLocks {
  private readonly machine: ShardMachine
  private readonly conditions: Pick<NodeConditions, 'settings'>
  /** The locks of in-flight prepares that are not followed by their commit or abort. */
  private readonly acquiring = new LockTable()
  /**
   * Transactions with an in-flight commit or abort, which will release their locks in the state
   * machine.
   */
  private readonly releasing = new OperationMap<CommitOrAbort>()

  constructor(machine: ShardMachine, conditions: Pick<NodeConditions, 'settings'>) {
    this.machine = machine
    this.conditions = conditions
  }

  /** The lock that would block `command` if it were proposed now. */
  blockerOf(command: Command): LockBlock | undefined {
    const { machine, acquiring, releasing } = this
    if (isCommitOrAbort(command)) return undefined
    if (machine.locks.isEmpty && acquiring.isEmpty) return undefined
    const { keyspaces } = this.conditions.settings
    // A duplicate prepare does not wait for its own locks: it gets the recorded vote.
    const isPrepared = command.kind === 'prepare' && machine.locks.isHolder(command.id)
    const held = isPrepared ? undefined : machine.lockedBy(command, keyspaces)
    if (held !== undefined && !isOwn(held, command) && !releasing.has(held.holder.id)) return held
    const projected = machine.lockedBy(command, keyspaces, acquiring)
    return projected === undefined || isOwn(projected, command) ? undefined : projected
  }

  /** The transaction's commit or abort, if it is open or in flight. */
  releaseOf(id: OperationId): CommitOrAbort | undefined {
    return this.releasing.get(id)
  }

  /**
   * Records a command that was queued behind all earlier ones, after `blockerOf` found no blocker.
   */
  proposed(command: Command): void {
    if (takesLocks(command)) this.acquire(command)
    else if (isCommitOrAbort(command)) {
      this.releasing.set(command.id, command)
      this.acquiring.release(command.id)
    }
  }

  /**
   * Records that a command was applied or dropped. The state machine's locks now reflect its
   * effect.
   */
  completed(command: Command): void {
    if (takesLocks(command)) this.acquiring.release(command.id)
    else if (isCommitOrAbort(command)) this.releasing.delete(command.id)
  }

  private acquire(command: Prepare): void {
    const { id, age } = command
    if (!this.acquiring.isHolder(id)) {
      this.acquiring.acquire({ id, age, prepareTimestamp: NO_TIMESTAMP }, this.footprintOf(command))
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

export function isCommitOrAbort(command: Command): command is CommitOrAbort {
  return command.kind === 'commit' || command.kind === 'abort'
}
