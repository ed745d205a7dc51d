/** Reads the input of a load in memory. */
import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { openInput, type InputOptions } from '../../src/load/input.ts'

/** Rows, and `line N: cause` for invalid ones. */
export async function read(
  input: string | Buffer,
  options: InputOptions = {},
  chunkBytes = 1 << 16,
  valueBytesMax?: number,
) {
  const bytes = Buffer.from(input).toString('latin1')
  const chunks = bytes.match(new RegExp(`[^]{1,${chunkBytes}}`, 'g')) ?? []
  const rows = []
  const errors = []
  for await (const record of (await openInput(Readable.from(chunks), options)).records) {
    try {
      const row = record.parse(valueBytesMax)
      if (row !== undefined) rows.push(row)
    } catch (error) {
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
