/**
 * The gateway's handlers for non-transactional writes: single-key writes, batch puts and range
 * deletes.
 */
import { decodeDeleteRange } from '../../net/wire/delete-range-codec.ts'
import type { Token } from '../../base/ids.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import { invalid } from '../../net/wire/request-context.ts'
import type { Requester } from '../../net/session/request-handler.ts'
import { decodePut, encodeWriteResult } from '../../net/wire/write-codec.ts'
import { RingKvError } from '../../base/errors.ts'
import type { Command, WriteOperation } from '../../shard/messages/command.ts'
import type { CommandReply } from '../../shard/messages/request.ts'
import type { Rejection, WriteResult } from '../../txn/types.ts'
import { DeleteRangeRun } from './delete-range.ts'
import type { GatewayContext, Identified } from './context.ts'
import { errorOfRefusal, expectReply } from './replies.ts'
import { explainConflicts } from './repeated-conflicts.ts'
import type { RoutedRequest, RoutedResult } from '../routing/routed-request.ts'

/** Maximum number of puts in one `BatchPut`. */
const BATCH_PUTS_MAX = 10_000

/** The fields common to all single-write requests. */
export interface WriteBody {
  readonly header?: wire.WriteHeader.$Properties | null
  readonly actor?: string | null
}

export class GatewayWrites {
  private readonly context: GatewayContext

  constructor(context: GatewayContext) {
    this.context = context
  }

  write(from: Requester, request: wire.Request, body: WriteBody, operation: WriteOperation): void {
    const { context } = this
    const identified = context.identify(from, body.header, body.actor)
    const token = context.tokenOf(operation.keyspace, operation.key)
    const deadlineMs = context.deadlineOf(request)
    const { id } = request
    context.router.send(
      new Write(context, token, operation, identified, deadlineMs, (result) => {
        if (result instanceof RingKvError) {
          context.respondError(from, id, result, identified.id)
        } else from.respond(id, { written: encodeWriteResult(result, identified.minted) })
      }),
    )
  }

  /** Deletes all keys in a range within one partition. */
  deleteRange(
    from: Requester,
    request: wire.Request,
    body: wire.DeleteRangeRequest.$Properties,
  ): void {
    const { context } = this
    const range = decodeDeleteRange(context.cluster, body)
    const identified = context.identify(from, body.header, body.actor)
    new DeleteRangeRun(context, from, request, range, identified).start()
  }

  /** Executes many puts, not atomically: each has its own operation id and outcome. */
  batchPut(from: Requester, request: wire.Request, body: wire.BatchPutRequest.$Properties): void {
    const { context } = this
    const puts = body.puts ?? []
    if (puts.length > BATCH_PUTS_MAX) {
      throw invalid(`${puts.length} puts in one request, more than the limit of ${BATCH_PUTS_MAX}`)
    }
    const deadlineMs = context.deadlineOf(request)
    const results = new Array<wire.BatchPutResult.$Properties>(puts.length)
    let open = puts.length
    const respond = (): void => from.respond(request.id, { batchPut: { results } })
    if (open === 0) respond()
    const lines = new KeyLines(context)
    puts.forEach((put, position) => {
      const settle = (result: WriteResult | RingKvError, by?: Identified): void => {
        results[position] =
          result instanceof RingKvError
            ? { error: context.encodeError(result, by?.id) }
            : { written: encodeWriteResult(result, by?.minted) }
        if (--open === 0) respond()
      }
      try {
        const operation = decodePut(context.cluster, put)
        const identified = context.identify(from, put.header, put.actor)
        const token = context.tokenOf(operation.keyspace, operation.key)
        lines.add(operation, (done) => {
          if (done instanceof RingKvError) {
            settle(identified.resent ? notSentAgain() : done, identified)
            return
          }
          context.router.send(
            new Write(context, token, operation, identified, deadlineMs, (result) => {
              settle(result, identified)
              done(result)
            }),
          )
        })
      } catch (error) {
        if (!(error instanceof RingKvError)) throw error
        settle(error)
      }
    })
  }
}

/**
 * Sends a put and calls `done` with its result. If it is given an error instead, the put must not
 * be sent.
 */
type Send = (done: ((result: WriteResult | RingKvError) => void) | RingKvError) => void

/**
 * Serializes the puts to the same key within a batch, so that the last one wins regardless of
 * retries.
 */
class KeyLines {
  private readonly context: GatewayContext
  /** For each key with a put in flight, the puts that are queued behind it. */
  private readonly lines = new Map<string, Send[]>()

  constructor(context: GatewayContext) {
    this.context = context
  }

  add({ keyspace, key }: WriteOperation, send: Send): void {
    const id = `${keyspace}/${key}`
    const line = this.lines.get(id)
    if (line === undefined) this.start(id, send)
    else line.push(send)
  }

  private start(id: string, send: Send): void {
    if (!this.lines.has(id)) this.lines.set(id, [])
    send((result) => this.ended(id, result))
  }

  private ended(id: string, result: WriteResult | RingKvError): void {
    const line = this.lines.get(id)!
    if (result instanceof RingKvError && result.code === 'OUTCOME_UNKNOWN') {
      const refusal = new RingKvError('DEADLINE', NOT_SENT)
      for (const send of line.splice(0)) send(refusal)
    }
    const next = line.shift()
    if (next === undefined) this.lines.delete(id)
    // Deferred, because a long run of synchronous rejections would overflow the stack.
    else this.context.router.options.scheduler.after(0, () => this.start(id, next))
  }
}

const NOT_SENT =
  'this put was not sent: an earlier put to the same key in the batch has an unknown outcome and could overwrite it'

/**
 * The error for a resent put that is withheld now, but whose earlier copy may have been applied.
 */
function notSentAgain(): RingKvError {
  return new RingKvError(
    'OUTCOME_UNKNOWN',
    'this put was not resent, because an earlier put to the same key in the batch has an unknown outcome; its first copy may have been applied',
  )
}

/** One single-key write in flight. */
class Write implements RoutedRequest {
  readonly read = undefined
  readonly step = false
  readonly token: Token
  readonly command: Extract<Command, { kind: 'write' }>
  readonly resent: boolean
  readonly deadlineMs: number
  private readonly context: GatewayContext
  private readonly write: WriteOperation
  private readonly settle: (result: WriteResult | RingKvError) => void

  constructor(
    context: GatewayContext,
    token: Token,
    write: WriteOperation,
    identified: Identified,
    deadlineMs: number,
    settle: (result: WriteResult | RingKvError) => void,
  ) {
    this.context = context
    this.token = token
    this.write = write
    const { id, lowWater, author } = identified
    this.command = { kind: 'write', id, lowWater, author, write }
    this.resent = identified.resent
    this.deadlineMs = deadlineMs
    this.settle = settle
  }

  done(result: RoutedResult): void {
    const reply = expectReply(result, 'written', 'recorded', 'refused')
    if (reply instanceof RingKvError) this.settle(reply)
    else if (reply.kind === 'written') this.settle(reply.result)
    else if (reply.kind === 'recorded') this.recorded(reply)
    else this.refused(reply.rejection)
  }

  private refused(refusal: Rejection): void {
    const { command, deadlineMs } = this
    const request = { id: command.id, writes: [this.write], deadlineMs }
    explainConflicts(this.context, request, errorOfRefusal(refusal), this.settle)
  }

  /**
   * Handles a deduplicated write. The outcome record has no value, so a computed value is read back
   * at the original write timestamp.
   */
  private recorded(reply: Extract<CommandReply, { kind: 'recorded' }>): void {
    const outcome = reply.outcomes[0] ?? 'APPLIED'
    const at = reply.at
    const bare: WriteResult = { outcome, timestamp: at, value: undefined }
    const plain = this.write.op === 'put' || this.write.op === 'delete'
    if (plain && outcome !== 'MERGED') {
      this.settle(bare)
      return
    }
    const { keyspace, key } = this.write
    this.context.router.send({
      token: this.token,
      command: undefined,
      read: { kind: 'get', keyspace, keys: [key], at },
      deadlineMs: this.deadlineMs,
      resent: false,
      step: false,
      done: (result) => {
        const found = expectReply(result, 'rows')
        const row = found instanceof RingKvError ? undefined : found.rows[0]
        // If that version has been garbage collected, the response has no value.
        this.settle(row?.timestamp === at ? { ...bare, value: row.value } : bare)
      },
    })
  }
}
