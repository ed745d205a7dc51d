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
 * Between rounds the request waits in its shard's search (leader-search.ts). A shard map update or
 * a leader announcement ends the wait, and the first request that succeeds wakes the others.
 *
 * The reply to a read is charged to the ticket of its request. If it does not fit, it is dropped,
 * and the read is repeated once that much memory is reserved.
 */
import type { Clock, Scheduler, Timer } from '../../../base/clock.ts'
import {
  ERROR_TABLE,
  errorCodeOfWire,
  rejectionError,
  RingKvError,
  type ErrorCode,
} from '../../../base/errors.ts'
import { PLACEMENT_SHARD, token, type NodeId, type ShardId } from '../../../base/ids.ts'
import type { Refusal } from '../../../flow/limits.ts'
import type { Random } from '../../../base/random.ts'
import { currentScope, runInScope, type ReadAccount } from '../../../flow/request-scope.ts'
import {
  RECORDED_MAX,
  type Attempt,
  type Route,
  type StageMark,
} from '../../../base/request-timing.ts'
import type { ForwardResponse, Transport } from '../../../net/peer/transport.ts'
import { contiguous, type Encoded } from '../../../base/gather-list.ts'
import { encodeCommandInParts } from '../../../shard/entries/command-codec.ts'
import { isRecorded } from '../../../shard/commands/index.ts'
import type { Command } from '../../../shard/messages/command.ts'
import { decodeCommandReply, decodeReadReply } from '../../../shard/messages/reply-codec.ts'
import { encodeRead } from '../../../shard/messages/request-codec.ts'
import {
  allowsFollowerRead,
  type CommandReply,
  type Read,
  type ReadReply,
} from '../../../shard/messages/request.ts'
import {
  abandoned,
  type CommandCall,
  type CommandOutcome,
  type ReadCall,
  type ReadOutcome,
  type CallRejection,
} from '../calls/calls.ts'
import { keyspacesOfCommand, keyspacesOfRead } from '../calls/named-keyspaces.ts'
import { isRepeatable, mayDropReply, replyBytes } from '../calls/read-replies.ts'
import type { ClusterState } from '../cluster/cluster-state.ts'
import type { KnownLeader } from '../cluster/leader-table.ts'
import { withCurrentRules } from '../cluster/stored-rules.ts'
import {
  backoffAfter,
  GUESS_TIMEOUT_MS,
  type LeaderSearches,
  type Searcher,
} from './leader-search.ts'
import type { LocalShards } from './local-shards.ts'
import type { OverduePeers } from './overdue-peers.ts'
import type { RoutedRequest } from './routed-request.ts'
import type { RequestClass } from './search-pool.ts'
import type { WaitingRequest, WaitingRequests } from './waiting-requests.ts'
import type { WrittenShards } from './written-shards.ts'
import type { Reply, RoutingError } from './replies.ts'

export interface RoutingOptions {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly random: Random
  readonly transport: Pick<Transport, 'forward'>
  readonly cluster: ClusterState
  readonly local: LocalShards
  readonly self: NodeId
  /** Whether the node's heartbeats pass, and it is connected or can be dialed. */
  readonly isReachable: (node: NodeId) => boolean
  /** Exchanges heartbeats with the node at the full rate for a while. */
  readonly monitor: (node: NodeId) => void
}

/** The routing state that a retry loop consults and updates. */
export interface Routing {
  readonly options: RoutingOptions
  readonly waiting: WaitingRequests
  readonly overdue: OverduePeers
  readonly searches: LeaderSearches
  readonly written: WrittenShards
  /** The leader with the highest term known to this node; undefined = none. */
  leaderOf(shard: ShardId): KnownLeader | undefined
  /** Records that a response named `node` as the leader. */
  observeLeader(shard: ShardId, node: NodeId, term: number): void
  /** Records that `node` denies being the leader. Its successor will announce itself. */
  forgetLeader(shard: ShardId, node: NodeId): void
}

/** Implements both call interfaces, so that a request allocates no closures. */
export class RetryLoop implements CommandCall, ReadCall, WaitingRequest, Searcher {
  readonly deadlineMs: number
  /** Only for a read. */
  readonly read: Read
  /** Only for a command. It is replaced if the rules of its keyspace change. */
  command: Command
  rangeEpoch = 0
  mapVersion: number
  private readonly routing: Routing
  private readonly request: RoutedRequest
  /** The client request that this retry loop belongs to, if any. */
  private readonly scope = currentScope()
  /** Undefined once the reply is charged. */
  private account: ReadAccount | undefined = this.scope?.account
  private readonly route: Route
  /** The latest attempt on any node. */
  private attempt: Attempt | undefined = undefined
  private encoded: Encoded | undefined
  private registered = false
  private finished = false
  private maybeLogged = false
  /** The node whose response is awaited; undefined = no request is in flight. */
  private target: NodeId | undefined = undefined
  /** The leader to which `target` relays the request, because this node cannot reach it. */
  private relayedTo: NodeId | undefined = undefined
  /** Nodes that were tried in this round and are not the leader. */
  private triedNodes: NodeId[] = NO_NODES
  /** Round-robin counter over the replicas, used when no leader is known. */
  private nextReplica = 0
  rounds = 0
  /** The timer of a retry, or the timeout for a node that is only guessed to be the leader. */
  private timer: Timer | undefined = undefined
  shard = NO_SHARD
  private lastFailure = NO_LEADER

  constructor(routing: Routing, request: RoutedRequest) {
    this.routing = routing
    this.request = request
    this.deadlineMs = request.deadlineMs
    this.mapVersion =
      request.options?.mapVersion ?? this.scope?.mapVersion ?? routing.options.cluster.view.version
    const { command, read } = request
    this.command = command!
    this.read = read!
    const startMs = routing.options.clock.monotonicMs()
    this.route = { kind: (command ?? read)!.kind, startMs, endMs: undefined, attempts: [] }
    const routes = this.scope?.timing?.routes
    if (routes !== undefined && routes.length < RECORDED_MAX) routes.push(this.route)
    if (command === undefined) return
    // Encoded here, so that a command that cannot be encoded fails before any leader has it.
    this.encoded = encodeCommandInParts(command)
    this.scope?.commandSent('id' in command ? command.id : undefined)
  }

  get bytes(): Encoded {
    return (this.encoded ??= encodeCommandInParts(this.command))
  }

  /** The stages of the latest attempt, if that is on the local replica. */
  get marks(): StageMark[] | undefined {
    return this.attempt?.marks
  }

  get awaited(): Attempt | undefined {
    const { target } = this
    return target === undefined || target === this.routing.options.self ? undefined : this.attempt
  }

  get mustLog(): boolean {
    return this.maybeLogged || this.request.options?.resent === true
  }

  get age(): number | undefined {
    return this.request.options?.age
  }

  get isAbandoned(): boolean {
    if (this.finished || this.request.options?.isAbandoned?.() === true) return true
    return this.scope?.account?.isAbandoned === true && isRepeatable(this.read)
  }

  private get isCommand(): boolean {
    return this.request.command !== undefined
  }

  get requestClass(): RequestClass {
    const { command, isCommitStep } = this.request
    return command === undefined ? 'read' : isCommitStep ? 'step' : 'write'
  }

  /** The timestamp of a read that a follower may serve; 0 = the request needs the leader. */
  private get followerReadAt(): number {
    const { read } = this.request
    return read !== undefined && allowsFollowerRead(read) ? read.at : 0
  }

  dispatch(): void {
    if (this.request.read !== undefined && this.isAbandoned) {
      this.finish(rejectionError('DEADLINE', abandoned().message))
      return
    }
    const { cluster, local, self } = this.routing.options
    const { shards, version } = cluster.view
    if (version !== this.mapVersion && !this.adoptMap()) return
    const slot = shards.slotOf(token(this.request.token))
    const shard = slot < 0 ? NO_SHARD : shards.shardAt(slot)
    if (shard !== this.shard) this.leaveSearch()
    this.shard = shard
    if (slot < 0) {
      this.endRound('the shard map is not known yet')
      return
    }
    this.rangeEpoch = shards.rangeEpochAt(slot)
    const { command } = this.request
    if (command !== undefined && isRecorded(command)) this.routing.written.add(slot, shard, command)
    if (
      (this.hasLocalLeader(shard) || this.canReadLocally(shard)) &&
      !this.triedNodes.includes(self)
    ) {
      this.beginAttempt(self, [])
      if (this.isCommand) local.submit(shard, this)
      else local.read(shard, this)
      if (!this.finished) this.register()
      return
    }
    this.register()
    const node = this.remoteTarget(slot)
    if (node === undefined) {
      const noneTried = this.attempt === undefined
      this.endRound(noneTried ? `shard ${shard} has no known leader` : this.lastFailure)
    } else this.forward(node)
  }

  /** Moves the request to the current map, or fails it if its names mean something else there. */
  private adoptMap(): boolean {
    const { cluster } = this.routing.options
    const keyspaces = this.isCommand ? keyspacesOfCommand(this.command) : keyspacesOfRead(this.read)
    const lost = keyspaces.find((keyspace) => cluster.hasLostName(keyspace, this.mapVersion))
    if (lost === undefined) {
      if (this.isCommand && cluster.rulesVersion > this.mapVersion) {
        this.command = withCurrentRules(this.command, cluster.view)
        this.encoded = undefined
      }
      this.mapVersion = cluster.view.version
      return true
    }
    const subject = `keyspace ${lost} has lost its name since the request arrived`
    this.finish(
      this.isCommand && this.mustLog
        ? rejectionError('OUTCOME_UNKNOWN', `${subject}: resolve its operation id`)
        : rejectionError('STALE_EPOCH', `${subject}; it had no effect, and can be sent again`),
    )
    return false
  }

  private beginAttempt(node: NodeId, marks: StageMark[] | undefined): Attempt {
    const { shard, route, routing } = this
    // Reading the clock is a noticeable share of a cached get.
    const isImmediate = this.attempt === undefined && !this.registered && this.rounds === 0
    const startMs = isImmediate ? route.startMs : routing.options.clock.monotonicMs()
    this.target = node
    this.attempt = {
      shard,
      node,
      startMs,
      marks,
      endMs: undefined,
      rejection: undefined,
      remote: undefined,
    }
    // The last attempt is always kept, because it has the result.
    route.attempts[Math.min(route.attempts.length, RECORDED_MAX - 1)] = this.attempt
    return this.attempt
  }

  private recordRejection(code: ErrorCode): void {
    this.attempt!.endMs ??= this.routing.options.clock.monotonicMs()
    this.attempt!.rejection = code
  }

  // ---- choosing a node

  /** Whether the leader is local. A local leader may not know yet that it has a successor. */
  private hasLocalLeader(shard: ShardId): boolean {
    const { local, self } = this.routing.options
    if (!local.leads(shard)) return false
    return (this.routing.leaderOf(shard)?.node ?? self) === self
  }

  /** Whether the request is a read that the local replica can serve at its closed timestamp. */
  private canReadLocally(shard: ShardId): boolean {
    return (
      this.followerReadAt !== 0 &&
      this.followerReadAt <= this.routing.options.local.closedUpTo(shard)
    )
  }

  /** The next node to try in this round; undefined = none is left. */
  private remoteTarget(slot: number): NodeId | undefined {
    const { self, cluster, isReachable, monitor } = this.routing.options
    const leader = this.routing.leaderOf(this.shard)?.node
    const canTryLeader = leader !== undefined && this.canTry(leader)
    if (canTryLeader && isReachable(leader)) return leader
    // Heartbeats will show when it is reachable again.
    if (canTryLeader) monitor(leader)
    // The local replica was elected and is about to serve. Other nodes are tried only if that takes
    // too long.
    if (leader === self && this.rounds === 0) return undefined
    const offset = this.isGuess(leader) ? this.routing.searches.of(this.shard).ask(this) : 0
    if (offset === undefined) return undefined
    const { shards } = cluster.view
    const count = shards.replicaCountAt(slot)
    for (let tries = 0; tries < count; tries++) {
      const node = shards.nodeAt(slot, (offset + this.nextReplica++) % count)
      if (node !== leader && this.canTry(node)) return node
    }
    return canTryLeader ? leader : undefined
  }

  /**
   * Whether a forward is a guess. It is one also if the last known leader is this node, which
   * either does not serve yet or has a successor that it has not heard of.
   */
  private isGuess(leader: NodeId | undefined): boolean {
    const isKnown = leader !== undefined && leader !== this.routing.options.self
    return !isKnown && this.followerReadAt === 0
  }

  private canTry(node: NodeId): boolean {
    return node !== this.routing.options.self && !this.triedNodes.includes(node)
  }

  private forward(node: NodeId): void {
    const { self, clock, transport, local, isReachable, monitor } = this.routing.options
    const timeoutMs = Math.ceil(this.deadlineMs - clock.monotonicMs())
    if (timeoutMs <= 0) return
    const attempt = this.beginAttempt(node, undefined)
    const leader = this.routing.leaderOf(this.shard)?.node
    const isThirdNode = leader !== undefined && leader !== node && leader !== self
    const relayedTo = isThirdNode && !isReachable(leader) ? leader : undefined
    this.relayedTo = relayedTo
    if ((relayedTo ?? node) !== leader || !isReachable(node)) this.startGuessTimeout(node)
    // A local replica takes part in the election if the node has failed, so it must not wait.
    if (local.leaderOf(this.shard) !== undefined) monitor(node)
    this.routing.overdue.forwarded()
    const { command, read } = this.request
    transport.forward(
      node,
      {
        shard: this.shard,
        rangeEpoch: this.rangeEpoch,
        mapVersion: this.mapVersion,
        timeoutMs,
        command: command === undefined ? undefined : contiguous(this.bytes),
        read: read === undefined ? undefined : encodeRead(read),
        log: this.mustLog,
        relay: relayedTo !== undefined,
        age: this.request.options?.age,
        trace: this.scope?.timing?.isTraced ?? false,
      },
      (response) =>
        runInScope(this.scope, () => {
          attempt.endMs = clock.monotonicMs()
          attempt.remote = response.times
          if (response.kind !== 'error') this.routing.overdue.responded(node)
          if (response.kind === 'error') attempt.rejection = errorCodeOfWire(response.code)
          this.onForwardResponse(node, response, relayedTo !== undefined)
        }),
    )
  }

  /**
   * Starts the short timeout for a node that may not be the leader or may be unreachable. The
   * timeout is ignored if the node turns out to be a reachable leader.
   */
  private startGuessTimeout(node: NodeId): void {
    const { scheduler, local, isReachable } = this.routing.options
    this.timer = scheduler.after(GUESS_TIMEOUT_MS, () => {
      if (this.routing.leaderOf(this.shard)?.node === node && isReachable(node)) return
      local.suspectLeader(this.shard)
      this.peerLost(node)
    })
  }

  // ---- routing updates

  leaderFound(leader: NodeId): void {
    if (this.finished) return
    const { target } = this
    if (target === undefined || (this.relayedTo ?? target) === leader) return
    // The command may be in the previous target's log, so only a recorded outcome is final from now
    // on.
    if (this.isCommand) this.maybeLogged = true
    this.target = undefined
    this.lastFailure = `node ${target}, the previous leader, did not respond`
    this.retryNow()
  }

  peerLost(node: NodeId): void {
    if (this.finished || this.target !== node) return
    if (this.isCommand) this.maybeLogged = true
    this.target = undefined
    this.lastFailure = `node ${node} did not respond`
    this.tryNextNode(node)
  }

  /** Called when the deadline has passed. */
  expired(): void {
    this.registered = false
    if (this.finished) return
    const inFlight = this.target !== undefined
    const isLocal = this.target === this.routing.options.self
    const awaited = isLocal ? LOCAL_WAIT : `node ${this.target} has not responded`
    const reason = inFlight ? awaited : this.lastFailure
    const isOutcomeUnknown = (this.mustLog || inFlight) && this.isCommand
    const code = isOutcomeUnknown ? 'OUTCOME_UNKNOWN' : inFlight ? 'DEADLINE' : 'NO_QUORUM'
    const consequence = isOutcomeUnknown
      ? 'the request may still take effect: resolve its operation id'
      : 'the request had no effect'
    const message = `shard ${this.shard} did not respond in time (${reason}); ${consequence}`
    this.finish(rejectionError(code, message))
  }

  // ---- responses

  onOutcome(outcome: CommandOutcome): void {
    const { self } = this.routing.options
    if (outcome.kind === 'rejected') this.onRejection(self, outcome)
    else this.onReply(outcome.reply)
  }

  onReadOutcome(outcome: ReadOutcome): void {
    if (outcome.kind === 'rejected') this.onRejection(this.routing.options.self, outcome)
    else this.onReadReply(outcome.reply)
  }

  /** @param relayed the response may come from the leader behind `node` */
  private onForwardResponse(node: NodeId, response: ForwardResponse, relayed: boolean): void {
    switch (response.kind) {
      case 'reply':
        if (!relayed) this.routing.observeLeader(this.shard, node, response.leaderTerm)
        this.onReply(decodeCommandReply(response.reply))
        break
      case 'read-reply':
        if (!relayed) this.routing.observeLeader(this.shard, node, response.leaderTerm)
        this.onReadReply(decodeReadReply(response.reply))
        break
      case 'error': {
        const code = errorCodeOfWire(response.code)
        const term = response.leaderTerm
        this.onRejection(node, { ...response, kind: 'rejected', code, term })
        break
      }
    }
  }

  private onReadReply(reply: ReadReply): void {
    const { account } = this
    const bytes = account === undefined || this.finished ? 0 : replyBytes(reply)
    if (bytes === 0 || account!.takeRows(bytes, mayDropReply(this.read))) this.finish(reply)
    else this.awaitMemory(account!, bytes)
  }

  private awaitMemory(account: ReadAccount, bytes: number): void {
    this.account = this.target = undefined
    this.timer?.cancel()
    this.leaveSearch()
    const call = { startMs: this.route.startMs, deadlineMs: this.isAbandoned ? 0 : this.deadlineMs }
    const done = (refusal?: Refusal): void => {
      if (refusal === undefined || this.isAbandoned) this.resume(true)
      else this.finish(refusal)
    }
    account.waitForRows(bytes, { call, done })
  }

  private onReply(reply: CommandReply): void {
    if (reply.kind !== 'stale-epoch' || this.request.isCommitStep) {
      this.finish(reply)
      return
    }
    this.recordRejection('STALE_EPOCH')
    this.target = undefined
    this.endRound("the shard's token range has changed")
  }

  private onRejection(node: NodeId, rejection: CallRejection): void {
    if (this.finished) return
    if (rejection.maybeLogged) this.maybeLogged = true
    // Another node has been tried since, and its response is the one that counts.
    if (this.target !== node) return
    if (node === this.routing.options.self) this.recordRejection(rejection.code)
    this.target = undefined
    this.timer?.cancel()
    const { code } = rejection
    // A follower that was asked is not at fault.
    this.lastFailure = code === 'NOT_LEADER' ? NO_LEADER : rejection.message
    if (code === 'NOT_LEADER' || code === 'NO_QUORUM' || code === 'SHUTTING_DOWN') {
      this.onNotLeader(node, rejection)
      return
    }
    // A rejection that is not in the log is final only if no earlier attempt can have been logged.
    const isFinal = !this.mustLog || this.request.isCommitStep || this.request.command === undefined
    if (ERROR_TABLE[code].retry === 'route' || !isFinal) {
      this.endRound(rejection.message, rejection.retryAfterMs)
      return
    }
    const { message, retryAfterMs } = rejection
    this.finish(rejectionError(code, message, retryAfterMs > 0 ? { retryAfterMs } : undefined))
  }

  /** Handles a node that is not the leader, is not serving yet, or is unavailable. */
  private onNotLeader(node: NodeId, { code, leader, term }: CallRejection): void {
    const { routing, shard } = this
    const { self, local } = routing.options
    if (leader !== 0) routing.observeLeader(shard, leader, term)
    else {
      local.suspectLeader(shard)
      if (node !== self && code === 'NOT_LEADER') routing.forgetLeader(shard, node)
    }
    const isElected = node === self ? routing.leaderOf(shard)?.node === self : leader === node
    if (code === 'NOT_LEADER' && isElected) this.endRound(NO_LEADER)
    else this.tryNextNode(node)
  }

  // ---- rounds

  /**
   * Tries the next node through the scheduler, so that two nodes that redirect to each other cannot
   * cause recursion.
   */
  private tryNextNode(node: NodeId): void {
    this.triedNodes = [...this.triedNodes, node]
    this.retryNow(false)
  }

  /**
   * Backs off because no node is left to try or a retry is pointless for now. The next round starts
   * after the backoff, or earlier on a routing update.
   */
  private endRound(reason: string, atLeastMs = 0): void {
    if (this.finished) return
    const { scheduler, random } = this.routing.options
    this.lastFailure = reason
    this.register()
    this.timer?.cancel()
    this.rounds++
    if (atLeastMs === 0) {
      this.routing.searches.of(this.shard).wait(this)
      return
    }
    // The leader has asked for this pause, so nothing ends it early.
    this.leaveSearch()
    const pauseMs = Math.max(backoffAfter(this.rounds, random), atLeastMs)
    this.timer = scheduler.after(pauseMs, () => this.resume(true))
  }

  private beginRound(): void {
    this.triedNodes = NO_NODES
    if (this.finished) return
    if (this.request.options?.span?.isSingleShard() === false) this.finish('split')
    else this.dispatch()
  }

  /** Retries without delay through the scheduler, by default with a new round. */
  retryNow(newRound = true): void {
    if (this.finished) return
    this.register()
    this.timer?.cancel()
    this.timer = this.routing.options.scheduler.after(0, () => this.resume(newRound))
  }

  private resume(newRound: boolean): void {
    runInScope(this.scope, () => {
      if (newRound) this.beginRound()
      else if (!this.finished) this.dispatch()
    })
  }

  private leaveSearch(): void {
    if (this.registered) this.routing.searches.find(this.shard)?.leave(this)
  }

  private register(): void {
    if (this.registered) return
    this.registered = true
    this.routing.waiting.add(this)
  }

  private finish(result: Reply | RoutingError | 'split'): void {
    if (this.finished) return
    this.finished = true
    this.timer?.cancel()
    const search = this.routing.searches.find(this.shard)
    if (this.registered) this.routing.waiting.remove(this)
    const { request, route, attempt } = this
    route.endMs = this.routing.options.clock.monotonicMs()
    if (!(result instanceof RingKvError)) {
      if (attempt?.marks !== undefined) attempt.endMs ??= route.endMs
      // A leader with a wrong clock serves reads but rejects commands.
      search?.wake(this.isCommand ? undefined : 'read')
    }
    search?.leave(this)
    runInScope(this.scope, () => {
      if (result === 'split') request.options!.span!.onSplit(this.mustLog)
      else if (result instanceof RingKvError || request.replies?.includes(result.kind) !== false) {
        request.done(result)
      } else request.done(new RingKvError('INTERNAL', `unexpected reply ${result.kind}`))
    })
  }
}

const NO_LEADER = 'no leader was reachable'
const LOCAL_WAIT = 'its leader has not finished, and may have lost its quorum'
const NO_NODES: NodeId[] = []
/** A sentinel: no key-value shard has the placement group's id. */
const NO_SHARD = PLACEMENT_SHARD
