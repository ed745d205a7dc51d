/**
 * `kvctl why`: explains a key's recent conflicts and their outcomes, from the shard's conflict log.
 */
import type { KvctlCommand } from '../common/command.ts'
import type {
  ConflictHistory,
  ConflictSide,
  KeyInput,
  LoggedConflict,
} from '../../../client/index.ts'
import {
  describeChange,
  describeClock,
  describeTime,
  describeValue,
} from '../../../versions/describe.ts'
import { displayedValue } from '../../../client/wire/conflicts.ts'
import { typedValue } from '../../../client/wire/values.ts'
import { clockTable } from './clock-text.ts'
import { explainConflict } from './conflict-text.ts'
import { baseFromHistory, resultFromHistory } from './seen-writes.ts'
import { jsonOfKey } from '../../../syntax/exact-json.ts'
import { keyOfArgument, nameOfKey } from '../../../syntax/key-names.ts'
import type { Output } from '../output/output.ts'
import { parseMoment } from '../../../syntax/times.ts'
import { jsonOfValue } from '../../../syntax/values.ts'
import { parseCount } from '../../../syntax/units.ts'

interface WhyFlags {
  readonly limit: string
  readonly at?: string
}

const MERGED_BYTES_MAX = 400

export function addWhyCommand(program: KvctlCommand): void {
  program
    .command('why <key>')
    .description('explain the recent conflicts of a key: both sides, their clocks and the outcome')
    .option('--limit <count>', 'maximum number of conflicts to explain, newest first', '5')
    .option(
      '--at <time>',
      'explain only the conflict with this time or version, with its values in full',
    )
    .epilog(
      `
The table of vector clocks has a column for each actor. "store" stands for all online writes, and
a counter is the time of a write, in UTC. A * marks an entry that the other side had not seen.

Examples:
  kvctl why shopping
  kvctl why shopping --limit 1 -o json
  kvctl why shopping --at 1795396292651000`,
    )
    .run(async (session, name: string, flags: WhyFlags) => {
      const key = keyOfArgument(name)
      const limit = parseCount(flags.limit, '--limit')
      const at = flags.at === undefined ? undefined : parseMoment(flags.at)
      const kv = await session.kv()
      const history = await kv.conflicts(key, { limit, ...(at === undefined ? {} : { at }) })
      const bases = new Map<LoggedConflict, ConflictSide | undefined>()
      const results: typeof bases = new Map()
      for (const conflict of session.output.format === 'name' ? [] : history.conflicts) {
        bases.set(conflict, await baseFromHistory(kv, conflict, at !== undefined))
        if (!session.output.structured) results.set(conflict, await resultFromHistory(kv, conflict))
      }
      printHistory(session.output, key, history, bases, results)
    })
}

/**
 * Exported for tests.
 * @param bases those that the key's history has, if the log lacks them or their author
 * @param results the versions that `lww` stored
 */
export function printHistory(
  output: Output,
  key: KeyInput,
  { conflicts, since }: ConflictHistory,
  bases: ReadonlyMap<LoggedConflict, ConflictSide | undefined> = new Map(),
  results: typeof bases = new Map(),
): void {
  if (output.structured) {
    output.data({
      key: jsonOfKey(key),
      since,
      conflicts: conflicts.map((each) => conflictData(each, bases.get(each), output)),
    })
    return
  }
  if (output.format === 'name') {
    for (const { at } of conflicts) output.line(String(at))
    return
  }
  const reach =
    since === 0
      ? "the shard's conflict log is empty"
      : `the shard's conflict log goes back to ${describeTime(since)}`
  if (conflicts.length === 0) {
    output.line(output.paint('dim', `no conflicts recorded for "${nameOfKey(key)}"; ${reach}`))
    return
  }
  conflicts.forEach((logged) => {
    const conflict = { ...logged, base: bases.get(logged) ?? logged.base }
    output.line(output.paint('bold', headline(conflict)))
    output.line('')
    output.line(explainConflict(conflict, output.hints, conflict.at))
    output.line('')
    for (const line of clockTable(conflict, results.get(logged))) output.line(line && `  ${line}`)
    for (const line of mergedLines(conflict)) output.line(line)
    output.line('')
  })
  output.line(output.paint('dim', reach))
}

function headline({ at, outcome, policy, reason }: LoggedConflict): string {
  const how = outcome === undefined ? `rejected (${reason})` : OUTCOME_TEXT[outcome]
  return `${describeTime(at)}  ${how}, policy ${policy}`
}

const OUTCOME_TEXT = {
  APPLIED: 'applied',
  MERGED: 'merged',
  WON: 'mine won, theirs stays in history',
  LOST: 'mine lost and is kept only in the conflict log',
} as const

function mergedLines({ base, merged }: LoggedConflict): string[] {
  if (merged === undefined) return []
  const value = typedValue(displayedValue(merged))
  const from = typedValue(displayedValue(base))
  // What a preview lacks would appear as a change.
  const isPartial = merged.truncated || base?.truncated === true
  const label = '  result  '
  const margin = ' '.repeat(label.length)
  return [
    '',
    label + describeValue(value, MERGED_BYTES_MAX, !merged.truncated),
    `${margin}version ${describeTime(merged.timestamp)} (${merged.timestamp})`,
    ...(isPartial ? [] : describeChange(from, value)).map((change) => `${margin}  ${change}`),
  ]
}

function conflictData(
  conflict: LoggedConflict,
  foundBase: ConflictSide | undefined,
  { hints }: Output,
): object {
  const { at, outcome, policy, relation, reason, detail, base, theirs, mine, merged } = conflict
  const { fields, fieldCount, recreatedAt } = conflict
  const { client, sequence, expiry } = conflict.id
  return {
    at,
    time: describeTime(at),
    outcome: outcome ?? 'REFUSED',
    policy,
    relation,
    reason,
    ...(detail === undefined ? {} : { detail }),
    ...(fields === undefined ? {} : { fields, fieldCount: fieldCount ?? 0 }),
    ...(recreatedAt === undefined ? {} : { recreatedAt }),
    base: base === undefined ? null : sideData(base),
    ...(foundBase === undefined ? {} : { baseFromHistory: sideData(foundBase) }),
    theirs: theirs === undefined ? null : sideData(theirs),
    mine: sideData(mine),
    ...(merged === undefined ? {} : { merged: sideData(merged) }),
    operation: `${client}/${sequence}/${expiry}`,
    explanation: explainConflict(conflict, hints, at),
  }
}

function sideData(side: ConflictSide): object {
  const { timestamp, author, truncated, clock, clockDropped, expiredAt } = side
  const value = displayedValue(side)
  const actors = Object.keys(clock).sort()
  const counters = actors.map((actor) => clock[actor]!)
  return {
    timestamp,
    time: describeTime(timestamp),
    [side.preview === undefined ? 'value' : 'preview']:
      value === undefined ? null : jsonOfValue(value),
    deleted: value === undefined && expiredAt === undefined,
    ...(expiredAt === undefined ? {} : { expiredAt }),
    author,
    truncated,
    clock,
    ...(clockDropped === 0 ? {} : { clockDropped }),
    clockText: describeClock({ actors, counters, dropped: clockDropped }),
  }
}
