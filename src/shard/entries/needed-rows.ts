/**
 * Determines which rows an entry will read before any of it is evaluated, so that apply never has
 * to roll back. The result may include too much (a merge base that turns out not to matter) but
 * never too little, which evaluation asserts.
 *
 * Earlier commands of the same entry never make additional rows necessary. A context refers either
 * to the version that was newest before the entry, which is cached and stays in the cache when the
 * entry supersedes it, or to an older version, which is requested here.
 */
import type { Key, KeyRef, KeyspaceId, OperationId } from '../../base/ids.ts'
import { tokenOf } from '../../base/token.ts'
import type { LockRange } from '../../txn/locks.ts'
import { decodeContext } from '../../versions/context.ts'
import { pagesSince } from '../../versions/pruned-dots.ts'
import type { CommandVisitor } from '../commands/definition.ts'
import { definitionOf } from '../commands/index.ts'
import { rangeContains } from '../descriptor.ts'
import type { Batch, KeyspaceRules, TransactOperation } from '../messages/command.ts'
import { dirtyInRange, prunedPageAt, rulesIn, versionInCache } from '../reads/cached-rows.ts'
import { RowFetch } from '../reads/row-fetch.ts'
import type { HeadEntry } from '../state/head-entry.ts'
import type { ShardState } from '../state/shard-state.ts'
import type { StoredHeads } from './stored-heads.ts'

/**
 * The heads that the entry uses and that are not cached. This is for prefetching, so earlier
 * entries need not be applied yet.
 * @param received heads that need no read
 */
export function missingHeads(
  state: ShardState,
  batch: Batch,
  received?: StoredHeads,
): RowFetch | undefined {
  const search = new RowSearch(state, batch, undefined)
  search.received = received
  search.searchFor('heads')
  return search.fetch
}

/**
 * All rows that the entry may read and that are not in memory. The entry must be the next one to
 * apply.
 */
export function missingRows(
  state: ShardState,
  batch: Batch,
  fetched: RowFetch | undefined,
): RowFetch | undefined {
  const search = new RowSearch(state, batch, fetched)
  search.searchFor('heads')
  // The missing versions can be determined only once all heads are cached.
  if (search.fetch !== undefined || search.needsOnlyHeads) return search.fetch
  if (search.lacksPages()) return search.fetch
  search.searchFor('versions')
  search.searchFor('ranges')
  search.searchFor('conflicts')
  return search.isMissing ? search.fetch : undefined
}

/**
 * The kind of row that one pass over the commands searches for. A fetch lists rows in this order.
 */
type RowKind = 'heads' | 'pages' | 'versions' | 'ranges' | 'conflicts'

/**
 * All versions and ranges of an entry come from a single fetch. Fetching them one by one could
 * livelock, because one row can be flushed and leave the cache while another is being read. So
 * `fetch` lists everything that is not cached, and `isMissing` reports whether the previous fetch
 * lacks any of it too.
 */
class RowSearch implements CommandVisitor {
  fetch: RowFetch | undefined
  isMissing = false
  /** True if the pass over heads found nothing that needs the other passes. */
  needsOnlyHeads = true
  received: StoredHeads | undefined = undefined
  private rowKind: RowKind = 'heads'
  /** For each key with a pruned clock, the least `dropped` among the contexts of its writes. */
  private prunedSince: Map<HeadEntry, number> | undefined = undefined
  private readonly state: ShardState
  private readonly batch: Batch
  /** The filled fetch of an earlier search, if any. */
  private readonly fetched: RowFetch | undefined

  constructor(state: ShardState, batch: Batch, fetched: RowFetch | undefined) {
    this.state = state
    this.batch = batch
    this.fetched = fetched
  }

  searchFor(rowKind: RowKind): void {
    this.rowKind = rowKind
    for (const command of this.batch.commands) definitionOf(command).visit(command, this)
  }

  /**
   * Requests the next page of pruned clock entries that each key lacks. A page names the one before
   * it, so each takes a fetch of its own.
   */
  lacksPages(): boolean {
    this.searchFor('pages')
    for (const [entry, since] of this.prunedSince ?? []) {
      pagesSince(entry.version!, since, (at) => {
        const page = prunedPageAt(this.state, entry, at, this.fetched)
        if (page !== 'missing') return page
        this.wanted().wantPage(entry.keyspace, entry.key, entry.token, at)
        this.isMissing = true
        return undefined
      })
    }
    return this.isMissing
  }

  keyspace(): void {
    // A keyspace as a whole needs no rows.
  }

  read({ keyspace, key }: KeyRef): void {
    if (this.rowKind === 'heads') this.head(keyspace, key)
  }

  operation(operation: TransactOperation): void {
    if (this.rowKind === 'heads') {
      this.head(operation.keyspace, operation.key)
      if (isCompared(operation)) this.needsOnlyHeads = false
    } else if (isCompared(operation)) {
      if (this.rowKind === 'pages') this.pages(operation)
      else if (this.rowKind === 'versions') this.base(operation)
    }
  }

  range(range: LockRange): void {
    if (this.rowKind === 'heads') this.needsOnlyHeads = false
    if (this.rowKind !== 'ranges') return
    const { state } = this
    if (this.rules(range.keyspace) === undefined) return
    if (!rangeContains(state.descriptor.range, range.token)) return
    this.wanted().wantRange(range, dirtyInRange(state, range))
    if (this.fetched?.foundRange(range) === undefined) this.isMissing = true
  }

  /**
   * A prepare record that was loaded at startup does not bring the heads that its commit will
   * change into the cache.
   */
  prepared(id: OperationId): void {
    if (this.rowKind !== 'heads') return
    const { prepared, heads } = this.state
    for (const { keyspace, key, token } of prepared.find(id)?.intents ?? []) {
      if (heads.get(keyspace, key) === undefined) this.wanted().wantHead(keyspace, key, token)
    }
  }

  conflictLog(): void {
    if (this.rowKind === 'heads') this.needsOnlyHeads = false
    if (this.rowKind !== 'conflicts') return
    const { conflicts } = this.state
    const wanted = this.wanted()
    if (wanted.conflicts === undefined) {
      wanted.wantConflicts(conflicts.bounds, conflicts.unwritten())
    }
    if (this.fetched?.conflicts?.found === undefined) this.isMissing = true
  }

  private head(keyspace: KeyspaceId, key: Key): void {
    if (this.state.heads.get(keyspace, key) !== undefined) return
    if (this.received?.has(keyspace, key) === true) return
    const rules = this.rules(keyspace)
    if (rules === undefined || key.length < 1 || key.length > this.batch.limits.keyBytes) return
    const token = tokenOf(keyspace, key, rules.partition)
    if (rangeContains(this.state.descriptor.range, token)) {
      this.wanted().wantHead(keyspace, key, token)
    }
  }

  private pages({ keyspace, key, context }: Compared): void {
    const entry = this.state.heads.get(keyspace, key)
    if (entry?.hasHead !== true || entry.isSimple) return
    const since = context.length === 0 ? 0 : decodeContext(keyspace, key, context)?.clock.dropped
    if (since === undefined) return
    this.prunedSince ??= new Map()
    this.prunedSince.set(entry, Math.min(since, this.prunedSince.get(entry) ?? since))
  }

  /** Requests the merge base: the version that the writer had read. */
  private base({ keyspace, key, context }: Compared): void {
    const entry = this.state.heads.get(keyspace, key)
    const at = decodeContext(keyspace, key, context)?.timestamp
    if (entry?.hasHead !== true || at === undefined || at === 0) return
    if (entry.timestamp === at || versionInCache(entry, at) !== undefined) return
    this.wanted().wantVersion(keyspace, key, entry.token, at)
    const { fetched } = this
    if (fetched === undefined || fetched.found(keyspace, key, at) === 'missing') {
      this.isMissing = true
    }
  }

  private rules(keyspace: KeyspaceId): KeyspaceRules | undefined {
    return rulesIn(this.state, this.batch, keyspace)
  }

  private wanted(): RowFetch {
    const { heads, segment } = this.state
    this.fetch ??= new RowFetch(segment, heads.changeCounter, true, this.fetched)
    return this.fetch
  }
}

type Compared = Extract<TransactOperation, { op: 'put' | 'delete' }>

function isCompared(operation: TransactOperation): operation is Compared {
  if (operation.op !== 'put' && operation.op !== 'delete') return false
  return operation.context.length > 0 || operation.ownDots.length > 0
}
