/** What a replica needs to know about its node's indexes to keep them current. */
import type { Key, KeyspaceId, Timestamp } from '../../base/ids.ts'
import type { Version } from '../../versions/version.ts'
import type { IndexTable } from './index-rows.ts'

/** The rows that a head needs in one index. */
export interface HeadFields {
  /** The encoded fields of each. */
  readonly rows: readonly string[]
  readonly expiry: Timestamp
}

export interface FieldIndexWriter {
  readonly table: IndexTable
  fieldsOf(key: Key, head: Version | undefined): HeadFields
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
