/**
 * Refuses the parts of a valid definition that will hardly do what their author means. Any text can
 * be the name of a member or the start of a key, so `exactNames` accepts such names. A part that is
 * stored already passes too, because applications repeat their definition at every start.
 */
import { invalid } from '../../../base/errors.ts'
import { rulesNotIn, type CollectionSpec, type StoredRule } from '../../../model/collections.ts'
import { keyText } from '../../../base/ids.ts'
import { quoted } from '../../../base/printable.ts'
import { coversPointer, specificFirst } from '../../../model/rule-order.ts'
import { truncated } from '../../../base/text.ts'
import type { Definition } from '../../../placement/state/collections.ts'
import { describePointer } from '../../../versions/json/text.ts'

/** The syntax of other systems, which a JSON Pointer takes for part of a name. */
const POINTER_MISTAKES: readonly (readonly [pattern: RegExp, advice: string])[] = [
  [/[\s,;+|]\//, 'list each path separately'],
  [/[\s:=]((a|de)sc(ending)?|-1)\s*$|^\/-\w/i, 'for descending order, query with "reverse"'],
  [
    /([:=]\s?|\()(string|number|boolean|time)\)?$/,
    'declare a type as { path, type }, or in a flag as TYPE:PATH',
  ],
  [/\[(\*|\d*)\]|[^/]\*|\*[^/]/, 'a wildcard or position is a whole step, as in "/labels/*"'],
  [/[\s,/]$|\/[\s/]/, 'remove the extra space, comma or slash'],
]
const PREFIX_MISTAKES: readonly (readonly [pattern: RegExp, problem: string])[] = [
  // A glob, a regular expression, or a pattern of SQL's LIKE.
  [/\*|^\^|%$/, 'is not a pattern'],
  [/^["'`“”„‘’‚«»].*["'`“”‘’«»]$/s, 'includes its quotation marks'],
  [/[\r\n]$/, 'ends with a line break'],
]

const EXACT = 'If that is meant, set exactNames (--exact-names in kvctl)'

/**
 * @param stored the collection before the definition
 * @throws RingKvError INVALID_ARGUMENT
 */
export function refuseMistakes(
  { name, prefix, merge = [], indexes }: Definition,
  stored: CollectionSpec | undefined,
  exactNames: boolean,
): void {
  const fields = indexes
    .filter((index) => stored?.indexes.some((each) => each.name === index.name) !== true)
    .flatMap((index) => index.fields.map((field) => ({ index: index.name, field })))
  const rules = rulesNotIn(stored?.merge ?? [], merge)
  const ordered = specificFirst(merge)
  const misnamed = [
    prefix === undefined || stored !== undefined ? undefined : prefixMistake(keyText(prefix)),
    ...fields.map(({ index, field }) =>
      pointerMistake(`the field ${describePointer(field)} of index "${index}"`, field),
    ),
    ...rules.map(ruleMistake),
  ].find(Boolean)
  const problem =
    misnamed === undefined || exactNames
      ? rules.map((rule) => hiddenRule(rule, ordered)).find(Boolean)
      : `${misnamed}. ${EXACT}`
  if (problem !== undefined) throw invalid(`in collection "${name}", ${problem}`)
}

/** @param stored the collection after the definition */
export function definitionWarnings({ merge }: Definition, stored: CollectionSpec): string[] {
  if (merge === undefined || rulesNotIn(merge, stored.merge).length === 0) return []
  return [
    `in collection "${stored.name}", a later definition has superseded these merge rules, so the ` +
      'stored ones stay: to return to these, set "replaceMerge"',
  ]
}

function prefixMistake(text: string): string | undefined {
  const problem = PREFIX_MISTAKES.find(([pattern]) => pattern.test(text))?.[1]
  const prefix = quoted(truncated(text, 100))
  return (
    problem &&
    `the prefix ${prefix} ${problem}, and selects only keys that start with exactly this text`
  )
}

function pointerMistake(subject: string, pointer: string): string | undefined {
  const advice = POINTER_MISTAKES.find(([pattern]) => pattern.test(pointer))?.[1]
  return advice && `${subject} matches only members with exactly such names: ${advice}`
}

function ruleMistake({ path, rule }: StoredRule): string | undefined {
  const subject = `the merge rule for ${describePointer(path)}`
  if (!/^key:([\s/]|.*,)/.test(rule)) return pointerMistake(subject, path)
  return `${subject} takes ${quoted(rule.slice(4))} for the name of one member: write it as in "key:sku"`
}

function hiddenRule({ path, rule }: StoredRule, all: readonly StoredRule[]): string | undefined {
  const steps = path.split('/')
  for (let length = 1; length < steps.length; length++) {
    const outer = steps.slice(0, length).join('/')
    const first = all.find((each) => coversPointer(each.path, outer))
    if (first === undefined || first.rule === rule || /^(key:|position$)/.test(first.rule)) continue
    return (
      `the merge rule for ${describePointer(path)} never applies, because the rule for ` +
      `${describePointer(first.path)} does not look inside its value: remove one of them`
    )
  }
  return undefined
}
