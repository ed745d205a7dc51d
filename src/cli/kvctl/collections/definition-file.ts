/** Reads the file of `kvctl collection define --file`. */
import { visit } from 'yaml'
import { usageError } from '../../../base/exit.ts'
import { printable } from '../../../base/printable.ts'
import { keyBytes } from '../../../base/ids.ts'
import { toKeyBound } from '../../../client/wire/keys.ts'
import { collectionDefinition, indexesOf } from '../../../config/collection-definition.ts'
import {
  FOREIGN_COMMENT,
  foreignCommentAt,
  parseYaml,
  type YamlText,
} from '../../../config/yaml-text.ts'
import { encodeIndex } from '../../../net/wire/index-definitions.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { bytesOfBase64 } from '../../../syntax/exact-json.ts'
import { readInput, textOfFile } from '../../../syntax/strict-text.ts'
import { printWarning } from '../output/warnings.ts'

const QUOTE_ADVICE = 'put text that begins with !, &, | or > in quotation marks'
const CURLY_QUOTES = /^[“”„‘’‚«»].*[“”‘’«»]$|^[“„‘]/s

export function readDefinition(path: string): wire.DefineCollectionRequest.$Properties {
  const what = path === '-' ? 'standard input' : path
  const text = textOfFile(readInput(path), what, 'save it as UTF-8')
  if (/^collection {2}/.test(text))
    throw usageError(
      `${what} is a table: print the definition with "kvctl collection show NAME -o yaml"`,
    )
  const yaml = parseYaml(text)
  const { data, problems } = yaml
  const misread = misreadText(yaml)
  if (misread !== undefined) throw usageError(`${what}:${misread}`)
  if (problems.length > 0) {
    const advice = /prefix: +[^\s'"]+:\s/.test(text)
      ? '; put a prefix that ends with a colon in quotation marks'
      : ''
    throw usageError(`${what}:${problems[0]}${advice}`)
  }
  for (const { code, pos } of yaml.document.warnings) {
    if (code === 'TAG_RESOLVE_FAILED')
      printWarning(`${what}:${yaml.placeAt(pos[0])}: the tag is ignored; ${QUOTE_ADVICE}`)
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

/** The first text that YAML reads differently than its author meant, with its location. */
function misreadText({ document, placeAt }: YamlText): string | undefined {
  let found: string | undefined
  visit(document, {
    Scalar(_key, { type, tag, anchor, source = '', range }) {
      if (type === 'QUOTE_DOUBLE' || type === 'QUOTE_SINGLE') return
      const isMarked = type !== 'PLAIN' || (tag ?? anchor) !== undefined
      let problem: string | undefined
      if (source === '' && isMarked) problem = `this value is empty in YAML; ${QUOTE_ADVICE}`
      else if (CURLY_QUOTES.test(source))
        problem = 'curly quotation marks would be part of the text; use straight ones'
      else if (foreignCommentAt(`: ${source}`) !== undefined) problem = FOREIGN_COMMENT
      if (problem !== undefined) found ??= `${placeAt(range?.[0] ?? 0)}: ${problem}`
    },
  })
  return found
}
