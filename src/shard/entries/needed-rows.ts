/**
 * Determines which rows an entry will read before any of it is evaluated, so that apply never has
 * to roll back. The result may include too much (a merge base that turns out not to matter) but
 * never too little, which evaluation asserts. If a fetch has no room for it all, the operations
 * load the rest as they need it (entry-rows.ts). They also load the value of an outline if that
 * turns out to be needed, so the choice of values here affects only speed.
 *
 * Earlier commands of the same entry never make additional rows necessary. A context refers either
 * to the version that was newest before the entry, which is cached and stays in the cache when the
 * entry supersedes it, or to an older version, which is requested here.
 */
import type { KeyRef, KeyspaceId, OperationId } from '../../base/ids.ts'
import { keyBytesIn } from '../../model/receipts.ts'
import { tokenOf } from '../../model/token.ts'
import type { LockRange } from '../../txn/locks.ts'
import { decodeContext } from '../../versions/context.ts'
import { pagesSince } from '../../versions/pruned-dots.ts'
import type { CommandVisitor } from '../commands/definition.ts'
import { definitionOf } from '../commands/index.ts'
import { rangeContains } from '../descriptor.ts'
import { followsHead, hasOnlyContext, isConditional } from '../evaluation/operation-costs.ts'
import { mayMakeDelta } from '../evaluation/write-heads.ts'
import type { Batch, Compare, KeyspaceRules, TransactOperation } from '../messages/command.ts'
import { dirtyInRange, prunedPageAt, rulesIn, versionInCache } from '../reads/cached-rows.ts'
import { RowFetch, type FetchOptions, type HeadNeed } from '../reads/row-fetch.ts'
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
  keeps: Keeps,
  received?: StoredHeads,
): RowFetch | undefined {
  const search = new RowSearch(state, batch, { purpose: 'prefetch', keeps })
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
  keeps: Keeps,
  fetched: RowFetch | undefined,
): RowFetch | undefined {
  const search = new RowSearch(state, batch, { purpose: 'entry', keeps, earlier: fetched })
  search.searchFor('heads')
  // The missing versions can be determined only once all heads are cached.
  if (search.fetch !== undefined || search.needsOnlyHeads) return search.fetch
  if (fetched?.isPartial === true) return undefined
  if (search.lacksPages()) return search.fetch
  search.searchFor('versions')
  search.searchFor('ranges')
  search.searchFor('conflicts')
  return search.isMissing ? search.fetch : undefined
}

/** The merge base and the pages of pruned clock entries that one operation lacks now. */
export function missingHistory(
  state: ShardState,
  batch: Batch,
  operation: TransactOperation,
  fetched: RowFetch | undefined,
): RowFetch | undefined {
  const search = new RowSearch(state, batch, { purpose: 'entry', earlier: fetched }, operation)
  if (!search.lacksPages()) search.searchFor('versions')
  return search.isMissing ? search.fetch : undefined
}

/** Keeps the cached heads that the entry uses until it is applied. */
export function pinHeads(state: ShardState, batch: Batch): void {
  visitKeys(state, batch, ({ keyspace, key }) => {
    const entry = state.heads.peek(keyspace, key)
    if (entry !== undefined) state.heads.pin(entry)
  })
}

/** Whether the entry may need a superseded version of which only the outline is in memory. */
export function needsOmittedValue(state: ShardState, batch: Batch): boolean {
  let needs = false
  visitKeys(state, batch, ({ keyspace, key }, operation) => {
    if (operation === undefined || !isConditional(operation)) return
    const entry = state.heads.peek(keyspace, key)
    needs ||= entry?.dirty === true && entry.outline !== undefined
  })
  return needs
}

function visitKeys(
  { prepared }: ShardState,
  { commands }: Batch,
  visit: (place: KeyRef, operation?: TransactOperation) => void,
): void {
  const ignore = (): void => undefined
  const visitor: CommandVisitor = {
    read: (place) => visit(place),
    inspect: (place) => visit(place),
    operation: (operation) => visit(operation, operation),
    prepared: (id) => prepared.find(id)?.intents.forEach((intent) => visit(intent)),
    keyspace: ignore,
    range: ignore,
    conflictLog: ignore,
  }
  for (const command of commands) definitionOf(command).visit(command, visitor)
}

type Keeps = FetchOptions['keeps']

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
  private readonly options: FetchOptions
  private readonly only: TransactOperation | undefined

  /** @param only the operation to search for; by default all commands */
  constructor(state: ShardState, batch: Batch, options: FetchOptions, only?: TransactOperation) {
    this.state = state
    this.batch = batch
    this.fetched = options.earlier
    this.options = options
    this.only = only
  }

  searchFor(rowKind: RowKind): void {
    this.rowKind = rowKind
    if (this.only !== undefined) this.operation(this.only)
    else for (const command of this.batch.commands) definitionOf(command).visit(command, this)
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
        this.wanted().wantVersion(entry.keyspace, entry.key, entry.token, at, true)
        this.isMissing = true
        return undefined
      })
    }
    return this.isMissing
  }

  keyspace(): void {
    // A keyspace as a whole needs no rows.
  }

  read(place: KeyRef | Compare): void {
    if (this.rowKind !== 'heads' || !this.mayLack(place)) return
    this.head(place, 'kind' in place && place.kind === 'value' ? 'value' : 'outline')
  }

  inspect(place: KeyRef): void {
    this.read(place)
  }

  operation(operation: TransactOperation): void {
    if (this.rowKind === 'heads') {
      if (this.mayLack(operation))
        this.head(operation, this.needOf(operation), isConditional(operation))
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
    // Only a range delete supersedes the heads. Any other range is one that was read.
    const needsValues = !('readAt' in range)
    this.wanted().wantRange(range, () => dirtyInRange(state, range), needsValues)
    if (this.fetched?.foundRange(range, needsValues) === undefined) this.isMissing = true
  }

  /**
   * A prepare record that was loaded at startup does not bring the heads that its commit will
   * change into the cache.
   */
  prepared(id: OperationId): void {
    if (this.rowKind !== 'heads') return
    for (const intent of this.state.prepared.find(id)?.intents ?? []) {
      if (!this.mayLack(intent)) continue
      const need = mayMakeDelta(intent.version.value) ? 'value' : 'outline'
      if (this.lacks(intent, need))
        this.wanted().wantHead(intent.keyspace, intent.key, intent.token, need)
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

  /** False if the leader has sent the head, or the cache has all that any operation needs of it. */
  private mayLack({ keyspace, key }: KeyRef): boolean {
    if (this.received?.has(keyspace, key) === true) return false
    const entry = this.state.heads.get(keyspace, key)
    return entry === undefined || this.state.lacksValue(entry)
  }

  private lacks(place: KeyRef, need: HeadNeed): boolean {
    if (need === 'outline' && this.state.heads.has(place.keyspace, place.key)) return false
    return this.fetched?.heldHead(place) === undefined
  }

  /** A write with a context is expected to have no conflict, until the outline shows one. */
  private needOf(operation: TransactOperation): HeadNeed {
    if (operation.op !== 'put' && operation.op !== 'delete') return 'value'
    const makesDelta = operation.op === 'put' && mayMakeDelta(operation.value)
    if (!isConditional(operation)) return makesDelta ? 'value' : 'outline'
    const { heads, incarnation } = this.state
    const head = heads.peek(operation.keyspace, operation.key)?.version
    const follows = head ? followsHead(operation, head, incarnation) : hasOnlyContext(operation)
    return follows && !makesDelta ? 'outline' : 'value'
  }

  private head(place: KeyRef, need: HeadNeed, mayConflict = false): void {
    const { keyspace, key } = place
    if (!this.lacks(place, need)) return
    const rules = this.rules(keyspace)
    const keyBytes = keyBytesIn(keyspace, this.batch.limits.keyBytes)
    if (rules === undefined || key.length < 1 || key.length > keyBytes) return
    const token = tokenOf(keyspace, key, rules.partition)
    if (rangeContains(this.state.descriptor.range, token)) {
      this.wanted().wantHead(keyspace, key, token, need, mayConflict)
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
    this.fetch ??= new RowFetch(this.state, this.options)
    return this.fetch
  }
}

type Compared = Extract<TransactOperation, { op: 'put' | 'delete' }>

function isCompared(operation: TransactOperation): operation is Compared {
  if (operation.op !== 'put' && operation.op !== 'delete') return false
  // An offline write brings its base.
  if (operation.offline !== undefined) return false
  return operation.context.length > 0 || operation.ownDots.length > 0
}
