/**
 * The *stored heads* of an entry: the heads that it uses and that its leader has read from the
 * engine. The leader sends them to its followers, which then need no read of their own.
 *
 * They are taken immediately before the entry is applied, and a follower uses them only immediately
 * before it applies the same entry. Two logs with an entry of the same index and term are equal up
 * to it, so both replicas are in the same state then, whatever has happened to the sender since.
 *
 * That state leaves one thing open: each replica deletes the row of a collected head on its own
 * schedule. So neither a collected head nor the absence of a head is ever sent. Replicas also
 * differ in which values they store in large rows, so a follower ignores the outline of any other.
 */
import { ByteReader, ByteWriter } from '../../base/bytes.ts'
import { token, type Key, type KeyRef, type KeyspaceId, type OperationId } from '../../base/ids.ts'
import { isOutline, storedBytes, type AnyPacked } from '../../versions/outline.ts'
import { timestampOf } from '../../versions/packed-version.ts'
import type { CommandVisitor } from '../commands/definition.ts'
import { definitionOf } from '../commands/index.ts'
import type { Batch } from '../messages/command.ts'
import { readKey, readKeyspace } from '../rows/field-codecs.ts'
import { pointerBy } from '../rows/large-rows.ts'
import { encodeOutlineRow, packHead } from '../rows/outlines.ts'
import { encodeHead } from '../rows/rows.ts'
import type { HeadEntry, StoredHead } from '../state/head-entry.ts'
import type { ShardState } from '../state/shard-state.ts'

/** The largest value that is sent, in bytes. A small command can change a large value. */
const VALUE_BYTES_MAX = 4096
/** The heads of one entry take no more keys once they have this many bytes. */
const ENTRY_BYTES_MAX = 512 * 1024

/** A head as it was before the entry changed it. */
interface Taken {
  readonly entry: HeadEntry
  readonly packed: AnyPacked
}

const writer = new ByteWriter()

/** Collects the heads to send with an entry. Create it immediately before the entry is applied. */
export class HeadsToSend implements CommandVisitor {
  private readonly state: ShardState
  private readonly taken: Taken[] = []

  constructor(state: ShardState, batch: Batch) {
    this.state = state
    for (const command of batch.commands) definitionOf(command).visit(command, this)
  }

  /** Encodes the heads once the entry is applied; undefined if there are none. */
  finish(): Buffer | undefined {
    if (this.taken.length === 0) return undefined
    const { incarnation } = this.state
    writer.reset()
    for (const { entry, packed } of this.taken) {
      if (entry.wasSent || writer.size >= ENTRY_BYTES_MAX) continue
      entry.wasSent = true
      writer.varint(entry.keyspace).u32be(entry.token).latin1(entry.key)
      if (typeof packed === 'string') writer.latin1(packed)
      else if (isOutline(packed))
        writer.bytes(encodeOutlineRow(packed, storedBytes(packed), incarnation))
      else writer.bytes(encodeHead(packed, incarnation))
    }
    return writer.finish()
  }

  read({ keyspace, key }: KeyRef): void {
    const entry = this.state.heads.peek(keyspace, key)
    // Followers have cached a head that apply has written, or that an earlier entry has used.
    if (entry === undefined || entry.changed > 0 || entry.wasSent) return
    const { packed } = entry
    if (packed === undefined) return
    if (isOutline(packed) ? !this.state.large!.hasOutlines : entry.valueBytes > VALUE_BYTES_MAX)
      return
    if (!entry.isSimple && this.state.isCollected(keyspace, entry.version!)) return
    this.taken.push({ entry, packed })
  }

  operation(operation: KeyRef): void {
    this.read(operation)
  }

  prepared(id: OperationId): void {
    for (const intent of this.state.prepared.find(id)?.intents ?? []) this.read(intent)
  }

  keyspace(): void {
    // Needs no head.
  }

  range(): void {
    // Every replica reads a range from its own engine.
  }

  conflictLog(): void {
    // Needs no head.
  }
}

/** The decoded heads of one entry. They do not retain the message. */
export class StoredHeads {
  readonly all: readonly StoredHead[]
  private byKey: Map<Key, KeyspaceId> | undefined

  constructor(all: readonly StoredHead[]) {
    this.all = all
  }

  /** For prefetching. It may miss a key that is listed in several keyspaces. */
  has(keyspace: KeyspaceId, key: Key): boolean {
    this.byKey ??= new Map(this.all.map((head) => [head.key, head.keyspace]))
    return this.byKey.get(key) === keyspace
  }
}

/** Caches a leader's head, immediately before its entry is applied. */
export function adoptHead({ heads, large }: ShardState, head: StoredHead): void {
  const { packed, valueBytes } = head
  if (isOutline(packed) && !pointerBy(large, { valueBytes, timestamp: timestampOf(packed) })) return
  heads.adopt(head)
}

/** @throws MalformedBytes */
export function decodeStoredHeads(bytes: Uint8Array, incarnation: string): StoredHeads {
  const reader = new ByteReader(bytes)
  const heads: StoredHead[] = []
  while (!reader.done) {
    const keyspace = readKeyspace(reader)
    const keyToken = token(reader.u32be())
    const key = readKey(reader)
    const { packed, valueBytes } = packHead(reader.bytes(), incarnation, true)
    heads.push({ keyspace, key, token: keyToken, packed, valueBytes })
  }
  return new StoredHeads(heads)
}
