/**
 * The rules by which each evaluation version computes results. Logs still contain older entries,
 * and each is evaluated by the rules of its own version, so a released row never changes. Any
 * change to a result needs a new rule, even one caused by a dependency or to a stored message.
 *
 * older-entries.ts and json/older-entries.ts say how a write is evaluated without each rule.
 */
import { FEATURES, type AppliedFeatureRow } from '../base/features.ts'
import { RELEASE } from '../base/release.ts'

/** For each rule, the feature that introduced it. */
const INTRODUCED_BY = {
  /** History stores list edits as deltas. */
  storesDeltas: FEATURES.listDeltas,
  /** A scan is validated within its partition. Before: against all keys with its token. */
  validatesByPartition: FEATURES.partitionRanges,
  /** Clashing moves of an element or line are a conflict (merge-moves.ts). */
  checksMoves: FEATURES.correctedMerges,
  /** A merged offline edit that repeats the expiry of its base keeps that of the head. */
  keepsUnchangedExpiry: FEATURES.correctedMerges,
  /** An own dot may be ahead by the maximum skew. Before: by `clockMaxAheadMs`. */
  allowsSkewedDots: FEATURES.skewedDots,
  /** A context may be that of a missing key. */
  hasAbsentContexts: FEATURES.documents,
  /** The reply to a write has the context of its version. */
  returnsContexts: FEATURES.documents,
  /** A context may be marked as unseen. Before: such a context is malformed. */
  hasUnseenContexts: FEATURES.pairedContexts,
  /** Records of the conflict log end with their values (record-end.ts), or their keyspace. */
  collectsConflicts: FEATURES.pairedContexts,
  /** Merge rules apply in every position of a document, and sorted arrays merge cheaply. */
  appliesRulesEverywhere: FEATURES.fieldMerges,
  /** Patches and merges compare numbers by value. Before: by their text. */
  comparesNumbers: FEATURES.fieldMerges,
  /** The rule `lww` compares the times of fields. Before: the dots of whole versions. */
  datesFields: FEATURES.fieldMerges,
  /** A sequence number that is used again is fenced until its later expiry. */
  fencesReuse: FEATURES.reuseFences,
  /** A write conflicts with an expiry or a re-creation that it has not seen (deletions.ts). */
  respectsDeletions: FEATURES.seenDeletions,
  /** An expired version has changed at its expiry. Before: at its timestamp. */
  datesExpiries: FEATURES.seenDeletions,
  /** Versions keep the entries that were pruned from their clock. */
  keepsPrunedDots: FEATURES.seenDeletions,
  /** The rule `max` compares ISO 8601 times by value. Before: by their text. */
  comparesTimes: FEATURES.seenDeletions,
  /** In a range check, a row with timestamp 0 only names the partition. */
  validatesEmptyRanges: FEATURES.emptyRanges,
  /** A put whose expiry has passed is a delete. */
  deletesExpiredPuts: FEATURES.actualDeletions,
  /** A version that was superseded before its expiry stays a merge base after it. */
  keepsRenewedBases: FEATURES.actualDeletions,
  /** A creation does not conflict with deletes that removed nothing. */
  ignoresEmptyDeletes: FEATURES.actualDeletions,
  /** Such a row may also be live, and its expiry does not matter. */
  validatesFilteredRanges: FEATURES.filteredRanges,
  /** A document counts once toward the limit on rewritten bytes. Before: for each patch. */
  countsDocumentsOnce: FEATURES.actualRewrites,
  /** An entry that defers commands on large values still applies those on small ones. */
  admitsSmallCommands: FEATURES.actualRewrites,
  /** Rewritten bytes are limited (shard/evaluation/rewrites.ts). Before: only parsed JSON. */
  limitsRewrites: FEATURES.rewriteLimit,
  /** A version that is over twice the size of its successor is never stored as a delta. */
  boundsDeltas: FEATURES.rewriteLimit,
  /** A prepare record has its conflicts as the conflict log does, and bounded results. */
  boundsPrepares: FEATURES.rewriteLimit,
  /** A put whose expiry has passed removes no write that it has missed. */
  sparesUnseenWrites: FEATURES.seenExpiries,
  /** An offline edit that only assumes an expiry is never merged. Before: as a second creation. */
  checksAssumedExpiries: FEATURES.seenExpiries,
  /** Every live version has its creation time. Before: only after a recent deletion. */
  datesCreations: FEATURES.offlineReceipts,
  /** Only increments and the rule `counter` add up. Before: every write of an integer. */
  addsOnlyCounts: FEATURES.intendedMerges,
  /** Lists and texts merge only if all plausible diffs agree (merge-ambiguous.ts). */
  checksAmbiguity: FEATURES.intendedMerges,
  /** Equal changes of a document that may be two events conflict. Before: they count once. */
  separatesEqualChanges: FEATURES.intendedMerges,
  /** A merge rule never hides a more specific one. Before: the first match applies. */
  ordersRules: FEATURES.intendedMerges,
  /** A merged put without an expiry keeps one that it has not seen. */
  keepsUnseenExpiry: FEATURES.intendedMerges,
} satisfies Record<string, AppliedFeatureRow>

export type EvaluationRules = { readonly [Rule in keyof typeof INTRODUCED_BY]: boolean }

const rows: EvaluationRules[] = []

export function rulesOf(evaluationVersion: number): EvaluationRules {
  return (rows[evaluationVersion] ??= Object.fromEntries(
    Object.entries(INTRODUCED_BY).map(([rule, { evaluation }]) => [
      rule,
      evaluationVersion >= evaluation,
    ]),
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
