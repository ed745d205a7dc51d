/** Reads one page of a catch-up search (shard/reads/changes.ts) from an engine snapshot. */
import type { Timestamp } from '../../base/ids.ts'
import type { ShardMachine } from '../../shard/machine.ts'
import {
  bytesOfChange,
  isBefore,
  type Change,
  type ChangedKey,
  type ChangesFilter,
  type ChangesPlan,
  type ChangesPosition,
  type KeyVersions,
} from '../../shard/reads/changes.ts'
import { ListedKeys, type ListedKey } from '../../shard/reads/listed-keys.ts'
import type { ReadTooOld } from '../../shard/reads/reads.ts'
import { scanPages, type Engine, type EngineReader } from '../../storage/engine.ts'

/** Number of listed keys whose rows are read at once. Each row can hold a value of 1 MiB. */
const KEYS_PER_READ = 16
/** Number of concurrent searches of one shard whose listed keys are kept between pages. */
const UNFINISHED_MAX = 8

export interface ChangesPage {
  readonly changes: readonly Change[]
  /** The position at which the search continues; undefined = the search is complete. */
  readonly next: ChangesPosition | undefined
}

/** A changed key and the read of its versions. */
interface Found {
  readonly changed: ChangedKey
  readonly versions: () => KeyVersions | Promise<KeyVersions>
}

export interface ChangesQuery {
  readonly filter: ChangesFilter
  readonly since: Timestamp
  /** Inclusive; undefined = no bound. */
  readonly until?: Timestamp | undefined
  readonly from: ChangesPosition | undefined
  readonly maxBytes: number
}

/** For each shard, the last queries of `readChangePage` that have a next page, oldest first. */
const unfinished = new WeakMap<ShardMachine, { query: ChangesQuery; listed: ListedKeys }[]>()

/**
 * One page of the versions in (`since`, `until`], for a caller that keeps no state between pages.
 * The page may be empty although the search is not complete.
 */
export async function readChangePage(
  machine: ShardMachine,
  engine: Pick<Engine, 'snapshot'>,
  query: ChangesQuery,
): Promise<(ChangesPage & { readonly kind: 'page' }) | ReadTooOld> {
  const { filter, since, until = Infinity, from, maxBytes } = query
  const plan = machine.planChanges(filter, since, from)
  if (plan.kind === 'too-old') return plan
  const searches = unfinished.get(machine) ?? []
  unfinished.set(machine, searches)
  const index = searches.findIndex((last) => continues(query, last.query))
  const listed = index < 0 ? new ListedKeys() : searches.splice(index, 1)[0]!.listed
  const snapshot = engine.snapshot()
  const { changes, next } = await readChanges(plan, snapshot, maxBytes, listed).finally(() =>
    snapshot.close(),
  )
  if (next !== undefined && searches.push({ query, listed }) > UNFINISHED_MAX) searches.shift()
  return {
    kind: 'page',
    changes: changes.filter(({ version }) => version.timestamp <= until),
    next,
  }
}

/** Whether `query` asks for a page of the same search as `last`, and not for an earlier one. */
function continues({ filter, since, from }: ChangesQuery, last: ChangesQuery): boolean {
  if (from === undefined || since !== last.since) return false
  if (last.from !== undefined && isBefore(from.token, from.key, last.from)) return false
  const { keyspace, range, start, end } = last.filter
  // A caller may move the start of the range along with its position.
  const isSameRange =
    filter.range.end === range.end &&
    filter.range.start >= range.start &&
    filter.range.start <= from.token
  return isSameRange && filter.keyspace === keyspace && filter.start === start && filter.end === end
}

/**
 * Examines a bounded number of keys. The last change may exceed `maxBytes`.
 * @param listed the same object for all pages of one search
 */
export async function readChanges(
  plan: ChangesPlan,
  snapshot: EngineReader,
  maxBytes: number,
  listed: ListedKeys,
): Promise<ChangesPage> {
  if (await readLists(plan, snapshot, listed)) {
    const keys = listed.inOrder()
    const { horizon } = listed
    const next = horizon && { token: horizon.token, key: horizon.key, since: undefined }
    return pageOf(readListed(plan, snapshot, keys), next, maxBytes)
  }
  const { keys, next } = plan.changed(await snapshot.iterate(plan.heads))
  const found = keys.map((changed) => bySeek(plan, snapshot, changed))
  return pageOf(found, next, maxBytes)
}

/** Brings `listed` up to date. Returns false if this page must scan the heads instead. */
async function readLists(
  plan: ChangesPlan,
  snapshot: EngineReader,
  listed: ListedKeys,
): Promise<boolean> {
  const { lists } = plan
  if (lists === undefined || listed.isAbandoned) return false
  let entries = 0
  for await (const rows of scanPages(snapshot, lists.begin(listed))) {
    for (const { value } of rows) entries += lists.add(listed, value)
    if (entries <= lists.entriesMax) continue
    listed.abandon()
    return false
  }
  lists.finish(listed)
  return true
}

async function* readListed(
  plan: ChangesPlan,
  snapshot: EngineReader,
  keys: readonly ListedKey[],
): AsyncGenerator<Found> {
  for (let first = 0; first < keys.length; first += KEYS_PER_READ) {
    const some = keys.slice(first, first + KEYS_PER_READ)
    const rowKeys = some.map((listed) => plan.rowsOf(listed))
    const values = await snapshot.multiGet(rowKeys.flat())
    for (const [i, listed] of some.entries()) {
      const [head, history] = values.splice(0, rowKeys[i]!.length)
      const changed = plan.changedKey(listed, head)
      if (changed === undefined) continue
      if (listed.history !== 'none' && history === undefined) yield bySeek(plan, snapshot, changed)
      else {
        const around = history === undefined ? [] : [{ value: history }]
        yield { changed, versions: () => plan.versionsOf(changed, around, []) }
      }
    }
  }
}

function bySeek(plan: ChangesPlan, snapshot: EngineReader, changed: ChangedKey): Found {
  const versions = async (): Promise<KeyVersions> => {
    const [around, above] = plan.historyOf(changed)
    const rows = await Promise.all([snapshot.iterate(around), snapshot.iterate(above)])
    return plan.versionsOf(changed, ...rows)
  }
  return { changed, versions }
}

/** @param next the position after all of `found` */
async function pageOf(
  found: Iterable<Found> | AsyncIterable<Found>,
  next: ChangesPosition | undefined,
  maxBytes: number,
): Promise<ChangesPage> {
  const changes: Change[] = []
  let bytes = 0
  for await (const { changed, versions: read } of found) {
    const { token, key } = changed
    if (bytes >= maxBytes) return { changes, next: { token, key, since: undefined } }
    const { versions, complete } = await read()
    for (const [i, version] of versions.entries()) {
      const change = { token, key, version }
      changes.push(change)
      bytes += bytesOfChange(change)
      const isLast = complete && i === versions.length - 1
      if (bytes >= maxBytes && !isLast) {
        return { changes, next: { token, key, since: version.timestamp } }
      }
    }
    if (!complete) return { changes, next: { token, key, since: versions.at(-1)?.timestamp } }
  }
  return { changes, next }
}
