/** The output of `kvd --print-config`: every effective setting and its source. */
import { stringify } from 'yaml'
import { printable } from '../base/printable.ts'
import { REDACTED } from '../base/redacted.ts'
import type { Config } from './config.ts'
import { sourceOf, type Source } from './load.ts'
import { SETTINGS, type SettingEntry } from './names.ts'
import { shownBytes, shownDuration } from './units.ts'

/** The column of the source comments, unless a value is longer. */
const ORIGIN_COLUMN = 40

/**
 * Formats the configuration as an equivalent YAML file. A comment after each setting gives its
 * source: `ringkv.yaml:3:1`, `RINGKV_LOG_MAX`, `--log-max` or `default`.
 */
export function printedConfig(config: Config, sources: readonly Source[]): string {
  const lines = SETTINGS.map((setting) => {
    const { key } = setting
    const value = config[key as keyof Config]
    if (value === undefined) return `# ${key} is not set`
    const line = `${key}: ${yamlOf(shownValue(setting, value))}`
    return `${line.padEnd(ORIGIN_COLUMN)} # ${printable(originOf(key, sources))}`
  })
  return `${lines.join('\n')}\n`
}

/**
 * Formats the configuration as JSON: `{"logMax": {"value": 67108864, "from": "RINGKV_LOG_MAX"},
 * …}`. Durations are in milliseconds, sizes in bytes, and unset settings are null.
 */
export function printedConfigJson(config: Config, sources: readonly Source[]): string {
  const settings = SETTINGS.map((setting) => {
    const { key } = setting
    const given = config[key as keyof Config] ?? null
    const value = isSecret(setting) && given !== null ? REDACTED : given
    return [key, { value, from: originOf(key, sources) }]
  })
  return `${JSON.stringify(Object.fromEntries(settings), undefined, 2)}\n`
}

function originOf(key: string, sources: readonly Source[]): string {
  const source = sourceOf(key, sources)
  if (source === undefined) return 'default'
  return source.placeOf([key]) || source.nameOf([key])
}

/** The value as it would be written in a configuration file. */
function shownValue(setting: SettingEntry, value: Config[keyof Config]): unknown {
  const { key, value: form } = setting
  if (isSecret(setting)) return REDACTED
  if (key === 'members') return (value as Config['members']).map(memberText)
  if (form === 'TIME') return shownDuration(value as number)
  return form === 'SIZE' ? shownBytes(value as number) : value
}

function isSecret({ value: form }: SettingEntry): boolean {
  return form === 'TOKEN'
}

function memberText({ node, address }: Config['members'][number]): string {
  return `${node}=${address}`
}

/** Formats any value as single-line YAML. */
function yamlOf(value: unknown): string {
  return stringify(value, {
    collectionStyle: 'flow',
    lineWidth: 0,
    blockQuote: false,
    singleQuote: false,
    doubleQuotedMinMultiLineLength: Infinity,
  }).trimEnd()
}
