/**
 * The rules by which each evaluation version computes results. Logs still contain older entries,
 * and each is evaluated by the rules of its own version, so a released row never changes. Any
 * change to a result needs a new rule, even one caused by a dependency or to a stored message.
 *
 * src/migrations/README.md lists the files that evaluate a write without each rule.
 */
import { RELEASE } from '../base/release.ts'

/** For each rule, the evaluation version that introduced it. */
const INTRODUCED_IN = {
  /** History stores list edits as deltas. */
  storesDeltas: 3,
  /** A scan is validated within its partition. Before: against all keys with its token. */
  validatesByPartition: 3,
  /** Clashing moves of an element or line are a conflict (merge-moves.ts). */
  checksMoves: 4,
  /** A merged offline edit that repeats the expiry of its base keeps that of the head. */
  keepsUnchangedExpiry: 4,
  /** An own dot may be ahead by the maximum skew. Before: by `clockMaxAheadMs`. */
  allowsSkewedDots: 4,
  /** A context may be that of a missing key. */
  hasAbsentContexts: 5,
  /** The reply to a write has the context of its version. */
  returnsContexts: 5,
  /** A context may be marked as unseen. Before: such a context is malformed. */
  hasUnseenContexts: 11,
  /** Records of the conflict log end with their values (record-end.ts), or their keyspace. */
  collectsConflicts: 11,
  /** Merge rules apply in every position of a document, and sorted arrays merge cheaply. */
  appliesRulesEverywhere: 6,
  /** Patches and merges compare numbers by value. Before: by their text. */
  comparesNumbers: 6,
  /** The rule `lww` compares the times of fields. Before: the dots of whole versions. */
  datesFields: 6,
  /** A sequence number that is used again is fenced until its later expiry. */
  fencesReuse: 6,
  /** A write conflicts with an expiry or a re-creation that it has not seen (deletions.ts). */
  respectsDeletions: 8,
  /** An expired version has changed at its expiry. Before: at its timestamp. */
  datesExpiries: 8,
  /** Versions keep the entries that were pruned from their clock. */
  keepsPrunedDots: 8,
  /** The rule `max` compares ISO 8601 times by value. Before: by their text. */
  comparesTimes: 8,
  /** In a range check, a row with timestamp 0 only names the partition. */
  validatesEmptyRanges: 8,
  /** A put whose expiry has passed is a delete. */
  deletesExpiredPuts: 9,
  /** A version that was superseded before its expiry stays a merge base after it. */
  keepsRenewedBases: 9,
  /** A creation does not conflict with deletes that removed nothing. */
  ignoresEmptyDeletes: 9,
  /** Such a row may also be live, and its expiry does not matter. */
  validatesFilteredRanges: 9,
  /** A document counts once toward the limit on rewritten bytes. Before: for each patch. */
  countsDocumentsOnce: 10,
  /** An entry that defers commands on large values still applies those on small ones. */
  admitsSmallCommands: 10,
  /** A split divides history by a share of its own. Before: by that of the heads. */
  dividesHistory: 12,
  /** Rewritten bytes are limited (shard/evaluation/rewrites.ts). Before: only parsed JSON. */
  limitsRewrites: 9,
  /** A version that is over twice the size of its successor is never stored as a delta. */
  boundsDeltas: 9,
  /** A prepare record has its conflicts as the conflict log does, and bounded results. */
  boundsPrepares: 9,
  /** A put whose expiry has passed removes no write that it has missed. */
  sparesUnseenWrites: 10,
  /** An offline edit that only assumes an expiry is never merged. Before: as a second creation. */
  checksAssumedExpiries: 10,
  /** Every live version has its creation time. Before: only after a recent deletion. */
  datesCreations: 11,
  /** Only increments and the rule `counter` add up. Before: every write of an integer. */
  addsOnlyCounts: 11,
  /** Lists and texts merge only if all plausible diffs agree (merge-ambiguous.ts). */
  checksAmbiguity: 11,
  /** Equal changes of a document that may be two events conflict. Before: they count once. */
  separatesEqualChanges: 11,
  /** A merge rule never hides a more specific one. Before: the first match applies. */
  ordersRules: 11,
  /** A merged put without an expiry keeps one that it has not seen. */
  keepsUnseenExpiry: 11,
  /** An object that both sides removed from an array may be one that either has edited. */
  detectsMovedEdits: 12,
  /** Corrections of a list's elements are not taken for removals and insertions. */
  detectsCorrections: 12,
  /** A put keeps an expiry that its writer was not shown: by its context, and under `lww`. */
  keepsHiddenExpiry: 12,
  /** The sides of a conflict have their expiries. */
  explainsExpiries: 12,
  /** An online put that repeats the expiry of its base keeps that of the head. */
  ignoresRepeatedExpiry: 13,
  /** The rule `position` merges a list as an array. Before: equal changes count once. */
  mergesListsAsArrays: 13,
  /** A write that loses to an expired value leaves it expired. Before: deleted. */
  keepsExpiredWinner: 13,
  /** The vote of a prepare that has met a final rejection has its timestamp. */
  datesRejections: 13,
}

export type EvaluationRules = { readonly [Rule in keyof typeof INTRODUCED_IN]: boolean }

const rows: EvaluationRules[] = []

export function rulesOf(evaluationVersion: number): EvaluationRules {
  return (rows[evaluationVersion] ??= Object.fromEntries(
    Object.entries(INTRODUCED_IN).map(([rule, since]) => [rule, evaluationVersion >= since]),
  ) as EvaluationRules)
}

export const NEWEST_RULES = rulesOf(RELEASE.versions.at(-1)!.evaluation)

/** For a rule, the functions that differ in entries from before it was introduced. */
type Before<Functions> = { readonly [Rule in keyof EvaluationRules]?: Partial<Functions> }

/**
 * Returns a lookup of the functions that evaluate an entry: `newest`, with the replacements in
 * `before` for each rule that the entry lacks. No two rules may replace the same function.
 */
export function byEvaluation<Functions extends object>(
  newest: Functions,
  before: Before<Functions>,
): (evaluation: EvaluationRules) => Functions {
  const rules = Object.keys(before) as (keyof EvaluationRules)[]
  const known = new WeakMap<EvaluationRules, Functions>()
  const build = (evaluation: EvaluationRules): Functions => {
    const functions = { ...newest }
    for (const rule of rules) if (!evaluation[rule]) Object.assign(functions, before[rule])
    known.set(evaluation, functions)
    return functions
  }
  return (evaluation) => known.get(evaluation) ?? build(evaluation)
}
