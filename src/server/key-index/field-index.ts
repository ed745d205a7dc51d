/** The state of one index of a collection on this node. */
import { ByteReader, ByteWriter } from '../../base/bytes.ts'
import { keyText, type Key, type KeyspaceId } from '../../base/ids.ts'
import { quoted } from '../../base/printable.ts'
import {
  OVERFLOW,
  pathsOf,
  rowFieldsOf,
  type FieldPath,
} from '../../shard/indexes/document-fields.ts'
import type { QueriedIndex } from '../../shard/reads/query-page.ts'
import { readKey, readKeyspace, readList, writeList } from '../../shard/rows/field-codecs.ts'
import { IndexTable } from '../../shard/rows/index-rows.ts'
import { fieldIndexStateKey, type HeadPosition } from '../../shard/rows/keys.ts'
import { targetOf } from '../../shard/rows/large-rows.ts'
import { decodeHead } from '../../shard/rows/rows.ts'
import type { Row } from '../../storage/engine.ts'
import type { WriteBatch } from '../../storage/write-batch.ts'
import type { Value } from '../../versions/value.ts'
import { LocalIndex, readProgress, writeProgress, type BuildProgress } from './local-index.ts'

/**
 * All that determines the rows of an index, and therefore its identity on a node. Its name does
 * not: an index that was dropped and defined again with the same fields has the same rows.
 */
export interface IndexDefinition {
  readonly keyspace: KeyspaceId
  readonly prefix: Key
  /** JSON Pointers. */
  readonly fields: readonly string[]
}

export function identityOf({ keyspace, prefix, fields }: IndexDefinition): string {
  return JSON.stringify([keyspace, prefix, fields])
}

export class FieldIndex extends LocalIndex implements QueriedIndex {
  readonly table: IndexTable
  readonly keyspace: KeyspaceId
  readonly readsValues = true
  readonly name: string
  readonly definition: IndexDefinition
  /** Local to this node. */
  readonly number: number
  /** The version of the cluster map from which this node learned of it. */
  readonly since: number
  mayOverflow = false
  /** It serves no more reads, and its rows are being removed. */
  isDropped = false
  private readonly paths: readonly FieldPath[]

  constructor(
    number: number,
    definition: IndexDefinition,
    since: number,
    build: BuildProgress | undefined,
  ) {
    super()
    const { keyspace, prefix, fields } = definition
    this.table = new IndexTable(number)
    this.keyspace = keyspace
    this.name = `index of ${quoted(keyText(prefix))} by ${fields.map((each) => quoted(each)).join(', ')}`
    this.definition = definition
    this.number = number
    this.since = since
    this.paths = pathsOf(fields)
    this.build = build
  }

  /** @throws MalformedBytes if this is not a row of `putState` */
  static load(state: Buffer): FieldIndex {
    const reader = new ByteReader(state)
    const number = reader.varint()
    const since = reader.varint()
    const isDropped = reader.bool()
    const definition = {
      keyspace: readKeyspace(reader),
      prefix: readKey(reader),
      fields: readList(reader, (from) => from.utf8()),
    }
    const index = new FieldIndex(number, definition, since, readProgress(reader))
    index.isDropped = isDropped
    return index
  }

  putState(batch: WriteBatch, progress: BuildProgress | undefined): void {
    const { keyspace, prefix, fields } = this.definition
    const writer = new ByteWriter().varint(this.number).varint(this.since).bool(this.isDropped)
    writeList(writer.varint(keyspace).latin1(prefix), fields, (to, field) => to.utf8(field))
    batch.put(fieldIndexStateKey(this.number), writeProgress(writer, progress).finish())
  }

  covers(keyspace: KeyspaceId): boolean {
    return keyspace === this.keyspace
  }

  lists({ keyspace, key }: HeadPosition): boolean {
    return this.covers(keyspace) && key.startsWith(this.definition.prefix)
  }

  serves(keyspace: KeyspaceId): boolean {
    return this.build === undefined && !this.isDropped && this.covers(keyspace)
  }

  fieldsOf(value: Value | undefined): readonly string[] {
    const rows = rowFieldsOf(this.paths, value)
    if (rows[0] === OVERFLOW) this.mayOverflow = true
    return rows
  }

  /** A pointer is not joined while its snapshot is arriving. The large row then adds the rows. */
  fieldsOfHead({ key, value }: Row): readonly string[] {
    return targetOf(key, value) === undefined ? this.fieldsOf(decodeHead(value, '').value) : []
  }
}
