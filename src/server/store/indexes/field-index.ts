/** The state of one index of a collection on this node. */
import { ByteReader, ByteWriter } from '../../../base/bytes.ts'
import { keyText, type Key, type KeyspaceId } from '../../../base/ids.ts'
import { quoted } from '../../../base/printable.ts'
import { IndexLayout } from '../../../versions/indexes/index-layout.ts'
import { elementCount, OVERFLOW } from '../../../versions/indexes/overflow-rows.ts'
import { readFieldTypes, writeFieldTypes } from '../../../shard/messages/ordered-codec.ts'
import type { IndexShape } from '../../../versions/indexes/types.ts'
import type { QueriedIndex } from '../../../shard/reads/query-page.ts'
import { readKey, readKeyspace, readList, writeList } from '../../../shard/rows/field-codecs.ts'
import { changeRows } from '../../../shard/rows/index-batches.ts'
import { IndexTable, NO_EXPIRY } from '../../../shard/rows/index-rows.ts'
import type { HeadFields } from '../../../shard/rows/index-writer.ts'
import { fieldIndexStateKey, type HeadPosition } from '../../../shard/rows/keys.ts'
import { targetOf } from '../../../shard/rows/large-rows.ts'
import { decodeHead } from '../../../shard/rows/rows.ts'
import type { Row } from '../../../storage/engine.ts'
import type { WriteBatch } from '../../../storage/write-batch.ts'
import type { Version } from '../../../versions/version.ts'
import { LocalIndex, readProgress, writeProgress, type BuildProgress } from './local-index.ts'

/**
 * All that determines the rows of an index, and therefore its identity on a node. Its name does
 * not: an index that was dropped and defined again with the same fields has the same rows.
 */
export interface IndexDefinition extends IndexShape {
  readonly keyspace: KeyspaceId
  readonly prefix: Key
}

export function identityOf({ keyspace, prefix, fields, types }: IndexDefinition): string {
  return JSON.stringify([keyspace, prefix, fields, fields.map((_, at) => types?.[at])])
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
  private readonly layout: IndexLayout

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
    this.layout = new IndexLayout(definition)
    this.build = build
  }

  /** @throws MalformedBytes if this is not a row of `putState` */
  static load(state: Buffer): FieldIndex {
    const reader = new ByteReader(state)
    const number = reader.varint()
    const since = reader.varint()
    reader.bool() // Unused.
    const definition = {
      keyspace: readKeyspace(reader),
      prefix: readKey(reader),
      fields: readList(reader, (from) => from.utf8()),
    }
    const progress = readProgress(reader)
    // The rows of an index whose state ends here have a retired format, so it is built again.
    const isRetired = reader.remaining === 0
    const types = isRetired ? {} : readFieldTypes(reader)
    const index = new FieldIndex(number, { ...definition, ...types }, since, progress)
    index.isDropped = isRetired || reader.bool()
    return index
  }

  putState(batch: WriteBatch, progress: BuildProgress | undefined): void {
    const { keyspace, prefix, fields, types } = this.definition
    const writer = new ByteWriter().varint(this.number).varint(this.since).bool(true)
    writeList(writer.varint(keyspace).latin1(prefix), fields, (to, field) => to.utf8(field))
    writeProgress(writer, progress)
    writeFieldTypes(writer, types)
    writer.bool(this.isDropped)
    batch.put(fieldIndexStateKey(this.number), writer.finish())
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

  fieldsOf(key: Key, head: Version | undefined): HeadFields {
    const rows = this.layout.rowsOf(key, head?.value)
    if (rows[0]?.startsWith(OVERFLOW) === true) this.mayOverflow = true
    return { rows, expiry: head?.expiry ?? NO_EXPIRY }
  }

  /** A pointer is not joined while its snapshot is arriving. The large row then adds the rows. */
  fieldsOfHead(key: Key, head: Row): HeadFields {
    const isJoined = targetOf(head.key, head.value) === undefined
    return this.fieldsOf(key, isJoined ? decodeHead(head.value, '') : undefined)
  }

  override putRowsOf(batch: WriteBatch, head: Row): void {
    changeRows(batch, (puts) => {
      if (puts === undefined || this.table.isClosed) return 0
      const rows = this.rowsOf(head)
      for (const row of rows) this.table.put(puts, row.segment, row)
      return elementCount(rows.map(({ fields }) => fields))
    })
  }
}
