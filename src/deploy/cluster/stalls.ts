/** Ends a wait for moves that cannot finish because a member has died. */
import { systemClock } from '../../base/clock.ts'
import type { AdminClient } from '../../client/api/admin/admin-client.ts'
import { withRetries } from './admin.ts'
import { balancingOf } from './balancing.ts'
import type { Waiter } from './waiting.ts'

const CHECK_INTERVAL_MS = 5000
/** Time without any move after which the cluster is taken to be waiting for a node that is down. */
const STALL_MS = 60_000

/**
 * A waiter that reports members that stop responding. It goes on waiting while they may return,
 * and while the cluster can do without them.
 */
export function watchingMembers(waiter: Waiter, admin: AdminClient): Waiter {
  const reported = new Set<string>()
  let nextAtMs = 0
  let movedAtMs = systemClock.monotonicMs()
  return {
    notify: waiter.notify,
    throwIfAborted: () => waiter.throwIfAborted(),
    async throwIfFailed() {
      await waiter.throwIfFailed?.()
      const nowMs = systemClock.monotonicMs()
      if (nowMs < nextAtMs) return
      nextAtMs = nowMs + CHECK_INTERVAL_MS
      const silent = (await withRetries(() => admin.list('nodes')))
        .filter(({ intent, liveness }) => intent === 'member' && liveness !== 'up')
        .map(({ id, address, liveness }) => ({ name: `node ${id} at ${address}`, liveness }))
      for (const { name } of silent.filter((it) => !reported.has(it.name))) {
        reported.add(name)
        waiter.notify(`${name} is not responding; if it is lost, Ctrl-C shows how to repair that`)
      }
      const down = silent.filter(({ liveness }) => liveness === 'down').map(({ name }) => name)
      if (down.length === 0 || !(await isIdle(admin))) movedAtMs = nowMs
      if (nowMs - movedAtMs < STALL_MS) return
      throw new Error(`no replica can move without ${down.join(', ')}`)
    },
  }
}

/** Whether nothing moves although it may. */
async function isIdle(admin: AdminClient): Promise<boolean> {
  const operators = await withRetries(() => admin.list('operators'))
  return operators.length === 0 && (await balancingOf(admin)) !== 'paused'
}
