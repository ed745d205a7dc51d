/**
 * Pins the cluster version during an upgrade, so that rollback stays possible, and finalizes it.
 */
import { systemClock } from '../../base/clock.ts'
import type { AdminClient } from '../../client/api/admin/admin-client.ts'
import { withRetries } from '../../deploy/cluster/admin.ts'
import { until } from '../../deploy/cluster/waiting.ts'
import type { ReachedVersion } from '../../deploy/plan/versions.ts'
import type { DeploySession } from './session.ts'

/** Time for all nodes to report their supported versions. Status reports arrive every second. */
const REPORT_TIMEOUT_MS = 30_000

/** Undefined if the cluster does not respond, or is too old to have a cluster version. */
export function reachedVersion(session: DeploySession): Promise<ReachedVersion | undefined> {
  return withAdmin(session, (admin) => admin.call('ShowVersion')).then(
    ({ version, software }) => ({ number: version, software }),
    () => undefined,
  )
}

/** Pins the cluster version, so that nodes can roll back to the previous release. */
export async function pinVersion(session: DeploySession): Promise<void> {
  await withAdmin(session, (admin) =>
    withRetries(() => admin.call('FinalizeVersion', { hold: true })),
  )
}

/** Call after all nodes are upgraded. Finalizes the cluster version, or prints how to do so. */
export async function endUpgrade(session: DeploySession, finalize: boolean): Promise<void> {
  await withAdmin(session, async (admin) => {
    if (finalize) {
      const giveUpAt = systemClock.monotonicMs() + REPORT_TIMEOUT_MS
      await until(session, async () => {
        const { holders } = await withRetries(() => admin.call('ShowVersion'))
        const isOver = holders.length === 0 || systemClock.monotonicMs() > giveUpAt
        return isOver ? '' : 'waiting for nodes to report their supported versions'
      })
      const { version } = await withRetries(() => admin.call('FinalizeVersion', { hold: false }))
      session.notify(`cluster version ${version} is finalized`)
      return
    }
    const { version, held } = await withRetries(() => admin.call('ShowVersion'))
    if (!held) return
    session.notify(
      `the cluster version stays at ${version}, so rollback is still possible; ` +
        `after verifying the upgrade, run "${session.kvctlHints.command('cluster finalize')}"`,
    )
  })
}

export async function withAdmin<Result>(
  session: DeploySession,
  work: (admin: AdminClient) => Promise<Result>,
  addresses = session.endpoints,
): Promise<Result> {
  const admin = session.admin(addresses)
  try {
    return await work(admin)
  } finally {
    admin.close()
  }
}
