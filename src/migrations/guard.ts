/**
 * Refuses a rolling upgrade of a cluster whose version this release does not serve. The node would
 * serve nobody, and would migrate the cluster (cluster.ts) as soon as the older nodes were
 * unreachable. So it first reads the maps of its peers, with calls that every release implements.
 */
import { FatalError } from '../base/errors.ts'
import { FIRST_VERSION, OLDEST_SERVED, RELEASE } from '../base/release.ts'
import { PROTOCOL } from '../base/version.ts'
import { INTERNAL_SERVICE } from '../net/grpc/services.ts'
import { callOnce, firstResponse, type DialOptions } from '../net/peer/join-client.ts'
import { wire } from '../net/wire/protobuf.ts'
import type { MapDelta } from '../placement/map/cluster-view.ts'

/** What a peer has said about its cluster. */
interface PeerVersion {
  readonly address: string
  readonly clusterVersion: number
  /** False = the peer is itself waiting for the migration. */
  readonly isServing: boolean
}

/**
 * A peer that is down, hangs or has no shard map does not count. One whose map has a served version
 * overrules the others, whose maps are then stale.
 * @param clusterId undefined for a node that is about to join
 * @throws FatalError `version-refused` if a peer runs the cluster at an older version
 */
export async function refuseOlderCluster(
  addresses: readonly string[],
  clusterId: string | undefined,
  dialOptions: DialOptions,
): Promise<void> {
  const responses = await Promise.all(
    [...new Set(addresses)].map((address) =>
      versionAt(address, clusterId, dialOptions).catch(() => undefined),
    ),
  )
  const peers = responses.filter((peer) => peer !== undefined)
  if (peers.some(({ clusterVersion }) => clusterVersion >= OLDEST_SERVED)) return
  const older = peers.find(({ isServing }) => isServing)
  if (older === undefined) return
  throw new FatalError(
    'version-refused',
    `the node at ${older.address} runs an older release at cluster version ${older.clusterVersion}, but a rolling upgrade to this release needs version ${OLDEST_SERVED}: finalize with 0.17, or stop all nodes first`,
  )
}

async function versionAt(
  address: string,
  knownId: string | undefined,
  dialOptions: DialOptions,
): Promise<PeerVersion | undefined> {
  const clusterId = knownId ?? (await clusterIdAt(address, dialOptions))
  const request = new wire.WatchMapRequest({ clusterId })
  const update = await firstResponse(address, INTERNAL_SERVICE.WatchMap, request, dialOptions)
  if (update.delta.length === 0) return undefined
  // These two fields are the same in every format of a delta.
  const { delta } = JSON.parse(Buffer.from(update.delta).toString('utf8')) as { delta: MapDelta }
  // A cluster without shards is new, and still raising its version.
  if (delta.descriptors.length === 0) return undefined
  const { number } = delta.clusterVersion ?? FIRST_VERSION
  return { address, clusterVersion: number, isServing: number >= update.oldestServed }
}

/** A join request that already has a node id registers nothing. */
async function clusterIdAt(address: string, dialOptions: DialOptions): Promise<string> {
  const { oldest: oldestVersion, newest: newestVersion } = RELEASE.supported
  const request = new wire.JoinRequest({
    node: 1,
    protocol: PROTOCOL,
    oldestVersion,
    newestVersion,
  })
  return (await callOnce(address, INTERNAL_SERVICE.Join, request, dialOptions)).clusterId
}
