/** The name that a keyspace gets when a restore replaces it. */
import { isoTime } from './clock.ts'

const NAME_LENGTH_MAX = 64
const SUFFIX = /-replaced-\d{8}T\d{6}(-\d{1,4})?$/

/**
 * A name such as `orders-replaced-20270131T120000`.
 * @param number distinguishes names of the same second, from 1
 */
export function replacedName(name: string, now: number, number: number): string {
  const time = isoTime(now).replace(/[-:]|\..*/g, '')
  return withSuffix(name, `-replaced-${time}${number === 1 ? '' : `-${number}`}`)
}

/** Whether `replacedName` can return `candidate` for this name. */
export function isReplacedName(name: string, candidate: string): boolean {
  const suffix = SUFFIX.exec(candidate)?.[0]
  return suffix !== undefined && candidate === withSuffix(name, suffix)
}

function withSuffix(name: string, suffix: string): string {
  return name.slice(0, NAME_LENGTH_MAX - suffix.length) + suffix
}
