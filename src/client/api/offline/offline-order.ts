/**
 * Finds which side edited each field with the rule `lww` later: the session knows the dates of its
 * own edits, and the key's history has those of the others. A field whose order stays unknown is
 * left out, and the store then reports a conflict for it.
 */
import { slicesOf } from '../../../base/iterators.ts'
import {
  EDIT_TIMES_BYTES_MAX,
  fieldsBytes,
  laterOf,
  orderedField,
  spanOfVersion,
  type Location,
  type OrderedField,
  type Side,
  type TimeSpan,
} from '../../../versions/json/field-order.ts'
import { LastChanges } from '../../../versions/json/last-changes.ts'
import type { PathRule } from '../../../versions/json/rules.ts'
import type { Value } from '../../../versions/value.ts'
import { EMPTY_CLOCK, greatestCounter } from '../../../versions/vector-clock.ts'
import type { MergeRules } from '../options/options.ts'
import { beginSnapshot, readVersions, type Call } from './offline-fetch.ts'
import { HistoryReader, type PastVersion } from './offline-history.ts'
import {
  after,
  clockOf,
  editsOf,
  idOf,
  type Base,
  type Contents,
  type KeyState,
} from './offline-log.ts'
import { pathsOf } from './offline-patches.ts'
import { mergeLocally } from './offline-rules.ts'

/** The search of one key's history ends after this many versions, or bytes of documents. */
const VERSIONS_MAX = 10_000
const HISTORY_BYTES_MAX = 64 << 20
/** The number of keys whose histories are read concurrently. */
const KEYS_AT_ONCE = 16

/** A pending edit of a document, with the rules that it is committed with. */
export interface RuledEdit {
  readonly state: KeyState
  readonly rules: MergeRules
  /** The rules of its collection, which the gateway adds. */
  readonly stored: MergeRules
}

export interface FoundOrder {
  /** The timestamp of the stored version that was examined. */
  readonly timestamp: number
  readonly fields: readonly OrderedField[]
}

/** A field that has the rule `lww`, and different values on the two sides. */
interface Contested {
  readonly location: Location
  readonly theirs: string
  /** The side that has the value of the base, if one has. */
  readonly unchanged: Side | undefined
}

/** Returns the order for each edit that has the rule `lww`, by the `idOf` its key. */
export async function findOrders(
  call: Call,
  edits: readonly RuledEdit[],
): Promise<Map<string, FoundOrder>> {
  // An answer gets no order, so it conflicts if such a field has changed again.
  const ruled = edits.filter(
    ({ state, rules, stored }) =>
      !state.replaced && Object.values({ ...stored, ...rules }).includes('lww'),
  )
  const orders = new Map<string, FoundOrder>()
  if (ruled.length === 0) return orders
  const targets = ruled.map(({ state }) => state)
  const at = await beginSnapshot(call)
  const heads = await readVersions(call, targets, at)
  for (const some of slicesOf(ruled, KEYS_AT_ONCE)) {
    const searches = some.map(async ({ state, rules, stored }) => {
      const id = idOf(state)
      orders.set(id, await findOrder(call, state, pathsOf(rules, stored), heads.get(id)!, at))
    })
    await Promise.all(searches)
  }
  return orders
}

export async function findOrder(
  call: Call,
  state: KeyState,
  paths: readonly PathRule[],
  head: Base,
  now: number,
): Promise<FoundOrder> {
  const { timestamp } = head
  const isRuled = timestamp !== state.base.timestamp && paths.some(({ kind }) => kind === 'lww')
  const contested = isRuled ? contestedFields(state, paths, head) : []
  const mine = myChanges(state, contested, now)
  if (mine.size === 0) return { timestamp, fields: [] }
  const theirs = await theirChanges(new HistoryReader(call, state), state, head, mine)
  const laterSideOf = (field: Contested): Side | undefined => {
    const [their, my] = [theirs.get(field), mine.get(field)]
    return their && my && laterOf(their, my)
  }
  let bytes = 0
  const fields = contested.flatMap((field) => {
    const later = laterSideOf(field)
    // If only the later side differs from the base, the merge takes it anyway.
    if (later === undefined || later !== (field.unchanged ?? later)) return []
    const ordered = orderedField(field.location, field.theirs, later)
    return ordered && (bytes += fieldsBytes([ordered])) <= EDIT_TIMES_BYTES_MAX ? [ordered] : []
  })
  return { timestamp, fields }
}

/** Runs the merge that the store will run, and notes the fields that it asks about. */
function contestedFields(state: KeyState, paths: readonly PathRule[], head: Base): Contested[] {
  const fields: Contested[] = []
  const rules = { policy: 'auto', paths, fields: [] } as const
  mergeLocally(state, head, rules, {
    fieldOrder: {
      covers: () => true,
      laterSide(location, theirs, unchanged) {
        fields.push({ location: [...location], theirs, unchanged })
        return undefined
      },
    },
  })
  return fields
}

/** When the log last changed each field. `now` is the cluster's time, which no edit is after. */
function myChanges(
  state: KeyState,
  fields: readonly Contested[],
  now: number,
): Map<Contested, TimeSpan> {
  const { key, base, log, replaced } = state
  const spans = new Map<Contested, TimeSpan>()
  if (fields.length === 0) return spans
  let contents: Contents = base
  let text = textOf(base.value)
  // An answer does not tell which of its edits has changed a field.
  const earliest = replaced ? editsOf(state)[0]!.date : Infinity
  /** The first of the edits since the last value that is known. */
  let from = earliest
  for (const edit of log) {
    const to = Math.min(edit.date, now)
    from = Math.min(from, to)
    contents = after(key, contents, edit)
    if (contents.digest !== undefined) continue
    const changes = new LastChanges(fields, textOf(contents.value))
    changes.before({ from, to }, text)
    for (const [field, span] of changes.spans) spans.set(field, span)
    text = textOf(contents.value)
    from = earliest
  }
  return spans
}

/** Reads only as much history as it takes to compare the changes with `mine`. */
async function theirChanges(
  history: HistoryReader,
  { base }: KeyState,
  head: Base,
  mine: ReadonlyMap<Contested, TimeSpan>,
): Promise<Map<Contested, TimeSpan>> {
  const changes = new LastChanges([...mine.keys()], textOf(head.value))
  let newer: PastVersion | undefined
  let [count, bytes] = [0, 0]
  /** No edit in the versions that remain is later than this. */
  let bound = greatestCounter(clockOf(head))
  for await (const version of history.versionsFrom(head.timestamp)) {
    const text = textOf(version.value)
    if (newer !== undefined) changes.before(spanOfVersion(newer, version.clock), text)
    if (version.timestamp <= base.timestamp) return changes.spans
    newer = version
    bound = greatestCounter(version.clock)
    bytes += text.length
    const isDecided = [...changes.unchanged.keys()].every((field) => mine.get(field)!.from > bound)
    if (isDecided || ++count >= VERSIONS_MAX || bytes >= HISTORY_BYTES_MAX) {
      newer = undefined
      break
    }
  }
  if (newer !== undefined && (await history.startsWith(newer))) {
    changes.before(spanOfVersion(newer, EMPTY_CLOCK), '')
  }
  for (const field of changes.unchanged.keys()) changes.spans.set(field, { from: 0, to: bound })
  return changes.spans
}

/** The canonical text of a document; empty for any other value. */
function textOf(value: Value | undefined): string {
  return value?.type === 'json' ? value.value : ''
}
