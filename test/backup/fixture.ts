/**
 * A fixture is an archive with two repositories of one secure cluster, `plain` and `encrypted`, and
 * `expected.json`, which records what clients read from that cluster at several moments.
 */
import { join } from 'node:path'
import type { Stored } from './support.ts'

export const FIXTURES = join(import.meta.dirname, 'fixtures')
export const FIXTURE_KEY = '0f'.repeat(32)

export interface ExpectedMoment {
  readonly at: number
  /** The contents of each keyspace, as `textOf` prints them. */
  readonly keyspaces: Readonly<Record<string, string>>
}

export function textOf(contents: ReadonlyMap<string, Stored>): string {
  return JSON.stringify(
    [...contents].sort(([a], [b]) => (a < b ? -1 : 1)),
    (_, value: unknown) => (typeof value === 'bigint' ? `int:${value}` : value),
  )
}
