/**
 * Finds which side edited each field with the rule `lww` later: the session knows the dates of its
 * own edits, and the key's history has those of the others. A field whose order stays unknown is
 * left out, and the store then reports a conflict for it.
 */
import { hasCode } from '../../../base/errors.ts'
import { NEWEST_RULES } from '../../../versions/evaluation-rules.ts'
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
import { parseRules } from '../../../versions/json/rules.ts'
import { mergeValues } from '../../../versions/merge.ts'
import { EMPTY_CLOCK, greatestCounter } from '../../../versions/vector-clock.ts'
import type { ClientCore } from '../client-core.ts'
import type { CallOptions, MergeRules } from '../options/options.ts'
import { clusterHas, readVersions } from './offline-fetch.ts'
import { HistoryReader, type PastVersion } from './offline-history.ts'
import {
  baseOf,
  clockOf,
  dotOf,
  idOf,
  trailOf,
  type OfflineKeyState,
  type OfflineVersion,
} from './offline-key.ts'
import { earlierDocuments, textOf } from './offline-trail.ts'

/** The search of one key's history ends after this many versions, or bytes of documents. */
const VERSIONS_MAX = 10_000
const HISTORY_BYTES_MAX = 64 << 20
/** The number of keys whose histories are read concurrently. */
const KEYS_AT_ONCE = 16

/** A pending edit of a document, with the rules that it is committed with. */
export interface RuledEdit {
  readonly state: OfflineKeyState
  readonly rules: MergeRules
  /** The rules of its collection, which the gateway adds. */
  readonly stored: MergeRules
}

export interface FoundOrder {
  /** The timestamp of the stored version that was examined. */
  readonly timestamp: number
  readonly fields: readonly OrderedField[]
  /** The rules to send. */
  readonly rules: MergeRules
}

/** A field that has the rule `lww`, and different values on the two sides. */
interface Contested {
  readonly location: Location
  readonly theirs: string
  /** The side that has the value of the base, if one has. */
  readonly unchanged: Side | undefined
}

/**
 * Returns the order for each edit that has the rule `lww`, by the `idOf` its key.
 * @param remaining returns the options for a request, with the time that is left
 */
export async function findOrders(
  core: ClientCore,
  edits: readonly RuledEdit[],
  remaining: () => CallOptions,
): Promise<Map<string, FoundOrder>> {
  const ruled = edits.filter(({ rules, stored }) =>
    Object.values({ ...stored, ...rules }).includes('lww'),
  )
  const byId = new Map(ruled.map((edit) => [idOf(edit.state), edit]))
  const orders = new Map<string, FoundOrder>()
  if (ruled.length === 0) return orders
  const targets = ruled.map(({ state }) => state)
  const heads = await readVersions(core, targets, remaining()).catch((error: unknown) => {
    // A user who may only write can still commit an edit that needs no order.
    if (hasCode(error, 'PERMISSION_DENIED')) return []
    throw error
  })
  for (let from = 0; from < heads.length; from += KEYS_AT_ONCE) {
    const searches = heads.slice(from, from + KEYS_AT_ONCE).map(async (head) => {
      orders.set(idOf(head), await findOrder(core, byId.get(idOf(head))!, head.read, remaining))
    })
    await Promise.all(searches)
  }
  return orders
}

async function findOrder(
  core: ClientCore,
  edit: RuledEdit,
  head: OfflineVersion,
  remaining: () => CallOptions,
): Promise<FoundOrder> {
  const { state, rules } = edit
  const { timestamp } = head
  const contested = timestamp === state.read.timestamp ? [] : contestedFields(edit, head)
  const mine = myChanges(state, contested)
  if (mine.size === 0) return { timestamp, fields: [], rules }
  const theirs = await theirChanges(new HistoryReader(core, state, remaining()), state, head, mine)
  const laterSideOf = (field: Contested): Side | undefined => {
    const [their, my] = [theirs.get(field), mine.get(field)]
    return their && my && laterOf(their, my)
  }
  if (!(await clusterHas(core, 'fieldMerges', remaining()))) {
    // Such a cluster goes by the dots. Where they are wrong, `atomic` makes it report a conflict.
    const byDots = dotOf(state.edit!) > greatestCounter(clockOf(head)) ? 'mine' : 'theirs'
    const isRight = contested.every((field) => field.unchanged ?? laterSideOf(field) === byDots)
    return { timestamp, fields: [], rules: isRight ? rules : withoutLww(rules) }
  }
  let bytes = 0
  const fields = contested.flatMap((field) => {
    const later = laterSideOf(field)
    // If only the later side differs from the base, the merge takes it anyway.
    if (later === undefined || later !== (field.unchanged ?? later)) return []
    const ordered = orderedField(field.location, field.theirs, later)
    return ordered && (bytes += fieldsBytes([ordered])) <= EDIT_TIMES_BYTES_MAX ? [ordered] : []
  })
  return { timestamp, fields, rules }
}

/** Runs the merge that the store will run, and notes the fields that it asks about. */
function contestedFields({ state, rules, stored }: RuledEdit, head: OfflineVersion): Contested[] {
  const fields: Contested[] = []
  mergeValues(baseOf(state).value, head.value, state.value, {
    text: false,
    mineIsHigher: true,
    evaluation: NEWEST_RULES,
    mergesCreations: true,
    valueByteLimit: Infinity,
    paths: [rules, stored].flatMap((each) => parseRules(Object.entries(each))),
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

function myChanges(state: OfflineKeyState, fields: readonly Contested[]): Map<Contested, TimeSpan> {
  if (fields.length === 0) return new Map()
  const trail = trailOf(state.edit!)
  const changes = new LastChanges(fields, textOf(state.value))
  let date = dotOf(state.edit!)
  for (const earlier of earlierDocuments(trail, textOf(state.value))) {
    if (changes.unchanged.size === 0) break
    changes.before({ from: date, to: date }, earlier.text)
    // The last dates may have been moved back, because the device's clock was ahead.
    date = Math.min(date, earlier.date)
  }
  changes.before({ from: Math.min(trail.since, date), to: date }, textOf(baseOf(state).value))
  return changes.spans
}

/** Reads only as much history as it takes to compare the changes with `mine`. */
async function theirChanges(
  history: HistoryReader,
  { read: base }: OfflineKeyState,
  head: OfflineVersion,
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

function withoutLww(rules: MergeRules): MergeRules {
  const entries = Object.entries(rules)
  return Object.fromEntries(entries.map(([path, rule]) => [path, rule === 'lww' ? 'atomic' : rule]))
}
