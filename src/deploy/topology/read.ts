/**
 * Reads and validates a topology file. Each error gives its line, its column and the expected
 * value.
 */
import { closestMatch } from 'leven'
import { isMap, isNode, isScalar, type Document } from 'yaml'
import type { z } from 'zod'
import { parseYaml } from '../../config/yaml-text.ts'
import { backupProblems } from './backup-relations.ts'
import { relationProblems, type Problem } from './relations.ts'
import { FREE_SETTINGS, topologySchema } from './schema.ts'
import { topologyOf, type Topology } from './topology.ts'

/** Maximum edit distance at which an unknown key is treated as a typo of a known one. */
const TYPOS_MAX = 2

/** The topology file is invalid. The message has one line per error. */
export class TopologyError extends Error {
  override readonly name = 'TopologyError'
}

/**
 * @param file the file name, for messages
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
    // Report unknown keys first: they are often misspellings of keys reported as missing.
    const isUnknown = ({ code }: z.core.$ZodIssue) => code === 'unrecognized_keys'
    const issues = result.error.issues.flatMap((issue) => withinList(issue, input))
    const sorted = [...issues.filter(isUnknown), ...issues.filter((issue) => !isUnknown(issue))]
    fail(sorted.flatMap((issue) => problemsOf(issue, input)).map(explained))
  }
  const topology = topologyOf(result.data)
  const problems = [...relationProblems(topology), ...backupProblems(topology)]
  if (problems.length > 0) fail(problems.map(explained))
  return topology
}

function fail(problems: readonly string[]): never {
  throw new TopologyError(problems.join('\n'))
}

/** Where a list is one of several forms and was given, the errors of its items are more precise. */
function withinList(issue: z.core.$ZodIssue, input: unknown): readonly z.core.$ZodIssue[] {
  if (issue.code !== 'invalid_union' || !Array.isArray(valueAt(input, issue.path))) return [issue]
  const [ofList = []] = issue.errors
  return ofList.map((inner) => ({ ...inner, path: [...issue.path, ...inner.path] }))
}

function problemsOf(issue: z.core.$ZodIssue, input: unknown): readonly Problem[] {
  const { path, message } = issue
  if (issue.code === 'unrecognized_keys') {
    const known = knownKeys(path)
    return issue.keys.map((key) => {
      const nearest = closestMatch(key, known, { maxDistance: TYPOS_MAX })
      const advice =
        nearest === undefined ? `use one of ${known.join(', ')}` : `did you mean ${nearest}?`
      return { path: [...path, key], message: `unknown key; ${advice}` }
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

/**
 * A schema that is neither optional nor has a default. Of several forms, only the first has keys.
 */
function bare(schema: z.core.$ZodType): z.core.$ZodType {
  const { def } = schema._zod as {
    def: { type: string; innerType?: z.core.$ZodType; options?: readonly z.core.$ZodType[] }
  }
  if (def.type === 'union') return def.options![0]!
  return def.innerType === undefined ? schema : bare(def.innerType)
}

function valueAt(input: unknown, path: readonly PropertyKey[]): unknown {
  return path.reduce<unknown>(
    (value, part) => (value as Record<PropertyKey, unknown> | null | undefined)?.[part],
    input,
  )
}

/** The offset of the innermost part of `path` that exists in the file; a pair starts at its key. */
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
