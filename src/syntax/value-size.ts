/**
 * Refuses a value that is certain to exceed the limit, before it is parsed: millions of elements
 * take many times the memory of their text. The cluster checks the exact size.
 */
import { usageError } from '../base/exit.ts'
import { endOfString } from '../versions/json/text.ts'
import { formatBytes } from './units.ts'

/** Throws a usage error. @param json a value in the notation, or a document */
export function checkValueSize(json: string, bytesMax = Infinity): void {
  if (json.length <= bytesMax) return
  let [commas, brackets] = [0, 0]
  for (let at = 0; at < json.length; at++) {
    const char = json[at]
    if (char === '"') at = endOfString(json, at) - 1
    else if (char === ',') commas++
    else if (char === '[' || char === '{') brackets++
  }
  // An element or member takes at least two bytes, even if its notation has a bracket.
  if (commas + Math.max(commas, brackets) > bytesMax)
    throw usageError(`the value is larger than the limit of ${formatBytes(bytesMax)}`)
}
