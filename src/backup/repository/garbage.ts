/**
 * Decides which files can be deleted. Every rule is permanent: a file that is garbage stays garbage
 * whatever is written later. A writer that was paused between deciding and deleting is therefore
 * harmless.
 */
import type { Catalog, Entry } from './catalog.ts'
import { filesOf } from './manifest.ts'
import { directoryOf, isSnapshot, MANIFEST } from './paths.ts'

/**
 * The snapshots and segments that no moment from `before` on needs. The newest intact snapshot at
 * or before that time stays, with everything after it.
 */
export function expiredEntries(catalog: Catalog, before: number): Entry[] {
  const base = catalog.intact.findLast((span) => isSnapshot(span) && span.to <= before)
  if (base === undefined) return []
  const old = catalog.entries.filter((entry) => entry.from < base.to && entry.to <= base.to)
  // In this order, an interrupted deletion leaves no segment without its snapshot.
  return old.toSorted((a, b) => b.to - a.to || b.from - a.from)
}

/** The segments that lie within a longer intact one, such as the sources of a merge. */
export function supersededEntries(catalog: Catalog): Entry[] {
  const superseded: Entry[] = []
  let covered = 0
  for (const entry of catalog.entries) {
    if (isSnapshot(entry)) continue
    if (entry.to <= covered) superseded.push(entry)
    else if (entry.state === 'intact') covered = entry.to
  }
  return superseded
}

/** Files that the manifest of their directory does not list, such as checkpoints. */
export function leftoverPaths(catalog: Catalog): string[] {
  return catalog.entries.flatMap((entry) => {
    const { manifest, state, files } = entry
    if (manifest === undefined && state !== 'abandoned') return []
    const listed = new Set(manifest === undefined ? [] : filesOf(manifest).map(({ name }) => name))
    const leftovers = [...files.keys()].filter((name) => name !== MANIFEST && !listed.has(name))
    return leftovers.map((name) => directoryOf(entry) + name)
  })
}
