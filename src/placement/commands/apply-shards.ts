/**
 * Applies per-shard commands: descriptor updates reported by shard leaders, and the lifecycle of
 * operators.
 */
import { PLACEMENT_SHARD, timestamp, shardId, type ShardId } from '../../base/ids.ts'
import {
  epochSupersedes,
  isVoting,
  rangesOverlap,
  type Descriptor,
  type TokenRange,
} from '../../shard/descriptor.ts'
import type { DomainRule } from '../balance/domain-rule.ts'
import type { Command } from './command.ts'
import { enforcedRule } from '../state/enforced-rule.ts'
import { groupRule, groupSize } from '../state/group-size.ts'
import { countsAsLive, votersWanted } from '../state/live-voters.ts'
import { conditionOf, mayHoldReplicas } from '../state/nodes.ts'
import {
  advanceOperator,
  cancelOperator,
  isPreemptedBy,
  mayCancel,
  requestProblem,
  type Operator,
  type OperatorAction,
  type OperatorReason,
  type OperatorRequest,
} from '../state/operator.ts'
import { reject, type Outcome, type PlacementState } from '../state/placement-state.ts'
import { STORED_NOTES } from '../state/stored-notes.ts'
import { shardName } from '../state/shard-name.ts'

/** Number of finished operators that are retained for the event history. */
const ENDED_OPERATORS_MAX = 256

/**
 * Accepts the descriptors that are newer than the map's. An unknown shard (the right-hand shard of
 * a split) is accepted only if it overlaps no other shard. A shard whose range shrank is accepted
 * only together with the shards that own the remainder, so every token always has an owner.
 * Descriptors that are not accepted must be reported again, in a single command.
 *
 * A descriptor that names an unknown shard or node, which can happen after a recovery of the
 * placement group, does not block the others.
 */
export function updateDescriptors(
  state: PlacementState,
  command: Command<'update-descriptor'>,
): Outcome {
  const { view } = state
  const known: Descriptor[] = []
  let rejection: string | undefined
  for (const descriptor of command.descriptors) {
    const problem = reportProblem(state, descriptor)
    if (problem === undefined) known.push(descriptor)
    else rejection ??= problem
  }
  if (known.length === 0 && rejection !== undefined) return reject('INVALID_ARGUMENT', rejection)
  const accepted = new Map<number, Descriptor>()
  // Process each shard before those split off from it: ids are allocated in that order.
  for (const descriptor of known.sort((a, b) => a.shard - b.shard)) {
    const before = accepted.get(descriptor.shard) ?? view.shards.byShard(descriptor.shard)
    const isNewer =
      before === undefined
        ? isFree(state, accepted, descriptor.range)
        : epochSupersedes(descriptor.epoch, before.epoch) &&
          isWithin(descriptor.range, before.range)
    if (isNewer) accepted.set(descriptor.shard, descriptor)
  }
  dropHoles(state, accepted)
  const descriptors = [...accepted.values()]
  const reply = {
    kind: 'descriptors',
    accepted: descriptors.map(({ shard }) => shard),
  } as const
  return descriptors.length === 0 ? { reply } : { reply, changes: { descriptors } }
}

export function addOperator(state: PlacementState, command: Command<'operator-add'>): Outcome {
  const { at, shard, request, reason, cause, timeoutMs } = command
  const descriptor = state.view.descriptorOf(shard)
  if (descriptor === undefined) return reject('NOT_FOUND', `there is no shard ${shard}`)
  if (state.view.lostShard(shard) !== undefined) {
    return reject('CONFLICT', `shard ${shard} was abandoned and is being replaced by another shard`)
  }
  const same = request.kind === 'split' ? findSplit(state, shard, request.token) : undefined
  if (same !== undefined) return { reply: { kind: 'operator', operator: same } }
  const running = [...state.operators.values()].find((operator) => {
    return operator.shard === shard && operator.state === 'running'
  })
  if (running !== undefined && !isPreemptedBy(running, reason, descriptor)) {
    return reject('ALREADY_EXISTS', `operator ${running.id} is running on ${shardName(shard)}`)
  }
  if (request.kind === 'replace' && request.add !== 0) {
    const node = state.view.node(request.add)
    if (node === undefined) return reject('NOT_FOUND', `there is no node ${request.add}`)
    if (!mayHoldReplicas(node)) {
      return reject(
        'CONFLICT',
        `node ${node.id} is ${conditionOf(node)} and cannot accept replicas`,
      )
    }
  }
  const problem =
    requestProblem(request, descriptor) ??
    underReplicationProblem(state, descriptor, request, reason) ??
    sharedDomainProblem(state, descriptor, request)
  if (problem !== undefined) return reject('CONFLICT', problem)
  if (running !== undefined) {
    const why = STORED_NOTES.preemptedBy(state.next.operator)
    state.operators.set(running.id, cancelOperator(running, why, at))
  }
  const operator: Operator = {
    id: state.next.operator++,
    shard,
    action: actionOf(state, request),
    reason,
    ...(cause !== undefined && { cause }),
    state: 'running',
    step: 0,
    progress: { done: 0, total: 0 },
    note: '',
    createdAt: at,
    changedAt: at,
    deadline: timestamp(timeoutMs === 0 ? 0 : at + timeoutMs * 1000),
  }
  state.operators.set(operator.id, operator)
  return { reply: { kind: 'operator', operator } }
}

export function advance(state: PlacementState, command: Command<'operator-advance'>): Outcome {
  const operator = state.operators.get(command.operator)
  if (operator === undefined) return unknownOperator(command.operator)
  const { step, result, note, progress } = command.report
  const report = { step, result, note, progress: { done: progress.done, total: progress.total } }
  return storeOperator(state, advanceOperator(operator, report, command.at))
}

export function cancel(state: PlacementState, command: Command<'operator-cancel'>): Outcome {
  const operator = state.operators.get(command.operator)
  if (operator === undefined) return unknownOperator(command.operator)
  const descriptor = state.view.descriptorOf(operator.shard)
  const isPastCancellation = descriptor !== undefined && !mayCancel(operator, descriptor)
  if (operator.state === 'running' && isPastCancellation) {
    return reject(
      'CONFLICT',
      `operator ${operator.id} is about to finish and can no longer be cancelled`,
    )
  }
  return storeOperator(state, cancelOperator(operator, command.reason, command.at))
}

/**
 * Rejects a removal without replacement that would leave too few live voters (see live-voters.ts).
 */
function underReplicationProblem(
  state: PlacementState,
  { shard, replicas }: Descriptor,
  request: OperatorRequest,
  reason: OperatorReason,
): string | undefined {
  if (request.kind !== 'replace' || request.add !== 0) return undefined
  const { view } = state
  const { size, rule } = requirementsOf(state, shard)
  const leaving = replicas.find(({ replica }) => replica === request.remove)
  const lost = reason === 'repair' && leaving !== undefined ? leaving.node : 0
  const wanted = votersWanted(view.nodes(), size, lost, rule)
  const left = replicas.filter(({ replica, role, node }) => {
    const record = view.node(node)
    return (
      replica !== request.remove && isVoting(role) && record !== undefined && countsAsLive(record)
    )
  }).length
  return left < wanted
    ? `${shardName(shard)} would have ${left} live replicas, and needs ${wanted}`
    : undefined
}

/** Rejects a new replica that the failure-domain rule forbids, whoever proposed it. */
function sharedDomainProblem(
  state: PlacementState,
  { shard, replicas }: Descriptor,
  request: OperatorRequest,
): string | undefined {
  if (request.kind !== 'replace' || request.add === 0) return undefined
  const staying = replicas.filter(
    ({ replica, role }) => isVoting(role) && replica !== request.remove,
  )
  const level = requirementsOf(state, shard).rule?.conflict(
    staying.map(({ node }) => node),
    request.add,
  )
  return level && `${shardName(shard)} would have too many replicas in one ${level.label}`
}

/** The number of voters that a shard should have, and the rule that apply enforces for them. */
function requirementsOf(
  { view, cluster }: PlacementState,
  shard: ShardId,
): { readonly size: number; readonly rule: DomainRule | undefined } {
  const isGroup = shard === PLACEMENT_SHARD
  const factor = cluster?.replicas ?? 0
  const size = isGroup ? groupSize(view, factor) : factor
  const rule = enforcedRule(view, size)
  return { size, rule: isGroup ? groupRule(rule) : rule }
}

/**
 * Deduplication: a repeated split request gets the running or completed operator of the same split.
 */
function findSplit(state: PlacementState, shard: number, token: number): Operator | undefined {
  return [...state.operators.values()].findLast(
    (operator) =>
      operator.shard === shard &&
      operator.action.kind === 'split' &&
      operator.action.token === token &&
      (operator.state === 'running' || operator.state === 'done'),
  )
}

function reportProblem(state: PlacementState, descriptor: Descriptor): string | undefined {
  const { shard, replicas } = descriptor
  if (shard < 1 || shard >= state.next.shard) return `shard id ${shard} was never allocated`
  const unregistered = replicas.find(({ node }) => state.view.node(node) === undefined)
  return (
    unregistered &&
    `shard ${shard} has a replica on node ${unregistered.node}, which is not registered`
  )
}

/**
 * Whether no shard owns a token of `range`, using the new ranges of the descriptors accepted so
 * far.
 */
function isFree(
  state: PlacementState,
  accepted: ReadonlyMap<number, Descriptor>,
  range: TokenRange,
): boolean {
  const { shards } = state.view
  return (
    shards.overlapping(range).every((slot) => accepted.has(shards.shardAt(slot))) &&
    [...accepted.values()].every((other) => !rangesOverlap(other.range, range))
  )
}

/** Removes from `accepted` the descriptors that would leave tokens without an owner. */
function dropHoles(state: PlacementState, accepted: Map<number, Descriptor>): void {
  for (const descriptor of [...accepted.values()]) {
    const known = state.view.shards.byShard(descriptor.shard)?.range
    if (known === undefined) continue
    const inside = [...accepted.values()].filter(({ range }) => isWithin(range, known))
    const owned = inside.reduce((sum, { range }) => sum + range.end - range.start, 0)
    if (owned === known.end - known.start) continue
    for (const { shard } of inside) accepted.delete(shard)
  }
}

function isWithin(inner: TokenRange, outer: TokenRange): boolean {
  return inner.start >= outer.start && inner.end <= outer.end
}

/**
 * Copies field by field, so that unknown fields of the request do not enter the replicated state.
 */
function actionOf(state: PlacementState, request: OperatorRequest): OperatorAction {
  switch (request.kind) {
    case 'replace':
      return { kind: 'replace', add: request.add, remove: request.remove }
    case 'split':
      return { kind: 'split', token: request.token, child: shardId(state.next.shard++) }
  }
}

function storeOperator(state: PlacementState, operator: Operator): Outcome {
  state.operators.set(operator.id, operator)
  const ended = [...state.operators.values()]
    .filter((other) => other.state !== 'running')
    .sort((a, b) => a.changedAt - b.changedAt || a.id - b.id)
  for (const { id } of ended.slice(0, Math.max(0, ended.length - ENDED_OPERATORS_MAX))) {
    state.operators.delete(id)
  }
  return { reply: { kind: 'operator', operator } }
}

function unknownOperator(id: number): Outcome {
  return reject('NOT_FOUND', `there is no operator ${id}, or it has been dropped from the history`)
}
