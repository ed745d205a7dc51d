/**
 * Decides which files can be deleted. Every rule is permanent: a file that is garbage stays garbage
 * whatever is written later. A writer that was paused between deciding and deleting is therefore
 * harmless.
 */
import type { Catalog, Entry } from './catalog.ts'
import { chainTo } from './intervals.ts'
import { absentNames, filesOf, type Manifest } from './manifest.ts'
import { directoryOf, isSnapshot, MANIFEST } from './paths.ts'

export interface Deletion {
  readonly garbage: readonly Entry[]
  /** The intact entries that take the place of the garbage. They must be read back first. */
  readonly replacements: readonly Entry[]
}

/**
 * The snapshots and segments that no moment from `before` on needs. The newest intact snapshot at
 * or before that time stays, with everything after it. So does the last moment of each `selected`
 * keyspace that this snapshot lacks, because nothing replaces it.
 */
export function planExpiry(
  catalog: Catalog,
  before: number,
  selected: readonly string[] | null,
): Deletion {
  const base = catalog.intact.findLast((span) => isSnapshot(span) && span.to <= before)
  if (base === undefined) return { garbage: [], replacements: [] }
  const earlier = catalog.intact.filter(({ from }) => from < base.to)
  const lastCopies = absentNames(base, selected).flatMap((name) => lastChainWith(earlier, name))
  const kept = new Set([base, ...lastCopies].map(directoryOf))
  const isKept = (entry: Entry): boolean => kept.has(directoryOf(entry))
  const old = catalog.entries.filter((it) => it.from < base.to && it.to <= base.to && !isKept(it))
  return {
    // In this order, an interrupted deletion leaves no segment without its snapshot.
    garbage: old.toSorted((a, b) => b.to - a.to || b.from - a.from),
    replacements: old.length === 0 ? [] : catalog.entries.filter(isKept),
  }
}

/** What restores the last restorable moment at which a keyspace had this name. */
function lastChainWith(manifests: readonly Manifest[], name: string): Manifest[] {
  for (const { keyspaces, to } of manifests.toSorted((a, b) => b.to - a.to)) {
    const last = keyspaces.findLastIndex(({ list }) => list.some((it) => it.name === name))
    if (last < 0) continue
    const next = keyspaces[last + 1]
    const chain = chainTo(manifests, next === undefined ? to : next.at - 1)
    if (chain !== undefined) return chain
  }
  return []
}

/** The superseded segments, and those that cover them. */
export function planCleanup(catalog: Catalog): Deletion {
  const garbage = supersededEntries(catalog)
  const isGarbage = new Set(garbage)
  const replacements = catalog.entries.filter(
    (it) =>
      it.state === 'intact' &&
      !isGarbage.has(it) &&
      garbage.some(({ from, to, manifest }) => manifest && from >= it.from && to <= it.to),
  )
  return { garbage, replacements }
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
