/** Reads the input of a load in memory. */
import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { keyOfText } from '../../src/base/ids.ts'
import { openInput, type InputOptions } from '../../src/load/input.ts'
import { errorAt, OptionNeeded } from '../../src/load/ambiguity.ts'
import { TargetCollection } from '../../src/load/target-collection.ts'

/** Rows, and `line N: cause` for invalid ones. Rejects where a load would stop. */
export async function read(
  input: string | Buffer,
  options: InputOptions = {},
  chunkBytes = 1 << 16,
  valueBytesMax?: number,
) {
  const bytes = Buffer.from(input).toString('latin1')
  const chunks = bytes.match(new RegExp(`[^]{1,${chunkBytes}}`, 'g')) ?? []
  const stream = Readable.from(chunks.map((chunk) => Buffer.from(chunk, 'latin1')))
  const rows = []
  const errors = []
  for await (const record of (await openInput(stream, options)).records) {
    try {
      const row = record.parse(valueBytesMax)
      if (row !== undefined) rows.push(row)
    } catch (error) {
      if (error instanceof OptionNeeded) throw errorAt(`line ${record.line}`, error)
      errors.push(`line ${record.line}: ${(error as Error).message}`)
    }
  }
  return { rows, pairs: rows.map(({ key, value }) => [key, value]), errors: errors.join('\n') }
}

/** Like `read` for valid input, with the distinct warnings. */
export async function warned(input: string, options: InputOptions = {}, chunkBytes?: number) {
  const all = new Set<string>()
  const result = await read(input, { ...options, warn: (text) => void all.add(text) }, chunkBytes)
  assert.equal(result.errors, '')
  return { ...result, warnings: [...all].join('\n') }
}

const TYPES = {
  '/zip': 'string',
  '/price': 'number',
  '/sold': 'boolean',
  '/at': 'time',
  '/place/lon': 'number',
  '/sizes/*': 'number',
  '/rank': null,
} as const

/** Reads for a collection with the prefix `é:`, the indexes of `TYPES` and the counter `views`. */
export async function load(input: string | Buffer, options: InputOptions = {}) {
  const all = new Set<string>()
  const warn = (text: string): void => void all.add(text)
  const indexes = Object.entries(TYPES).map(([name, type]) => ({
    name,
    fields: [name],
    types: [type],
  }))
  const merge = [{ path: '/views', rule: 'counter' }]
  const target = new TargetCollection({ name: 'c', prefix: keyOfText('é:'), merge, indexes }, warn)
  const { rows, errors } = await read(input, { target, wholeRow: true, warn, ...options })
  const documents = Object.fromEntries(rows.map(({ key, value }) => [String(key), value]))
  return { documents, errors, target, warnings: () => [...all].join('\n') }
}
