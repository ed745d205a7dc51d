/** Finds the records inside an object such as `{"version":2,"accounts":[…]}`. */
import { describeValue } from '../base/describe-value.ts'
import { quoted } from '../base/printable.ts'
import { membersOfJson } from '../syntax/exact-json.ts'

type Members = readonly (readonly [name: string, text: string])[]

/** An array of objects, other than the values of the notation and of mongoexport. */
const RECORDS = /^\[\s*\{(?!\s*"(?:\$|(?:bytes|int)"))/
const LEVELS_MAX = 3

/** The JSON of the largest array of objects, and a message that says how to load it. */
export function wrappedRecords(
  members: Members,
  outer: readonly string[] = [],
): { text: string; problem: string } | undefined {
  const [array] = members
    .filter(([, text]) => RECORDS.test(text))
    .sort(([, a], [, b]) => b.length - a.length)
  if (array !== undefined) {
    const names = [...outer, array[0]].map((name) => describeValue(name))
    const path = names.map((name) => (/^[a-z_]\w*$/i.test(name) ? name : quoted(name))).join('.')
    const problem = `the records seem to be in the member ${quoted(names.join('.'))}: extract them, as with jq '.${path}'`
    return { text: array[1], problem }
  }
  // Several objects are more likely the entries of a map.
  const [object, another] = members.filter(([, text]) => text.startsWith('{'))
  if (object === undefined || another !== undefined || outer.length + 1 === LEVELS_MAX)
    return undefined
  return wrappedRecords(membersOfJson(object[1]), [...outer, object[0]])
}
