/** `kvctl load --dry-run`: a target that stores nothing, and shows how the first rows were read. */
import { systemClock } from '../../../base/clock.ts'
import { expiryAfter, expiryMicros } from '../../../client/api/writes/operations.ts'
import type { KeyInput, PutOptions } from '../../../client/index.ts'
import { toKey } from '../../../client/wire/keys.ts'
import { checkTexts, type AnyValue } from '../../../client/wire/values.ts'
import { printable } from '../../../base/printable.ts'
import { nameOfKey } from '../../../syntax/key-names.ts'
import type { PutTarget } from '../../../load/loader.ts'
import type { Output } from '../output/output.ts'
import { formatTimestamp } from '../../../syntax/times.ts'
import { formatSeconds } from '../../../syntax/units.ts'
import { valueCell } from '../../../syntax/values.ts'

const ROWS_SHOWN = 5

/** @param check another target that stores nothing, and may refuse a row */
export function dryRunTarget(output: Output, check?: PutTarget): PutTarget {
  let rows = 0
  return {
    put(key: KeyInput, value: AnyValue, options: PutOptions): Promise<unknown> {
      const { keyspace, expiry, ttlMs } = options
      // Apply the checks that the client makes before it sends a put.
      checkTexts(value, toKey(key))
      if (ttlMs !== undefined) expiryAfter(ttlMs, systemClock.wallMicros())
      if (++rows <= ROWS_SHOWN && !output.structured) {
        const parts = [`${nameOfKey(key)} = ${valueCell(value)}`]
        if (keyspace !== undefined) parts.push(`in ${printable(keyspace)}`)
        if (expiry !== undefined) parts.push(`until ${formatTimestamp(expiryMicros(expiry))}`)
        if (ttlMs !== undefined) parts.push(`for ${formatSeconds(expiryAfter(ttlMs, 0) / 1e6)}`)
        output.line(parts.join('  '))
      }
      return check?.put(key, value, options) ?? Promise.resolve()
    },
    resolve: () => Promise.resolve({ outcome: 'aborted' }),
  }
}
