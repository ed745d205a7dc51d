/** Which definitions of collections a restore brings back, and which it loses. */
import {
  fieldLabels,
  rulesNotIn,
  type CollectionSpec,
  type IndexSpec,
} from '../../model/collections.ts'
import { hasCode } from '../../base/errors.ts'
import { FEATURES } from '../../base/features.ts'
import { printable } from '../../base/printable.ts'
import type { PlannedKeyspace, Target } from './plan-types.ts'

/** An index is left out rather than restored without its types, which would change its answers. */
export function restorable(
  clusterVersion: number,
  collections: readonly CollectionSpec[] = [],
): readonly CollectionSpec[] {
  if (clusterVersion < FEATURES.collections.since) return []
  if (clusterVersion >= FEATURES.typedIndexes.since) return collections
  return collections.map(({ name, prefix, merge, indexes }) => ({
    name,
    prefix,
    merge,
    indexes: indexes.filter(({ types }) => types === undefined),
  }))
}

export async function definitionWarnings(
  { client }: Target,
  keyspaces: readonly PlannedKeyspace[],
  clusterVersion: number,
): Promise<string[]> {
  const warnings: string[] = []
  for (const { name, replacedName, source, collections } of keyspaces) {
    const saved = source.keyspace.collections ?? []
    if (clusterVersion < FEATURES.collections.since) {
      if (saved.length === 0) continue
      warnings.push(
        `this cluster is too old for collections, so ${name} is restored without the merge rules and indexes of ${saved.map((it) => it.name).join(', ')}; upgrade the cluster first to keep them`,
      )
      continue
    }
    for (const lost of losses(saved, collections))
      warnings.push(
        `this cluster is too old for fields with types, so ${name} is restored without ${lost}; upgrade the cluster first`,
      )
    if (replacedName === undefined) continue
    try {
      for (const lost of losses(await client.collections(name), collections))
        warnings.push(
          `replacing ${name} drops ${lost}; define again what you still need after the restore`,
        )
    } catch (error) {
      if (!hasCode(error, 'PERMISSION_DENIED')) throw error
      warnings.push(
        `replacing ${name} drops any index or merge rule that the backup lacks; listing them needs the permission "observe"`,
      )
    }
  }
  return warnings
}

/** For each collection of `before`, a description of what `after` lacks or defines differently. */
function losses(before: readonly CollectionSpec[], after: readonly CollectionSpec[]): string[] {
  const describe = (index: IndexSpec): string =>
    `index ${index.name} (${fieldLabels(index).join(', ')})`
  return before.flatMap(({ name, prefix, merge, indexes }) => {
    const kept = after.find((each) => each.name === name && each.prefix === prefix)
    const keptIndexes = kept?.indexes.map(describe) ?? []
    const parts = [
      ...indexes.map(describe).filter((index) => !keptIndexes.includes(index)),
      ...rulesNotIn(kept?.merge ?? [], merge).map(({ path, rule }) => `merge rule ${path}=${rule}`),
    ]
    const list = printable(parts.join(', '))
    if (kept === undefined) return `collection ${name}${list && ` with ${list}`}`
    return list === '' ? [] : `${list} of collection ${name}`
  })
}
