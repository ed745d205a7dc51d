/**
 * The gateway's handlers for non-transactional writes: single-key writes, batch puts and range
 * deletes.
 */
import { decodeDeleteRange } from '../codec/delete-range-codec.ts'
import { keyOfBytes, type Token } from '../../../base/ids.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { BATCH_MAX } from '../../../net/wire/request-bounds.ts'
import { bytesOf } from '../../../net/wire/request-context.ts'
import { withPopped } from '../../../net/wire/response-size.ts'
import type { Requester } from '../../../net/session/request-handler.ts'
import { decodePut, encodeWriteResult, type Written } from '../codec/write-codec.ts'
import { invalid, RingKvError } from '../../../base/errors.ts'
import { revealsVersion } from '../../../shard/evaluation/operations.ts'
import type { CommandOf, WriteOperation } from '../../../shard/messages/command.ts'
import type { CommandReply } from '../../../shard/messages/request.ts'
import type { Rejection, WriteResult } from '../../../txn/types.ts'
import { checkKeysExist, removesFromLongKey } from '../shared/long-keys.ts'
import { RangeDeletion } from './range-deletion.ts'
import type { KeyLocation } from '../shared/former-keyspaces.ts'
import { awaitPopMemory } from '../lists/pop-memory.ts'
import { recallPop } from '../lists/recall-pop.ts'
import type { GatewayContext, WriteIdentity } from '../shared/context.ts'
import { errorOfRejection, type ResultOf } from '../../common/routing/replies.ts'
import { contextForWriter } from '../../../shard/evaluation/kept-expiry.ts'
import { explainConflicts } from './explain-conflicts.ts'
import { idReused, isOtherRequest } from '../shared/request-hash.ts'
import { findEarlierAttempt, findWrittenVersion } from '../shared/earlier-attempt.ts'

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
    const content = { kind: 'write', write: operation } as const
    const writeIdentity = context.identify(from, body.header, body.actor, [operation], content)
    const token = context.tokenOf(operation.keyspace, operation.key)
    const deadlineMs = context.deadlineOf(request)
    const { id } = request
    new WriteRequest(context, token, operation, writeIdentity, deadlineMs, (result) => {
      if (result instanceof RingKvError) {
        context.respondError(from, id, result, writeIdentity.id)
      } else {
        const written = context.visibleTo(from, operation, result)
        const response = { written: encodeWriteResult(written, writeIdentity.minted) }
        from.respond(id, operation.op === 'pop' ? withPopped(response) : response)
      }
    }).start()
  }

  /** Deletes all keys in a range within one partition. */
  deleteRange(
    from: Requester,
    request: wire.Request,
    body: wire.DeleteRangeRequest.$Properties,
  ): void {
    const { context } = this
    const range = decodeDeleteRange(context.cluster, body)
    const partition = { keyspace: range.keyspace, key: keyOfBytes(bytesOf(body.partitionOf)) }
    const content = { kind: 'delete-range', ...range, key: partition.key } as const
    const writeIdentity = context.identify(from, body.header, body.actor, [partition], content)
    new RangeDeletion(context, from, request, range, writeIdentity).start()
  }

  /** Executes many puts, not atomically: each has its own operation id and outcome. */
  batchPut(from: Requester, request: wire.Request, body: wire.BatchPutRequest.$Properties): void {
    const { context } = this
    const puts = body.puts ?? []
    if (puts.length > BATCH_MAX) {
      throw invalid(`${puts.length} puts in one request, more than the limit of ${BATCH_MAX}`)
    }
    const deadlineMs = context.deadlineOf(request)
    const results = new Array<wire.BatchPutResult.$Properties>(puts.length)
    let pending = puts.length
    const respond = (): void => from.respond(request.id, { batchPut: { results } })
    if (pending === 0) respond()
    const queues = new PerKeyQueues(context)
    puts.forEach((put, position) => {
      const finish = (result: Written | RingKvError, writeIdentity?: WriteIdentity): void => {
        results[position] =
          result instanceof RingKvError
            ? { error: context.encodeError(result, writeIdentity?.id) }
            : { written: encodeWriteResult(result, writeIdentity?.minted) }
        if (--pending === 0) respond()
      }
      try {
        if (put.offline) throw invalid('a batch cannot have an offline write')
        const operation = decodePut(context.cluster, put)
        const content = { kind: 'write', write: operation } as const
        const writeIdentity = context.identify(from, put.header, put.actor, [operation], content)
        const token = context.tokenOf(operation.keyspace, operation.key)
        queues.add(operation, (done) => {
          if (done instanceof RingKvError) {
            finish(writeIdentity.resent ? notResentError() : done, writeIdentity)
            return
          }
          new WriteRequest(context, token, operation, writeIdentity, deadlineMs, (result) => {
            const isError = result instanceof RingKvError
            finish(isError ? result : context.visibleTo(from, operation, result), writeIdentity)
            done(result)
          }).start()
        })
      } catch (error) {
        if (!(error instanceof RingKvError)) throw error
        finish(error)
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
class PerKeyQueues {
  private readonly context: GatewayContext
  /** For each key with a put in flight, the puts that are queued behind it. */
  private readonly queues = new Map<string, Send[]>()

  constructor(context: GatewayContext) {
    this.context = context
  }

  add({ keyspace, key }: WriteOperation, send: Send): void {
    const id = `${keyspace}/${key}`
    const queue = this.queues.get(id)
    if (queue === undefined) this.start(id, send)
    else queue.push(send)
  }

  private start(id: string, send: Send): void {
    if (!this.queues.has(id)) this.queues.set(id, [])
    send((result) => this.onFinished(id, result))
  }

  private onFinished(id: string, result: WriteResult | RingKvError): void {
    const queue = this.queues.get(id)!
    if (result instanceof RingKvError && result.code === 'OUTCOME_UNKNOWN') {
      const rejection = new RingKvError('DEADLINE', NOT_SENT)
      for (const send of queue.splice(0)) send(rejection)
    }
    const next = queue.shift()
    if (next === undefined) this.queues.delete(id)
    // Deferred, because a long run of synchronous rejections would overflow the stack.
    else this.context.router.options.scheduler.after(0, () => this.start(id, next))
  }
}

const NOT_SENT =
  'this put was not sent: an earlier put to the same key in the batch has an unknown outcome and could overwrite it'

/**
 * The error for a resent put that is withheld now, but whose earlier copy may have been applied.
 */
function notResentError(): RingKvError {
  return new RingKvError(
    'OUTCOME_UNKNOWN',
    'this put was not resent, because an earlier put to the same key in the batch has an unknown outcome; its first copy may have been applied',
  )
}

/** One single-key write in flight. */
class WriteRequest {
  private readonly token: Token
  private readonly command: CommandOf<'write'>
  private readonly resent: boolean
  private readonly mapVersion: number
  private readonly deadlineMs: number
  private readonly context: GatewayContext
  private readonly write: WriteOperation
  private readonly former: readonly KeyLocation[]
  private readonly finish: (result: Written | RingKvError) => void

  constructor(
    context: GatewayContext,
    token: Token,
    write: WriteOperation,
    writeIdentity: WriteIdentity,
    deadlineMs: number,
    finish: (result: Written | RingKvError) => void,
  ) {
    this.context = context
    this.token = token
    this.write = write
    const { id, lowWater, author, requestHash } = writeIdentity
    this.command = { kind: 'write', id, lowWater, author, requestHash, write }
    this.resent = writeIdentity.resent
    this.mapVersion = writeIdentity.mapVersion
    this.deadlineMs = deadlineMs
    this.former = writeIdentity.former
    this.finish = finish
  }

  start(): void {
    const { context, former, deadlineMs } = this
    if (former.length === 0) {
      this.checkAndPropose()
      return
    }
    const retry = { id: this.command.id, tokens: [this.token], former, deadlineMs }
    findEarlierAttempt(context, retry, (attempt) => {
      if (attempt === undefined) this.checkAndPropose()
      else if (attempt instanceof RingKvError) this.finish(attempt)
      else this.onDuplicate(attempt)
    })
  }

  private checkAndPropose(): void {
    const { context, write, deadlineMs } = this
    const isPop = write.op === 'pop'
    if (!isPop && !removesFromLongKey(context, write)) this.propose()
    else {
      const check = isPop ? awaitPopMemory : checkKeysExist
      check(context, [write], deadlineMs, (refusal) => {
        if (refusal === undefined) this.propose()
        else this.finish(refusal)
      })
    }
  }

  private propose(): void {
    const { context, token, command, deadlineMs, resent, mapVersion } = this
    const done = (reply: ResultOf<'write'>): void => {
      if (reply instanceof RingKvError) this.finish(reply)
      else if (reply.kind === 'written') {
        const { outcome, timestamp, value } = reply.result
        this.finish({ outcome, timestamp, value, context: reply.context })
      } else if (reply.kind === 'recorded') this.onDuplicate(reply)
      // Only a transaction is ever prepared.
      else if (reply.kind === 'participant') this.finish(idReused())
      else this.onRejected(reply.rejection)
    }
    context.router.propose(token, command, deadlineMs, done, { resent, mapVersion })
  }

  private onRejected(rejection: Rejection): void {
    const { command, deadlineMs } = this
    const request = { id: command.id, writes: [this.write], deadlineMs }
    explainConflicts(this.context, request, errorOfRejection(rejection), this.finish)
  }

  /**
   * Handles a deduplicated write. The outcome record has no value, so a computed value and the
   * context are read back at the original write timestamp.
   */
  private onDuplicate(
    reply: Pick<Extract<CommandReply, { kind: 'recorded' }>, 'at' | 'outcomes' | 'requestHash'>,
  ): void {
    if (isOtherRequest(this.command, reply)) {
      this.finish(idReused())
      return
    }
    const outcome = reply.outcomes[0] ?? 'APPLIED'
    const at = reply.at
    const withoutValue: WriteResult = { outcome, timestamp: at, value: undefined }
    const { write, token, deadlineMs } = this
    const isPutOrDelete = write.op === 'put' || write.op === 'delete'
    const hasValue = isPutOrDelete ? outcome === 'MERGED' : !('omitValue' in write)
    const hasContext = revealsVersion(write, outcome)
    if (!hasValue && !hasContext) {
      this.finish(withoutValue)
      return
    }
    const locations = [{ keyspace: write.keyspace, token }, ...this.former]
    if (write.op === 'pop') {
      recallPop(this.context, { pop: write, locations, at, deadlineMs }, (value) =>
        this.finish(value instanceof RingKvError ? value : { ...withoutValue, value }),
      )
      return
    }
    findWrittenVersion(this.context, { key: write.key, locations, at, deadlineMs }, (found) => {
      // If that version has been garbage collected, the response has no value.
      const row = found instanceof RingKvError ? undefined : found?.row
      const value = hasValue ? row?.value : undefined
      const context = hasContext && row ? contextForWriter(write, row) : undefined
      this.finish({ ...withoutValue, value, context })
    })
  }
}
