import { MalformedBytes } from './bytes.ts'
import { isRecord } from './is-record.ts'

/** Parses `bytes` as a JSON object. */
export function parseRecord(bytes: Uint8Array, what: string): Record<string, unknown> {
  let parsed: unknown
  try {
    parsed = JSON.parse(Buffer.from(bytes).toString('utf8'))
  } catch {
    throw new MalformedBytes(`${what} is not JSON`)
  }
  if (!isRecord(parsed)) throw new MalformedBytes(`${what} is not an object`)
  return parsed
}
