/** An upgrade and the version of the cluster (docs/design/14-versions.md). */
import { systemClock } from '../../base/clock.ts'
import { RingKvError } from '../../base/errors.ts'
import type { AdminClient } from '../../client/api/admin.ts'
import { patiently } from '../../deploy/cluster/admin.ts'
import { until } from '../../deploy/cluster/waiting.ts'
import type { DeploySession } from './session.ts'

/** By heartbeats: they come every second. */
const HEARD_WITHIN_MS = 30_000

/** Keeps the cluster's version as it is, so that nodes can go back to the software of before. */
export async function holdVersion(session: DeploySession): Promise<void> {
  await withAdmin(session, async (admin) => {
    try {
      await patiently(() => admin.finalizeVersion({ hold: true }))
    } catch (error) {
      // A cluster that knows no versions is held from the start.
      if (!(error instanceof RingKvError) || error.code !== 'UNIMPLEMENTED') throw error
    }
  })
}

/** When all nodes run the new software: raises the version for good, or says how that is done. */
export async function endUpgrade(session: DeploySession, finalize: boolean): Promise<void> {
  await withAdmin(session, async (admin) => {
    if (finalize) {
      const giveUpAt = systemClock.monotonicMs() + HEARD_WITHIN_MS
      await until(session, async () => {
        const { holders } = await patiently(() => admin.showVersion())
        const isOver = holders.length === 0 || systemClock.monotonicMs() > giveUpAt
        return isOver ? '' : 'nodes have to say which versions they speak'
      })
      const { version } = await patiently(() => admin.finalizeVersion({ hold: false }))
      session.tell(`the cluster has version ${version} for good`)
      return
    }
    const { version, held } = await patiently(() => admin.showVersion())
    if (!held) return
    session.tell(
      `the cluster keeps version ${version}, so nodes can go back; when all is well, end that by "${session.kvctlHints.command('cluster finalize')}"`,
    )
  })
}

async function withAdmin(
  session: DeploySession,
  work: (admin: AdminClient) => Promise<void>,
): Promise<void> {
  const admin = session.admin()
  try {
    await work(admin)
  } finally {
    admin.close()
  }
}
