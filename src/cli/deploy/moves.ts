/** Waits for the cluster to move replicas, and reports the progress in the words of kvctl. */
import type { AdminClient } from '../../client/api/admin/admin-client.ts'
import { withRetries } from '../../deploy/cluster/admin.ts'
import { balancingOf, type Balancing } from '../../deploy/cluster/balancing.ts'
import { until, type Waiter } from '../../deploy/cluster/waiting.ts'
import { formatBytes } from '../../syntax/units.ts'
import { progressText } from '../kvctl/layouts/task.ts'

/** Resolves when the tasks are done. Throws if one failed, or was cancelled. */
export async function awaitTasks(
  admin: AdminClient,
  ids: readonly number[],
  waiter: Waiter,
): Promise<void> {
  await until(waiter, async () => {
    const tasks = await withRetries(() => admin.list('tasks'))
    const open = tasks.filter(({ id, state }) => ids.includes(id ?? 0) && state !== 'done')
    const ended = open.find(({ state }) => state !== 'running')
    if (ended !== undefined) throw new Error(`task ${ended.id} ${ended.state}: ${ended.note}`)
    return open.length === 0 ? '' : progressText(open)
  })
}

/** Resolves when every shard is fully replicated and has a leader, and no copy is running. */
export async function awaitFullyReplicated(admin: AdminClient, waiter: Waiter): Promise<void> {
  await until(waiter, () => withRetries(() => replicationText(admin)))
}

/** Returns what is pending, or an empty string. Exported for tests. */
export async function replicationText(admin: AdminClient): Promise<string> {
  const { shards, shardsWithLeader, underReplicated, replicasWanted, rebalancePaused } =
    await admin.call('Status')
  let [short, moving] = [0, 0]
  for (const { replicas } of await admin.list('shards')) {
    const voters = (replicas ?? []).filter(({ learner }) => learner !== true).length
    if (voters < replicasWanted) short++
    else if (voters !== replicas?.length) moving++
  }
  short = Math.max(short, underReplicated)
  if (short > 0)
    return `${short} of ${shards} shards are under-replicated${await copiedText(admin)}`
  if (moving > 0 && !rebalancePaused)
    return `${moving} of ${shards} shards are moving${await copiedText(admin)}`
  return shards > shardsWithLeader
    ? `${shards - shardsWithLeader} of ${shards} shards have no leader`
    : ''
}

/** Empty if no copy is running. */
async function copiedText(admin: AdminClient): Promise<string> {
  const operators = await admin.list('operators')
  const sum = (field: 'bytes' | 'bytesCopied'): number =>
    operators.reduce((total, operator) => total + (operator[field] ?? 0), 0)
  return sum('bytes') === 0
    ? ''
    : `; ${formatBytes(sum('bytesCopied'))} of ${formatBytes(sum('bytes'))} copied`
}

/** Rebalances until the replicas are balanced or balancing is stopped, and returns its state. */
export async function awaitBalance(
  admin: AdminClient,
  by: string,
  waiter: Waiter,
): Promise<Balancing> {
  for (;;) {
    await awaitFullyReplicated(admin, waiter)
    const balancing = await balancingOf(admin)
    if (balancing !== 'on') return balancing
    const shown = (await withRetries(() => admin.call('Rebalance', { by }))).planned?.plan ?? ''
    if (shown === '') return balancing
    // If the plan is out of date, the next iteration fetches a new one.
    const { planned, changed } = await withRetries(() =>
      admin.call('Rebalance', { apply: shown, by }),
    )
    const task = planned?.task?.id
    if (!changed && task != null) await awaitTasks(admin, [task], waiter)
  }
}
