/** The period that charts cover, which is the parameter `minutes` of a page. */
import type { Series } from '../../api/cluster.ts'

export const PERIODS = [
  [10, '10 min'],
  [30, '30 min'],
  [60, '1 hour'],
] as const

export function minutesOf(query: URLSearchParams): number {
  return (PERIODS.find(([each]) => String(each) === query.get('minutes')) ?? PERIODS[0])[0]
}

/** The last `minutes` of `allTimes`, and a function that makes a chart's line for them. */
export function lastMinutes(allTimes: readonly number[], minutes: number) {
  const times = allTimes.filter((each) => each >= allTimes.at(-1)! - 60 * minutes)
  const line = (label: string, color: string, values: Series) => {
    return { label, color, values: values.slice(-times.length) }
  }
  return { times, line }
}
