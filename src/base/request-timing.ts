/**
 * Where a request spends its time. The router and the shard leaders record this for every request;
 * it is evaluated only for a request that was slow or asked for a trace. All times are monotonic
 * milliseconds of the node that records them.
 */
import type { NodeId, ShardId } from './ids.ts'

/** The stages of a command on its shard's leader, in order. */
export const WRITE_STAGES = [
  'lock_wait',
  'proposal_queue',
  'log_write',
  'replication',
  'apply',
] as const

/** All stages on a replica. The index is the position on the wire, so only append. */
export const STAGES = [...WRITE_STAGES, 'read_index', 'read_wait', 'engine_read'] as const

export type Stage = (typeof STAGES)[number]

/** The beginning of a stage, which lasts until the next one begins or the call ends. */
export interface StageMark {
  readonly stage: Stage
  readonly atMs: number
}

/** The time that a call spent on a replica, in milliseconds. */
export interface ReplicaTimes {
  readonly totalMs: number
  /** The time in each of `STAGES`. */
  readonly stageMs: readonly number[]
}

/** One try to have a node execute a command or read. */
export interface Attempt {
  readonly shard: ShardId
  readonly node: NodeId
  readonly startMs: number
  /** Undefined while no response has arrived. */
  endMs: number | undefined
  /** The error code, if the node rejected the call. */
  rejection: string | undefined
  /** The stages on a local replica. */
  readonly marks: StageMark[] | undefined
  /** What another node has reported. */
  remote: ReplicaTimes | undefined
}

/** The delivery of one command or read to its shard, with all retries. */
export interface Route {
  /** The kind of the command or read, such as `prepare`. */
  readonly kind: string
  readonly startMs: number
  /** Undefined while the router is still trying. */
  endMs: number | undefined
  readonly attempts: Attempt[]
}

/** The routes of one client request. */
export interface RequestTiming {
  /** The client has asked for a trace, so other nodes must report their stages. */
  readonly isTraced: boolean
  readonly routes: Route[]
}

/** Maximum number of routes recorded for a request, and of attempts for a route. */
export const RECORDED_MAX = 128

export function replicaTimes(
  marks: readonly StageMark[],
  startMs: number,
  endMs: number,
): ReplicaTimes {
  const stageMs = new Array<number>(STAGES.length).fill(0)
  for (const [i, { stage, atMs }] of marks.entries()) {
    const untilMs = Math.min(marks[i + 1]?.atMs ?? endMs, endMs)
    stageMs[STAGES.indexOf(stage)]! += Math.max(0, untilMs - atMs)
  }
  return { totalMs: endMs - startMs, stageMs }
}
