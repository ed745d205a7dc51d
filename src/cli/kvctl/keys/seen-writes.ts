/** What a side of a logged conflict had seen: single writes, and its base. Also its result. */
import { ignoring, RingKvError } from '../../../base/errors.ts'
import type {
  ConflictSide,
  KeyVersion,
  LoggedConflict,
  RingKvClient,
  VectorClock,
} from '../../../client/index.ts'
import { displayedValue, withPreview } from '../../../client/wire/conflicts.ts'
import { typedValue, untypedValue } from '../../../client/wire/values.ts'
import { SIDE_BOUNDS, truncateValue } from '../../../versions/truncate-explanation.ts'
import { compareDots } from '../../../versions/vector-clock.ts'
import type { Dot } from '../../../versions/version.ts'

/** The entries of a clock, newest first. */
export function dotsOf(counters: VectorClock['counters']): Dot[] {
  return Object.entries(counters)
    .map(([actor, counter]) => ({ actor, counter }))
    .sort((a, b) => compareDots(b, a))
}

/** Undefined if pruning, or the truncation of the clock in the log, may have removed the entry. */
export function hasSeen(side: ConflictSide, { actor, counter }: Dot): boolean | undefined {
  if (Object.hasOwn(side.clock, actor)) return counter <= side.clock[actor]!
  const counters = Object.values(side.clock)
  const isCut = side.truncated && counters.length >= SIDE_BOUNDS.clockActors
  return counter > (isCut ? Math.min(...counters) : side.clockDropped) ? false : undefined
}

/**
 * Finds the base of a conflict under `lww`, which is decided without one and so logs none.
 * Undefined if the history no longer has it or cannot be read: the log alone explains the conflict.
 * @param isWhole do not truncate the value as the log does
 */
export async function baseFromHistory(
  kv: Pick<RingKvClient, 'history'>,
  { keyspace, keyBytes, policy, relation, base, theirs, mine }: LoggedConflict,
  isWhole: boolean,
): Promise<ConflictSide | undefined> {
  const isCompared = relation === 'STALE' || relation === 'CONCURRENT'
  const versionAt = async (at: number): Promise<KeyVersion | undefined> =>
    (await kv.history(keyBytes, { keyspace, at, limit: 1 }).catch(ignoring('SNAPSHOT_TOO_OLD')))
      ?.versions[0]
  // An offline write brings its base, but does not know who wrote it.
  if (relation === 'CONCURRENT' && base?.author === '' && base.timestamp > 0) {
    const stored = await versionAt(base.timestamp).catch(() => undefined)
    if (stored?.timestamp !== base.timestamp || stored.author === '') return undefined
    return withPreview({ ...base, value: displayedValue(base), author: stored.author })
  }
  if (policy !== 'lww' || !isCompared || base !== undefined || theirs === undefined)
    return undefined
  const found = await newestSeen(versionAt, mine, theirs.timestamp).catch((error: unknown) => {
    if (!(error instanceof RingKvError)) throw error
  })
  if (found?.clock === undefined) return undefined
  const { timestamp, author, expiry, clock } = found
  // An offline edit has added the newest entry. The others are those of its context.
  const isBase = dotsOf(mine.clock)
    .slice(relation === 'CONCURRENT' ? 1 : 0)
    .every(({ actor, counter }) => clock.counters[actor] === counter)
  const hasExpired = found.value === undefined && expiry !== 0
  if (!isBase || hasExpired) return undefined
  const whole = typedValue(found.value)
  const kept = whole === undefined || isWhole ? whole : truncateValue(whole, SIDE_BOUNDS.valueBytes)
  const side = { timestamp, author, value: untypedValue(kept), truncated: kept !== whole }
  return withPreview({ ...side, clock: clock.counters, clockDropped: clock.dropped })
}

/** The version that `lww` stored, which the log lacks. Undefined if the history lacks it too. */
export async function resultFromHistory(
  kv: Pick<RingKvClient, 'history'>,
  { keyspace, keyBytes, outcome, at }: LoggedConflict,
): Promise<ConflictSide | undefined> {
  if (outcome !== 'WON' && outcome !== 'LOST') return undefined
  const history = await kv.history(keyBytes, { keyspace, at, limit: 1 }).catch((error: unknown) => {
    if (!(error instanceof RingKvError)) throw error
  })
  const stored = history?.versions[0]
  if (stored?.timestamp !== at || stored.clock === undefined) return undefined
  const { value, author, expiry, clock } = stored
  const hasExpired = value === undefined && expiry !== 0
  // History has no value for a version that has expired since.
  if (hasExpired && expiry > at) return undefined
  const clocks = { clock: clock.counters, clockDropped: clock.dropped }
  const expired = hasExpired ? { expiredAt: expiry } : undefined
  return { timestamp: at, value, author, truncated: false, ...clocks, ...expired }
}

/**
 * The newest version up to `until` that `mine` had seen. Each version has seen all earlier ones, so
 * bisection finds it, however many versions the writer has missed.
 */
async function newestSeen(
  versionAt: (at: number) => Promise<KeyVersion | undefined>,
  mine: ConflictSide,
  until: number,
): Promise<KeyVersion | undefined> {
  const isMissed = (version: KeyVersion | undefined): boolean =>
    version?.clock !== undefined &&
    (version.clock.dropped > mine.clockDropped ||
      dotsOf(version.clock.counters).some((dot) => hasSeen(mine, dot) === false))
  let [low, high] = [0, until]
  for (;;) {
    const newest = await versionAt(high)
    if (!isMissed(newest)) return newest
    high = newest!.timestamp - 1
    const middle = Math.ceil((low + high) / 2)
    const probed = await versionAt(middle)
    if (isMissed(probed)) high = probed!.timestamp - 1
    else low = middle
  }
}
