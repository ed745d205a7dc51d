/**
 * Finds the edits of a commit whose dot another session of the actor has already stored on the same
 * key. The store would take such an edit for a repetition, and report it as applied without effect.
 *
 * A repetition writes nothing, so a commit of one key is checked afterwards, from its response. A
 * commit of several must not write the others, so it is also checked before it is sent.
 */
import { hasCode, rejectionError, RingKvError } from '../../../base/errors.ts'
import { keyBytes, keyString, keyText } from '../../../base/ids.ts'
import { slicesOf } from '../../../base/iterators.ts'
import { messageOf } from '../../../base/message-of.ts'
import { counterOf } from '../../../versions/vector-clock.ts'
import type { Conflict, ConflictSide } from '../../wire/conflicts.ts'
import type { ConflictDetails } from '../../wire/errors.ts'
import { untypedValue } from '../../wire/values.ts'
import type { ClientCore } from '../client-core.ts'
import type { CallOptions } from '../options/options.ts'
import type { OneShotResult } from '../transactions/transact-once.ts'
import { eventsOfActor } from './offline-events.ts'
import { readVersions, readVersionsAt, type FetchedVersion } from './offline-fetch.ts'
import {
  clockOf,
  dotOf,
  idOf,
  markSent,
  possibleDots,
  type OfflineKeyState,
  type OfflineVersion,
} from './offline-key.ts'
import { isOwnEvent, mayBeEarlierPut } from './offline-recognize.ts'

/** The number of keys whose histories are read concurrently. */
const KEYS_AT_ONCE = 16

/** The conflict of each tied edit, by the `idOf` its key. */
export type Ties = ReadonlyMap<string, Conflict>

/** The checks of one commit. */
export class TieCheck {
  private readonly core: ClientCore
  /** The edits as they were before this commit, by `idOf`. */
  private readonly states: ReadonlyMap<string, OfflineKeyState>
  private readonly remaining: () => CallOptions
  /** The keys whose edit an earlier commit of the session has stored. */
  private readonly repeated = new Set<string>()

  /** @param remaining returns the options for a request, with the time that is left */
  constructor(core: ClientCore, states: TieCheck['states'], remaining: () => CallOptions) {
    this.core = core
    this.states = states
    this.remaining = remaining
  }

  async beforeSending(): Promise<Ties> {
    const states = [...this.states.values()]
    // A tie with an earlier dot of the edit would make the store overwrite the other session's.
    if (states.length === 1 && markSent(states[0]!).sent.length === 1) return new Map()
    return retryIfUnreachable(async () => this.tiesWith(await this.readHeads()))
  }

  async after({ results, timestamp }: OneShotResult): Promise<Ties> {
    const open = [...this.states].filter(([id]) => !this.repeated.has(id))
    if (open.length === 0) return new Map()
    const result = results?.length === 1 ? results[0] : undefined
    if (result?.kind === 'written') {
      if (result.timestamp === timestamp) return new Map()
      const [id, state] = open[0]!
      return retryIfUnreachable(async () => {
        const heads = await this.readHeads()
        if (possibleDots(state).includes(dotOf(state.edit!))) return this.tiesWith(heads)
        return new Map([[id, this.conflictOf(state, heads[0])]])
      })
    }
    // The results of a commit across shards do not show a repetition, but its versions do.
    try {
      const targets = open.map(([, state]) => state)
      const heads = await readVersionsAt(this.core, targets, timestamp, this.remaining())
      return await this.tiesWith(heads.filter(({ read }) => read.timestamp < timestamp))
    } catch {
      // The commit has taken effect, so neither a timeout nor an abort may report it as failed.
      return new Map()
    }
  }

  /** None if a value is too large to read, because an edit may still replace it. */
  private async readHeads(): Promise<FetchedVersion[]> {
    try {
      return await readVersions(this.core, [...this.states.values()], this.remaining())
    } catch (error) {
      if (hasCode(error, 'ANSWER_TOO_LARGE')) return []
      throw error
    }
  }

  private async tiesWith(heads: readonly FetchedVersion[]): Promise<Ties> {
    const ties = new Map<string, Conflict>()
    for (const some of slicesOf(heads, KEYS_AT_ONCE)) {
      const found = await Promise.all(some.map((head) => this.isTied(idOf(head), head.read)))
      for (const head of some.filter((_, at) => found[at]))
        ties.set(idOf(head), this.conflictOf(this.states.get(idOf(head))!, head))
    }
    return ties
  }

  private async isTied(id: string, head: OfflineVersion): Promise<boolean> {
    const { actor } = this.core.defaults
    const state = this.states.get(id)!
    const dots = markSent(state).sent
    const newest = counterOf(clockOf(head), actor)
    if (newest > 0 && !dots.includes(newest)) return false
    const search = { actor, state, head, dots }
    for await (const event of eventsOfActor(this.core, search, this.remaining())) {
      if (event.isPruned || !dots.includes(event.counter)) return false
      if (!isOwnEvent(state, event) || mayBeEarlierPut(state, event, head)) return true
      if (event.counter === dots.at(-1)) this.repeated.add(id)
      return false
    }
    return false
  }

  /** What the store would have reported if the dots had differed. */
  private conflictOf(state: OfflineKeyState, head: FetchedVersion | undefined): Conflict {
    const { actor } = this.core.defaults
    const timestamp = this.core.dispatcher.clusterClock.now()
    const mine = sideOf({ ...state.read, value: state.value, timestamp }, actor)
    return {
      keyspace: state.keyspace,
      key: keyString(state.key),
      keyBytes: keyBytes(state.key),
      relation: 'UNKNOWN',
      reason: 'UNKNOWN_CONTEXT',
      detail: { kind: 'unknown', cause: 'PREVIOUS_DOT_MISSING' },
      base: undefined,
      theirs: head && sideOf(head.read, head.author),
      mine: { ...mine, clock: { ...mine.clock, [actor]: dotOf(state.edit!) } },
      newestContext: head?.read.context ?? new Uint8Array(0),
    }
  }
}

/** Programs repeat a commit after `RETRY`, but do not expect the errors of a read from it. */
async function retryIfUnreachable(check: () => Promise<Ties>): Promise<Ties> {
  try {
    return await check()
  } catch (error) {
    if (!hasCode(error, 'NO_QUORUM') && !hasCode(error, 'DEADLINE')) throw error
    throw new RingKvError('RETRY', `the commit could not read its keys: ${messageOf(error)}`)
  }
}

/** @param states the edits of the commit, by `idOf` */
export function tieError(
  ties: Ties,
  states: ReadonlyMap<string, OfflineKeyState>,
): RingKvError<ConflictDetails> {
  const [id] = ties.keys()
  const message =
    `another session of this actor has stored an edit of "${keyText(states.get(id!)!.key)}" ` +
    'with the same timestamp: call redo or takeTheirs, and commit again'
  return rejectionError('CONFLICT', message, { conflicts: [...ties.values()] })
}

function sideOf(version: OfflineVersion, author: string): ConflictSide {
  const { actors, counters, dropped } = clockOf(version)
  return {
    timestamp: version.timestamp,
    value: untypedValue(structuredClone(version.value)),
    author,
    truncated: false,
    clock: Object.fromEntries(actors.map((actor, at) => [actor, counters[at]!])),
    clockDropped: dropped,
  }
}
