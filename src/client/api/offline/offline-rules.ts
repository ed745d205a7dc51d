/** Looks up the merge rules that the gateway will attach to the edits of an offline session. */
import { keyBytes, keyOfBytes } from '../../../base/ids.ts'
import type { ClientCore } from '../client-core.ts'
import { decodeRules } from '../options/document-options.ts'
import type { CallOptions, MergeRules } from '../options/options.ts'
import type { KeyName } from '../transactions/wanted-keys.ts'

/** The stored rules of each key; none outside a collection, and none from an older node. */
export function readStoredRules(
  core: ClientCore,
  keys: readonly KeyName[],
  options: CallOptions,
): Promise<MergeRules[]> {
  if (keys.length === 0) return Promise.resolve([])
  const rulesOf = keys.map(({ keyspace, key }) => ({ keyspace, key: keyBytes(key) }))
  return core.invoke(
    { kind: 'read', request: { begin: { rulesOf } } },
    core.deadline(options),
    options.signal,
    ({ begin }) => {
      const found = (begin?.rules ?? []).map(({ keyspace, prefix, merge }) => ({
        keyspace: keyspace ?? '',
        prefix: keyOfBytes(prefix ?? new Uint8Array()),
        rules: decodeRules(merge),
      }))
      return keys.map(
        ({ keyspace, key }) =>
          found.find((each) => each.keyspace === keyspace && key.startsWith(each.prefix))?.rules ??
          {},
      )
    },
  )
}
