/** Prints the result of a write. */
import type { AnyValue, KeyInput, WriteResult } from '../../../client/index.ts'
import { jsonOfKey } from '../../../syntax/exact-json.ts'
import { nameOfKey } from '../../../syntax/key-names.ts'
import type { Output } from '../output/output.ts'
import { displayValue, jsonOfValue } from '../../../syntax/values.ts'
import { contextText } from './conflict-text.ts'
import type { TraceSpan } from './trace.ts'

/** Prints one line, or structured data. */
export function printWrite(
  output: Output,
  key: KeyInput,
  result: WriteResult<AnyValue>,
  trace?: TraceSpan,
): void {
  if (output.structured) output.data({ ...writeData(key, result), ...(trace && { trace }) })
  else if (output.format === 'name') output.line(nameOfKey(key))
  else {
    const version = output.format === 'wide' ? `  version ${result.timestamp}` : ''
    output.line(`${output.paint('green', describeWrite(result))}${version}`)
  }
}

/** Returns `OK`, or how a conflict was resolved. */
export function describeWrite(result: WriteResult<AnyValue>): string {
  switch (result.outcome) {
    case 'APPLIED':
      return 'OK'
    case 'MERGED':
      return `MERGED with another write${result.value === undefined ? '' : `: ${displayValue(result.value)}`}`
    case 'WON':
      return 'WON against another write'
    case 'LOST':
      return 'LOST against a later write, which is kept'
  }
}

function writeData(key: KeyInput, result: WriteResult<AnyValue>): object {
  return {
    key: jsonOfKey(key),
    outcome: result.outcome,
    timestamp: result.timestamp,
    ...(result.value === undefined ? {} : { value: jsonOfValue(result.value) }),
    ...(result.context === undefined ? {} : { context: contextText(result.context) }),
    ...storedData(result),
  }
}

/** The member `stored` of a result as JSON, if it has one. */
export function storedData({ stored }: WriteResult<AnyValue>): object {
  if (stored === undefined) return {}
  return { stored: { value: jsonOfValue(stored.value), context: contextText(stored.context) } }
}
