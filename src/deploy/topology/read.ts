/** Reads a topology file. Each mistake is named with line, column and what would be right. */
import { closestMatch } from 'leven'
import { isMap, isNode, isScalar, type Document } from 'yaml'
import type { z } from 'zod'
import { parseYaml } from '../../config/yaml-text.ts'
import { relationProblems, type Problem } from './relations.ts'
import { FREE_SETTINGS, topologySchema } from './schema.ts'
import { topologyOf, type Topology } from './topology.ts'

/** Letters that a key may be off and still be taken for a known one. */
const TYPOS_MAX = 2

/** The file is wrong; the message has a line for each mistake. */
export class TopologyError extends Error {
  override readonly name = 'TopologyError'
}

/**
 * @param file its name, for messages
 * @throws TopologyError
 */
export function readTopology(text: string, file: string): Topology {
  const { document, data: input, problems: unreadable, placeAt } = parseYaml(text)
  if (unreadable.length > 0) fail(unreadable.map((problem) => `${file}:${problem}`))
  const placed = (offset: number, message: string): string =>
    `${file}:${placeAt(offset)}: ${message}`
  const explained = ({ path, message }: Problem): string => {
    const name = path.map(String).join('.')
    return placed(offsetOf(document, path), name === '' ? message : `${name}: ${message}`)
  }
  const result = topologySchema.safeParse(input)
  if (!result.success) {
    // An unknown key first: it is often the one that is missing elsewhere.
    const isUnknown = ({ code }: z.core.$ZodIssue) => code === 'unrecognized_keys'
    const { issues } = result.error
    const sorted = [...issues.filter(isUnknown), ...issues.filter((issue) => !isUnknown(issue))]
    fail(sorted.flatMap((issue) => problemsOf(issue, input)).map(explained))
  }
  const topology = topologyOf(result.data)
  const problems = relationProblems(topology)
  if (problems.length > 0) fail(problems.map(explained))
  return topology
}

function fail(problems: readonly string[]): never {
  throw new TopologyError(problems.join('\n'))
}

function problemsOf(issue: z.core.$ZodIssue, input: unknown): readonly Problem[] {
  const { path, message } = issue
  if (issue.code === 'unrecognized_keys') {
    const known = knownKeys(path)
    return issue.keys.map((key) => {
      const nearest = closestMatch(key, known, { maxDistance: TYPOS_MAX })
      const advice = nearest === undefined ? `use one of ${known.join(', ')}` : `${nearest}?`
      return { path: [...path, key], message: `there is no such key; ${advice}` }
    })
  }
  const isMissing = path.length > 0 && valueAt(input, path) === undefined
  return [{ path, message: isMissing ? `is missing: ${message}` : message }]
}

/** The keys that a mapping of the file may have. */
function knownKeys(path: readonly PropertyKey[]): readonly string[] {
  if (path.at(-1) === 'settings') return FREE_SETTINGS
  let schema: z.core.$ZodType = topologySchema
  for (const part of path) {
    schema = bare(schema)
    const { def } = schema._zod as { def: { shape?: object; element?: z.core.$ZodType } }
    schema = def.element ?? (def.shape as Record<PropertyKey, z.core.$ZodType>)[part]!
  }
  const { def } = bare(schema)._zod as { def: { shape?: object } }
  return Object.keys(def.shape ?? {})
}

/** A schema without its default. */
function bare(schema: z.core.$ZodType): z.core.$ZodType {
  const { def } = schema._zod as { def: { type: string; innerType?: z.core.$ZodType } }
  return def.type === 'default' ? bare(def.innerType!) : schema
}

function valueAt(input: unknown, path: readonly PropertyKey[]): unknown {
  return path.reduce<unknown>(
    (value, part) => (value as Record<PropertyKey, unknown> | null | undefined)?.[part],
    input,
  )
}

/** Where the innermost part of `path` that stands in the file begins; a pair begins at its key. */
function offsetOf(document: Document.Parsed, path: readonly PropertyKey[]): number {
  for (let depth = path.length; depth > 0; depth--) {
    const parent = depth === 1 ? document.contents : document.getIn(path.slice(0, depth - 1), true)
    const key = path[depth - 1]!
    const found = isMap(parent)
      ? parent.items.find((pair) => isScalar(pair.key) && pair.key.value === key)?.key
      : document.getIn(path.slice(0, depth), true)
    if (isNode(found) && found.range) return found.range[0]
  }
  return document.contents?.range[0] ?? 0
}
