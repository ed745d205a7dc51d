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
import type { Requester } from '../../../net/session/request-handler.ts'
import type { ConflictRecord } from '../../../shard/rows/conflict-codec.ts'
import type { ReadReply } from '../../../shard/messages/request.ts'
import type { ConflictSide } from '../../../versions/version.ts'
import type { GatewayContext } from '../shared/context.ts'
import { readKeys, type ReadKeysResult } from './read-keys.ts'

type ConflictsReply = Extract<ReadReply, { kind: 'conflicts' }>

export class GatewayConflicts {
  private readonly context: GatewayContext

  constructor(context: GatewayContext) {
    this.context = context
  }

  read(from: Requester, request: wire.Request, body: wire.ConflictsRequest.$Properties): void {
    const { context } = this
    const read = decodeConflictsRead(context.cluster, body)
    const deadlineMs = context.deadlineOf(request)
    const token = context.tokenOf(read.keyspace, read.key)
    context.router.read(token, read, deadlineMs, (reply) => {
      if (reply instanceof RingKvError) context.respondError(from, request.id, reply)
      else if (read.at === 0) this.respond(from, request.id, reply)
      else this.respondInFull(from, request.id, reply, deadlineMs)
    })
  }

  private respond(from: Requester, id: number, { records, since }: ConflictsReply): void {
    const { cluster } = this.context
    const conflicts = records.map((record) =>
      encodeLoggedConflict(record, (keyspace) => cluster.keyspaceName(keyspace)),
    )
    from.respond(id, { conflicts: { conflicts, since } })
  }

  private respondInFull(
    from: Requester,
    id: number,
    reply: ConflictsReply,
    deadlineMs: number,
  ): void {
    const [record] = reply.records
    if (record === undefined) {
      this.respond(from, id, reply)
      return
    }
    const { base, theirs, mine } = record.explanation
    this.restoreSides(record, [base, theirs, record.merged], deadlineMs, (sides) => {
      const [fullBase, fullTheirs, merged] = sides
      const explanation = { ...record.explanation, base: fullBase, theirs: fullTheirs, mine }
      this.respond(from, id, { ...reply, records: [{ ...record, explanation, merged }] })
    })
  }

  /**
   * Restores the full value of each truncated side. A side that history no longer has stays
   * truncated.
   */
  private restoreSides(
    { keyspace, key }: ConflictRecord,
    sides: readonly (ConflictSide | undefined)[],
    deadlineMs: number,
    done: (sides: readonly (ConflictSide | undefined)[]) => void,
  ): void {
    const restored = [...sides]
    let pending = 1
    const finishOne = (): void => {
      if (--pending === 0) done(restored)
    }
    sides.forEach((side, position) => {
      if (side?.truncated !== true) return
      pending++
      const read = { kind: 'get', keyspace, keys: [key], at: side.timestamp } as const
      readKeys(this.context, read, deadlineMs, (found) => {
        const value = fullValue(found, side)
        if (value !== undefined) restored[position] = { ...side, value, truncated: false }
        finishOne()
      })
    })
    finishOne()
  }
}

function fullValue(found: ReadKeysResult, side: ConflictSide): ConflictSide['value'] {
  const row = 'rows' in found ? found.rows[0] : undefined
  return row?.timestamp === side.timestamp ? row.value : undefined
}
