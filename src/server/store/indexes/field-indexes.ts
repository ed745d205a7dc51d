/**
 * The field indexes of this node. They follow the definitions in the cluster map, but are stored in
 * the engine too, because a restart replays the log before it has the map.
 *
 * The engine's state row must never claim more than is true, whichever batch is the last to survive
 * a crash. An index is therefore maintained from after its row is written until after that row says
 * that it is dropped.
 */
import { collectionOfKey } from '../../../model/collections.ts'
import type { Key, KeyspaceId } from '../../../base/ids.ts'
import { overflowBounds } from '../../../shard/reads/query-page.ts'
import {
  decodeHeadKey,
  FIELD_INDEX_STATES,
  fieldIndexStateKey,
  type KeyBounds,
} from '../../../shard/rows/keys.ts'
import type { Engine, Row } from '../../../storage/engine.ts'
import { WriteBatch } from '../../../storage/write-batch.ts'
import { ExpiredRows } from './expired-rows.ts'
import { FieldIndex, identityOf, type IndexDefinition } from './field-index.ts'
import { NOTHING_BUILT } from './local-index.ts'

interface IndexedPrefix {
  readonly prefix: Key
  readonly indexes: FieldIndex[]
}

const NONE: readonly FieldIndex[] = []

export class FieldIndexes {
  /** The ranges of dropped indexes whose disk space has not been reclaimed. */
  readonly uncompacted: KeyBounds[] = []
  readonly expired: ExpiredRows
  private readonly engine: Engine
  private readonly earlierWrites: () => Promise<void>
  /** The maintained indexes, by identity. */
  private readonly indexes = new Map<string, FieldIndex>()
  /** The same for each keyspace, sorted by prefix. */
  private readonly prefixes = new Map<KeyspaceId, IndexedPrefix[]>()
  private definitions: readonly IndexDefinition[] = []
  private isApplied = true
  /** The version of the cluster map that has the definitions. */
  private mapVersion = 0
  private isLoaded = false
  private lastNumber = 0
  private rowsOfDropped = 0

  constructor(engine: Engine, earlierWrites: () => Promise<void>) {
    this.engine = engine
    this.expired = new ExpiredRows(engine)
    this.earlierWrites = earlierWrites
  }

  /** Call before any head is written or deleted. */
  async load(): Promise<void> {
    const stored = await this.engine.iterate(FIELD_INDEX_STATES)
    const loaded = stored.map(({ value }) => FieldIndex.load(value))
    const kept = loaded.filter(({ isDropped }) => !isDropped)
    await this.deleteRows(loaded.filter(({ isDropped }) => isDropped))
    for (const index of kept) {
      const bounds = overflowBounds(index.table, index.keyspace)
      index.mayOverflow = (await this.engine.iterate({ ...bounds, limit: 1 })).length > 0
    }
    await this.expired.load(kept.map(({ table }) => table))
    this.lastNumber = loaded.at(-1)?.number ?? 0
    this.maintain(kept)
    this.isLoaded = true
  }

  get isEmpty(): boolean {
    return this.indexes.size === 0
  }

  /** Rows put or deleted since the node started. */
  get writtenRows(): number {
    return this.all().reduce((sum, { table }) => sum + table.writtenRows, this.rowsOfDropped)
  }

  all(): FieldIndex[] {
    return [...this.indexes.values()]
  }

  find(definition: IndexDefinition): FieldIndex | undefined {
    return this.indexes.get(identityOf(definition))
  }

  /** Whether the index is complete. */
  canServe(definition: IndexDefinition): boolean {
    return this.find(definition)?.serves(definition.keyspace) === true
  }

  /** The indexes that list this key. */
  of(keyspace: KeyspaceId, key: Key): readonly FieldIndex[] {
    const prefixes = this.prefixes.get(keyspace)
    return prefixes === undefined ? NONE : (collectionOfKey(prefixes, key)?.indexes ?? NONE)
  }

  putRowsOf(batch: WriteBatch, head: Row): void {
    const { keyspace, key } = decodeHeadKey(head.key)
    for (const index of this.of(keyspace, key)) index.putRowsOf(batch, head)
  }

  /** Sets the indexes that the node should have. The prefixes of a keyspace must not nest. */
  define(definitions: readonly IndexDefinition[], mapVersion: number): void {
    this.definitions = definitions
    this.mapVersion = mapVersion
    this.isApplied = false
  }

  get hasChanges(): boolean {
    return this.isLoaded && !this.isApplied
  }

  /** Drops and adds indexes as `define` asked. No build step may be in progress. */
  async applyChanges(): Promise<void> {
    const { definitions, mapVersion } = this
    const wanted = new Map(definitions.map((each) => [identityOf(each), each]))
    this.isApplied = true
    // After a restart, the map may be older than the engine's definitions for a while.
    if (this.all().some(({ since }) => since > mapVersion)) return
    // First, because a new prefix may nest with a dropped one.
    await this.drop(this.all().filter(({ definition }) => !wanted.has(identityOf(definition))))
    const added = [...wanted.values()]
      .filter((definition) => this.find(definition) === undefined)
      .map((definition) => new FieldIndex(++this.lastNumber, definition, mapVersion, NOTHING_BUILT))
    if (added.length === 0) return
    await this.writeStates(added)
    this.maintain([...this.all(), ...added])
  }

  private async drop(dropped: readonly FieldIndex[]): Promise<void> {
    if (dropped.length === 0) return
    for (const index of dropped) index.isDropped = true
    await this.writeStates(dropped)
    this.maintain(this.all().filter(({ isDropped }) => !isDropped))
    for (const { table } of dropped) {
      table.isClosed = true
      this.rowsOfDropped += table.writtenRows
    }
    await this.earlierWrites()
    await this.deleteRows(dropped)
  }

  private writeStates(indexes: readonly FieldIndex[]): Promise<void> {
    const batch = new WriteBatch()
    for (const index of indexes) index.putState(batch, index.build)
    return this.engine.write(batch)
  }

  private async deleteRows(dropped: readonly FieldIndex[]): Promise<void> {
    for (const { table, number } of dropped) {
      const batch = new WriteBatch()
      const ranges = [table.bounds, table.expiredBounds]
      for (const { gte, lt } of ranges) batch.deleteRange(gte, lt)
      await this.engine.write(batch.delete(fieldIndexStateKey(number)))
      this.uncompacted.push(...ranges)
    }
  }

  private maintain(indexes: readonly FieldIndex[]): void {
    this.indexes.clear()
    this.prefixes.clear()
    for (const index of indexes) {
      const { keyspace, prefix } = index.definition
      this.indexes.set(identityOf(index.definition), index)
      const prefixes = this.prefixes.get(keyspace) ?? []
      const known = prefixes.find((each) => each.prefix === prefix)
      if (known === undefined) prefixes.push({ prefix, indexes: [index] })
      else known.indexes.push(index)
      this.prefixes.set(keyspace, prefixes)
    }
    for (const prefixes of this.prefixes.values())
      prefixes.sort((a, b) => (a.prefix < b.prefix ? -1 : 1))
  }
}
