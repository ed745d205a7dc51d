/**
 * With `--json`, each CSV cell gets its own type. This stops the load where that may not be meant:
 * the postal code 90210 would become a number but 02134 a string, and the SKU 12E3 would be 12000.
 */
import { describeTyped } from '../base/describe-value.ts'
import { checkAccepted, type AcceptOptions } from './ambiguity.ts'
import { isRounded, spelledNumber } from './spellings.ts'

/** A version whose minor number has one digit, or is a multiple of ten that JSON would shorten. */
const VERSION = /^(\d\d?)\.(?:\d|([12]0))$/

export class ColumnTypes {
  private readonly options: AcceptOptions & { readonly decimal?: string | undefined }
  /** For each column and trait, the first cell, and whether it had that trait. */
  private readonly firsts = new Map<string, readonly [string, boolean]>()

  constructor(options: ColumnTypes['options']) {
    this.options = options
  }

  /** @param advice says how to keep the cell as text */
  check(column: number, cell: string, isJson: boolean, advice: string): void {
    const { options } = this
    const text = cell.trim()
    if (text === '' || text === 'null' || (isJson && text.startsWith('"'))) return
    if (/^\d+e\d+$/i.test(text) && isJson)
      checkAccepted('json-types', options, `it may be a number or a code; ${advice}`)
    if (/^-?\d/.test(text) && isJson && isRounded(text))
      checkAccepted('rounding', options, `it has more digits than a document keeps; ${advice}`)
    const unlike = this.firstUnlike(`${column} JSON`, text, isJson)
    if (unlike !== undefined) {
      const isNumber = typeof spelledNumber(isJson ? unlike : text) === 'object'
      const other = isNumber
        ? '--decimal reads both as numbers'
        : '--missing names a word for no value'
      checkAccepted(
        'json-types',
        options,
        `its column also has ${describeTyped(unlike)}, and only one of them is JSON; ${other}; ${advice}`,
      )
    }
    const [, major, tens] = (options.decimal === undefined && VERSION.exec(text)) || []
    const version =
      major && this.firstUnlike(`${column} version ${major}`, text, tens !== undefined)
    if (version)
      checkAccepted(
        'json-types',
        options,
        `its column also has ${version}, so they may be versions; ${advice}`,
      )
  }

  private firstUnlike(trait: string, text: string, hasIt: boolean): string | undefined {
    const first = this.firsts.get(trait)
    if (first === undefined) this.firsts.set(trait, [text, hasIt])
    return first?.[1] === !hasIt ? first[0] : undefined
  }
}
