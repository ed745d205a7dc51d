/**
 * Builders for setting schemas. The text for `kvd --help` and the configuration reference is stored
 * in the schema as zod metadata, next to the checks that it describes, so that both change
 * together.
 */
import { z } from 'zod'
import { bytes, duration, shownBytes, shownDuration } from './units.ts'
import { numeric } from './value-schemas.ts'

/** The help text of a setting. */
export interface SettingHelp {
  /** What the setting does, and a reason to change it, in a sentence or two. */
  readonly description: string
  /** What a value looks like: `TIME`, `HOST:PORT`; empty for a flag without a value. */
  readonly value: string
  /** The accepted values; empty if the description lists them. */
  readonly bounds: string
  /**
   * The default value; empty if the setting is required or its description explains the default.
   */
  readonly initial: string
}

/** The minimum and maximum, both inclusive. */
type Bounds = readonly [least: number, most: number]

/**
 * Attaches help to a schema. Call it last, on the schema that goes into the configuration's shape.
 */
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

/** A duration, in milliseconds. */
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

/** An integer. */
export function count(description: string, initial: number, bounds: Bounds) {
  return quantity(description, initial, bounds, wholeNumber, 'NUMBER', String)
}

/** An integer whose default depends on other settings, as its description explains. */
export function derivedCount(description: string, [least, most]: Bounds) {
  const bounds = `${least} to ${most}`
  const checked = within(wholeNumber, [least, most], bounds, String)
  return setting(checked.optional(), { description, value: 'NUMBER', bounds })
}

/** An integer, given as a number or as text. */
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
