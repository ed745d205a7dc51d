/**
 * Finds the commits that a session's actor has made on a key since the session read it. A vector
 * clock has only the actor's newest counter, and may have lost even that to pruning, so the search
 * goes through the key's history. It cannot tell which session made a commit.
 */
import { valueBytes } from '../../../versions/value-codec.ts'
import { counterOf, EMPTY_CLOCK, offlineCounterSince } from '../../../versions/vector-clock.ts'
import type { VectorClock } from '../../../versions/version.ts'
import type { ClientCore } from '../client-core.ts'
import type { CallOptions } from '../options/options.ts'
import { HistoryReader, type PastVersion } from './offline-history.ts'
import { clockOf, type OfflineKeyState, type OfflineVersion } from './offline-key.ts'

/** The search for the origin of a wanted dot ends after this many versions, or bytes of values. */
const VERSIONS_MAX = 1_000
const HISTORY_BYTES_MAX = 16 << 20

type Contents = Pick<PastVersion, 'clock' | 'value' | 'expiry' | 'prunedDot'>

/** A commit of the actor, or the end of the evidence. */
export interface ActorEvent {
  /** The dot of the commit. If `isPruned`, the greatest dot that the clock may have lost. */
  readonly counter: number
  /** The version that the commit wrote or, without `before`, possibly a later one. */
  readonly version: Contents
  /** The predecessor of `version`. If it is unknown, so are the actor's earlier commits. */
  readonly before?: Contents
  /** It is unknown whether the actor has made a commit at all. */
  readonly isPruned?: true
}

/** What to search: the versions after the one that `state` has read, up to `head`. */
export interface EventSearch {
  readonly actor: string
  readonly state: OfflineKeyState
  readonly head: OfflineVersion
  /** The dots of interest. The search ends below the least. */
  readonly dots: readonly number[]
}

const NOTHING: Contents = { clock: EMPTY_CLOCK, value: undefined, expiry: 0 }

/** Yields the newest event first. Reads no history if the head's clock rules out all of `dots`. */
export async function* eventsOfActor(
  core: ClientCore,
  search: EventSearch,
  options: CallOptions,
): AsyncGenerator<ActorEvent> {
  const { actor, state, head, dots } = search
  const base = clockOf(state.read)
  const least = dots.reduce((a, b) => Math.min(a, b), Infinity)
  const mayHaveDot = (version: Contents, timestamp: number): boolean => {
    if (timestamp <= state.read.timestamp) return false
    const [counter, { dropped }] = [counterIn(version, actor), version.clock]
    if (counter > 0) return counter > counterOf(base, actor) && counter >= least
    return dropped > base.dropped && dropped >= least
  }
  const newest: Contents = { ...head, clock: clockOf(head) }
  if (!mayHaveDot(newest, head.timestamp)) return
  const history = new HistoryReader(core, state, options)
  let newer: PastVersion | undefined
  let [count, bytes] = [0, 0]
  for await (const version of history.versionsFrom(head.timestamp)) {
    if (newer !== undefined) {
      const counter = counterAdded(newer, version, search)
      if (counter === undefined) break
      if (counter > 0) yield { counter, version: newer, before: version }
    }
    if (!mayHaveDot(version, version.timestamp)) return
    newer = version
    bytes += version.value === undefined ? 0 : valueBytes(version.value)
    const isFar = ++count > VERSIONS_MAX || bytes > HISTORY_BYTES_MAX
    if (isFar && dots.includes(counterIn(version, actor))) break
  }
  const version = newer ?? newest
  const counter = counterIn(version, actor)
  if (counter === 0) yield { counter: version.clock.dropped, version, isPruned: true }
  else if (newer && (await history.startsWith(newer))) yield { counter, version, before: NOTHING }
  else yield { counter, version }
}

function counterIn({ clock, prunedDot }: Contents, actor: string): number {
  return counterOf(clock, actor) || (prunedDot?.actor === actor ? prunedDot.counter : 0)
}

/** The actor's dot that `newer` adds to its predecessor: 0 if none, undefined if unknown. */
function counterAdded(
  newer: PastVersion,
  older: PastVersion,
  { actor, dots }: EventSearch,
): number | undefined {
  const [counter, earlier] = [counterIn(newer, actor), counterIn(older, actor)]
  if (counter > earlier) return counter
  const { dropped } = newer.clock
  if (earlier > 0 || dropped <= older.clock.dropped || namesItsEdit(newer, older.clock)) return 0
  // Below cluster version 12, a dot that its own write has pruned shows only as `dropped`.
  // Neither sign is proof alone: dots can tie, and a lost write keeps the winner's author.
  const isOwnDate = dots.includes(dropped)
  const isOwnWrite = newer.author === actor
  if (isOwnDate && isOwnWrite) return dropped
  return isOwnWrite || (isOwnDate && newer.author === older.author) ? undefined : 0
}

/** Whether a version shows which offline edit created it. `before` is its predecessor's clock. */
function namesItsEdit({ clock, prunedDot }: PastVersion, before: VectorClock): boolean {
  return prunedDot !== undefined || offlineCounterSince(clock, before) !== undefined
}
