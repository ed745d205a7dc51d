/**
 * An operator, as in PD, is a multi-step change to one shard: a replica replacement or a split.
 * Operators are part of the replicated state and every transition is a logged command, so a new
 * placement leader resumes where the previous one stopped. Step reports (`advanceOperator`) may
 * arrive duplicated, late or after a cancellation; a report for any step but the current one is
 * ignored.
 *
 * A shard has at most one running operator, because two would make conflicting membership changes.
 */
import { unreachable } from '../../base/assert.ts'
import type { NodeId, ReplicaId, ShardId, Timestamp } from '../../base/ids.ts'
import { isJointMembership, isVoting, replicaOn, type Descriptor } from '../../shard/descriptor.ts'
import { shardName } from './shard-name.ts'

/**
 * Why an operator was created, in descending priority: replica repair, a node drain (`vacate`), a
 * failure-domain violation, an administrator's request (`asked`), load balancing, and shard size. A
 * higher-priority operator preempts a lower-priority one that can still be cancelled.
 */
export const OPERATOR_REASONS = ['repair', 'vacate', 'domains', 'asked', 'balance', 'size'] as const
export type OperatorReason = (typeof OPERATOR_REASONS)[number]

export function isMoreUrgent(reason: OperatorReason, than: OperatorReason): boolean {
  return OPERATOR_REASONS.indexOf(reason) < OPERATOR_REASONS.indexOf(than)
}

/** What an operator does to its shard. */
export type OperatorAction =
  /** Adds a replica on node `add` and removes replica `remove`. Either may be 0 for none. */
  | { readonly kind: 'replace'; readonly add: NodeId | 0; readonly remove: ReplicaId | 0 }
  /**
   * Tokens from `token` on move to the right-hand shard `child`, whose id is allocated with the
   * operator.
   */
  | { readonly kind: 'split'; readonly token: number; readonly child: ShardId }

/** An action as requested: a split's right-hand shard has no id yet. */
export type OperatorRequest =
  | Exclude<OperatorAction, { kind: 'split' }>
  | { readonly kind: 'split'; readonly token: number }

export type OperatorStep =
  /** The new replica joins as a learner. */
  | 'add-learner'
  /** The learner receives a snapshot and log entries until it has nearly caught up. */
  | 'catch-up'
  /** One joint-consensus change promotes the learner and removes the old replica. */
  | 'swap'
  /** Finalizes the membership: no earlier one can take effect again. */
  | 'settle'
  | 'release-locks'
  | 'split'

/**
 * `timed-out` (a step took too long) and `failed` (a step was rejected) differ only for display.
 */
export type OperatorState = 'running' | 'done' | 'failed' | 'timed-out' | 'cancelled'

/** The note of an operator whose progress counts the bytes of a snapshot. */
export const SNAPSHOT_NOTE = 'the replica is receiving a snapshot'

interface OperatorProgress {
  /** In the step's unit: data to catch up on, or locks to release. Other steps report 0 of 0. */
  readonly done: number
  readonly total: number
}

export interface Operator {
  /** Positive, increasing, never reused. */
  readonly id: number
  readonly shard: ShardId
  readonly action: OperatorAction
  readonly reason: OperatorReason
  /** For display: why a shard splits for size or load. */
  readonly cause?: string
  readonly state: OperatorState
  /** Index into `operatorSteps(action)`; equal to its length once all steps are done. */
  readonly step: number
  readonly progress: OperatorProgress
  /** For display: what the operator is waiting for, or why it ended. */
  readonly note: string
  readonly createdAt: Timestamp
  readonly changedAt: Timestamp
  /** When the operator times out, unless its new replica is still making progress; 0 = never. */
  readonly deadline: Timestamp
}

/** A progress report for step `step`, from the node that executes the operator. */
export interface OperatorReport {
  readonly step: number
  /**
   * `working` only updates progress, `finished` advances to the next step, and `failed` and
   * `timed-out` end the operator.
   */
  readonly result: 'working' | 'finished' | 'failed' | 'timed-out'
  readonly progress: OperatorProgress
  readonly note: string
}

export function operatorSteps(action: OperatorAction | OperatorRequest): readonly OperatorStep[] {
  switch (action.kind) {
    case 'replace':
      return action.add === 0 ? ['swap', 'settle'] : ['add-learner', 'catch-up', 'swap', 'settle']
    case 'split':
      return ['release-locks', 'split']
    default:
      return unreachable(action)
  }
}

/** The current step of a running operator; undefined if it has ended. */
export function currentStep({ action, state, step }: Operator): OperatorStep | undefined {
  return state === 'running' ? operatorSteps(action)[step] : undefined
}

/** Whether the operator's new replica has yet to receive its data. */
export function isCopying(operator: Operator): boolean {
  const step = currentStep(operator)
  return step === 'add-learner' || step === 'catch-up'
}

/**
 * Whether the operator can still be cancelled, which is no longer the case once the voter swap has
 * started. A swap that is in the shard's log but not yet in the map may still take effect after a
 * cancellation. That is safe: every change names the epoch that it expects, so only one of two
 * competing changes applies.
 */
export function mayCancel(operator: Operator, descriptor: Descriptor | undefined): boolean {
  const step = currentStep(operator)
  if (step === undefined || step === 'settle') return false
  if (descriptor === undefined) return true
  const { action } = operator
  // A sole voter briefly remains a voter alongside its promoted replacement.
  const isPromoted =
    action.kind === 'replace' &&
    action.add !== 0 &&
    replicaOn(descriptor, action.add)?.role === 'voter'
  return !isPromoted && !isJointMembership(descriptor)
}

/** Whether a new operator with this reason preempts the running one. */
export function isPreemptedBy(
  operator: Operator,
  reason: OperatorReason,
  descriptor: Descriptor | undefined,
): boolean {
  return mayCancel(operator, descriptor) && isMoreUrgent(reason, operator.reason)
}

/** Why the request is not applicable to the shard now; undefined if it is. */
export function requestProblem(
  request: OperatorRequest,
  descriptor: Descriptor,
): string | undefined {
  const { shard, range } = descriptor
  switch (request.kind) {
    case 'replace':
      return replaceProblem(request, descriptor)
    case 'split':
      return request.token > range.start && request.token < range.end
        ? undefined
        : `token ${request.token} does not divide ${range.start}–${range.end} of shard ${shard}`
    default:
      return unreachable(request)
  }
}

function replaceProblem(
  { add, remove }: Extract<OperatorRequest, { kind: 'replace' }>,
  descriptor: Descriptor,
): string | undefined {
  const { shard, replicas } = descriptor
  if (add === 0 && remove === 0) return 'a replacement must add or remove a replica'
  if (add !== 0 && replicaOn(descriptor, add) !== undefined) {
    return `${shardName(shard)} already has a replica on node ${add}`
  }
  if (remove === 0) return undefined
  const leaving = replicas.find(({ replica }) => replica === remove)
  if (leaving === undefined) return `${shardName(shard)} has no replica ${remove}`
  if (!isVoting(leaving.role))
    return `the replica of ${shardName(shard)} on node ${leaving.node} is not a voter yet`
  const others = replicas.filter(({ replica, role }) => isVoting(role) && replica !== remove)
  return add === 0 && others.length === 0
    ? `the replica on node ${leaving.node} is the only voter of ${shardName(shard)}`
    : undefined
}

/** The operator after `report`; the same object if the report is not for the current step. */
export function advanceOperator(
  operator: Operator,
  report: OperatorReport,
  at: Timestamp,
): Operator {
  if (operator.state !== 'running' || report.step !== operator.step) return operator
  const updated = { ...operator, progress: report.progress, note: report.note, changedAt: at }
  if (report.result === 'working') return updated
  if (report.result !== 'finished') return { ...updated, state: report.result }
  const step = operator.step + 1
  const isDone = step === operatorSteps(operator.action).length
  return { ...updated, step, progress: { done: 0, total: 0 }, state: isDone ? 'done' : 'running' }
}

/** The cancelled operator; the same object if it has already ended. See `mayCancel`. */
export function cancelOperator(operator: Operator, reason: string, at: Timestamp): Operator {
  if (operator.state !== 'running') return operator
  return { ...operator, state: 'cancelled', note: reason, changedAt: at }
}
