/**
 * Generated ids: 32 hexadecimal digits, which are the job's first due time, a fixed marker and a
 * random part. Release 0.10 writes no marker, and the ids of release 0.9 are all random.
 *
 * A job with such an id can only be found by a search once it has left its first key. An id of the
 * caller's can have the same form, such as an MD5 digest, and must not cost a search.
 */
import { decodeOrderedKey } from '../wire/ordered-key-decoder.ts'
import { readPositions } from './queue-cursor.ts'
import type { QueueContext } from './queue-keys.ts'
import type { Runtime } from './runtime.ts'

export const GENERATED_ID_LENGTH = 32
const DUE_DIGITS = 13
const MARKER = 'e0e'
const FORM = /^[0-9a-f]{32}$/
const DAY_MICROS = 86_400_000_000
/** An id without the marker counts as generated if its time is this recent. */
const RECENT_MICROS = 30 * DAY_MICROS
/** The number of waiting jobs at each end of the queue that are checked for older ids. */
const SAMPLE_JOBS = 16

export function generatedId(due: number, runtime: Runtime): string {
  const time = due.toString(16).padStart(DUE_DIGITS, '0').slice(-DUE_DIGITS)
  return (time + MARKER + runtime.uniqueId()).slice(0, GENERATED_ID_LENGTH)
}

/** In microseconds; undefined = the id does not have the form of a generated one. */
export function firstDueOf(id: string): number | undefined {
  return FORM.test(id) ? Number.parseInt(id.slice(0, DUE_DIGITS), 16) : undefined
}

/** Whether the id looks generated, with a time at which a worker can have received its job. */
export function mayHaveMoved(id: string, runtime: Runtime): boolean {
  const age = runtime.clusterTime() - (firstDueOf(id) ?? Infinity)
  return age > -DAY_MICROS && (age < RECENT_MICROS || id.startsWith(MARKER, DUE_DIGITS))
}

/** Whether the first or last waiting jobs include one that its id gives no way to find. */
export async function hasOlderIds(context: QueueContext, at: number): Promise<boolean> {
  const { kv, keys } = context
  const { cursor: start } = await readPositions(context)
  const sample = { ...keys.range(keys.ready), start, at, keysOnly: true, limit: SAMPLE_JOBS }
  const ends = await Promise.all([kv.scanPage(sample), kv.scanPage({ ...sample, reverse: true })])
  const idKeys = ends
    .flatMap(({ rows }) => rows)
    .flatMap(({ key }) => {
      if (keys.dueOf(key) === 0) return []
      const [due, id] = decodeOrderedKey(key.slice(keys.ready.length), ['number', 'string'])
      return (firstDueOf(id) ?? due) === due || mayHaveMoved(id, context.runtime)
        ? []
        : keys.idKey(id)
    })
  return (await kv.getMany(idKeys, { ...keys.scope, at })).includes(undefined)
}
