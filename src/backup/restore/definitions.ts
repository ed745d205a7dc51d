/** Which definitions of collections are lost when a restore replaces a keyspace. */
import {
  fieldLabels,
  rulesNotIn,
  type CollectionSpec,
  type IndexSpec,
} from '../../model/collections.ts'
import { hasCode } from '../../base/errors.ts'
import { printable } from '../../base/printable.ts'
import type { PlannedKeyspace, Target } from './plan-types.ts'

export async function definitionWarnings(
  { client }: Target,
  keyspaces: readonly PlannedKeyspace[],
): Promise<string[]> {
  const warnings: string[] = []
  for (const { name, replacedName, source } of keyspaces) {
    if (replacedName === undefined) continue
    try {
      for (const lost of losses(await client.collections(name), source.keyspace.collections ?? []))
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
