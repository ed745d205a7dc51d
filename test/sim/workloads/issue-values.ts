/** The documents and filters of the `collections` workload. Each run draws its own values. */
import * as fc from 'fast-check'
import type { SeededRandom } from '../../../src/base/random.ts'
import type { JsonData, JsonObject } from '../../../src/client/index.ts'
import { accepted, type ModelQuery } from '../../cluster/rig/query-model.ts'
import { aLongText, anyDouble, anyFieldValue, anyInt64, anyText } from '../../domain.ts'
import { choose } from '../faults.ts'

export const INDEXES = {
  mine: ['/owner', '/rank'],
  byLabel: ['/labels/*', '/votes'],
  byRank: ['/rank'],
  number: [{ path: '/rank', type: 'number' }],
  string: [{ path: '/rank', type: 'string' }, '/votes'],
  time: [
    { path: '/owner', type: 'string' },
    { path: '/rank', type: 'time' },
  ],
} as const

export type IndexName = keyof typeof INDEXES

/** Strings with this start differ only beyond the bytes that an untyped field sorts by. */
const LONG = 'é'.repeat(130)
const OWNERS: readonly JsonData[] = ['ada', 'ada', 'bob', null, `${LONG}a`, `${LONG}b`]
const LABELS: readonly JsonData[] = ['bug', 'ui', 'docs', 7, null]
/** More distinct elements than a document may have rows. */
const MANY_LABELS = ['bug', ...Array.from({ length: 1000 }, (_, at) => at)]

const aTime = fc
  .tuple(
    fc.oneof(
      fc.integer({ min: -6e13, max: 2.5e14 }),
      fc.integer({ min: -9, max: 9 }).map((hours) => hours * 3_600_000),
    ),
    fc.constantFrom('Z', '+01:00', '-08:00', '+05:45'),
  )
  .map(([ms, zone]) => new Date(ms).toISOString().replace('Z', zone))

export class IssueValues {
  /** Few enough that documents tie, and that bounds meet stored values. */
  private readonly ranks: Record<'number' | 'string' | 'time' | 'any', readonly JsonData[]>

  private constructor(ranks: IssueValues['ranks']) {
    this.ranks = ranks
  }

  static async draw(seed: number): Promise<IssueValues> {
    const some = (values: fc.Arbitrary<JsonData>): Promise<JsonData[]> =>
      fc.sample(fc.noBias(values), { seed: seed++, numRuns: 8 })
    const number = await some(fc.oneof(anyDouble, anyDouble, anyInt64))
    const string = [...(await some(fc.oneof(anyText, aLongText))), `${LONG}a`, `${LONG}b`]
    const time = await some(aTime)
    const any = [null, ...(await some(anyFieldValue)), ...number, ...string, ...time]
    return new IssueValues({ number, string, time, any })
  }

  document(random: SeededRandom): JsonObject {
    return { owner: 'ada', ...this.change(random), ...this.change(random), ...this.change(random) }
  }

  /** One field. In a merge patch, null removes it. */
  change(random: SeededRandom): JsonObject {
    const [first, second] = [choose(random, LABELS), choose(random, LABELS)]
    const labels = choose(random, [[first, second], [first], [], first])
    return choose<JsonObject>(random, [
      { owner: choose(random, OWNERS) },
      { rank: choose(random, this.ranks.any) },
      { rank: choose(random, this.ranks.any) },
      { votes: random.integer(-2, 2) },
      { labels: random.float() < 0.03 ? MANY_LABELS : labels },
      { note: random.integer(0, 9) },
    ])
  }

  filter(random: SeededRandom, index: IndexName): ModelQuery {
    const leading =
      index === 'byLabel' ? LABELS : index === 'mine' || index === 'time' ? OWNERS : undefined
    const equals = leading === undefined ? [] : [choose(random, leading)]
    const type = index === 'number' || index === 'string' || index === 'time' ? index : 'any'
    const value = (): JsonData =>
      index === 'byLabel' ? random.integer(-2, 2) : choose(random, this.ranks[type])
    const startsWith = choose(random, ['', 'a', LONG, `${LONG}b`])
    const filter = choose<ModelQuery>(random, [
      { equals },
      { equals },
      { equals: [...equals, value()] },
      { equals, [choose(random, ['gt', 'gte', 'lt', 'lte'])]: value() },
      { equals, gte: value(), lt: value() },
      type === 'number' || type === 'time'
        ? { equals, gt: value(), lte: value() }
        : { equals, startsWith },
    ])
    return accepted(filter)
  }
}
