/** Formats vector clocks for kvctl: on one line for a version, and side by side for a conflict. */
import type { ConflictSide, LoggedConflict, VectorClock } from '../../../client/index.ts'
import { displayedValue } from '../../../client/wire/conflicts.ts'
import { typedValue } from '../../../client/wire/values.ts'
import { counted } from '../../../syntax/counted.ts'
import { isStoreActor } from '../../../versions/actor.ts'
import { describeActor, describeTime, describeValue } from '../../../versions/describe.ts'
import { compareDots } from '../../../versions/vector-clock.ts'
import type { Dot } from '../../../versions/version.ts'
import { dotsOf, hasSeen } from './seen-writes.ts'

const LINE_ACTORS_MAX = 3
/** The columns of times in a table: those of the actors, and one for pruning. */
const TIME_COLUMNS_MAX = 4
/** Characters shown of an actor's name in a line. */
const NAME_LENGTH_MAX = 24
const VALUE_BYTES_MAX = 40
/** A name that is no wider than a time, in any terminal. Others get a number and a footnote. */
const FITTING_NAME = /^[ -~]{1,16}$/

/** The newest entries of the clock of the version that was written at `writtenAt`. */
export function clockLine({ counters, dropped }: VectorClock, writtenAt: number): string {
  const time = (micros: number): string => timeText(micros, dayOf(micros) !== dayOf(writtenAt))
  const dots = dotsOf(counters)
  const parts = dots
    .slice(0, LINE_ACTORS_MAX)
    .map(({ actor, counter }) => `${describeActor(shortName(actor))} ${time(counter)}`)
  if (dots.length > parts.length) parts.push(`${dots.length - parts.length} more`)
  if (dropped > 0) parts.push('pruned')
  return parts.join(', ')
}

/** Omits the middle, because the names of devices often differ only at the end. */
function shortName(actor: string): string {
  const characters = Array.from(actor)
  const half = NAME_LENGTH_MAX / 2
  if (characters.length <= NAME_LENGTH_MAX) return actor
  return [...characters.slice(0, half - 1), '…', ...characters.slice(-half)].join('')
}

/** An entry that the other side lacks (`*`), may have pruned (`?`), or has. */
type Mark = '*' | '?' | ''

interface Row {
  readonly name: string
  readonly side: ConflictSide
  /** Newest first. */
  readonly entries: readonly (Dot & { readonly mark: Mark })[]
}

/** A table with a row for each side and a column for each actor, and what follows from it. */
export function clockTable(conflict: LoggedConflict, result?: ConflictSide): string[] {
  const { rows, verdict } = explainClocks(conflict, result)
  const actors = actorsByRelevance(rows)
  const shown = actors.slice(0, TIME_COLUMNS_MAX - Number(hasPruned(rows))).sort(storeFirst)
  const footnoted = shown.filter((actor) => !FITTING_NAME.test(describeActor(actor)))
  const titleOf = (actor: string): string =>
    footnoted.includes(actor) ? `[${footnoted.indexOf(actor) + 1}]` : describeActor(actor)
  const hidden = actors.slice(shown.length)
  const marked = hidden.filter((actor) => rows.some((row) => entryOf(row, actor)?.mark === '*'))
  const rest = `${counted(hidden.length, 'more actor')}, ${marked.length} with a *; -o json lists them`
  return [
    ...aligned(cellsOf(rows, shown, titleOf)),
    ...footnoted.map((actor) => `${titleOf(actor)} ${describeActor(actor)}`),
    ...(hidden.length === 0 ? [] : [rest]),
    '',
    ...verdict,
  ]
}

/**
 * The marked clocks of a conflict, and what follows from them. The web console shows them too.
 * @param result the version that `lww` stored
 */
export function explainClocks(
  conflict: LoggedConflict,
  result: ConflictSide | undefined,
): { rows: Row[]; verdict: string[] } {
  const rows = rowsOf(conflict, result)
  return { rows, verdict: [...verdictOf(conflict, rows), ...winnerOf(conflict)] }
}

function rowsOf(
  { relation, base, theirs, mine, merged }: LoggedConflict,
  result: ConflictSide | undefined,
): Row[] {
  const isCompared = relation === 'STALE' || relation === 'CONCURRENT'
  const row = (name: string, side: ConflictSide | undefined, other?: ConflictSide): Row[] => {
    if (side === undefined) return []
    const markOf = (dot: Dot): Mark => {
      const isSeen = !isCompared || other === undefined || hasSeen(other, dot)
      return isSeen === undefined ? '?' : isSeen ? '' : '*'
    }
    const entries = dotsOf(side.clock).map((dot) => ({ ...dot, mark: markOf(dot) }))
    return [{ name, side, entries }]
  }
  return [
    ...row('base', base),
    ...row('theirs', theirs, mine),
    // An online write has only the entries of its base, all of which theirs has seen.
    ...row('mine', mine, relation === 'CONCURRENT' ? theirs : undefined),
    ...row('merged', merged),
    ...row('result', result),
  ]
}

/** The newest marked entry of each side, the store, the other marked entries, and then the rest. */
function actorsByRelevance(rows: readonly Row[]): string[] {
  const all = rows.flatMap(({ entries }) => entries).sort((a, b) => compareDots(b, a))
  const ranked = [
    ...rows.flatMap(({ entries }) => entries.find(({ mark }) => mark !== '') ?? []),
    ...all.filter(({ actor }) => isStoreActor(actor)),
    ...all.filter(({ mark }) => mark !== ''),
    ...all,
  ]
  return [...new Set(ranked.map(({ actor }) => actor))]
}

function hasPruned(rows: readonly Row[]): boolean {
  return rows.some(({ side }) => side.clockDropped > 0)
}

function storeFirst(a: string, b: string): number {
  return Number(isStoreActor(b)) - Number(isStoreActor(a)) || (a < b ? -1 : 1)
}

function entryOf({ entries }: Row, actor: string): Row['entries'][number] | undefined {
  return entries.find((entry) => entry.actor === actor)
}

function cellsOf(
  rows: readonly Row[],
  actors: readonly string[],
  titleOf: (actor: string) => string,
): string[][] {
  const counters = rows.flatMap((row) => [
    row.side.clockDropped,
    ...actors.map((actor) => entryOf(row, actor)?.counter ?? 0),
  ])
  const hasDates = new Set(counters.filter((each) => each > 0).map(dayOf)).size > 1
  const time = (micros = 0): string => (micros === 0 ? '' : timeText(micros, hasDates))
  const isPruned = hasPruned(rows)
  return [
    ['', ...actors.map(titleOf), ...(isPruned ? ['pruned up to'] : []), 'value'],
    ...rows.map((row) => {
      const { truncated, clockDropped, expiredAt } = row.side
      const entries = actors.map((actor) => entryOf(row, actor))
      return [
        row.name,
        ...entries.map((entry) => time(entry?.counter) + (entry?.mark ?? '')),
        ...(isPruned ? [time(clockDropped)] : []),
        expiredAt !== undefined
          ? '(expired)'
          : describeValue(typedValue(displayedValue(row.side)), VALUE_BYTES_MAX, !truncated),
      ]
    }),
  ]
}

function aligned(lines: readonly (readonly string[])[]): string[] {
  const widthOf = (column: number): number => Math.max(...lines.map((line) => line[column]!.length))
  return lines.map((line) =>
    line
      .map((cell, column) => cell.padEnd(widthOf(column)))
      .join('  ')
      .trimEnd(),
  )
}

function verdictOf(conflict: LoggedConflict, rows: readonly Row[]): string[] {
  const { relation, theirs, mine } = conflict
  if (relation === 'EXISTS') return ['The clocks were not compared: the key has a value.']
  if (relation === 'CONCURRENT' && theirs === undefined)
    return [
      'The clocks were not compared: the key was deleted or expired, and has no version left.',
    ]
  if (relation === 'UNKNOWN' || theirs === undefined) {
    return ["The clocks have no known order: mine does not fit the key's history."]
  }
  const has = (name: string, mark: Mark): boolean =>
    rows.some((row) => row.name === name && row.entries.some((entry) => entry.mark === mark))
  const isUncertain = has('theirs', '?') || has('mine', '?')
  const legend = isUncertain ? ['?: the other clock is pruned beyond this entry.'] : []
  if (relation === 'CONCURRENT' && has('theirs', '*') && has('mine', '*')) {
    return ['Concurrent: each clock has an entry (*) that the other lacks.', ...legend]
  }
  if (isOfSameActor(conflict)) {
    return [
      `Concurrent: theirs is from another session of ${describeActor(mine.author)}. Sessions of one actor share an entry, so their clocks look ordered.`,
    ]
  }
  const word = relation === 'STALE' ? 'Stale' : 'Concurrent'
  if (has('theirs', '*')) return [`${word}: theirs has an entry (*) that mine lacks.`, ...legend]
  if (isUncertain || theirs.clockDropped > mine.clockDropped) {
    return [`${word}: the entry that mine lacks has been pruned.`, ...legend]
  }
  return displayedValue(theirs) === undefined
    ? [`${word}: mine has seen every write, but not the expiry, which changes no clock.`]
    : [`${word}: mine has seen every write, but started from a value that is not the stored one.`]
}

/** Whether theirs is an offline edit of the same actor, which the base does not have. */
function isOfSameActor({ relation, base, theirs, mine }: LoggedConflict): boolean {
  if (relation !== 'CONCURRENT' || theirs?.author !== mine.author) return false
  const isAfterBase = theirs.timestamp > (base?.timestamp ?? 0)
  return isAfterBase && (theirs.clock[mine.author] ?? 0) > (base?.clock[mine.author] ?? 0)
}

/** Under `lww` the higher dot wins. A side's dot is the newest entry of its clock. */
function winnerOf({ outcome, relation, theirs, mine }: LoggedConflict): string[] {
  if (outcome !== 'WON' && outcome !== 'LOST') return []
  if (relation === 'STALE') {
    return ['Mine won: an online write is made when it arrives, after every stored write.']
  }
  const [ours, other] = [dotsOf(mine.clock)[0], dotsOf(theirs?.clock ?? {})[0]]
  if (ours === undefined || other === undefined) return []
  const [name, winner, loser] = outcome === 'WON' ? ['Mine', ours, other] : ['Theirs', other, ours]
  if (winner.counter === loser.counter) {
    const order = `${describeActor(winner.actor)} sorts after ${describeActor(loser.actor)}`
    return [`${name} won: both were made at the same time, and ${order}.`]
  }
  const hasDates = dayOf(winner.counter) !== dayOf(loser.counter)
  const [later, earlier] = [winner, loser].map(({ counter }) => timeText(counter, hasDates))
  return [`${name} won: it was made later, at ${later!} against ${earlier!}.`]
}

function dayOf(micros: number): string {
  return describeTime(micros).split('T')[0]!
}

/** In UTC. Counters can differ by one microsecond, so no digit is omitted. */
function timeText(micros: number, hasDate: boolean): string {
  const text = describeTime(micros)
  return hasDate ? text : text.slice(text.indexOf('T') + 1, -1)
}
