/**
 * The retry loop that delivers one request to the leader of its shard. It retries until the
 * deadline, so that elections, replica moves and splits only delay the caller. The operation id
 * never changes. Once a command may have reached a Raft log, only an outcome that the log records
 * is final.
 *
 * The request searches for the leader in rounds, and a round tries each replica at most once. A
 * node that is only guessed to be the leader gets a short timeout. A leader that is elected but not
 * yet serving reports that, and the request waits for it. If the leader is alive but unreachable
 * from this node, another replica relays the request.
 *
 * Between rounds the request backs off exponentially with jitter, and for longer if many requests
 * are searching for the same leader. A shard map update or a leader announcement ends the backoff,
 * and the first request that succeeds wakes the others.
 */
import { backoffMs } from '../../base/backoff.ts'
import type { Clock, Scheduler, Timer } from '../../base/clock.ts'
import { ERROR_TABLE, errorCodeOfWire } from '../../base/errors.ts'
import { PLACEMENT_SHARD, token, type NodeId, type ShardId } from '../../base/ids.ts'
import type { Random } from '../../base/random.ts'
import { currentScope, runInScope } from '../../base/request-scope.ts'
import type { ForwardResponse, Transport } from '../../net/peer/transport.ts'
import { encodeCommand } from '../../shard/entries/command-codec.ts'
import type { Command } from '../../shard/messages/command.ts'
import { decodeCommandReply, decodeReadReply } from '../../shard/messages/reply-codec.ts'
import { encodeRead } from '../../shard/messages/request-codec.ts'
import { allowsFollowerRead, type CommandReply, type Read } from '../../shard/messages/request.ts'
import type { CommandCall, CommandOutcome, ReadCall, ReadOutcome, Refused } from '../calls/calls.ts'
import type { ClusterState } from '../cluster/cluster-state.ts'
import type { KnownLeader } from '../cluster/leader-table.ts'
import type { LocalShards } from './local-shards.ts'
import type { RoutedRequest, RoutedResult } from './routed-request.ts'
import type { Sort, WaitingRequest, WaitingRequests } from './waiting-requests.ts'

/**
 * Initial and maximum backoff between rounds, in milliseconds. It doubles each round, and half of
 * it is random.
 */
const PAUSE_MIN_MS = 25
const PAUSE_MAX_MS = 200
/**
 * If more requests of one class search for the same leader, their backoff grows so that together
 * they retry at the rate of this many.
 */
const SEARCHERS_AT_FULL_PACE = 8
const CROWDED_PAUSE_MAX_MS = 2_000
/**
 * Timeout for a node that is not known to be the leader, in milliseconds. Its process may be
 * paused, and no event would report that.
 */
const GUESS_MS = 250

export interface RoutingOptions {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly random: Random
  readonly transport: Pick<Transport, 'forward'>
  readonly cluster: ClusterState
  readonly local: LocalShards
  readonly self: NodeId
  /** Whether the node is reachable, as far as the failure detector knows. */
  readonly reaches: (node: NodeId) => boolean
}

/** The routing state that an attempt consults and updates. */
export interface Routing {
  readonly options: RoutingOptions
  readonly waiting: WaitingRequests
  /** The leader with the highest term known to this node; undefined = none. */
  leaderOf(shard: ShardId): KnownLeader | undefined
  /** Records that a response named `node` as the leader. */
  heardOf(shard: ShardId, node: NodeId, term: number): void
  /** Records that `node` denies being the leader. Its successor will announce itself. */
  leave(shard: ShardId, node: NodeId): void
}

/** Implements both call interfaces, so that a request allocates no closures. */
export class Attempt implements CommandCall, ReadCall, WaitingRequest {
  readonly deadlineMs: number
  rangeEpoch = 0
  private readonly routing: Routing
  private readonly request: RoutedRequest
  /** The client request that this attempt belongs to, if any. */
  private readonly scope = currentScope()
  private encoded: Uint8Array | undefined
  private registered = false
  private finished = false
  private maybeLogged = false
  /** The node whose response is awaited; undefined = no request is in flight. */
  private asked: NodeId | undefined = undefined
  /** The leader to which `target` relays the request, because this node cannot reach it. */
  private relayedTo: NodeId | undefined = undefined
  /** Nodes that were tried in this round and are not the leader. */
  private refusers: NodeId[] = NO_NODES
  /** Round-robin counter over the replicas, used when no leader is known. */
  private probes = 0
  private rounds = 0
  /** The backoff timer, or the timeout for a node that is only guessed to be the leader. */
  private pause: Timer | undefined = undefined
  /** True during a backoff that a routing update may end early. */
  private searching = false
  shard = NO_SHARD
  private lastRefusal = 'no leader was reachable'

  constructor(routing: Routing, request: RoutedRequest) {
    this.routing = routing
    this.request = request
    this.deadlineMs = request.deadlineMs
    const { command } = request
    if (command === undefined) return
    // Encoded here, so that a command that cannot be encoded fails before any leader has it.
    this.encoded = encodeCommand(command)
    this.scope?.commandSent('id' in command ? command.id : undefined)
  }

  get command(): Command {
    return this.request.command!
  }

  get read(): Read {
    return this.request.read!
  }

  get bytes(): Uint8Array {
    return (this.encoded ??= encodeCommand(this.command))
  }

  get log(): boolean {
    return this.maybeLogged || this.request.resent
  }

  private get isCommand(): boolean {
    return this.request.command !== undefined
  }

  private get sort(): Sort {
    const { command, step } = this.request
    return command === undefined ? 'read' : step ? 'step' : 'write'
  }

  go(): void {
    const { cluster, local, self } = this.routing.options
    const { shards } = cluster.view
    const slot = shards.slotOf(token(this.request.token))
    if (slot < 0) {
      this.shard = NO_SHARD
      this.endRound('the shard map is not known yet')
      return
    }
    const shard = shards.shardAt(slot)
    this.shard = shard
    this.rangeEpoch = shards.rangeEpochAt(slot)
    if ((this.isLedHere(shard) || this.isHeldHere(shard)) && !this.refusers.includes(self)) {
      this.asked = self
      if (this.isCommand) local.submit(shard, this)
      else local.read(shard, this)
      if (!this.finished) this.register()
      return
    }
    this.register()
    const node = this.remoteTarget(slot)
    if (node === undefined) {
      const noneAsked = this.refusers.length === 0
      this.endRound(noneAsked ? `shard ${shard} has no known leader` : this.lastRefusal)
    } else this.forward(node)
  }

  // ---- choosing a node

  /** Whether the leader is local. A local leader may not know yet that it has a successor. */
  private isLedHere(shard: ShardId): boolean {
    const { local, self } = this.routing.options
    if (!local.leads(shard)) return false
    return (this.routing.leaderOf(shard)?.node ?? self) === self
  }

  /** Whether the request is a read that the local replica can serve at its closed timestamp. */
  private isHeldHere(shard: ShardId): boolean {
    const { read } = this.request
    if (read === undefined || !allowsFollowerRead(read)) return false
    return read.at !== 0 && read.at <= this.routing.options.local.closedUpTo(shard)
  }

  /** The next node to try in this round; undefined = none is left. */
  private remoteTarget(slot: number): NodeId | undefined {
    const { self, cluster } = this.routing.options
    const leader = this.routing.leaderOf(this.shard)?.node
    const mayAskLeader = leader !== undefined && this.mayAsk(leader)
    if (mayAskLeader && this.routing.options.reaches(leader)) return leader
    // The local replica was elected and is about to serve. Other nodes are tried only if that takes
    // too long.
    if (leader === self && this.rounds === 0) return undefined
    const { shards } = cluster.view
    const count = shards.replicaCountAt(slot)
    for (let tries = 0; tries < count; tries++) {
      const node = shards.nodeAt(slot, this.probes++ % count)
      if (node !== leader && this.mayAsk(node)) return node
    }
    return mayAskLeader ? leader : undefined
  }

  private mayAsk(node: NodeId): boolean {
    return node !== this.routing.options.self && !this.refusers.includes(node)
  }

  private forward(node: NodeId): void {
    const { clock, transport, reaches } = this.routing.options
    const timeoutMs = Math.ceil(this.deadlineMs - clock.monotonicMs())
    if (timeoutMs <= 0) return
    this.asked = node
    const leader = this.routing.leaderOf(this.shard)?.node
    const relayedTo =
      leader === undefined || leader === node || reaches(leader) ? undefined : leader
    this.relayedTo = relayedTo
    if ((relayedTo ?? node) !== leader || !reaches(node)) this.guess(node)
    const { command, read } = this.request
    this.request.forwarding?.()
    transport.forward(
      node,
      {
        shard: this.shard,
        rangeEpoch: this.rangeEpoch,
        timeoutMs,
        command: command === undefined ? undefined : this.bytes,
        read: read === undefined ? undefined : encodeRead(read),
        log: this.log,
        relay: relayedTo !== undefined,
      },
      (answer) =>
        runInScope(this.scope, () => this.forwarded(node, answer, relayedTo !== undefined)),
    )
  }

  /**
   * Starts the short timeout for a node that may not be the leader or may be unreachable. The
   * timeout is ignored if the node turns out to be a reachable leader.
   */
  private guess(node: NodeId): void {
    const { scheduler, local, reaches } = this.routing.options
    this.pause = scheduler.after(GUESS_MS, () => {
      if (this.routing.leaderOf(this.shard)?.node === node && reaches(node)) return
      local.doubtLeader(this.shard)
      this.peerLost(node)
    })
  }

  // ---- routing updates

  mapChanged(): void {
    if (this.searching) this.again()
  }

  served(shard: ShardId, sort: Sort): void {
    if (shard !== this.shard || !this.searching) return
    if (sort !== 'read' || this.sort === 'read') this.again()
  }

  leaderFound(leader: NodeId): void {
    if (this.finished) return
    if (this.searching) {
      this.again()
      return
    }
    const { asked } = this
    if (asked === undefined || (this.relayedTo ?? asked) === leader) return
    // The command may be in the previous target's log, so only a recorded outcome is final from now
    // on.
    if (this.isCommand) this.maybeLogged = true
    this.asked = undefined
    this.lastRefusal = `node ${asked}, the previous leader, did not respond`
    this.again()
  }

  peerLost(node: NodeId): void {
    if (this.finished || this.asked !== node) return
    if (this.isCommand) this.maybeLogged = true
    this.asked = undefined
    this.lastRefusal = `node ${node} did not respond`
    this.goElsewhere(node)
  }

  /** Called when the deadline has passed. */
  expired(): void {
    this.registered = false
    if (this.finished) return
    const underWay = this.asked !== undefined
    const why = underWay ? `node ${this.asked} has not responded` : this.lastRefusal
    const fate = (this.log || underWay) && this.isCommand
    const code = fate ? 'OUTCOME_UNKNOWN' : underWay ? 'DEADLINE' : 'NO_QUORUM'
    const consequence = fate
      ? 'the request may still take effect: resolve its operation id'
      : 'the request had no effect'
    this.finish({
      kind: 'failed',
      code,
      message: `shard ${this.shard} did not respond in time (${why}); ${consequence}`,
      retryAfterMs: 0,
    })
  }

  // ---- responses

  answered(outcome: CommandOutcome): void {
    const { self } = this.routing.options
    if (outcome.kind === 'refused') this.refusedBy(self, outcome)
    else this.replied(outcome.reply)
  }

  readAnswered(outcome: ReadOutcome): void {
    if (outcome.kind === 'refused') this.refusedBy(this.routing.options.self, outcome)
    else this.finish(outcome)
  }

  /** @param relayed the response may come from the leader behind `node` */
  private forwarded(node: NodeId, answer: ForwardResponse, relayed: boolean): void {
    switch (answer.kind) {
      case 'reply':
        if (!relayed) this.routing.heardOf(this.shard, node, answer.leaderTerm)
        this.replied(decodeCommandReply(answer.reply))
        break
      case 'read-reply':
        if (!relayed) this.routing.heardOf(this.shard, node, answer.leaderTerm)
        this.finish({ kind: 'read', reply: decodeReadReply(answer.reply) })
        break
      case 'error': {
        const code = errorCodeOfWire(answer.code)
        // A relay of an earlier release reports DEADLINE for a command that it may still send.
        const maybeLogged = answer.maybeLogged || (relayed && code === 'DEADLINE' && this.isCommand)
        const term = answer.leaderTerm
        this.refusedBy(node, { ...answer, kind: 'refused', code, term, maybeLogged })
        break
      }
    }
  }

  private replied(reply: CommandReply): void {
    if (reply.kind !== 'stale-epoch' || this.request.step) {
      this.finish({ kind: 'reply', reply })
      return
    }
    this.asked = undefined
    this.endRound("the shard's token range has changed")
  }

  private refusedBy(node: NodeId, refusal: Refused): void {
    if (this.finished) return
    if (refusal.maybeLogged) this.maybeLogged = true
    // Another node has been tried since, and its response is the one that counts.
    if (this.asked !== node) return
    this.asked = undefined
    this.pause?.cancel()
    this.lastRefusal = refusal.message
    const { code } = refusal
    if (code === 'NOT_LEADER' || code === 'NO_QUORUM' || code === 'SHUTTING_DOWN') {
      this.notLed(node, refusal)
      return
    }
    // A rejection that is not in the log is final only if no earlier attempt can have been logged.
    const mayTellClient = !this.log || this.request.step || this.request.command === undefined
    if (ERROR_TABLE[code].retry === 'route' || !mayTellClient) {
      this.endRound(refusal.message, refusal.retryAfterMs)
      return
    }
    const { message, retryAfterMs } = refusal
    this.finish({ kind: 'failed', code, message, retryAfterMs })
  }

  /** Handles a node that is not the leader, is not serving yet, or is unavailable. */
  private notLed(node: NodeId, { code, leader, term, message }: Refused): void {
    const { routing, shard } = this
    const { self, local } = routing.options
    if (leader !== 0) routing.heardOf(shard, leader, term)
    else {
      local.doubtLeader(shard)
      if (node !== self && code === 'NOT_LEADER') routing.leave(shard, node)
    }
    const isElected = node === self ? routing.leaderOf(shard)?.node === self : leader === node
    if (code === 'NOT_LEADER' && isElected) this.endRound(message)
    else this.goElsewhere(node)
  }

  // ---- rounds

  /**
   * Tries the next node through the scheduler, so that two nodes that redirect to each other cannot
   * cause recursion.
   */
  private goElsewhere(refuser: NodeId): void {
    this.refusers = [...this.refusers, refuser]
    this.again(false)
  }

  /**
   * Backs off because no node is left to try or a retry is pointless for now. The next round starts
   * after the backoff, or earlier on a routing update.
   */
  private endRound(why: string, atLeastMs = 0): void {
    if (this.finished) return
    const { scheduler, random } = this.routing.options
    this.lastRefusal = why
    this.register()
    this.setSearching(atLeastMs === 0)
    const searchers = this.routing.waiting.searchersOf(this.shard, this.sort)
    const crowd = searchers / SEARCHERS_AT_FULL_PACE
    const longestMs = Math.min(PAUSE_MAX_MS * Math.max(1, crowd), CROWDED_PAUSE_MAX_MS)
    const pauseMs = backoffMs(++this.rounds, PAUSE_MIN_MS, longestMs, random)
    this.pause = scheduler.after(Math.max(pauseMs, atLeastMs), () => this.resume(true))
  }

  private beginRound(): void {
    this.refusers = NO_NODES
    this.setSearching(false)
    if (this.finished) return
    if (this.request.whole?.() === false) {
      this.finish({ kind: 'spans-shards', maybeLogged: this.log })
    } else this.go()
  }

  /** Retries without delay through the scheduler, by default with a new round. */
  private again(newRound = true): void {
    if (this.finished) return
    this.setSearching(false)
    this.register()
    this.pause?.cancel()
    this.pause = this.routing.options.scheduler.after(0, () => this.resume(newRound))
  }

  private resume(newRound: boolean): void {
    runInScope(this.scope, () => {
      if (newRound) this.beginRound()
      else if (!this.finished) this.go()
    })
  }

  private setSearching(searching: boolean): void {
    if (searching === this.searching) return
    this.searching = searching
    this.routing.waiting.countSearcher(this.shard, this.sort, searching ? 1 : -1)
  }

  private register(): void {
    if (this.registered) return
    this.registered = true
    this.routing.waiting.add(this)
  }

  private finish(result: RoutedResult): void {
    if (this.finished) return
    this.finished = true
    this.pause?.cancel()
    this.setSearching(false)
    if (this.registered) this.routing.waiting.remove(this)
    if (result.kind !== 'failed') this.routing.waiting.served(this.shard, this.sort)
    runInScope(this.scope, () => this.request.done(result))
  }
}

const NO_NODES: NodeId[] = []
/** A sentinel: no key-value shard has the placement group's id. */
const NO_SHARD = PLACEMENT_SHARD
