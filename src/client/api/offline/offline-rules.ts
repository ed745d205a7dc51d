/** Looks up the merge rules and the policy that the cluster will apply to offline edits. */
import { keyBytes, keyOfBytes } from '../../../base/ids.ts'
import { NEWEST_RULES } from '../../../versions/evaluation-rules.ts'
import { givenOrder, type OrderedField } from '../../../versions/json/field-order.ts'
import { NEWER_RULES, type PathRule } from '../../../versions/json/rules.ts'
import type { MergeResult } from '../../../versions/merge-result.ts'
import { mergeValues } from '../../../versions/merge.ts'
import type { MergeRules as MergeSettings } from '../../../versions/types/type.ts'
import type { ConflictReason, ExplanationDetail, Policy } from '../../../versions/version.ts'
import { decodeUsableRules } from '../options/document-options.ts'
import { decodePolicy, type MergeRules } from '../options/options.ts'
import type { KeyName } from '../transactions/wanted-keys.ts'
import { read, type Call } from './offline-fetch.ts'
import { optionsOf, type Base, type KeyRules, type KeyState } from './offline-log.ts'
import { countersOf, pathsOf } from './offline-patches.ts'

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

export interface RedoRules extends KeyRules {
  /** The fields with the rule `lww` whose order is known. */
  readonly fields: readonly OrderedField[]
}

/** How a commit would merge the edits of a key. */
export interface Settings extends Pick<RedoRules, 'policy' | 'fields'> {
  /** The rules of the edits and of their collection. */
  readonly declared: readonly PathRule[]
  /** One for each counter, and then those. */
  readonly paths: readonly PathRule[]
}

export function settingsOf(state: KeyState, { stored, policy, fields }: RedoRules): Settings {
  const { onConflict = policy, merge } = optionsOf(state)
  const declared = pathsOf(merge, stored)
  // The rule `atomic` makes a commit conflict, but an increment still means the same in a redo.
  const deciding = declared.filter(({ kind }) => kind !== 'atomic')
  // The name `*` would make counters of other members too.
  const counters = countersOf(state, deciding).map(({ path }): PathRule => {
    return { path, kind: path.includes('*') ? 'atomic' : 'counter', name: '' }
  })
  return { policy: onConflict, fields, declared, paths: [...counters, ...declared] }
}

/** Why the session cannot combine its edits with the stored value without a guess. */
export interface Refusal {
  readonly reason: ConflictReason
  readonly detail?: ExplanationDetail | undefined
}

/** The rules for each of `keys`. */
export async function readKeyRules(call: Call, keys: readonly KeyName[]): Promise<KeyRules[]> {
  const policies = new Map<string, Promise<Policy>>()
  const [stored, ...all] = await Promise.all([
    readStoredRules(call, keys),
    ...keys.map((name) =>
      policies.getOrInsertComputed(name.keyspace, () => readPolicy(call, name)),
    ),
  ])
  return all.map((policy, at) => ({ stored: stored[at]!, policy }))
}

/** The merge that the store would run. */
export function mergeLocally(
  { base, local }: KeyState,
  head: Base,
  { policy, paths, fields }: Omit<Settings, 'declared'>,
  settings: Partial<MergeSettings>,
): MergeResult {
  return mergeValues(base.digest ? 'gone' : base.value, head.value, local.value, {
    text: policy === 'text',
    paths,
    fieldOrder: givenOrder(fields),
    mineIsHigher: true,
    mergesCreations: true,
    evaluation: NEWEST_RULES,
    valueByteLimit: Infinity,
    ...settings,
  })
}

function readPolicy(call: Call, name: KeyName): Promise<Policy> {
  const request = { history: { keyspace: name.keyspace, key: keyBytes(name.key), limit: 1 } }
  return read(call, request, name, ({ history }) => decodePolicy(history?.policy) ?? 'auto')
}
