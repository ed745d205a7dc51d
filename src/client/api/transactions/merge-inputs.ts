/** Reads what a transaction needs to merge a write itself: the base, the policy and the rules. */
import { RingKvError } from '../../../base/errors.ts'
import { keyBytes, timestamp } from '../../../base/ids.ts'
import { CONTEXT_OF_NOTHING, peekContext } from '../../../versions/context.ts'
import { NEWER_RULES, parseRules, type PathRule } from '../../../versions/json/rules.ts'
import { greatestCounter } from '../../../versions/vector-clock.ts'
import type { Policy, Version } from '../../../versions/version.ts'
import { typedValue } from '../../wire/values.ts'
import { decodeUsableRules } from '../options/document-options.ts'
import { decodePolicy, type MergeRules } from '../options/options.ts'
import { fetchedRow, type FetchedRow, type TransactionContext } from './reservation.ts'
import type { KeyName } from './wanted-keys.ts'

const PAGE_VERSIONS = 100

interface MergeInputs {
  readonly base: Version | 'gone'
  readonly policy: Policy
  /** Those of the key's collection. */
  readonly storedRules: readonly PathRule[]
}

interface Page {
  /** Newest first. */
  readonly rows: readonly FetchedRow[]
  readonly complete: boolean
  readonly policy: Policy | undefined
  readonly merge: MergeRules
}

/** The version of a row, whose context has its clock. Undefined if the key has no version. */
export function versionOf(row: FetchedRow): Version | undefined {
  if (row.timestamp === 0) return undefined
  const { clock } = peekContext(row.context) ?? CONTEXT_OF_NOTHING
  // A version's dot is the newest event of its clock.
  const counter = greatestCounter(clock)
  return {
    timestamp: timestamp(row.timestamp),
    clock,
    dot: { actor: clock.actors[clock.counters.indexOf(counter)] ?? '', counter },
    author: '',
    expiry: timestamp(row.entry?.expiry ?? 0),
    value: typedValue(row.entry?.value),
  }
}

/** @param given the policy of the write; undefined = that of its keyspace */
export async function readMergeInputs(
  { core, deadlineMs, signal }: TransactionContext,
  { keyspace, key }: KeyName,
  baseAt: number,
  given: Policy | undefined,
): Promise<MergeInputs> {
  const readPage = (at: number, limit: number): Promise<Page> => {
    const request = {
      history: { keyspace, key: keyBytes(key), at, limit, knownRules: NEWER_RULES },
    }
    const invocation = { kind: 'read', request, keyspace, key, completes: true } as const
    return core.invoke(invocation, deadlineMs, signal, ({ history }) => ({
      rows: (history?.rows ?? []).map((row) => fetchedRow({ row })),
      complete: history?.complete === true,
      policy: decodePolicy(history?.policy),
      merge: decodeUsableRules(history?.merge),
    }))
  }
  const readOlder = (at: number, limit: number): Promise<Page | undefined> =>
    readPage(at, limit).catch((error: unknown) => {
      const code = error instanceof RingKvError ? error.code : undefined
      if (code === 'SNAPSHOT_TOO_OLD' || code === 'CLOCK_AHEAD') return undefined
      throw error
    })
  // A version that was written before the retained history is readable until it is superseded.
  let page = (await readOlder(baseAt, 1)) ?? (await readPage(0, PAGE_VERSIONS))
  const policy = given ?? page.policy
  if (policy === undefined)
    throw new RingKvError('RETRY', 'the keyspace is being replaced or dropped')
  while (baseAt > 0 && !page.complete && page.rows.at(-1)!.timestamp > baseAt) {
    const older = await readOlder(page.rows.at(-1)!.timestamp - 1, PAGE_VERSIONS)
    if (older === undefined) break
    page = older
  }
  const row = page.rows.find((each) => each.timestamp === baseAt)
  const hasExpired = row !== undefined && row.changedAt !== row.timestamp
  const storedRules = parseRules(Object.entries(page.merge))
  return { policy, storedRules, base: row === undefined || hasExpired ? 'gone' : versionOf(row)! }
}
