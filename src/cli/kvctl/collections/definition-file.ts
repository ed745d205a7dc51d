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
import { readText } from '../../../syntax/strict-text.ts'

const QUOTE_ADVICE = 'put text that begins with !, &, | or > in quotation marks'
const EMPTY_TYPES = ['tag:yaml.org,2002:str', 'tag:yaml.org,2002:null']
const CURLY_QUOTES = /^[“”„‘’‚«»].*[“”‘’«»]$|^[“„‘]/s

export function readDefinition(path: string): wire.DefineCollectionRequest.$Properties {
  const what = path === '-' ? 'standard input' : path
  const text = readText(path)
  if (/^collection {2}/.test(text))
    throw usageError(
      `${what} is a table: print the definition with "kvctl collection show NAME -o yaml"`,
    )
  const yaml = parseYaml(text)
  const { data, problems } = yaml
  const parsed = collectionDefinition.safeParse(data)
  const [doubt] = doubtfulScalars(yaml)
  if (doubt !== undefined) throw usageError(`${what}:${doubt}`)
  if (problems.length > 0) {
    const advice = /prefix: +[^\s'"]+:\s/.test(text)
      ? '; put a prefix that ends with a colon in quotation marks'
      : ''
    throw usageError(`${what}:${problems[0]}${advice}`)
  }
  for (const { code, pos } of yaml.document.warnings) {
    if (code === 'TAG_RESOLVE_FAILED')
      throw usageError(`${what}:${yaml.placeAt(pos[0])}: unknown tag; ${QUOTE_ADVICE}`)
  }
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
    exactNames: parsed.data.exactNames ?? null,
    indexes: indexesOf(parsed.data).map(encodeIndex),
  }
}

/** The text that YAML may read differently than its author meant, each with its location. */
function doubtfulScalars({ document, placeAt }: YamlText): string[] {
  const doubts: string[] = []
  visit(document, {
    Scalar(_key, node) {
      const { type, tag, anchor, source = '', range } = node
      if (type === 'QUOTE_DOUBLE' || type === 'QUOTE_SINGLE') return
      const add = (problem: string): void =>
        void doubts.push(`${placeAt(range?.[0] ?? 0)}: ${problem}`)
      if (source === '') {
        const isMarked = type !== 'PLAIN' || (tag ?? anchor) !== undefined
        if (isMarked && !EMPTY_TYPES.includes(tag ?? ''))
          add(`this value is empty in YAML; ${QUOTE_ADVICE}`)
      } else if (type === 'PLAIN' && CURLY_QUOTES.test(source))
        add('curly quotation marks would be part of the text; use straight ones')
      else if (
        type === 'PLAIN' &&
        /\s/.test(source) &&
        foreignCommentAt(`: ${source}`) !== undefined
      )
        add(FOREIGN_COMMENT)
    },
  })
  return doubts
}
