/**
 * Applies a change of the replication factor. The factor changes at once, in the same entry that
 * starts the task; the scheduler then adds or removes replicas as it does for any shard with the
 * wrong number.
 */
import {
  DONE,
  reject,
  type ClusterRecord,
  type Outcome,
  type PlacementState,
} from '../state/placement-state.ts'
import { STORED_NOTES } from '../state/stored-notes.ts'
import { newTask, storeTask } from './apply-tasks.ts'
import type { Command } from './command.ts'

/**
 * Idempotent: a repeated command returns the running task, and changes nothing once that is done.
 */
export function setReplicas(
  state: PlacementState,
  cluster: ClusterRecord,
  { at, by, from, to }: Command<'set-replicas'>,
): Outcome {
  const running = [...state.tasks.values()].find((task) => {
    return task.state === 'running' && task.request.kind === 'replicas'
  })
  if (cluster.replicas === to) {
    return running === undefined ? DONE : { reply: { kind: 'task', task: running } }
  }
  if (cluster.replicas !== from) {
    return reject('CONFLICT', `the replication factor has changed to ${cluster.replicas} meanwhile`)
  }
  const id = state.next.task
  if (running !== undefined) {
    const note = STORED_NOTES.supersededBy(id)
    storeTask(state, { ...running, state: 'cancelled', note, endedAt: at })
  }
  state.cluster = { ...cluster, replicas: to }
  // Cancelling returns to the last factor that was reached, not to a superseded one.
  const reached = running?.request.kind === 'replicas' ? running.request.from : from
  return storeTask(state, newTask(id, { kind: 'replicas', from: reached, to }, by, at))
}
