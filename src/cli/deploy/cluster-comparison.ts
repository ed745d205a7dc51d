/** Compares the topology with the running cluster: its members, shards and replication factor. */
import type { AdminResponse } from '../../net/wire/admin-calls.ts'
import { withAdmin } from './cluster-version.ts'
import type { DeploySession } from './session.ts'
import { reportUnlisted } from './unlisted.ts'

/**
 * Warns of unlisted members and of a shard count that has no effect. Returns the difference in the
 * replication factor and its remedy; undefined if there is none, or if the cluster does not
 * respond, since a change of settings may be what repairs it. The factor is never changed from
 * here: an outdated copy of the topology file must not delete replicas.
 */
export async function compareWithCluster(session: DeploySession): Promise<string | undefined> {
  const { replicas, shards = 0 } = session.topology.cluster
  const status = await statusOf(session)
  if (status === undefined || status.replicasWanted === 0) return undefined
  // A cluster with more shards may have split since it was created.
  if (status.shards < shards) {
    session.warn(`"shards: ${shards}" applies only to a new cluster; this one has ${status.shards}`)
  }
  const actual = status.replicasWanted
  if (actual === replicas) return undefined
  const command = session.kvctlHints.command('cluster replicas', [replicas], {
    wait: true,
    yes: replicas < actual || undefined,
  })
  return (
    `the cluster has a replication factor of ${actual}, but ${session.file} specifies ${replicas}; ` +
    `set "replicas: ${actual}" there, or change the cluster with:\n  ${command}`
  )
}

async function statusOf(session: DeploySession): Promise<AdminResponse<'Status'> | undefined> {
  try {
    return await withAdmin(session, async (admin) => {
      reportUnlisted(session, await admin.list('nodes'))
      return await admin.call('Status')
    })
  } catch (error) {
    session.notify(`the replication factor was not compared: ${(error as Error).message}`)
    return undefined
  }
}
