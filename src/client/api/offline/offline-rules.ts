/** Looks up the merge rules and the policy that the cluster will apply to offline edits. */
import { keyBytes, keyOfBytes } from '../../../base/ids.ts'
import { NEWEST_RULES } from '../../../versions/evaluation-rules.ts'
import { givenOrder, type OrderedField } from '../../../versions/json/field-order.ts'
import { NEWER_RULES, parseRules, type PathRule } from '../../../versions/json/rules.ts'
import type { MergeResult } from '../../../versions/merge-result.ts'
import { mergeValues, type MergeBase } from '../../../versions/merge.ts'
import type { MergeRules as MergeSettings } from '../../../versions/types/type.ts'
import type { Value } from '../../../versions/value.ts'
import { greatestCounter } from '../../../versions/vector-clock.ts'
import type { ConflictReason, ExplanationDetail, Policy } from '../../../versions/version.ts'
import { decodeUsableRules } from '../options/document-options.ts'
import { decodePolicy, type MergeRules } from '../options/options.ts'
import type { KeyName } from '../transactions/wanted-keys.ts'
import { read, type Call } from './offline-fetch.ts'
import { clockOf, idOf, isOverwrite, type Base, type KeyState } from './offline-log.ts'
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

/** In the order of their precedence. */
export function pathsOf(...all: MergeRules[]): PathRule[] {
  return all.flatMap((rules) => parseRules(Object.entries(rules)))
}

/** How the commit of a key would merge it. */
export interface RedoRules {
  /** Whether strings merge line by line. */
  readonly text: boolean
  /** See `pathsOf`. */
  readonly paths: readonly PathRule[]
  /** The fields with the rule `lww` whose order is known. */
  readonly fields: readonly OrderedField[]
  /** False if the policy is `lww`, and the stored version may be the later edit. */
  readonly mayWin: boolean
}

/** The session cannot combine its edits with the stored value without a guess. */
export class Refusal extends Error {
  readonly reason: ConflictReason
  readonly detail: ExplanationDetail | undefined

  constructor(reason: ConflictReason, detail?: ExplanationDetail) {
    super(reason)
    this.reason = reason
    this.detail = detail
  }
}

/** The rules for each of `states`, without the order of fields. */
export async function readRedoRules(
  call: Call,
  states: readonly KeyState[],
  heads: ReadonlyMap<string, Base>,
): Promise<RedoRules[]> {
  const stored = await readStoredRules(call, states)
  const found = states.map(async (state, at) => {
    const { options, tried, local, log } = state
    const assigns = local.value?.type === 'json' || log.some(isOverwrite)
    const policy =
      options.onConflict ?? tried?.onConflict ?? (assigns ? await readPolicy(call, state) : 'auto')
    // A put may stand for patches before it, if the log has dropped their values.
    const own = withCounters(state, options.merge ?? tried?.merge ?? {}, stored[at]!)
    const isLater = (log.at(-1)?.date ?? 0) > greatestCounter(clockOf(heads.get(idOf(state))!))
    const paths = pathsOf(own, stored[at]!)
    return { text: policy === 'text', paths, fields: [], mayWin: policy !== 'lww' || isLater }
  })
  return Promise.all(found)
}

/** The merge that the store would run. */
export function mergeLocally(
  base: MergeBase,
  theirs: Value | undefined,
  mine: Value | undefined,
  { text, paths, fields }: Omit<RedoRules, 'mayWin'>,
  settings: Partial<MergeSettings>,
): MergeResult {
  return mergeValues(base, theirs, mine, {
    text,
    paths,
    fieldOrder: givenOrder(fields),
    mineIsHigher: true,
    mergesCreations: true,
    evaluation: NEWEST_RULES,
    valueByteLimit: Infinity,
    ...settings,
  })
}

function readPolicy(call: Call, name: KeyName): Promise<Policy | undefined> {
  const request = { history: { keyspace: name.keyspace, key: keyBytes(name.key), limit: 1 } }
  return read(call, request, name, ({ history }) => decodePolicy(history?.policy))
}
