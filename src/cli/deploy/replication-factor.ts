/** Compares the topology's replication factor with that of the running cluster. */
import type { DeploySession } from './session.ts'

/**
 * Returns the difference and its remedy; undefined if there is none, or if the cluster does not
 * respond, since a change of settings may be what repairs it. The factor is never changed from
 * here: an outdated copy of the topology file must not delete replicas.
 */
export async function replicasMismatch(session: DeploySession): Promise<string | undefined> {
  const { replicas } = session.topology.cluster
  const actual = await factorOf(session)
  if (actual === undefined || actual === replicas) return undefined
  const command = session.kvctlHints.command('cluster replicas', [replicas], {
    wait: true,
    yes: replicas < actual || undefined,
  })
  return (
    `the cluster has a replication factor of ${actual}, but ${session.file} specifies ${replicas}; ` +
    `set "replicas: ${actual}" there, or change the cluster with:\n  ${command}`
  )
}

async function factorOf(session: DeploySession): Promise<number | undefined> {
  try {
    const admin = session.admin()
    const { replicasWanted } = await admin.call('Status').finally(() => admin.close())
    return replicasWanted === 0 ? undefined : replicasWanted
  } catch (error) {
    session.notify(`the replication factor was not compared: ${(error as Error).message}`)
    return undefined
  }
}
