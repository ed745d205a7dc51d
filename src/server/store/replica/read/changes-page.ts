/** Reads one page of a catch-up search (shard/reads/changes.ts) from an engine snapshot. */
import { slicesOf } from '../../../../base/iterators.ts'
import type { ShardMachine } from '../../../../shard/machine.ts'
import {
  bytesOfChange,
  type Change,
  type ChangedKey,
  type ChangesPlan,
  type ChangesPosition,
  type KeyVersions,
} from '../../../../shard/reads/changes.ts'
import type { ListedKey, ListedKeys } from '../../../../shard/reads/listed-keys.ts'
import type { ReadTooOld } from '../../../../shard/reads/reads.ts'
import { scanPages, type Engine, type EngineReader } from '../../../../storage/engine.ts'
import type { ChangesQuery, ExportSearches } from './export-searches.ts'

/** Number of listed keys whose rows are read at once. Each row can hold a value of 1 MiB. */
const KEYS_PER_READ = 16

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

/**
 * One page of the versions in (`since`, `until`], for a caller that keeps no state between pages.
 * The page may be empty although the search is not complete.
 */
export async function readChangePage(
  machine: ShardMachine,
  engine: Pick<Engine, 'snapshot'>,
  searches: ExportSearches,
  query: ChangesQuery,
): Promise<(ChangesPage & { readonly kind: 'page' }) | ReadTooOld> {
  const { filter, since, until = Infinity, from, maxBytes } = query
  const plan = machine.planChanges(filter, since, from)
  if (plan.kind === 'too-old') return plan
  const source = { shard: machine.shard, segment: machine.segment }
  const listed = searches.take(source, query)
  const snapshot = engine.snapshot()
  const { changes, next } = await readChanges(plan, snapshot, maxBytes, listed).finally(() =>
    snapshot.close(),
  )
  if (next !== undefined) searches.keep(source, query, listed)
  return {
    kind: 'page',
    changes: changes.filter(({ version }) => version.timestamp <= until),
    next,
  }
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
  for (const some of slicesOf(keys, KEYS_PER_READ)) {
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
    const large = plan.largeKeyOf(changed)
    const rows = await Promise.all([
      snapshot.iterate(around),
      snapshot.iterate(above),
      large && snapshot.multiGet([large]).then(([row]) => row),
    ])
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
