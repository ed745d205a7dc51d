/**
 * With `--whole-row --json`, each CSV cell gets its own type. This warns where that is unlikely to
 * be meant: the postal code 90210 becomes a number but 02134 a string, and the SKU 12E3 becomes
 * 12000.
 */
import { describeTyped } from '../base/describe-value.ts'
import { parseDocument, plainValue } from '../syntax/values.ts'
import type { RowOptions } from './row.ts'

/** By the first character of the JSON. `null` fits every column. */
const TYPES: Readonly<Record<string, string>> = {
  '"': 'strings',
  '[': 'arrays',
  '{': 'objects',
  t: 'booleans',
  f: 'booleans',
}
const UNCHANGED_NUMBER = /^(?:0|-?[1-9]\d{0,14})$/
const ADVICE = 'without --json, every cell is a string'

export class ColumnTypes {
  private readonly options: RowOptions
  private readonly firstTypes = new Map<string, string>()

  constructor(options: RowOptions) {
    this.options = options
  }

  check(name: string, json: string): void {
    const text = json.trim()
    if (text === 'null') return
    const warn = (problem: string): void =>
      this.options.warn?.(`the column ${describeTyped(name)} has ${problem}; ${ADVICE}`)
    const type = TYPES[text[0]!] ?? 'numbers'
    const first = this.firstTypes.get(name)
    if (first === undefined) this.firstTypes.set(name, type)
    else if (first !== type) warn(`both ${first} and ${type}`)
    if (type !== 'numbers' || UNCHANGED_NUMBER.test(text)) return
    if (isRespelled(text))
      warn('numbers that are stored in another spelling, as 1.10 becomes 1.1 and 12E3 12000')
  }
}

function isRespelled(number: string): boolean {
  try {
    return plainValue(parseDocument(number)) !== number
  } catch {
    // The row is refused, with the path of the number.
    return false
  }
}
