/**
 * Decides which merge rules a definition leaves. An older version of an application repeats its
 * rules at every start, so a collection remembers the sets that it has had. Such a set may add
 * rules again, but cannot remove or change one. Adding must work, because the newer version may
 * have been the first to start.
 */
import { rulesNotIn, type CollectionSpec, type StoredRule } from '../../model/collections.ts'
import { specificFirst } from '../../model/rule-order.ts'
import { setHash } from './set-hash.ts'

type Rules = Pick<CollectionSpec, 'merge' | 'superseded'>

export interface RulesRequest {
  /** Absent = keep the stored rules. */
  readonly merge?: readonly StoredRule[] | undefined
  /** Whether even a superseded set applies. Absent in a restore, and in some stored commands. */
  readonly replaceMerge?: boolean | undefined
  /** From a backup, for a new collection. */
  readonly superseded?: readonly string[] | undefined
}

const SUPERSEDED_MAX = 16
const HASH = /^[0-9a-f]{16}$/

export function supersededProblem({
  superseded = [],
  replaceMerge = false,
}: Record<string, unknown>): string | undefined {
  if (typeof replaceMerge !== 'boolean') return 'replaceMerge must be true or false'
  const isHash = (each: unknown): boolean => typeof each === 'string' && HASH.test(each)
  return Array.isArray(superseded) &&
    superseded.length <= SUPERSEDED_MAX &&
    superseded.every(isHash)
    ? undefined
    : `the superseded rules are not a list of at most ${SUPERSEDED_MAX} hashes`
}

export function rulesAfter(known: Rules | undefined, request: RulesRequest): Rules {
  const { replaceMerge } = request
  const stored = known?.merge ?? []
  const superseded = (known ?? request).superseded ?? []
  const asked = request.merge?.map(({ path, rule }) => ({ path, rule }))
  if (asked === undefined || replaceMerge === undefined) return rules(asked ?? stored, superseded)
  const hash = hashOf(asked)
  const losesRules = rulesNotIn(asked, stored).length > 0
  if (losesRules && !replaceMerge && superseded.includes(hash)) return rules(stored, superseded)
  // An empty set clears the rules, unless an application has created the collection with it.
  if (known === undefined && asked.length === 0 && !replaceMerge) return rules([], [hash])
  if (stored.length === 0) return rules(specificFirst(asked), superseded)
  const hashes = [...superseded, hashOf(stored)].filter((each) => each !== hash)
  return rules(specificFirst(asked), hashes.slice(-SUPERSEDED_MAX))
}

function rules(merge: readonly StoredRule[], superseded: readonly string[]): Rules {
  return { merge, ...(superseded.length > 0 && { superseded }) }
}

/** Ignores the order, which some languages choose anew in each process. */
function hashOf(set: readonly StoredRule[]): string {
  return setHash(set.map(({ path, rule }) => JSON.stringify([path, rule])))
}
