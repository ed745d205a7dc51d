/** Decommissions nodes. Shared by `scale-in` and `replace`. */
import { withRetries, type ClusterAdmin } from '../../deploy/cluster/admin.ts'
import type { Member } from '../../deploy/cluster/members.ts'
import { awaitTask } from '../../deploy/cluster/waiting.ts'
import type { DeploySession } from './session.ts'

/**
 * Drains the nodes and removes them from the cluster. All drains are started before any is awaited,
 * so that no replica moves to a node that is also leaving.
 * @param lost whether the nodes' data is gone, in which case the cluster does not wait for them
 */
export async function leave(
  session: DeploySession,
  admin: ClusterAdmin,
  members: readonly Member[],
  lost: boolean,
): Promise<void> {
  const tasks: number[] = []
  for (const { id, address } of members) {
    const request = { node: id, remove: true, lost, by: session.user }
    // Safe to retry: a repeated request returns the task that is already running.
    const { task } = await withRetries(() => admin.drainNode(request))
    session.notify(`${address}: node ${id} ${lost ? 'is declared lost' : 'is draining'}`)
    if (task?.id != null) tasks.push(task.id)
  }
  for (const task of tasks) await awaitTask(admin, task, session)
}
