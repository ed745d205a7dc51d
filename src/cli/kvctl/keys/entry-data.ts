/** Output and not-found errors shared by the commands that read keys. */
import type { Entry, KeyInput } from '../../../client/index.ts'
import { peekContext } from '../../../versions/context.ts'
import { describeClock } from '../../../versions/describe.ts'
import { contextText } from './conflict-text.ts'
import { jsonOfKey } from '../../../syntax/exact-json.ts'
import { CliError, EXIT_NOT_FOUND } from '../../../base/exit.ts'
import { nameOfKey } from '../../../syntax/key-names.ts'
import { jsonOfValue } from '../../../syntax/values.ts'

/** Describes the version vector of a context, newest event first. */
export function clockText(context: Uint8Array): string {
  const seen = peekContext(context)
  return seen === undefined ? '' : describeClock(seen.clock)
}

export function entryData(key: KeyInput, entry: Entry): object {
  return {
    key: jsonOfKey(key),
    value: jsonOfValue(entry.value),
    timestamp: entry.timestamp,
    author: entry.author,
    expiry: entry.expiry,
    context: contextText(entry.context),
    clock: clockText(entry.context),
  }
}

export function notFound(key: KeyInput): CliError {
  return new CliError(EXIT_NOT_FOUND, `key "${nameOfKey(key)}" not found`)
}
