/** The table of all settings, with their help and their names as file keys, variables and flags. */
import { closestMatch } from 'leven'
import { configSchema, type Config } from './config.ts'
import { helpOf, type SettingHelp } from './setting.ts'

export const VARIABLE_PREFIX = 'RINGKV_'
/** Maximum edit distance at which an unknown name is treated as a typo of a known one. */
const TYPOS_MAX = 2

/** A setting as help lists it. */
export interface SettingEntry extends SettingHelp {
  readonly key: string
  /** `log-max` */
  readonly flag: string
  /** `RINGKV_LOG_MAX` */
  readonly variable: string
}

/** All settings, in the schema's order. */
export const SETTINGS: readonly SettingEntry[] = Object.entries(configSchema.def.in.def.shape).map(
  ([key, schema]) => ({
    key,
    flag: flagOfKey(key),
    variable: variableOfKey(key),
    ...helpOf(schema),
  }),
)

/** `logMax` → `log-max`. */
export function flagOfKey(key: string): string {
  return key.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)
}

/** `logMax` → `RINGKV_LOG_MAX`. */
export function variableOfKey(key: string): string {
  return VARIABLE_PREFIX + flagOfKey(key).replaceAll('-', '_').toUpperCase()
}

/** The key that `name` most likely refers to, in any spelling; undefined if none is close. */
export function nearestKey(name: string): string | undefined {
  const keys = new Map(SETTINGS.map(({ key }) => [lettersOf(key), key]))
  const nearest = closestMatch(lettersOf(name), [...keys.keys()], { maxDistance: TYPOS_MAX })
  return nearest === undefined ? undefined : keys.get(nearest)
}

/** Whether a node cannot start without this setting. */
export function isRequired(key: string): boolean {
  return !configSchema.def.in.def.shape[key as keyof Config].safeParse(undefined).success
}

function lettersOf(name: string): string {
  return name.replaceAll(/[-_.]/g, '').toLowerCase()
}
