/** What a replica needs to know about its node's indexes to keep them current. */
import type { Key, KeyspaceId } from '../../base/ids.ts'
import type { Value } from '../../versions/value.ts'
import type { IndexTable } from './index-rows.ts'

export interface FieldIndexWriter {
  readonly table: IndexTable
  /** The encoded fields of each row that a head with this value needs. */
  fieldsOf(value: Value | undefined): readonly string[]
}

export interface IndexWriter {
  /** The key index. */
  readonly table: IndexTable
  /** Whether the heads of this keyspace need rows in the key index. */
  covers(keyspace: KeyspaceId): boolean
  readonly fields: {
    readonly isEmpty: boolean
    /** The field indexes that list this key. */
    of(keyspace: KeyspaceId, key: Key): readonly FieldIndexWriter[]
  }
}
