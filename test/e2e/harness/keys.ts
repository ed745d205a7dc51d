/** Finds keys of the default keyspace that belong to a given shard. */
import { keyOfBytes, keyspaceId } from '../../../src/base/ids.ts'
import { tokenOf } from '../../../src/model/token.ts'
import type { Cluster } from './real-cluster.ts'

const DEFAULT_KEYSPACE = keyspaceId(1)

/** Returns `count` keys that start with `prefix` and belong to the shard. */
export async function keysIn(
  cluster: Cluster,
  shard: number,
  prefix: string,
  count: number,
): Promise<string[]> {
  const info = (await cluster.listShards()).find((it) => it.shard === shard)!
  const keys: string[] = []
  for (let number = 0; keys.length < count; number++) {
    const key = `${prefix}${number}`
    const token = tokenOf(DEFAULT_KEYSPACE, keyOfBytes(Buffer.from(key)), { kind: 'key' })
    if (token >= (info.start ?? 0) && token < (info.end ?? 0)) keys.push(key)
  }
  return keys
}
