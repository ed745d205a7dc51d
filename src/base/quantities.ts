/**
 * The one parser for durations and sizes in all programs' flags, environment variables and files.
 */

/** The factor of each unit, by its lower-case spellings. */
type Units = ReadonlyMap<string, number>

const TIME_UNITS = unitsOf([
  [1, 'ms msec millisecond milliseconds'],
  [1000, 's sec secs second seconds'],
  [60_000, 'm min mins minute minutes'],
  [3_600_000, 'h hr hrs hour hours'],
  [86_400_000, 'd day days'],
  [604_800_000, 'w week weeks'],
])

/** `MB` is omitted on purpose: it is used for both 10^6 and 2^20 bytes. */
const SIZE_UNITS = unitsOf([
  [1, 'b byte bytes'],
  [2 ** 10, 'kib ki'],
  [2 ** 20, 'mib mi'],
  [2 ** 30, 'gib gi'],
  [2 ** 40, 'tib ti'],
])

const NUMBER = /^\d+(?:\.\d+)?$/
const TERM = /(\d+(?:\.\d+)?)\s*([a-z]+)\s*/gy
/** A capital `M` is rejected because it could mean minutes or months. */
const CAPITAL_M = /[\d\s]M(?![A-Za-z])/

/**
 * Parses `500ms`, `5m`, `5min` or `1h 30m` into milliseconds. Returns undefined for invalid input.
 * @param bareMs the unit of a bare number, in milliseconds
 */
export function durationOf(text: string, bareMs: number): number | undefined {
  return CAPITAL_M.test(text) ? undefined : sumOf(text, TIME_UNITS, bareMs)
}

/**
 * Parses `500`, `64MiB` or `1.5 GiB` into a whole number of bytes. Returns undefined for invalid
 * input.
 */
export function sizeOf(text: string): number | undefined {
  const bytes = sumOf(text, SIZE_UNITS, 1)
  return bytes === undefined ? undefined : Math.round(bytes)
}

function sumOf(input: string, units: Units, bare: number): number | undefined {
  const text = input.trim().toLowerCase()
  if (NUMBER.test(text)) return Number(text) * bare
  let sum = 0
  let length = 0
  for (const [term, count, unit] of text.matchAll(TERM)) {
    sum += Number(count) * (units.get(unit!) ?? NaN)
    length += term.length
  }
  return length > 0 && length === text.length && Number.isFinite(sum) ? sum : undefined
}

function unitsOf(table: readonly (readonly [factor: number, spellings: string])[]): Units {
  return new Map(table.flatMap(([factor, names]) => names.split(' ').map((name) => [name, factor])))
}
