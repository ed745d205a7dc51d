/**
 * Finds the parts of a valid definition that will hardly do what their author means. They are not
 * refused, because any text can be the name of a member or the start of a key.
 */
import { rulesNotIn, type CollectionSpec, type StoredRule } from '../../../model/collections.ts'
import { keyText } from '../../../base/ids.ts'
import { quoted } from '../../../base/printable.ts'
import { coversPointer } from '../../../model/rule-order.ts'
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

/** @param stored the collection after the definition */
export function definitionWarnings(
  { prefix, merge, indexes }: Definition,
  stored: CollectionSpec,
): string[] {
  const warnings = indexes.flatMap(({ name, fields }) =>
    fields.map((field) =>
      pointerWarning(`the field ${describePointer(field)} of index "${name}"`, field),
    ),
  )
  const text = prefix === undefined ? '' : keyText(prefix)
  const problem = PREFIX_MISTAKES.find(([pattern]) => pattern.test(text))?.[1]
  if (problem !== undefined) {
    warnings.push(
      `the prefix ${quoted(truncated(text, 100))} ${problem}, and selects only keys that start with exactly this text: ` +
        'if that is not meant, drop the collection and define it with the plain prefix',
    )
  }
  if (merge !== undefined && rulesNotIn(merge, stored.merge).length > 0) {
    warnings.push(
      'a later definition has superseded these merge rules, so the stored ones stay: to return to these, set "replaceMerge"',
    )
  } else if (merge !== undefined) {
    warnings.push(...stored.merge.map((rule) => ruleWarning(rule, stored.merge)))
  }
  return warnings.flatMap((warning) =>
    warning === undefined ? [] : `in collection "${stored.name}", ${warning}`,
  )
}

function pointerWarning(subject: string, pointer: string): string | undefined {
  const advice = POINTER_MISTAKES.find(([pattern]) => pattern.test(pointer))?.[1]
  return advice && `${subject} matches only members with exactly such names: ${advice}`
}

function ruleWarning({ path, rule }: StoredRule, all: readonly StoredRule[]): string | undefined {
  const subject = `the merge rule for ${describePointer(path)}`
  if (/^key:([\s/]|.*,)/.test(rule))
    return `${subject} takes ${quoted(rule.slice(4))} for the name of one member: write it as in "key:sku"`
  const steps = path.split('/')
  for (let length = 1; length <= steps.length; length++) {
    const outer = steps.slice(0, length).join('/')
    const first = all.find((each) => coversPointer(each.path, outer))
    if (first === undefined || first.rule === rule) continue
    const hidden = `${subject} never applies, because the rule for ${describePointer(first.path)}`
    if (outer === path) return `${hidden} matches first: list that one later`
    if (!first.rule.startsWith('key:'))
      return `${hidden} does not look inside its value: remove one of them`
  }
  return pointerWarning(subject, path)
}
