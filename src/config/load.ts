/**
 * Loads and merges the configuration sources, with the precedence flag > environment > file >
 * default. The file is YAML with the keys of the schema. `logMax` is `RINGKV_LOG_MAX` in the
 * environment and `--log-max` as a flag.
 */
import { readFileSync } from 'node:fs'
import { isMap, isNode, isScalar, type Document } from 'yaml'
import type { z } from 'zod'
import { FatalError } from '../base/errors.ts'
import { FILE_NAME_WANTED, isSecretInPlaceOfPath } from '../base/secret-text.ts'
import { decodeText } from '../base/text-encoding.ts'
import { configSchema, type Config } from './config.ts'
import {
  flagOfKey,
  nearestKey,
  isRequired,
  SETTINGS,
  VARIABLE_PREFIX,
  variableOfKey,
} from './names.ts'
import { parseYaml } from './yaml-text.ts'

/** Raw settings by schema key: strings, or YAML values from the file. */
export type Settings = Readonly<Record<string, unknown>>

/**
 * One source of settings, with the means to locate a setting in error messages. A path starts with
 * a key and may continue into a list or mapping.
 */
export interface Source {
  readonly settings: Settings
  /** The setting's name in this source: `logMax`, `RINGKV_LOG_MAX` or `--log-max`. */
  readonly nameOf: (path: readonly PropertyKey[]) => string
  /** The setting's location, such as `ringkv.yaml:3:1`. Empty if the name is sufficient. */
  readonly placeOf: (path: readonly PropertyKey[]) => string
}

/** Settings given as flags, by schema key. */
export function settingsOfFlags(settings: Settings): Source {
  return { settings, nameOf: (path) => `--${flagOfKey(dotted(path))}`, placeOf: () => '' }
}

/**
 * Settings given as environment variables. Other programs use the same prefix, so an unknown
 * variable is an error only if it resembles a setting; it then keeps its own name as its key.
 */
export function settingsOfEnvironment(
  environment: Readonly<Record<string, string | undefined>>,
): Source {
  const settings: Record<string, string> = {}
  for (const [variable, value] of Object.entries(environment)) {
    if (!variable.startsWith(VARIABLE_PREFIX) || value === undefined) continue
    const known = SETTINGS.find((setting) => setting.variable === variable)
    const isMistake = () => nearestKey(variable.slice(VARIABLE_PREFIX.length)) !== undefined
    if (known !== undefined || isMistake()) settings[known?.key ?? variable] = value
  }
  const nameOf = (path: readonly PropertyKey[]): string => {
    const name = dotted(path)
    return name.startsWith(VARIABLE_PREFIX) ? name : variableOfKey(name)
  }
  return { settings, nameOf, placeOf: () => '' }
}

/** @throws FatalError `bad-configuration`, naming file, line and column */
export function settingsOfFile(path: string): Source {
  // The settings may include a join token.
  if (isSecretInPlaceOfPath(path))
    throw new FatalError('bad-configuration', `--config: ${FILE_NAME_WANTED}`)
  let text: string
  try {
    text = decodeText(readFileSync(path), 'it')
  } catch (error) {
    throw new FatalError('bad-configuration', `cannot read ${path}: ${(error as Error).message}`)
  }
  const { document, data, problems, placeAt } = parseYaml(text)
  if (problems.length > 0) throw new FatalError('bad-configuration', `${path}:${problems[0]!}`)
  const settings: unknown = data ?? {}
  if (typeof settings !== 'object' || settings === null || Array.isArray(settings)) {
    throw new FatalError('bad-configuration', `${path}: expected a mapping of settings`)
  }
  return {
    settings: settings as Settings,
    nameOf: dotted,
    placeOf: (place) => {
      const offset = offsetOf(document, place)
      return offset === undefined ? path : `${path}:${placeAt(offset)}`
    },
  }
}

/** The offset of the innermost part of `path` that exists in the file. */
function offsetOf(document: Document.Parsed, path: readonly PropertyKey[]): number | undefined {
  for (let depth = path.length; depth > 1; depth--) {
    const node = document.getIn(path.slice(0, depth), true)
    if (isNode(node) && node.range) return node.range[0]
  }
  if (!isMap(document.contents)) return undefined
  const pair = document.contents.items.find(
    ({ key }) => isScalar(key) && String(key.value) === path[0],
  )
  return pair?.key.range[0]
}

/**
 * Merges `sources`, highest precedence first, into a complete configuration.
 * @throws FatalError `bad-configuration`, with one line per invalid setting that gives its location
 */
export function resolveConfig(...sources: readonly Source[]): Config {
  const merged: Record<string, unknown> = {}
  for (const { settings } of sources.toReversed()) Object.assign(merged, settings)
  const result = configSchema.safeParse(merged)
  if (result.success) return result.data
  const problems = result.error.issues.flatMap((issue) => problemsOf(issue, merged, sources))
  throw new FatalError('bad-configuration', problems.join('\n'))
}

function problemsOf(
  issue: z.core.$ZodIssue,
  merged: Settings,
  sources: readonly Source[],
): readonly string[] {
  if (issue.code === 'unrecognized_keys') {
    return issue.keys.map((key) => unknownProblem(key, sourceOf(key, sources)!))
  }
  const { path, message } = issue
  if (path.length === 0) return [message]
  const key = String(path[0])
  const source = sourceOf(key, sources)
  // The schema reports a missing setting as one of the wrong type.
  const isMissing = merged[key] === undefined && isRequired(key)
  const name = source === undefined ? key : located(source, path)
  return [`${name}: ${isMissing ? 'must be given' : message}`]
}

function unknownProblem(key: string, source: Source): string {
  const name = key.startsWith(VARIABLE_PREFIX) ? key.slice(VARIABLE_PREFIX.length) : key
  const nearest = nearestKey(name)
  const advice = nearest === undefined ? '' : `; did you mean ${source.nameOf([nearest])}?`
  return `${located(source, [key])}: unknown setting${advice}`
}

/** The highest-precedence source that has this setting. */
export function sourceOf(key: string, sources: readonly Source[]): Source | undefined {
  return sources.find(({ settings }) => settings[key] !== undefined)
}

function located({ nameOf, placeOf }: Source, path: readonly PropertyKey[]): string {
  const place = placeOf(path)
  return place === '' ? nameOf(path) : `${place}: ${nameOf(path)}`
}

function dotted(path: readonly PropertyKey[]): string {
  return path.map(String).join('.')
}
