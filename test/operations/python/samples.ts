/** Keys and values from the whole domain, as the SDK writes them and as Python literals. */
import { isUtf8 } from 'node:buffer'
import * as fc from 'fast-check'

interface Sample {
  readonly key: Buffer
  readonly type: 'string' | 'int' | 'bytes' | 'list' | 'json'
  readonly value: unknown
}

const text = fc.oneof(fc.string({ unit: 'binary' }), fc.constantFrom('', '5', '\ufeffa', '\u2028'))
const int = fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n)
const bytes = fc.uint8Array()
const { document } = fc.letrec((tie) => ({
  document: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom(null, true, false),
    text,
    // The SDK reads an integer of a document as a bigint only if a number cannot hold it.
    int.map((it) => (Number.isSafeInteger(Number(it)) ? Number(it) : it)),
    fc.double({ noNaN: true, noDefaultInfinity: true }).filter(isReadAsDouble),
    fc.array(tie('document'), { maxLength: 4 }),
    fc.dictionary(fc.oneof(text, fc.constantFrom('int', 'bytes', 'json')), tie('document'), {
      maxKeys: 3,
      noNullPrototype: true,
    }),
  ),
}))
const keyPart = fc.oneof(
  fc
    .constantFrom('/', '/../', '%', '%2F', '+', ' ', '?', '#', '&', '=')
    .map((it) => Buffer.from(it)),
  text.map((it) => Buffer.from(it)),
  fc.uint8Array({ maxLength: 3 }),
)

/** Documents have no -0, and a whole number of up to 64 bits is an integer. */
function isReadAsDouble(number: number): boolean {
  return !Number.isInteger(number) || Math.abs(number) > 2 ** 63
}

export async function samples(): Promise<Sample[]> {
  const list = fc.array(fc.oneof(text, int, bytes))
  const values = [
    ...Object.entries({ string: text, int, bytes, list }),
    ...Array.from({ length: 3 }, () => ['json', document] as const),
  ].map(([type, value]) => fc.record({ type: fc.constant(type as Sample['type']), value }))
  const drawn = await fc.sample(
    fc.tuple(fc.array(keyPart, { maxLength: 5 }), fc.oneof(...values)),
    {
      seed: 1,
      numRuns: 150,
    },
  )
  return drawn.map(([parts, value], at) => ({
    key: Buffer.concat([Buffer.from(`sdk:${at}:`), ...parts]),
    ...value,
  }))
}

/** A list of `(key, type, value)`, for `ast.literal_eval`. */
export function pythonOf(all: readonly Sample[]): string {
  return literalOf(
    all.map(({ key, type, value }) => [isUtf8(key) ? String(key) : key, type, value]),
  )
}

function literalOf(value: unknown): string {
  if (value === null) return 'None'
  if (typeof value === 'boolean') return value ? 'True' : 'False'
  if (typeof value === 'bigint') return String(value)
  if (typeof value === 'number')
    return Number.isSafeInteger(value) ? String(value) : value.toExponential()
  if (typeof value === 'string') return JSON.stringify(value)
  if (value instanceof Uint8Array)
    return `b"${Buffer.from(value).toString('hex').replaceAll(/../g, '\\x$&')}"`
  if (Array.isArray(value)) return `[${value.map(literalOf).join(',')}]`
  const members = Object.entries(value as object).map((member) => member.map(literalOf).join(':'))
  return `{${members.join(',')}}`
}
