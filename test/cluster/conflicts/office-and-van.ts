/** Two clients of one cluster: the office stays online, and the van edits one key offline. */
import { OfflineSession, type Client } from '../../../src/client/api/client.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

export let cluster: RigCluster
export let sdk: RigSdk
export let office: Client
export let van: Client
/** The key of the last `fetched`. */
export let key: string
let serial = 0

export const run = <Result>(promise: Promise<Result>): Promise<Result> => cluster.waitFor(promise)
export const wallMicros = (): number => cluster.time.nowMs * 1000
export const stored = async (): Promise<unknown> => (await run(office.get(key)))?.value
export const restarted = (session: OfflineSession): OfflineSession =>
  OfflineSession.import(session.export(), { wallMicros })

/** Starts a cluster for the enclosing suite. */
export function useCluster(initialShards = 2): void {
  before(async () => {
    cluster = await RigCluster.started({ nodes: 1, settings: { initialShards } })
    sdk = new RigSdk(cluster)
    office = await sdk.connect('office')
    van = await sdk.connect('van')
  })
  afterEach(() => cluster.assertHealthy())
}

/** A session of the van with a new key, to which the office has put `value` if there is one. */
export async function fetched(value?, options = {}): Promise<OfflineSession> {
  key = `key-${++serial}`
  if (value !== undefined) await run(office.put(key, value, options))
  const session = van.offlineSession({ wallMicros })
  await run(session.fetch(van, [key]))
  return session
}

/** The redone edits are committed after a restart, so that they must survive an export. */
export async function redoAfterConflict(session: OfflineSession, options = {}): Promise<void> {
  await run(session.redo(van, await sdk.conflictsOf(session.commit(van, options))))
  await run(restarted(session).commit(van, options))
}
