/** Serves the requests that gateways on other nodes forward to the shard leaders on this node. */
import { MalformedBytes, UnknownKind } from '../../base/bytes.ts'
import { responseMarginMs } from '../../base/answer-margin.ts'
import type { Clock, Scheduler } from '../../base/clock.ts'
import { ERROR_TABLE } from '../../base/errors.ts'
import { unknownRequest } from '../../base/version.ts'
import { nodeId, type NodeId, type ShardId } from '../../base/ids.ts'
import { currentScope, runInScope } from '../../base/request-scope.ts'
import { RESPONSE_BYTES_MAX } from '../../net/wire/answer-size.ts'
import type { ForwardResponse, ForwardRequest, Transport } from '../../net/peer/transport.ts'
import type { Command } from '../../shard/messages/command.ts'
import { decodeCommand } from '../../shard/entries/command-codec.ts'
import { encodeCommandReply, encodeReadReply } from '../../shard/messages/reply-codec.ts'
import { decodeRead } from '../../shard/messages/request-codec.ts'
import type { CommandReply, Read } from '../../shard/messages/request.ts'
import {
  refused,
  type CommandCall,
  type CommandOutcome,
  type ReadCall,
  type ReadOutcome,
  type Refused,
} from '../calls/calls.ts'
import { Deadlines, type Expiring } from '../calls/deadlines.ts'
import type { KnownLeader } from '../cluster/leader-table.ts'
import { resultsBytes } from '../calls/row-bytes.ts'
import type { LocalShards } from './local-shards.ts'

export interface ForwardAnswersOptions {
  readonly self: NodeId
  readonly shards: Pick<LocalShards, 'submit' | 'read'>
  readonly clock: Clock
  readonly scheduler: Scheduler
  /** The leader with the highest term known to this node. */
  readonly leaderOf: (shard: ShardId) => KnownLeader | undefined
  /** Whether the node is reachable, as far as the failure detector knows. */
  readonly reaches: (node: NodeId) => boolean
  readonly transport: Pick<Transport, 'forward'>
}

/**
 * The forwarding gateway must respond to its client by the deadline. Each request therefore expires
 * here slightly before its timeout, so that the gateway still learns what this node knows.
 * Responses include the leader's term or a leader hint, so that the gateway need not guess.
 */
export class ForwardAnswers {
  private readonly options: ForwardAnswersOptions
  private readonly open: Deadlines<Forwarded>

  constructor(options: ForwardAnswersOptions) {
    this.options = options
    this.open = new Deadlines(options.clock, options.scheduler)
  }

  /** Calls `respond` exactly once, synchronously or later. */
  answer(request: ForwardRequest, respond: (answer: ForwardResponse) => void): void {
    const { clock, shards } = this.options
    if (request.relay && this.passOn(request, respond)) return
    const { shard, timeoutMs } = request
    const deadlineMs = clock.monotonicMs() + timeoutMs - responseMarginMs(timeoutMs)
    let forwarded: Forwarded
    try {
      forwarded = new Forwarded(this.options, this.open, request, deadlineMs, respond)
    } catch (error) {
      if (!(error instanceof MalformedBytes)) throw error
      const outcome =
        error instanceof UnknownKind
          ? refused('UNIMPLEMENTED', unknownRequest(error.message))
          : refused('INVALID_ARGUMENT', `malformed request: ${error.message}`)
      respond(encodeRefusal(outcome, undefined))
      return
    }
    if (forwarded.isCommand) shards.submit(shard, forwarded)
    else shards.read(shard, forwarded)
    if (!forwarded.isAnswered) this.open.add(forwarded)
  }

  /**
   * Relays the request to a leader that the sender cannot reach. Returns false if the leader is
   * local, unknown, or unreachable from here too.
   */
  private passOn(request: ForwardRequest, respond: (answer: ForwardResponse) => void): boolean {
    const { leaderOf, self, reaches, transport } = this.options
    const leader = leaderOf(request.shard)?.node
    if (leader === undefined || leader === self || !reaches(leader)) return false
    const timeoutMs = request.timeoutMs - responseMarginMs(request.timeoutMs)
    transport.forward(leader, { ...request, relay: false, timeoutMs }, respond)
    return true
  }

  /** Drops the deadlines of all pending requests without responding. */
  close(): void {
    this.open.drop()
  }
}

/**
 * One forwarded request. It implements both call interfaces, so that it costs a single allocation.
 */
class Forwarded implements CommandCall, ReadCall, Expiring {
  readonly deadlineMs: number
  readonly log: boolean
  readonly rangeEpoch: number
  readonly bytes: Uint8Array
  isAnswered = false
  private readonly scope = currentScope()
  private readonly request: Command | Read
  private readonly shard: ShardId
  private readonly options: ForwardAnswersOptions
  private readonly open: Deadlines<Forwarded>
  private readonly respond: (answer: ForwardResponse) => void
  readonly isCommand: boolean

  /** @throws MalformedBytes */
  constructor(
    options: ForwardAnswersOptions,
    open: Deadlines<Forwarded>,
    { shard, command, read, log, rangeEpoch }: ForwardRequest,
    deadlineMs: number,
    respond: (answer: ForwardResponse) => void,
  ) {
    this.options = options
    this.open = open
    this.shard = shard
    this.deadlineMs = deadlineMs
    this.log = log
    this.rangeEpoch = rangeEpoch
    this.respond = respond
    this.isCommand = command !== undefined
    // Copied because the bytes live on in the log entry, and a view would keep the whole frame
    // alive.
    this.bytes = command === undefined ? NO_BYTES : Buffer.from(command)
    this.request = command === undefined ? decodeRead(read ?? NO_BYTES) : decodeCommand(this.bytes)
  }

  get command(): Command {
    return this.request as Command
  }

  get read(): Read {
    return this.request as Read
  }

  answered(outcome: CommandOutcome): void {
    if (outcome.kind === 'refused') this.refuse(outcome)
    else {
      runInScope(this.scope, () => {
        const reply = encodeCommandReply(withoutLargeResults(outcome.reply))
        this.settle({ kind: 'reply', reply, leaderTerm: this.ownTerm() })
      })
    }
  }

  readAnswered(outcome: ReadOutcome): void {
    if (outcome.kind === 'refused') this.refuse(outcome)
    else {
      runInScope(this.scope, () => {
        const reply = encodeReadReply(outcome.reply)
        this.settle({ kind: 'read-reply', reply, leaderTerm: this.ownTerm() })
      })
    }
  }

  expired(): void {
    const { isCommand } = this
    const consequence = isCommand ? 'the request may still take effect' : 'nothing was read'
    const message = `the leader did not finish in time and may be partitioned from its followers: ${consequence}`
    this.refuse(refused('DEADLINE', message, { maybeLogged: isCommand }))
  }

  private ownTerm(): number {
    const leader = this.options.leaderOf(this.shard)
    return leader?.node === this.options.self ? leader.term : 0
  }

  private refuse(outcome: Refused): void {
    this.settle(encodeRefusal(outcome, this.options.leaderOf(this.shard)))
  }

  private settle(answer: ForwardResponse): void {
    if (this.isAnswered) return
    this.isAnswered = true
    this.open.remove(this)
    this.respond(answer)
  }
}

const NO_BYTES = new Uint8Array(0)

/**
 * Omits results that are too large to send. The reply still reports that the transaction committed.
 */
function withoutLargeResults(reply: CommandReply): CommandReply {
  if (reply.kind !== 'transacted') return reply
  return resultsBytes(reply.results) > RESPONSE_BYTES_MAX ? { ...reply, results: [] } : reply
}

/** With `NOT_LEADER` this node may name itself, if it is elected but not serving yet. */
function encodeRefusal(
  { code, message, maybeLogged, retryAfterMs }: Refused,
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
