/**
 * Which rows an entry's evaluation will read, found before anything is evaluated: so apply needs no
 * way back. It errs on the side of too much (a base that turns out not to matter) and never on the
 * other: evaluation asserts that.
 *
 * What an entry's own earlier commands change does not make other rows necessary: a context names a
 * version that was newest before (then it is in the cache, and stays findable there when a command
 * of this entry supersedes it) or an older one (then it is named here).
 */
import type { Key, KeyspaceId, OperationId } from '../../base/ids.ts'
import { tokenOf } from '../../base/token.ts'
import type { LockKey, LockRange } from '../../txn/locks.ts'
import { decodeContext } from '../../versions/context.ts'
import type { CommandVisitor } from '../commands/definition.ts'
import { definitionOf } from '../commands/index.ts'
import { rangeContains } from '../descriptor.ts'
import type { Batch, KeyspaceRules, TransactOperation } from '../messages/command.ts'
import { dirtyInRange, rulesIn, versionInCache } from '../reads/cached-rows.ts'
import { RowFetch } from '../reads/row-fetch.ts'
import type { ShardState } from '../state/shard-state.ts'

/**
 * Heads that the entry names and the cache lacks. For prefetching: entries before it may not be
 * applied yet.
 */
export function missingHeads(state: ShardState, batch: Batch): RowFetch | undefined {
  const search = new RowSearch(state, batch, undefined)
  search.lookFor('heads')
  return search.fetch
}

/** All rows that the entry, which is the next to be applied, may read and that are not at hand. */
export function missingRows(
  state: ShardState,
  batch: Batch,
  fetched: RowFetch | undefined,
): RowFetch | undefined {
  const search = new RowSearch(state, batch, fetched)
  search.lookFor('heads')
  // Which versions are missing shows only when all heads are there.
  if (search.fetch !== undefined || search.headsAreAll) return search.fetch
  search.lookFor('versions')
  search.lookFor('ranges')
  search.lookFor('conflicts')
  return search.isMissing ? search.fetch : undefined
}

/** What one pass over the commands looks for; a fetch names rows in this order. */
type Sought = 'heads' | 'versions' | 'ranges' | 'conflicts'

/**
 * Versions and ranges of one entry come from one fetch: while one is read, another may leave the
 * cache for the engine, and rows fetched one after the other would be missing in turns for ever. So
 * `fetch` names all that the cache lacks, and `isMissing` says whether the last fetch lacks some of
 * it too.
 */
class RowSearch implements CommandVisitor {
  fetch: RowFetch | undefined
  isMissing = false
  /** The pass for heads has met nothing that the other passes look for. */
  headsAreAll = true
  private sought: Sought = 'heads'
  private readonly state: ShardState
  private readonly batch: Batch
  /** What an earlier search asked for, filled. */
  private readonly fetched: RowFetch | undefined

  constructor(state: ShardState, batch: Batch, fetched: RowFetch | undefined) {
    this.state = state
    this.batch = batch
    this.fetched = fetched
  }

  lookFor(sought: Sought): void {
    this.sought = sought
    for (const command of this.batch.commands) definitionOf(command).visit(command, this)
  }

  keyspace(): void {
    // No row is named.
  }

  read({ keyspace, key }: LockKey): void {
    if (this.sought === 'heads') this.head(keyspace, key)
  }

  operation(operation: TransactOperation): void {
    if (this.sought === 'heads') {
      this.head(operation.keyspace, operation.key)
      if (hasContext(operation)) this.headsAreAll = false
    } else if (this.sought === 'versions' && hasContext(operation)) {
      this.base(operation)
    }
  }

  range(range: LockRange): void {
    if (this.sought === 'heads') this.headsAreAll = false
    if (this.sought !== 'ranges') return
    const { state } = this
    if (this.rules(range.keyspace) === undefined) return
    if (!rangeContains(state.descriptor.range, range.token)) return
    this.wanted().wantRange(range, dirtyInRange(state, range))
    if (this.fetched?.foundRange(range) === undefined) this.isMissing = true
  }

  /** At start a prepare record comes back without the heads that its commit will change. */
  prepared(id: OperationId): void {
    if (this.sought !== 'heads') return
    const { prepared, heads } = this.state
    for (const { keyspace, key, token } of prepared.find(id)?.intents ?? []) {
      if (heads.get(keyspace, key) === undefined) this.wanted().wantHead(keyspace, key, token)
    }
  }

  conflictLog(): void {
    if (this.sought === 'heads') this.headsAreAll = false
    if (this.sought !== 'conflicts') return
    const { conflicts } = this.state
    const wanted = this.wanted()
    if (wanted.conflicts === undefined) {
      wanted.wantConflicts(conflicts.bounds, conflicts.unwritten())
    }
    if (this.fetched?.conflicts?.found === undefined) this.isMissing = true
  }

  private head(keyspace: KeyspaceId, key: Key): void {
    if (this.state.heads.get(keyspace, key) !== undefined) return
    const rules = this.rules(keyspace)
    if (rules === undefined || key.length < 1 || key.length > this.batch.limits.keyBytes) return
    const token = tokenOf(keyspace, key, rules.partition)
    if (rangeContains(this.state.descriptor.range, token)) {
      this.wanted().wantHead(keyspace, key, token)
    }
  }

  /** The version that the writer had read. */
  private base({ keyspace, key, context }: WithContext): void {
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
    this.fetch ??= new RowFetch(segment, heads.changeCounter, true)
    return this.fetch
  }
}

type WithContext = Extract<TransactOperation, { op: 'put' | 'delete' }>

function hasContext(operation: TransactOperation): operation is WithContext {
  return (operation.op === 'put' || operation.op === 'delete') && operation.context.length > 0
}
