/** Sends a write to its leader as a gateway of release 0.16.0 does, which accepts own dots. */
import { tokenOf } from '../../../src/model/token.ts'
import { operationId, write } from '../../shard/replica.ts'
import type { RigCluster } from '../rig/rig-cluster.ts'

let sequence = 0

/** Resolves to the shard's reply. The keyspace must be the default one. */
export function forward(cluster: RigCluster, node: number, author: string, operation) {
  const { node: gateway, time } = cluster.node(node)
  const id = { ...operationId(++sequence), expiry: time.wallMicros() + 60_000_000 }
  const token = tokenOf(operation.keyspace, operation.key, { kind: 'key' })
  const command = { ...write(id, operation), author }
  return new Promise((done) => gateway.requests.router.propose(token, command, 1e9, done))
}
