/**
 * Formats what the diagnostics calls have in common: keys that may be hidden, and missing nodes.
 */
import { keyOfBytes, keyText } from '../base/ids.ts'
import { printable } from '../base/printable.ts'
import { truncated } from '../base/text.ts'
import type { wire } from '../net/wire/protobuf.ts'
import { enumerated } from './finding.ts'
import { jsonOfKey } from '../syntax/exact-json.ts'

type Observed = wire.ObservedKey.$Properties | null | undefined

const KEY_CHARS_MAX = 80

/** The key as short, printable text; empty if there is none. */
export function keyColumn(observed: Observed): string {
  if (!observed) return ''
  if (observed.hidden === true) return '(hidden)'
  // A character has at most four bytes.
  const start = (observed.key ?? new Uint8Array(0)).subarray(0, 4 * (KEY_CHARS_MAX + 1))
  return truncated(keyText(keyOfBytes(start)), KEY_CHARS_MAX)
}

/** The key and its keyspace, for a sentence. */
export function keyLabel(observed: Observed): string {
  const key = observed?.hidden === true ? keyColumn(observed) : `"${keyColumn(observed)}"`
  const keyspace = observed?.keyspace ?? ''
  return keyspace === '' || keyspace === 'default'
    ? key
    : `${key} of keyspace ${printable(keyspace)}`
}

/** The fields of structured output. `key` is null if there is none, or it is hidden. */
export function keyFields(observed: Observed) {
  const bytes = observed?.hidden === true ? undefined : observed?.key
  return { keyspace: observed?.keyspace ?? '', key: bytes?.length ? jsonOfKey(bytes) : null }
}

/** Says which nodes a result lacks; undefined if it is complete. */
export function missingText(missing: readonly wire.MissingNode.$Properties[]): string | undefined {
  if (missing.length === 0) return undefined
  const parts = [...new Set(missing.map(({ reason }) => reason ?? ''))].map((reason) => {
    const nodes = missing.filter((each) => each.reason === reason).map(({ node }) => node ?? 0)
    return `${enumerated('node', nodes)} (${printable(reason)})`
  })
  return `no data from ${parts.join(', ')}`
}
