/** The JSON of `consul kv export` and of Consul's HTTP API, whose values are in base64. */
import { isUtf8 } from 'node:buffer'
import { usageError } from '../base/exit.ts'
import type { Value } from '../client/wire/values.ts'
import { bytesOfBase64 } from '../syntax/exact-json.ts'

/**
 * The start of an export. Ordinary text can be valid base64, and other data can have flags, so only
 * Consul's exact layout counts.
 */
export const CONSUL_EXPORT =
  /^\[[\r\n]+\t\{[\r\n]+\t\t"key": ".*",[\r\n]+\t\t"flags": \d+,[\r\n]+\t\t"value": "/

/** Whether more input is needed to apply `CONSUL_EXPORT`. */
export function mayBecomeConsulExport(head: string): boolean {
  return /^\[[\r\n]+\t\{/.test(head) && !/[\r\n]\t\}/.test(head)
}

/** @param json valid and trimmed */
export function consulValue(json: string): Value {
  if (json === 'null') return ''
  if (!json.startsWith('"')) throw usageError('a value from Consul must be a base64 string')
  return valueOfBase64(JSON.parse(json) as string)
}

/** Returns text if the decoded value is UTF-8, and otherwise bytes. */
export function valueOfBase64(text: string): Value {
  const bytes = bytesOfBase64(text)
  return isUtf8(bytes) ? Buffer.from(bytes).toString() : bytes
}
