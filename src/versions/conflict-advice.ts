/** What to do about a rejected write, as sentences for the user of the SDK or of `kvctl`. */
import { quoted } from '../base/printable.ts'
import { hasExpired } from './expiry.ts'
import { isRemoved, mayBeCounter, suggestRules } from './json/suggest-rules.ts'
import type { ConflictExplanation, FieldsDetail, UnknownCause } from './version.ts'

/**
 * The advice that a conflict explanation gives, phrased for one interface, such as the SDK or
 * `kvctl`. Every field except `rest` and `withRules` is a complete sentence.
 */
export interface ConflictWords {
  /** How to read the key again and reapply the change. */
  readonly readAgain: string
  /** How to overwrite the stored value unconditionally. */
  readonly overwrite: string
  /** How to overwrite a key after an `ifAbsent` precondition has failed. */
  readonly overwriteExisting: string
  /** How to select the last-write-wins policy. */
  readonly lastWins: string
  /** How to select the policy that merges text line by line. */
  readonly byLines: string
  /** How to select the policy that merges automatically where possible. */
  readonly merge: string
  /** How to give the rule `counter` to an integer field. Used only without `withRules`. */
  readonly byRule?: string | undefined
  /** Formats merge rules, given as pairs of a path and a rule, as the option of a write. */
  readonly withRules?: ((rules: readonly (readonly [string, string])[]) => string) | undefined
  /** How to retrieve a truncated value. A command or phrase that follows "full value:". */
  readonly rest: string
}

/** The advice for SDK users. */
export const SDK_WORDS: ConflictWords = {
  readAgain:
    'Read the key again, reapply your change to the current value, and write it with the new context.',
  overwrite:
    'To overwrite the current value, write without a context; the old value stays in history.',
  overwriteExisting: 'To overwrite it, write without ifAbsent.',
  lastWins: 'To let the later write replace the earlier one, write with onConflict "lww".',
  byLines:
    'If the value is text, write with onConflict "text" to merge changes to different lines.',
  merge: 'To merge automatically where possible, write with onConflict "auto".',
  withRules: (rules) =>
    `merge: { ${rules.map(([path, rule]) => `${quoted(path)}: "${rule}"`).join(', ')} }`,
  rest: 'use conflicts() or history()',
}

export function adviceOf(explanation: ConflictExplanation, words: ConflictWords): string[] {
  const { reason, theirs, mine, detail } = explanation
  const { readAgain, overwrite } = words
  if (explanation.recreatedAt !== undefined) {
    return ['Check whether your change is meant for the new value too.', readAgain]
  }
  const isMerge = reason === 'INCOMPATIBLE' || reason === 'BASE_GONE'
  const isGone = theirs ? theirs.value === undefined : explanation.relation === 'CONCURRENT'
  if (isMerge && isGone) {
    const fate = hasExpired(theirs) ? 'has expired' : 'was deleted or has expired'
    return [`The value ${fate}. Go on only to create it again.`, readAgain]
  }
  // The policy would discard the other side's changes of all fields, on every later conflict too.
  const hasDocument = mine.value?.type === 'json' || theirs?.value?.type === 'json'
  // A put whose expiry has passed looks like a delete, and conflicts under that policy too.
  const lastWins = hasDocument || mine.value === undefined ? [] : [words.lastWins]
  switch (reason) {
    case 'EXISTS':
      return ['Read the key to see its value, who wrote it, and when.', words.overwriteExisting]
    case 'INCOMPATIBLE': {
      const text = mine.value?.type === 'string' ? [words.byLines] : []
      const count = mine.value?.type === 'int' ? [adviceOnCounts(words)] : []
      return [readAgain, ...text, ...count, ...lastWins, overwrite]
    }
    case 'INCOMPATIBLE_TYPES':
    case 'OVERLAPPING_EDITS': {
      const rules = detail?.kind === 'fields' ? adviceOnFields(explanation, detail, words) : []
      return [readAgain, ...rules, ...lastWins, overwrite]
    }
    case 'OVERFLOW':
      return ['Reduce the change so that the sum fits.', readAgain, overwrite]
    case 'BASE_GONE':
      return [
        readAgain,
        "If edits often arrive late, increase the keyspace's retention. Send consecutive offline edits in order.",
        ...lastWins,
      ]
    case 'UNKNOWN_CONTEXT':
      return detail?.kind === 'unknown'
        ? adviceOnUnknown(detail.cause, words)
        : [readAgain, overwrite]
    case 'POLICY_ABORT':
      return [readAgain, words.merge, overwrite]
    case 'WORK_BOUND':
      return [
        readAgain,
        'Split large lists, texts and documents across several keys to keep each merge small.',
      ]
    case 'TEST_FAILED':
      return ['Discard the edit, since its condition no longer holds.', readAgain]
    case 'RESOLVED':
      return []
    default:
      // A newer node may have further reasons.
      reason satisfies never
      return [readAgain]
  }
}

function adviceOnCounts({ withRules }: ConflictWords): string {
  const rule = withRules?.([['', 'counter']]) ?? 'the merge rule counter for the empty path'
  return `If the integer is a count, use an increment, or add up both changes with ${rule}`
}

/** The rules that would have merged the conflicting fields. */
function adviceOnFields(
  explanation: ConflictExplanation,
  { fields }: FieldsDetail,
  { byRule, withRules }: ConflictWords,
): string[] {
  if (withRules === undefined)
    return byRule !== undefined && fields.some(mayBeCounter) ? [byRule] : []
  const rules = suggestRules(explanation, fields)
  const repeat = (adds: boolean): string => {
    const pairs = rules.map(
      ({ pointer, adding }) => [pointer, adds ? (adding ?? 'lww') : 'lww'] as const,
    )
    return `repeat the write with:\n      ${withRules(pairs)}`
  }
  const advice: string[] = []
  const kinds = new Set(rules.map(({ adding }) => adding))
  const aims = [
    kinds.has('counter') && 'add up both changes of each integer',
    kinds.has('position') && 'merge each array position by position',
    kinds.has('list') && 'keep both appends to each array',
  ].filter((aim) => aim !== false)
  if (aims.length > 0) {
    const others = kinds.has(undefined) ? ', and keep the later edit of each other field' : ''
    advice.push(`To ${aims.join(', ')}${others}, ${repeat(true)}`)
    if (kinds.has('list'))
      advice.push('To keep equal elements once, as for tags, use the rule set.')
  }
  if (rules.length > 0) {
    advice.push(`To keep the later edit of each conflicting field, ${repeat(false)}`)
    if (explanation.relation === 'CONCURRENT') {
      advice.push('If the field had the rule lww already, the order of its edits is not known.')
    }
  }
  if (fields.some(isRemoved)) advice.push('No rule merges a field that one side removed.')
  return advice
}

function adviceOnUnknown(cause: UnknownCause, { readAgain, overwrite }: ConflictWords): string[] {
  switch (cause) {
    case 'MALFORMED':
      return ['Send the context bytes exactly as a read of this key returned them.', readAgain]
    case 'PREVIOUS_DOT_MISSING':
      return [
        'In an offline session, call redo, and commit again.',
        'Send the dots of all offline edits made since the context was read, not only the last one.',
        'If two devices share an actor name, give each its own.',
        readAgain,
      ]
    case 'OWN_DOT_OLD':
      return [
        'In an offline session, call redo, and commit again.',
        'The stored edit includes this one only if it was made on top of it. Otherwise make this edit again, with a later dot.',
        'If two devices share an actor name, give each its own.',
      ]
    case 'UNSEEN_VALUE':
      return [
        'After a merge, a patch or another edit, continue from the value and the context in "stored" of its result. Your own copy may lack the changes of others.',
        readAgain,
      ]
    case 'OTHER_INCARNATION':
    case 'AHEAD':
    case 'PRUNED':
    case 'COLLECTED':
      return [readAgain, overwrite]
    default:
      cause satisfies never
      return [readAgain, overwrite]
  }
}
