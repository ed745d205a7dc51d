/** The Admin RPCs for tasks and the event history, based on the placement leader's work report. */
import { PLACEMENT_SHARD } from '../../../base/ids.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { currentStep, type Operator } from '../../../placement/state/operator.ts'
import { shardName } from '../../../placement/state/shard-name.ts'
import { displayNote } from '../../../placement/state/stored-notes.ts'
import { successorAddress, type Task, type TaskRequest } from '../../../placement/state/task.ts'
import { copiedFraction } from '../../../placement/scheduler/copy-progress.ts'
import type { TaskReport } from '../../../placement/scheduler/placement-work.ts'
import type { Node } from '../../node/node.ts'
import { slowCopyCause } from './copy-speed.ts'
import { proposeTask } from './propose.ts'

/** @throws RingKvError NO_QUORUM */
export async function listTasks(node: Node): Promise<wire.TaskInfo.$Properties[]> {
  const { placement } = node.membership
  const { tasks, operators, operatorBytes } = await placement.work()
  const running = operators.filter(({ state }) => state === 'running')
  const isMoving = tasks.some((report) => report.operators?.length)
  const reports = isMoving ? (await placement.reports()).nodes : []
  return tasks.map((report) => {
    const copies = running
      .filter(({ id, action }) => report.operators?.includes(id) && 'add' in action && action.add)
      .map((operator) => {
        const sender = node.requests.router.leaderOf(operator.shard)?.node
        return { operator, sender, bytes: operatorBytes[operator.id] ?? 0 }
      })
    const { snapshotRate } = node.pacer
    const speed = { bytes: report.lately.bytes, ms: report.latelyMs ?? 0, snapshotRate }
    const waiting = waitsOf(report, node).map(({ shard, code, detail }) => {
      const other = code === 'SHARD_BUSY' && running.find(({ id }) => `${id}` === detail)
      const isForeign = other && report.operators?.includes(other.id) !== true
      return { shard, code, detail, operator: isForeign ? operatorText(other, node.cluster) : '' }
    })
    const slowCause = slowCopyCause({ ...speed, copies, reports })
    return { ...reportInfo(report), waiting, slowCause }
  })
}

/** @throws RingKvError NOT_FOUND, NO_QUORUM */
export async function cancelTask(
  node: Node,
  { id, by }: wire.CancelTaskRequest,
): Promise<wire.TaskInfo.$Properties> {
  const note = by === '' ? 'cancelled' : `cancelled by ${by}`
  const at = node.clock.now()
  return taskInfo(
    await proposeTask(node, { kind: 'task-end', at, task: id, state: 'cancelled', note }),
  )
}

/**
 * Finished tasks and operators, oldest first.
 * @throws RingKvError NO_QUORUM
 */
export async function listEvents(node: Node): Promise<wire.EventInfo.$Properties[]> {
  const { tasks, operators } = await node.membership.placement.work()
  const events = [
    ...tasks.map(({ task: { id, state, note, by, createdAt, endedAt, request } }) => {
      const text = taskText(request)
      return { at: endedAt, createdAt, kind: 'task', id, text, state, note: displayNote(note), by }
    }),
    ...operators.map((operator) => {
      const { id, state, note, reason, createdAt, changedAt } = operator
      const text = operatorText(operator, node.cluster)
      return {
        at: changedAt,
        createdAt,
        kind: 'operator',
        id,
        text,
        state,
        note: displayNote(note),
        by: reason,
      }
    }),
  ]
  return events.filter(({ state }) => state !== 'running').sort((a, b) => a.at - b.at)
}

/** @throws RingKvError NO_QUORUM */
export async function listOperators(node: Node): Promise<wire.RunningOperator.$Properties[]> {
  const { operators, operatorBytes } = await node.membership.placement.work()
  return operators.flatMap((operator) => {
    const { id, shard, action, reason, createdAt } = operator
    const step = currentStep(operator)
    if (step === undefined) return []
    const { add = 0, remove = 0 } = action.kind === 'replace' ? action : {}
    const from = remove === 0 ? 0 : (node.cluster.nodeOfReplica(shard, remove) ?? 0)
    const text = operatorText(operator, node.cluster)
    const bytes = add === 0 ? 0 : (operatorBytes[id] ?? 0)
    const copy = { bytes, bytesCopied: Math.round(bytes * copiedFraction(operator)) }
    return { id, shard, kind: action.kind, from, to: add, step, reason, createdAt, text, ...copy }
  })
}

export function taskInfo(task: Task): wire.TaskInfo.$Properties {
  const { id, request, by, state, createdAt, endedAt } = task
  const note = displayNote(task.note)
  const kind = successorAddress(request) === undefined ? request.kind : 'replace'
  return { id, kind, text: taskText(request), by, state, note, createdAt, endedAt }
}

/** The scheduler has no work for a replacement whose successor is down, or has yet to join. */
function waitsOf({ task, waiting }: TaskReport, { cluster }: Node): TaskReport['waiting'] {
  const { state, request } = task
  if (state !== 'running' || request.kind !== 'remove') return waiting
  const successor = cluster.view.node(request.node)?.successor
  if (successor && cluster.view.node(successor)?.liveness === 'down')
    return [{ reason: 'vacate', shard: PLACEMENT_SHARD, code: 'NODE_DOWN', detail: `${successor}` }]
  if (successor !== 0) return waiting
  const detail = request.successor ?? ''
  return [{ reason: 'vacate', shard: PLACEMENT_SHARD, code: 'NO_SUCCESSOR', detail }]
}

function reportInfo(report: TaskReport): wire.TaskInfo.$Properties {
  const { task, left, done, dropped, lately, latelyMs = 0 } = report
  return {
    ...taskInfo(task),
    left: left.count,
    bytesLeft: left.bytes,
    done,
    dropped,
    lately: lately.count,
    bytesLately: lately.bytes,
    latelyMs,
    secondsLeft: lately.bytes && Math.ceil(((left.bytes / lately.bytes) * latelyMs) / 1000),
  }
}

function taskText(request: TaskRequest): string {
  switch (request.kind) {
    case 'drain':
      return `drain node ${request.node}`
    case 'remove':
      return request.successor === undefined
        ? `remove node ${request.node}`
        : `replace node ${request.node} with ${request.successor}`
    case 'split':
      return `split shard ${request.shard}`
    case 'replicas':
      return `change the replication factor from ${request.from} to ${request.to}`
    case 'move': {
      const [move, ...more] = request.moves
      if (request.plan !== '') return `rebalance by plan ${request.plan}`
      if (move === undefined || more.length > 0) return 'move replicas'
      return `move shard ${move.shard} from node ${move.from} to node ${move.to}`
    }
  }
}

/** Describes an operator by nodes. The source node is omitted if this node no longer knows it. */
function operatorText({ shard, action }: Operator, cluster: Node['cluster']): string {
  if (action.kind === 'split') return `split shard ${shard}, creating shard ${action.child}`
  const { add, remove } = action
  const name = shardName(shard)
  if (remove === 0) return `add a replica of ${name} on node ${add}`
  const from = cluster.nodeOfReplica(shard, remove)
  const replica =
    from === undefined ? `a replica of ${name}` : `${name}'s replica from node ${from}`
  return add === 0 ? `remove ${replica}` : `move ${replica} to node ${add}`
}
