/** Judges whether a repository can restore the current data, from what its store holds. */
import { describeTime } from '../../versions/describe.ts'
import type { Catalog } from '../repository/catalog.ts'
import { absentNames } from '../repository/manifest.ts'

/**
 * Returns the problem in at most 128 characters, which the cluster stores; empty if there is none.
 * @param reported the newest moment that was ever reported as restorable
 */
export function healthProblem(
  { end, entries }: Catalog,
  selected: readonly string[] | null,
  reported = 0,
): string {
  const restorable = end?.to ?? 0
  const written = entries.filter(({ state }) => state === 'intact' || state === 'damaged')
  if (reported > restorable || written.some(({ to }) => to > restorable)) {
    const moments = end === undefined ? 'nothing' : `nothing after ${describeTime(end.to)}`
    return `files are missing, damaged or archived, and ${moments} can be restored`
  }
  const [name, ...others] = end === undefined ? [] : absentNames(end, selected)
  if (name === undefined) return ''
  return others.length === 0
    ? `the selected keyspace ${name} was renamed or dropped`
    : `the selected keyspaces ${name} and ${others.length} more were renamed or dropped`
}
