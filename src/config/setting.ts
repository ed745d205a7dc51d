/**
 * What `kvd --help` and the documentation say about a setting. The words stand in the schema itself
 * (as zod's metadata), beside the checks that they describe, so that neither changes alone.
 */
import { z } from 'zod'
import { bytes, duration, shownBytes, shownDuration } from './units.ts'
import { numeric } from './value-schemas.ts'

/** The help of a setting, as people read it. */
export interface SettingHelp {
  /** What the setting does, and a reason to change it, in a sentence or two. */
  readonly description: string
  /** What a value looks like: `TIME`, `HOST:PORT`; empty for a flag without a value. */
  readonly value: string
  /** The accepted values; empty where the description names them. */
  readonly bounds: string
  /** The default; empty = the setting is required, or its description tells the default. */
  readonly initial: string
}

/** The smallest and the greatest value, both included. */
type Bounds = readonly [least: number, most: number]

/** Adds the help to a schema. Call it last, on what goes into the configuration's shape. */
export function setting<Schema extends z.ZodType>(
  schema: Schema,
  help: Pick<SettingHelp, 'description' | 'value'> & Partial<SettingHelp>,
): Schema {
  return schema.meta({ bounds: '', initial: '', ...help })
}

export function helpOf(schema: z.ZodType): SettingHelp {
  const { description = '', value = '', bounds = '', initial = '' } = schema.meta() ?? {}
  return { description, value, bounds, initial } as SettingHelp
}

/** A time, in milliseconds. */
export function time(description: string, initial: number, bounds: Bounds) {
  return quantity(description, initial, bounds, duration, 'TIME', shownDuration)
}

/** A size, in bytes. */
export function size(description: string, initial: number, bounds: Bounds) {
  return quantity(description, initial, bounds, bytes, 'SIZE', shownBytes)
}

/** A size, in bytes, whose default depends on other settings; the description says how. */
export function derivedSize(description: string, [least, most]: Bounds) {
  const bounds = `${shownBytes(least)} to ${shownBytes(most)}`
  const checked = within(bytes, [least, most], bounds, shownBytes)
  return setting(checked.optional(), { description, value: 'SIZE', bounds })
}

/** A whole number. */
export function count(description: string, initial: number, bounds: Bounds) {
  return quantity(description, initial, bounds, wholeNumber, 'NUMBER', String)
}

/** A whole number whose default depends on other settings; the description says how. */
export function derivedCount(description: string, [least, most]: Bounds) {
  const bounds = `${least} to ${most}`
  const checked = within(wholeNumber, [least, most], bounds, String)
  return setting(checked.optional(), { description, value: 'NUMBER', bounds })
}

/** A whole number, as a number or as text. */
export const wholeNumber = numeric('expected a whole number').refine(
  (value) => Number.isSafeInteger(value),
  'expected a whole number',
)

function quantity(
  description: string,
  initial: number,
  [least, most]: Bounds,
  schema: z.ZodType<number>,
  value: string,
  show: (value: number) => string,
) {
  const bounds = `${show(least)} to ${show(most)}`
  const checked = within(schema, [least, most], bounds, show)
  return setting(checked.default(initial), { description, value, bounds, initial: show(initial) })
}

function within(
  schema: z.ZodType<number>,
  [least, most]: Bounds,
  bounds: string,
  show: (value: number) => string,
) {
  return schema.refine((given) => given >= least && given <= most, {
    error: ({ input }) => `expected ${bounds}, got ${show(input as number)}`,
  })
}
