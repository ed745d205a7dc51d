/**
 * Which side edited a field later, for the rule `lww` (docs/internals/versions.md "The later edit
 * of a field"). Versions have no time per field, so an offline session finds the order in its own
 * edits and the key's history, and sends it with its write.
 */
import { partitionPoint } from '../../base/binary-search.ts'
import { CHECKSUM_START, checksumOf, sumLatin1 } from '../checksum.ts'
import { offlineCounterSince } from '../vector-clock.ts'
import type { VectorClock, Version } from '../version.ts'
import { memberText, pointerOf } from './text.ts'

/** Maximum size of the ordered fields of one write, and of one location, in bytes. */
export const EDIT_TIMES_BYTES_MAX = 256 << 10
const LOCATION_BYTES_MAX = 1024
/** The size of an ordered field besides its location. */
const FIELD_BYTES = 8

export type Side = 'theirs' | 'mine'

/**
 * A member's name, an index under the rule `position`, or the element of an array whose member
 * `name` has the text `id`.
 */
export type LocationStep = string | { readonly name: string; readonly id: string }

/** Identifies a field in every version of a document, even if elements have moved. */
export type Location = readonly LocationStep[]

/** What a merge asks about the fields that have the rule `lww`. */
export interface FieldOrder {
  /** Whether `laterSide` may know the field at this location, or one inside it. */
  covers(location: Location): boolean
  /**
   * Undefined if the order is unknown.
   * @param theirs the text of the stored value
   * @param unchanged the side that has the value of the base, if one has
   */
  laterSide(location: Location, theirs: string, unchanged: Side | undefined): Side | undefined
}

/** The order of two edits of a field, as a writer found it. */
export interface OrderedField {
  /** The `locationText` of the field. */
  readonly location: string
  /** The CRC-32 of the stored value that the writer found. The order does not hold for another. */
  readonly theirs: number
  readonly mineIsLater: boolean
}

/** What an offline write knows about the times of its edits. */
export interface EditTimes {
  /** When the first edit was made. The last own dot is the time of the last. */
  readonly since: number
  readonly fields: readonly OrderedField[]
}

/** An edit was made at one of the times in `[from, to]`, in microseconds. */
export interface TimeSpan {
  readonly from: number
  readonly to: number
}

/** Undefined if the location is too long to be sent. */
export function orderedField(
  location: Location,
  theirs: string,
  later: Side,
): OrderedField | undefined {
  const text = locationText(location)
  if (text === undefined) return undefined
  return { location: text, theirs: checksumOfText(theirs), mineIsLater: later === 'mine' }
}

export function fieldsBytes(fields: readonly OrderedField[]): number {
  return fields.reduce((bytes, { location }) => bytes + location.length + FIELD_BYTES, 0)
}

/**
 * A JSON Pointer in which an element is named by its identifying member, as in `/a/"id":7/b`.
 * Undefined if it is too long.
 */
function locationText(location: Location): string | undefined {
  let bytes = 0
  for (const step of location) {
    bytes += typeof step === 'string' ? step.length : step.name.length + step.id.length
  }
  if (bytes > LOCATION_BYTES_MAX) return undefined
  return pointerOf(
    location.map((step) => (typeof step === 'string' ? step : memberText(step.name, step.id))),
  )
}

function checksumOfText(text: string): number {
  return checksumOf(sumLatin1(CHECKSUM_START, text))
}

/** Undefined if the spans overlap. A tie goes to the stored value. */
export function laterOf(theirs: TimeSpan, mine: TimeSpan): Side | undefined {
  if (mine.from > theirs.to) return 'mine'
  return theirs.from >= mine.to ? 'theirs' : undefined
}

/** When the changes of a version were made. `before` is the clock of its predecessor. */
export function spanOfVersion(
  version: Pick<Version, 'clock' | 'timestamp' | 'editedSince' | 'prunedDot'>,
  before: VectorClock,
): TimeSpan {
  const { clock, timestamp, editedSince, prunedDot } = version
  // An entry that is the smallest of a full clock is pruned by its own write.
  const unnamed = clock.dropped > before.dropped ? clock.dropped : timestamp
  const to = offlineCounterSince(clock, before) ?? prunedDot?.counter ?? unnamed
  return { from: editedSince ?? to, to }
}

/** The order that a writer has sent. */
export function givenOrder(fields: readonly OrderedField[]): FieldOrder {
  const byLocation = new Map<string | undefined, OrderedField>(
    fields.map((field) => [field.location, field]),
  )
  const sorted = fields.map(({ location }) => location).sort()
  return {
    covers(location) {
      const text = fields.length === 0 ? undefined : locationText(location)
      return text !== undefined && (byLocation.has(text) || hasPrefix(sorted, `${text}/`))
    },
    laterSide(location, theirs) {
      const field = byLocation.get(locationText(location))
      if (field?.theirs !== checksumOfText(theirs)) return undefined
      return field.mineIsLater ? 'mine' : 'theirs'
    },
  }
}

function hasPrefix(sorted: readonly string[], prefix: string): boolean {
  const first = partitionPoint(sorted.length, (at) => sorted[at]! < prefix)
  return sorted[first]?.startsWith(prefix) === true
}
