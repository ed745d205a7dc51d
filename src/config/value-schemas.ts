/**
 * Schemas of the values that settings take. A value is text when it comes from a flag or the
 * environment, and may have any YAML type when it comes from a file.
 */
import { homedir } from 'node:os'
import { join } from 'node:path'
import { z } from 'zod'
import { FILE_NAME_WANTED, isSecretInPlaceOfPath } from '../base/secret-text.ts'
import { addressProblem } from '../base/address.ts'

/** Placement rejects the registration of a node that exceeds these limits. */
const LABELS_MAX = 64
const LABEL_LENGTH_MAX = 256
const ADDRESS_LENGTH_MAX = 256
export const NODE_ID_MAX = 65_535

const BOOLEANS: ReadonlyMap<string, boolean> = new Map([
  ...['true', 'yes', 'on', '1'].map((word) => [word, true] as const),
  ...['false', 'no', 'off', '0'].map((word) => [word, false] as const),
])

export const address = z.string().trim().superRefine(checkAddress)

/** `1=127.0.0.1:7401`: an initial member's node id and address. */
export const member = z
  .string()
  .regex(/^\s*\d+\s*=/, { error: 'expected NODE_ID=HOST:PORT', abort: true })
  .transform((text) => {
    const [node, at = ''] = splitPair(text)
    return { node: Number(node), address: at }
  })
  .superRefine(({ node, address: at }, context) => {
    checkAddress(at, context)
    if (node >= 1 && node <= NODE_ID_MAX) return
    context.addIssue({ code: 'custom', message: `a node id is from 1 to ${NODE_ID_MAX}` })
  })

export function commaList<Item extends z.ZodType>(item: Item) {
  return z.preprocess((input) => (typeof input === 'string' ? items(input) : input), z.array(item))
}

/** A boolean. A flag without a value arrives as `true`. */
export const yesOrNo = z.preprocess(
  (input) => (typeof input === 'string' ? (BOOLEANS.get(input.toLowerCase()) ?? input) : input),
  z.boolean('expected true or false'),
)

/** One of these lower-case words, in any letter case. */
export function oneOf<const Words extends readonly string[]>(words: Words) {
  return z.preprocess(
    (input) => (typeof input === 'string' ? input.toLowerCase() : input),
    z.enum(words, `expected one of ${words.join(', ')}`),
  )
}

/** A number, or its text. `true`, `null` and empty text are not numbers. */
export function numeric(expected: string) {
  return z.preprocess(
    (input) => (typeof input === 'string' && input.trim() !== '' ? Number(input) : input),
    z.number(expected),
  )
}

/** A path in which a leading `~` is the home directory, as in a shell. */
export const path = z.string().transform((text, context) => {
  if (!text.startsWith('~')) return text
  if (/^~(\/|$)/.test(text)) return join(homedir(), text.slice(1))
  const message = `${text} is ambiguous: use an absolute path, or ./${text} for a name that begins with ~`
  context.addIssue({ code: 'custom', message })
  return z.NEVER
})

/** A file name. A secret in its place would leak into messages and printed settings. */
export const file = path
  .refine((name) => name !== '', 'must not be empty')
  .refine((name) => !isSecretInPlaceOfPath(name), FILE_NAME_WANTED)
  .optional()

const labelText = (what: string, notText: string) =>
  z
    .string({
      error: ({ input }) => {
        if (input === null) return `the label is empty: give it a ${what}, or remove it`
        return input === undefined ? 'expected NAME=VALUE,…' : notText
      },
    })
    .min(1, `a label has no ${what}`)
    .max(LABEL_LENGTH_MAX, `the ${what} of a label has at most ${LABEL_LENGTH_MAX} characters`)

/** A mapping, or `zone=a,rack=7` as text. */
export const labels = z.preprocess(
  (input, context) => {
    if (typeof input !== 'string') return input
    const pairs = items(input).map(splitPair)
    if (new Set(pairs.map(([name]) => name)).size < pairs.length) {
      context.addIssue({ code: 'custom', message: 'a label appears twice' })
    }
    if (pairs.some(([, value]) => value !== undefined && /[\s;][\w.-]+=/.test(value))) {
      context.addIssue({ code: 'custom', message: 'separate labels with commas' })
    }
    return Object.fromEntries(pairs)
  },
  z
    .record(
      labelText('name', 'expected text'),
      labelText('value', 'expected text: put numbers in quotation marks'),
    )
    .refine(
      (all) => Object.keys(all).length <= LABELS_MAX,
      `expected at most ${LABELS_MAX} labels`,
    ),
)

function items(text: string): string[] {
  return text.split(',').flatMap((item) => item.trim() || [])
}

/** The trimmed parts before and after the first `=`. */
function splitPair(text: string): [string, string | undefined] {
  const cut = text.indexOf('=')
  return cut < 0 ? [text, undefined] : [text.slice(0, cut).trim(), text.slice(cut + 1).trim()]
}

function checkAddress(text: string, context: z.RefinementCtx): void {
  const message =
    text.length > ADDRESS_LENGTH_MAX
      ? `an address has at most ${ADDRESS_LENGTH_MAX} characters`
      : addressProblem(text)
  if (message !== undefined) context.addIssue({ code: 'custom', message })
}
