/**
 * Reads a key's entries from its shard's conflict log. Each entry describes a three-way merge: the
 * version that the writer had read (`base`), the stored version (`theirs`) and the writer's value
 * (`mine`). The log truncates large values. When the client requests a single conflict, the gateway
 * restores them: base, theirs and the merge result are all versions of the key, so it reads them
 * from MVCC history at their timestamps.
 */
import { RingKvError } from '../../../base/errors.ts'
import { decodeConflictsRead, encodeLoggedConflict } from '../../../net/wire/conflict-codec.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { ConflictRecord } from '../../../shard/rows/conflict-codec.ts'
import type { ConflictSide } from '../../../versions/version.ts'
import { readKeys } from './read-keys.ts'
import type { Call, Response } from '../shared/call.ts'
import { returnError } from '../shared/shard-caller.ts'

export async function readConflicts(
  call: Call,
  body: wire.ConflictsRequest.$Properties,
): Promise<Response> {
  const { context } = call
  const read = decodeConflictsRead(context.cluster, body)
  const { records, since } = await call.read(context.tokenOf(read.keyspace, read.key), read)
  const shown = read.at === 0 || records.length === 0 ? records : [await inFull(call, records[0]!)]
  const conflicts = shown.map((record) =>
    encodeLoggedConflict(record, (keyspace) => context.cluster.keyspaceName(keyspace)),
  )
  return { conflicts: { conflicts, since } }
}

/** A side that history no longer has stays truncated. */
async function inFull(call: Call, record: ConflictRecord): Promise<ConflictRecord> {
  const { keyspace, key, explanation } = record
  const restore = async (side: ConflictSide | undefined): Promise<ConflictSide | undefined> => {
    if (side?.truncated !== true) return side
    const read = { kind: 'get', keyspace, keys: [key], at: side.timestamp } as const
    const found = await readKeys(call, read).catch(returnError)
    const row = found instanceof RingKvError ? undefined : found.rows[0]
    const value = row?.timestamp === side.timestamp ? row.value : undefined
    return value === undefined ? side : { ...side, value, truncated: false }
  }
  const sides = [explanation.base, explanation.theirs, record.merged]
  const [base, theirs, merged] = await Promise.all(sides.map(restore))
  return { ...record, explanation: { ...explanation, base, theirs }, merged }
}
