/**
 * Converts a key for a diagnostic result. The Admin service hides it from callers who may not read
 * it.
 */
import { keyBytes, type KeyRef } from '../../../base/ids.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { ClusterState } from '../../common/cluster/cluster-state.ts'

export function observedKey(
  { view }: ClusterState,
  { keyspace, key }: KeyRef,
): wire.ObservedKey.$Properties {
  return { keyspace: view.keyspace(keyspace)?.name ?? '', key: keyBytes(key) }
}
