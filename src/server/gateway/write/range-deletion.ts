/**
 * Executes a range delete. Applying the command reads the whole range on every replica, so the
 * gateway counts the rows first, and a range far above the limit never reaches the state machine.
 *
 * That rejection still goes through the Raft log, as an `abort` command that fences the operation
 * id. It is therefore final even if the request was sent twice. If an earlier attempt has already
 * deleted the range, the `abort` returns that outcome.
 */
import { RingKvError } from '../../../base/errors.ts'
import { PLACEMENT_SHARD, timestamp, type Position } from '../../../base/ids.ts'
import type { DeleteRange } from '../codec/delete-range-codec.ts'
import { encodeOperationId } from '../../../net/wire/operation-id-codec.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { Requester } from '../../../net/session/request-handler.ts'
import { rangeTooLargeMessage } from '../../../shard/commands/delete-range.ts'
import type { CommandOf } from '../../../shard/messages/command.ts'
import type { ParticipantResponse, RequestFacts } from '../../../txn/types.ts'
import type { GatewayContext, WriteIdentity } from '../shared/context.ts'
import { errorOfRejection, type ResultOf } from '../../common/routing/replies.ts'
import { idReused, isOtherRequest } from '../shared/request-hash.ts'
import { findEarlierAttempt } from '../shared/earlier-attempt.ts'

const PAGE_BYTES = 1 << 20

export class RangeDeletion {
  private readonly context: GatewayContext
  private readonly from: Requester
  private readonly request: wire.Request
  private readonly range: DeleteRange
  private readonly writeIdentity: WriteIdentity
  private readonly deadlineMs: number
  private rowCount = 0

  constructor(
    context: GatewayContext,
    from: Requester,
    request: wire.Request,
    range: DeleteRange,
    writeIdentity: WriteIdentity,
  ) {
    this.context = context
    this.from = from
    this.request = request
    this.range = range
    this.writeIdentity = writeIdentity
    this.deadlineMs = context.deadlineOf(request)
  }

  start(): void {
    const { id, former } = this.writeIdentity
    const retry = { id, tokens: [this.range.token], former, deadlineMs: this.deadlineMs }
    findEarlierAttempt(this.context, retry, (attempt) => {
      if (attempt === undefined) this.countRows(undefined)
      else if (attempt instanceof RingKvError) this.fail(attempt)
      else this.onDuplicate(attempt)
    })
  }

  private countRows(after: Position | undefined): void {
    const { keyspace, token, start, end } = this.range
    const limit = this.context.cluster.limits.transactionOperations + 1
    const read = {
      kind: 'scan',
      keyspace,
      token,
      start,
      end,
      after,
      limit,
      at: timestamp(0),
      maxBytes: PAGE_BYTES,
      keysOnly: true,
      anyReplica: false,
    } as const
    this.context.router.read(token, read, this.deadlineMs, (reply) => this.onPage(reply))
  }

  private onPage(reply: ResultOf<'scan'>): void {
    if (reply instanceof RingKvError) {
      this.onCountFailed(reply)
      return
    }
    const { rows, next } = reply
    this.rowCount += rows.length
    const { id, lowWater, author, requestHash } = this.writeIdentity
    const limit = this.context.cluster.limits.transactionOperations
    if (this.rowCount > limit) {
      const rejection = {
        code: 'TXN_TOO_LARGE',
        message: rangeTooLargeMessage(this.rowCount, limit),
      } as const
      // No transaction has this list, so one that has the same id keeps its prepare record.
      const participants = [{ shard: PLACEMENT_SHARD, token: this.range.token }]
      this.submit({ kind: 'abort', id, participants, abortRecord: rejection })
    } else if (next !== undefined) this.countRows(next)
    else this.submit({ kind: 'delete-range', id, lowWater, author, requestHash, ...this.range })
  }

  /** Counting failed. This attempt has no effect, but an earlier one may have deleted the range. */
  private onCountFailed(error: RingKvError): void {
    const { id, resent } = this.writeIdentity
    const details = { operation: id }
    this.fail(resent ? new RingKvError('OUTCOME_UNKNOWN', error.message, details) : error)
  }

  private submit(command: CommandOf<'delete-range' | 'abort'>): void {
    const { token } = this.range
    const { context, deadlineMs } = this
    const { resent, mapVersion } = this.writeIdentity
    context.router.propose(token, command, deadlineMs, (reply) => this.onResult(reply), {
      resent,
      mapVersion,
    })
  }

  private onResult(reply: ResultOf<'delete-range' | 'abort'>): void {
    if (reply instanceof RingKvError) {
      this.fail(reply)
      return
    }
    switch (reply.kind) {
      case 'range-deleted':
        this.respond(reply.timestamp, reply.deleted)
        break
      case 'recorded':
        this.onDuplicate(reply)
        break
      case 'rejected':
        this.fail(errorOfRejection(reply.rejection))
        break
      case 'participant':
        this.onRecord(reply.response)
        break
    }
  }

  private onRecord(response: ParticipantResponse): void {
    if (response.kind === 'committed') this.onDuplicate(response)
    else if (response.kind === 'rejected') this.fail(errorOfRejection(response.rejection))
    else if (response.kind === 'prepared' || response.kind === 'other-list') this.fail(idReused())
    else {
      const message =
        'the operation id has expired or its outcome was acknowledged; this request had no effect'
      this.fail(new RingKvError('OUTCOME_EXPIRED', message))
    }
  }

  private onDuplicate(recorded: RequestFacts & { readonly at: number }): void {
    if (isOtherRequest(this.writeIdentity, recorded)) this.fail(idReused())
    else this.respond(recorded.at, undefined)
  }

  private respond(at: number, deleted: number | undefined): void {
    const { minted } = this.writeIdentity
    this.from.respond(this.request.id, {
      rangeDeleted: {
        timestamp: at,
        deleted: deleted ?? 0,
        counted: deleted !== undefined,
        id: minted === undefined ? null : encodeOperationId(minted),
      },
    })
  }

  private fail(error: RingKvError): void {
    this.context.respondError(this.from, this.request.id, error, this.writeIdentity.id)
  }
}
