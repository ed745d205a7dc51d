/** Serves the requests that gateways on other nodes forward to the shard leaders on this node. */
import { MalformedBytes, UnknownKind } from '../../../base/bytes.ts'
import { responseMarginMs } from '../../../base/response-margin.ts'
import { ERROR_TABLE } from '../../../base/errors.ts'
import { unknownRequest } from '../../../base/version.ts'
import { nodeId, type ShardId } from '../../../base/ids.ts'
import { bindToScope, currentScope, runInScope } from '../../../flow/request-scope.ts'
import { replicaTimes, type StageMark } from '../../../base/request-timing.ts'
import type { ForwardRequest, ForwardResponse } from '../../../net/peer/transport.ts'
import type { Command } from '../../../shard/messages/command.ts'
import { retainsLittle } from '../../../base/gather-list.ts'
import { decodeCommand } from '../../../shard/entries/command-codec.ts'
import { encodeCommandReply, encodeReadReply } from '../../../shard/messages/reply-codec.ts'
import { decodeRead } from '../../../shard/messages/request-codec.ts'
import type { CommandReply, Read, ReadReply } from '../../../shard/messages/request.ts'
import {
  rejected,
  type CommandCall,
  type CommandOutcome,
  type ReadCall,
  type ReadOutcome,
  type CallRejection,
} from '../calls/calls.ts'
import { Deadlines, type Expiring } from '../../../base/deadlines.ts'
import type { Refusal } from '../../../flow/limits.ts'
import { mayDropReply, replyBytes } from '../calls/read-replies.ts'
import type { KnownLeader } from '../cluster/leader-table.ts'
import { resultsBytes, resultsBytesMax } from '../calls/row-bytes.ts'
import type { LocalShards } from './local-shards.ts'
import { type RoutingOptions } from './retry-loop.ts'
import { ELEMENT_COST, REQUEST_COST } from '../../flow/scheduling/work-costs.ts'
import type { WorkScheduler } from '../../flow/scheduling/work-scheduler.ts'

/** The gateway has done the other half of the request's work. */
const READ_COST = REQUEST_COST / 2
/** Most of a large read is its keys, which have about 16 bytes each. */
const READ_BYTE_COST = ELEMENT_COST / 16

export interface ForwardHandlerOptions extends Pick<
  RoutingOptions,
  'self' | 'clock' | 'scheduler' | 'isReachable' | 'transport'
> {
  readonly shards: Pick<LocalShards, 'submit' | 'read'>
  readonly work: Pick<WorkScheduler, 'hasRoom' | 'charge' | 'wait' | 'writeArrived'>
  /** The leader with the highest term known to this node. */
  readonly leaderOf: (shard: ShardId) => KnownLeader | undefined
  /** A response that took this many milliseconds reports its stages, even without a trace. */
  readonly reportFromMs: number
}

/**
 * The forwarding gateway must respond to its client by the deadline. Each request therefore expires
 * here slightly before its timeout, so that the gateway still learns what this node knows.
 * Responses include the leader's term or a leader hint, so that the gateway need not guess.
 */
export class ForwardHandler {
  private readonly options: ForwardHandlerOptions
  private readonly pending: Deadlines<ForwardedCall>
  /** The reads that wait for the scheduler, in order of arrival. */
  private readonly reads: (() => void)[] = []

  constructor(options: ForwardHandlerOptions) {
    this.options = options
    this.pending = new Deadlines(options.clock, options.scheduler)
  }

  /** Calls `respond` exactly once, synchronously or later. */
  handle(request: ForwardRequest, respond: (response: ForwardResponse) => void): void {
    const { clock, shards, work } = this.options
    if (request.relay && this.relay(request, respond)) return
    const { shard } = request
    let forwarded: ForwardedCall
    try {
      forwarded = new ForwardedCall(
        this.options,
        this.pending,
        request,
        clock.monotonicMs(),
        respond,
      )
    } catch (error) {
      if (!(error instanceof MalformedBytes)) throw error
      const outcome =
        error instanceof UnknownKind
          ? rejected('UNIMPLEMENTED', unknownRequest(error.message))
          : rejected('INVALID_ARGUMENT', `malformed request: ${error.message}`)
      respond(encodeRejection(outcome, undefined))
      return
    }
    if (forwarded.isCommand) {
      work.writeArrived()
      shards.submit(shard, forwarded)
    } else this.read(request, forwarded)
    if (!forwarded.hasResponded) this.pending.add(forwarded)
  }

  private read({ shard, read }: ForwardRequest, call: ForwardedCall): void {
    const { shards, work } = this.options
    const cost = READ_COST + (read?.length ?? 0) * READ_BYTE_COST
    const start = (): void => {
      if (call.hasResponded) return
      work.charge('read', cost)
      shards.read(shard, call)
    }
    if (this.reads.length === 0 && work.hasRoom('read')) start()
    else if (this.reads.push(bindToScope(start)) === 1) work.wait('read', this, this.startReads)
  }

  /** Like a session, it takes all that the budget has left. */
  private readonly startReads = (): void => {
    const { reads } = this
    const { work } = this.options
    let started = 0
    while (started < reads.length && work.hasRoom('read')) reads[started++]!()
    reads.splice(0, started)
    if (reads.length > 0) work.wait('read', this, this.startReads)
  }

  /**
   * Relays the request to a leader that the sender cannot reach. Returns false if the leader is
   * local, unknown, or unreachable from here too.
   */
  private relay(request: ForwardRequest, respond: (response: ForwardResponse) => void): boolean {
    const { leaderOf, self, isReachable, transport } = this.options
    const leader = leaderOf(request.shard)?.node
    if (leader === undefined || leader === self || !isReachable(leader)) return false
    const timeoutMs = request.timeoutMs - responseMarginMs(request.timeoutMs)
    transport.forward(leader, { ...request, relay: false, timeoutMs }, respond)
    return true
  }

  /** Drops the deadlines of all pending requests without responding. */
  close(): void {
    this.pending.drop()
  }
}

/**
 * One forwarded request. It implements both call interfaces, so that it costs a single allocation.
 */
class ForwardedCall implements CommandCall, ReadCall, Expiring {
  readonly deadlineMs: number
  readonly mustLog: boolean
  readonly rangeEpoch: number
  readonly mapVersion: number | undefined
  readonly bytes: Uint8Array
  readonly age: number | undefined
  readonly marks: StageMark[] = []
  hasResponded = false
  readonly startMs: number
  private readonly isTraced: boolean
  private readonly scope = currentScope()
  private readonly request: Command | Read
  private readonly shard: ShardId
  private readonly options: ForwardHandlerOptions
  private readonly pending: Deadlines<ForwardedCall>
  private readonly respond: (response: ForwardResponse) => void
  readonly isCommand: boolean

  /** @throws MalformedBytes */
  constructor(
    options: ForwardHandlerOptions,
    pending: Deadlines<ForwardedCall>,
    { shard, command, read, log, rangeEpoch, timeoutMs, trace, age, mapVersion }: ForwardRequest,
    startMs: number,
    respond: (response: ForwardResponse) => void,
  ) {
    this.options = options
    this.pending = pending
    this.shard = shard
    this.startMs = startMs
    this.isTraced = trace ?? false
    this.deadlineMs = startMs + timeoutMs - responseMarginMs(timeoutMs)
    this.mustLog = log
    this.age = age
    this.rangeEpoch = rangeEpoch
    this.mapVersion = mapVersion
    this.respond = respond
    this.isCommand = command !== undefined
    // The command may wait for long, and a view would keep the whole frame alive.
    const bytes = command ?? NO_BYTES
    this.bytes = bytes.length === 0 || retainsLittle(bytes) ? bytes : Buffer.from(bytes)
    this.request = command === undefined ? decodeRead(read ?? NO_BYTES) : decodeCommand(this.bytes)
  }

  get command(): Command {
    return this.request as Command
  }

  get read(): Read {
    return this.request as Read
  }

  get isAbandoned(): boolean {
    return this.hasResponded
  }

  onOutcome(outcome: CommandOutcome): void {
    if (outcome.kind === 'rejected') this.reject(outcome)
    else {
      runInScope(this.scope, () => {
        const reply = encodeCommandReply(withoutLargeResults(this.command, outcome.reply))
        this.finish({ kind: 'reply', reply, leaderTerm: this.ownTerm() })
      })
    }
  }

  onReadOutcome(outcome: ReadOutcome): void {
    if (outcome.kind === 'rejected') this.reject(outcome)
    else if (!this.hasResponded && this.hasRoomFor(outcome.reply)) {
      runInScope(this.scope, () => {
        const reply = encodeReadReply(outcome.reply)
        this.finish({ kind: 'read-reply', reply, leaderTerm: this.ownTerm() })
      })
    }
  }

  expired(): void {
    const { isCommand } = this
    const consequence = isCommand ? 'the request may still take effect' : 'nothing was read'
    const message = `the leader did not finish in time and may be partitioned from its followers: ${consequence}`
    this.reject(rejected('DEADLINE', message, { maybeLogged: isCommand }))
  }

  /** A reply that the stream has no room for is dropped, and read again in its turn. */
  private hasRoomFor(reply: ReadReply): boolean {
    if (!mayDropReply(this.read)) return true
    const waiter = { call: this, done: (refusal?: Refusal) => this.readAgain(refusal) }
    return this.scope?.admitsReply?.(replyBytes(reply), waiter) ?? true
  }

  private readAgain(refusal?: Refusal): void {
    if (refusal) this.reject(rejected(refusal.code, refusal.message, refusal.details))
    else runInScope(this.scope, () => this.options.shards.read(this.shard, this))
  }

  private ownTerm(): number {
    const leader = this.options.leaderOf(this.shard)
    return leader?.node === this.options.self ? leader.term : 0
  }

  private reject(outcome: CallRejection): void {
    this.finish(encodeRejection(outcome, this.options.leaderOf(this.shard)))
  }

  private finish(response: ForwardResponse): void {
    if (this.hasResponded) return
    this.hasResponded = true
    this.pending.remove(this)
    const { clock, reportFromMs } = this.options
    const endMs = clock.monotonicMs()
    if (!this.isTraced && endMs - this.startMs < reportFromMs) this.respond(response)
    else this.respond({ ...response, times: replicaTimes(this.marks, this.startMs, endMs) })
  }
}

const NO_BYTES = new Uint8Array(0)

/**
 * Omits results that are too large to send. The reply still reports that the transaction committed.
 */
function withoutLargeResults(command: Command, reply: CommandReply): CommandReply {
  if (reply.kind !== 'transacted' || command.kind !== 'transact') return reply
  const bytesMax = resultsBytesMax(reply.succeeded ? command.then : command.otherwise)
  return resultsBytes(reply.results) > bytesMax ? { ...reply, results: [] } : reply
}

/** With `NOT_LEADER` this node may name itself, if it is elected but not serving yet. */
function encodeRejection(
  { code, message, maybeLogged, retryAfterMs }: CallRejection,
  leader: KnownLeader | undefined,
): ForwardResponse {
  const known = code === 'NOT_LEADER' ? leader : undefined
  return {
    kind: 'error',
    code: ERROR_TABLE[code].wire,
    message,
    leader: known?.node ?? nodeId(0),
    leaderTerm: known?.term ?? 0,
    maybeLogged,
    retryAfterMs,
  }
}
