/** Looks up the merge rules and the policy that the cluster will apply to offline edits. */
import { keyBytes, keyOfBytes } from '../../../base/ids.ts'
import { NEWER_RULES } from '../../../versions/json/rules.ts'
import type { Policy } from '../../../versions/version.ts'
import { decodeUsableRules } from '../options/document-options.ts'
import { decodePolicy, type MergeRules } from '../options/options.ts'
import type { KeyName } from '../transactions/wanted-keys.ts'
import { read, type Call } from './offline-fetch.ts'
import { idOf, type KeyState } from './offline-log.ts'
import { withCounters } from './offline-patches.ts'

/** The stored rules of each key; none outside a collection. */
export function readStoredRules(call: Call, keys: readonly KeyName[]): Promise<MergeRules[]> {
  if (keys.length === 0) return Promise.resolve([])
  const rulesOf = keys.map(({ keyspace, key }) => ({ keyspace, key: keyBytes(key) }))
  return read(call, { begin: { rulesOf, knownRules: NEWER_RULES } }, undefined, ({ begin }) => {
    const found = (begin?.rules ?? []).map(({ keyspace, prefix, merge }) => ({
      keyspace: keyspace ?? '',
      prefix: keyOfBytes(prefix ?? new Uint8Array()),
      rules: decodeUsableRules(merge),
    }))
    return keys.map(
      ({ keyspace, key }) =>
        found.find((each) => each.keyspace === keyspace && key.startsWith(each.prefix))?.rules ??
        {},
    )
  })
}

/** How the commit of a key would merge it. */
export interface RedoRules {
  /** Whether strings merge line by line. */
  readonly text: boolean
  /** In the order of their precedence. */
  readonly rules: readonly MergeRules[]
}

/** The rules for each key whose log has a put or patch, by `idOf`. */
export async function readRedoRules(
  call: Call,
  states: readonly KeyState[],
): Promise<Map<string, RedoRules>> {
  const ruled = states.filter(({ log }) => log.some(({ op }) => op === 'put' || op === 'patch'))
  const stored = await readStoredRules(call, ruled)
  const found = ruled.map(async (state, at) => {
    const { options, tried, local } = state
    const given = options.onConflict ?? tried?.onConflict
    const policy =
      given ?? (local.value?.type === 'string' ? await readPolicy(call, state) : 'auto')
    // A put may stand for patches before it, if the log has dropped their values.
    const own = withCounters(state, options.merge ?? tried?.merge ?? {}, stored[at]!)
    const rules = [own, stored[at]!]
    return [idOf(state), { text: policy === 'text', rules }] as const
  })
  return new Map(await Promise.all(found))
}

function readPolicy(call: Call, name: KeyName): Promise<Policy | undefined> {
  const request = { history: { keyspace: name.keyspace, key: keyBytes(name.key), limit: 1 } }
  return read(call, request, name, ({ history }) => decodePolicy(history?.policy))
}
