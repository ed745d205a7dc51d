/** Reads the receipts of offline edits, which are rows of a companion keyspace. */
import { invalid } from '../../../base/errors.ts'
import { timestamp } from '../../../base/ids.ts'
import { companionOf, receiptKey } from '../../../model/receipts.ts'
import { encodeOutcome } from '../../../net/wire/conflict-codec.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { BATCH_MAX } from '../../../net/wire/request-bounds.ts'
import { keyOf, keyspaceOf } from '../../../net/wire/request-context.ts'
import type { ReadRow } from '../../../shard/messages/request.ts'
import { readReceipt } from '../../../versions/receipt.ts'
import { decodeWriter } from '../codec/offline-codec.ts'
import { readSnapshot } from './read-snapshot.ts'
import type { Call, Response } from '../shared/call.ts'

export async function readReceipts(
  call: Call,
  body: wire.ReceiptsRequest.$Properties,
): Promise<Response> {
  const { context } = call
  const { cluster } = context
  const { id: owner } = keyspaceOf(cluster, body.keyspace)
  const keyspace = companionOf(owner)
  const { restored = false, createdAt = 0 } = cluster.view.keyspace(owner) ?? {}
  const origin = restored ? {} : { originalKeyspaceId: owner, keyspaceCreatedAt: createdAt }
  const ids = body.ids ?? []
  if (ids.length > BATCH_MAX)
    throw invalid(`${ids.length} receipts, more than the limit of ${BATCH_MAX} for one request`)
  const keys = ids.map(({ key, writer }) => receiptKey(keyOf(cluster, key), decodeWriter(writer)))
  const at = timestamp(body.at ?? 0)
  context.checkReadTime(at)
  const read = { kind: 'get', keyspace, keys, at, anyReplica: false } as const
  const { rows, readAt } = await readSnapshot(call, read)
  return { receipts: { receipts: rows.map(encodeReceipt), readAt, ...origin } }
}

function encodeReceipt({ value, timestamp: at }: ReadRow): wire.Receipt.$Properties {
  if (value === undefined) return {}
  const { sequence, outcome } = readReceipt(value)
  return { sequence, timestamp: at, outcome: encodeOutcome(outcome) }
}
