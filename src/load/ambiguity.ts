/** Ambiguous input stops a load, until an option such as `--accept` says how to read it. */
import { CliError, EXIT_USAGE, usageError } from '../base/exit.ts'
import { messageOf } from '../base/message-of.ts'
import { CENTURY_PIVOT } from './spellings.ts'

/** What each name of `--accept` does. */
export const READINGS = {
  expiry: 'applies the field "expiry" to each key, and skips the rows that have expired',
  ttl: 'applies the field "ttl" to each key',
  keyspace: 'stores each row in the keyspace that its field "keyspace" names',
  totals: 'stores totals like other rows',
  'short-rows': 'reads the last cells of every short row as empty',
  'repeated-keys': 'lets a whole row replace an earlier one with the same key',
  overwrite: 'lets numbered rows replace the stored values of their keys',
  'json-types': 'reads every cell that is valid JSON as JSON',
  rounding: 'rounds long numbers to the nearest double',
  'short-years': `reads a year of two digits as one from ${1900 + CENTURY_PIVOT} to ${1999 + CENTURY_PIVOT}`,
  'prefixed-ids': "puts the collection's prefix before ids that already have it",
  partial: 'loads an incomplete export of etcd',
  leases: 'stores the keys that have a lease in etcd without an expiry',
}

export type Reading = keyof typeof READINGS

export interface AcceptOptions {
  readonly accept?: readonly Reading[] | undefined
}

/**
 * Stops the load unless the reading is accepted.
 * @param problem says what is ambiguous, and any other way to resolve it
 */
export function checkAccepted(name: Reading, { accept }: AcceptOptions, problem: string): void {
  if (accept?.includes(name) !== true)
    throw new OptionNeeded(`${problem}; --accept ${name} ${READINGS[name]}`)
}

/** Stops the load: the input is ambiguous, and the option may also change the earlier rows. */
export class OptionNeeded extends CliError {
  constructor(message: string) {
    super(EXIT_USAGE, message)
  }
}

/** Adds the place to an error, which still stops the load if it did. */
export function errorAt(place: string, error: unknown): CliError {
  const message = `${place}: ${messageOf(error)}`
  return error instanceof OptionNeeded ? new OptionNeeded(message) : usageError(message)
}
