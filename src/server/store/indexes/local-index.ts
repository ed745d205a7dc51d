/**
 * What the key index and the field indexes have in common. One builder, sweep and check serve both.
 */
import type { ByteReader, ByteWriter } from '../../../base/bytes.ts'
import type { Key, KeyspaceId } from '../../../base/ids.ts'
import type { ShardMachine } from '../../../shard/machine.ts'
import { indexRowOfHead, type IndexRow, type IndexTable } from '../../../shard/rows/index-rows.ts'
import type { HeadFields } from '../../../shard/rows/index-writer.ts'
import { tableBounds, type HeadPosition } from '../../../shard/rows/keys.ts'
import type { Row } from '../../../storage/engine.ts'
import type { WriteBatch } from '../../../storage/write-batch.ts'

export interface BuildProgress {
  /** The engine key from which the heads have not been walked yet. */
  readonly from: Buffer
  /** Number of heads walked. */
  readonly heads: number
  /** Whether the index was complete before, and a replica check found a row missing. */
  readonly isRepair: boolean
}

interface KeyHolder {
  readonly machine: Pick<ShardMachine, 'usage'>
}

export const NOTHING_BUILT: BuildProgress = {
  from: tableBounds('heads').gte,
  heads: 0,
  isRepair: false,
}

export abstract class LocalIndex {
  /** Defined while the index is incomplete. */
  build: BuildProgress | undefined
  /** Whether the engine has the start of the build, and every write that preceded it. */
  isBuildPrepared = false
  abstract readonly table: IndexTable
  /** The only keyspace that it covers; undefined = any. */
  abstract readonly keyspace: KeyspaceId | undefined
  /** Whether its rows depend on the values of the heads. */
  abstract readonly readsValues: boolean
  /** For messages. */
  abstract readonly name: string

  /** Whether the heads of this keyspace may need rows. */
  abstract covers(keyspace: KeyspaceId): boolean

  /** Whether this head may need rows. */
  abstract lists(head: HeadPosition): boolean

  /** Whether every head of the keyspace in the engine has its rows. */
  abstract serves(keyspace: KeyspaceId): boolean

  /** Adds the row that records the progress; undefined = the index is complete. */
  abstract putState(batch: WriteBatch, progress: BuildProgress | undefined): void

  /** The rows that a listed head needs. Large values must be joined. */
  abstract fieldsOfHead(key: Key, head: Row): HeadFields

  /** The rows that a head row needs. */
  rowsOf(head: Row): IndexRow[] {
    const row = indexRowOfHead(head.key)
    if (!this.lists(row)) return []
    const { rows, expiry } = this.fieldsOfHead(row.key, head)
    return rows.map((fields) => ({ ...row, fields, expiry }))
  }

  putRowsOf(batch: WriteBatch, head: Row): void {
    for (const row of this.rowsOf(head)) this.table.put(batch, row.segment, row)
  }

  /** The built fraction. It is an estimate until it reaches 1. */
  progress(replicas: Iterable<KeyHolder>): number {
    const { build } = this
    if (build === undefined) return 1
    return Math.min(build.heads / Math.max(this.keyCount(replicas), 1), 0.99)
  }

  /** The live keys of these replicas in the keyspaces that a build walks. */
  keyCount(replicas: Iterable<KeyHolder>): number {
    let count = 0
    for (const { machine } of replicas) {
      for (const { keyspace, keys } of machine.usage())
        if (keyspace === (this.keyspace ?? keyspace)) count += keys
    }
    return count
  }

  /** Stops serving reads until all heads have been walked again. */
  rebuild(): void {
    if (this.build !== undefined) return
    this.build = { ...NOTHING_BUILT, isRepair: true }
    this.isBuildPrepared = false
  }
}

export function writeProgress(writer: ByteWriter, progress: BuildProgress | undefined): ByteWriter {
  writer.bool(progress === undefined)
  if (progress === undefined) return writer
  return writer.bool(progress.isRepair).varint(progress.heads).bytes(progress.from)
}

export function readProgress(reader: ByteReader): BuildProgress | undefined {
  if (reader.bool()) return undefined
  return { isRepair: reader.bool(), heads: reader.varint(), from: reader.bytes() }
}
