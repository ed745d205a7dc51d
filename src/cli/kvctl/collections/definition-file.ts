/** Reads the file of `kvctl collection define --file`. */
import { usageError } from '../../../base/exit.ts'
import { printable } from '../../../base/printable.ts'
import { keyBytes } from '../../../base/ids.ts'
import { toKeyBound } from '../../../client/wire/keys.ts'
import { collectionDefinition, indexesOf } from '../../../config/collection-definition.ts'
import { parseYaml } from '../../../config/yaml-text.ts'
import { encodeIndex } from '../../../net/wire/index-definitions.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { bytesOfBase64 } from '../../../syntax/exact-json.ts'
import { readInput, textOfFile } from '../../../syntax/strict-text.ts'

export function readDefinition(path: string): wire.DefineCollectionRequest.$Properties {
  const what = path === '-' ? 'standard input' : path
  const text = textOfFile(readInput(path), what, 'save it as UTF-8')
  if (/^collection {2}/.test(text))
    throw usageError(
      `${what} is a table: print the definition with "kvctl collection show NAME -o yaml"`,
    )
  const { data, problems } = parseYaml(text)
  if (problems.length > 0) {
    const advice = /prefix: +[^\s'"]+:\s/.test(text)
      ? '; put a prefix that ends with a colon in quotation marks'
      : ''
    throw usageError(`${what}:${problems[0]}${advice}`)
  }
  const parsed = collectionDefinition.safeParse(data)
  if (!parsed.success) {
    const issue = parsed.error.issues[0]!
    throw usageError(
      printable(`${what}: ${issue.path.join('.') || 'the definition'}: ${issue.message}`),
    )
  }
  const { name = null, keyspace = null, prefix, merge, replaceMerge = null } = parsed.data
  const key = typeof prefix === 'object' ? bytesOfBase64(prefix.bytes) : prefix
  const rules = merge && Object.entries(merge).map(([pointer, rule]) => ({ path: pointer, rule }))
  return {
    name,
    keyspace,
    prefix: key === undefined ? null : keyBytes(toKeyBound(key, 'the prefix')),
    merge: rules ? { rules } : null,
    replaceMerge,
    indexes: indexesOf(parsed.data).map(encodeIndex),
  }
}
