/**
 * Decides whether an administrator's rebalancing plan pauses automatic balancing. Halfway through a
 * plan the nodes are out of balance, and correcting that would undo its moves. But a blocked plan
 * may never end, so the pause lasts only while the plan makes progress.
 */
import type { Timestamp } from '../../base/ids.ts'
import type { ShardMap } from '../map/shard-map.ts'
import type { Operator } from '../state/operator.ts'
import type { Task } from '../state/task.ts'
import { requestedWork } from './task-progress.ts'

/** Time without progress after which a plan counts as blocked, in microseconds. */
const STALL_US = 600_000_000

export class PlanProgress {
  /** A string that changes when a plan advances, and when it last changed. */
  private fingerprint = ''
  private changedAt = 0

  /** Makes the time until now, as that of a pause, not count as a stall. */
  reset(): void {
    this.fingerprint = ''
  }

  /** Whether a plan is running and has recently completed a move or copied data. */
  isAdvancing(
    tasks: readonly Task[],
    running: readonly Operator[],
    shards: ShardMap,
    now: Timestamp,
  ): boolean {
    const plans = tasks.filter(isRunningPlan)
    if (plans.length === 0) return false
    const { moves, splits } = requestedWork(plans, shards, [])
    const left = new Set(moves.map(({ shard }) => shard))
    const copied = running
      .filter(
        ({ shard, reason }) => (reason === 'asked' || reason === 'balance') && left.has(shard),
      )
      .reduce((sum, { progress }) => sum + progress.done, 0)
    const fingerprint = [
      moves.length,
      copied,
      ...splits.map(({ token }) => token),
      ...plans.map(({ id }) => id),
    ].join()
    if (fingerprint !== this.fingerprint) this.changedAt = now
    this.fingerprint = fingerprint
    return now - this.changedAt < STALL_US
  }
}

function isRunningPlan({ state, request }: Task): boolean {
  return state === 'running' && request.kind === 'move' && request.plan !== ''
}
