/**
 * The state of one scheduling round: claimed shards, remaining operator capacity, and the commands
 * proposed so far. The queues use it in priority order, and each takes as much capacity as it is
 * allowed.
 */
import type { NodeId, ShardId, Timestamp } from '../../base/ids.ts'
import { replicaOn, type Descriptor } from '../../shard/descriptor.ts'
import type { Command } from '../commands/command.ts'
import type { ShardMap } from '../map/shard-map.ts'
import {
  isPreemptedBy,
  type Operator,
  type OperatorReason,
  type OperatorRequest,
} from '../state/operator.ts'
import type { Backoff } from './backoff.ts'
import type { OperatorLimiter } from './operator-limiter.ts'
import { isPausable } from './pause.ts'
import type { TargetSelector } from './target-selector.ts'
import { waitingFor, type Waiting, type WaitingCode } from './waiting.ts'

/** Maximum number of blocked shards listed per queue. The rest are only counted. */
const NAMED_MAX = 100
/**
 * Timeout of operators other than repairs and drains: one hour, or longer while a transfer makes
 * progress. The scheduler retries them afterwards.
 */
const TIMEOUT_MS = 3_600_000

export type Proposal = Command<'operator-add' | 'operator-cancel'>

export interface RoundContext {
  readonly now: Timestamp
  readonly shards: ShardMap
  /** Running operators by shard. */
  readonly running: ReadonlyMap<ShardId, Operator>
  readonly limiter: OperatorLimiter
  readonly targets: TargetSelector
  readonly backoff: Backoff
  /** Whether the node does not respond. */
  readonly isSilent: (node: NodeId) => boolean
  /** See pause.ts. */
  readonly isPaused: boolean
  /** The space that a new replica of the shard needs, in bytes; 0 if unknown. */
  readonly bytesOf: (shard: ShardId) => number
}

export class Round {
  readonly context: RoundContext
  readonly commands: Proposal[] = []
  /** The first blocked shards of each queue. */
  readonly waiting: Waiting[] = []
  /** Shards that a queue has claimed. Lower-priority queues skip them. */
  readonly claimed = new Set<ShardId>()
  /** The latest reason to wait, whether or not it is listed. */
  lastWait: Waiting | undefined
  private readonly waitingCounts = new Map<OperatorReason, number>()

  constructor(context: RoundContext) {
    this.context = context
  }

  waitingCount(reason: OperatorReason): number {
    return this.waitingCounts.get(reason) ?? 0
  }

  wait(reason: OperatorReason, shard: ShardId, code: WaitingCode, detail = ''): void {
    const count = this.waitingCount(reason) + 1
    this.waitingCounts.set(reason, count)
    this.lastWait = { reason, shard, code, detail }
    if (count <= NAMED_MAX) this.waiting.push(this.lastWait)
  }

  /** Whether the limit on all operators leaves room for one with this reason. */
  admits(reason: OperatorReason): boolean {
    return this.context.limiter.admits(reason)
  }

  /**
   * Claims the shard for the queue, and returns whether the queue may start an operator on it. If
   * the shard is blocked, the reason is recorded.
   */
  claim(reason: OperatorReason, shard: ShardId): boolean {
    if (this.claimed.has(shard)) return false
    this.claimed.add(shard)
    if (this.context.isPaused && isPausable(reason)) {
      this.wait(reason, shard, 'PAUSED', 'by an administrator')
      return false
    }
    const running = this.context.running.get(shard)
    if (
      running !== undefined &&
      !isPreemptedBy(running, reason, this.context.shards.byShard(shard))
    ) {
      const own = waitingFor(running, this.context.isSilent)
      if (running.reason === reason) this.wait(reason, shard, own.code, own.detail)
      else this.wait(reason, shard, 'SHARD_BUSY', `${running.id}`)
      return false
    }
    const failure = this.context.backoff.blockingFailure({ shard, reason }, this.context.now)
    if (failure !== undefined) this.wait(reason, shard, 'FAILED', failure)
    else if (!this.context.limiter.admits(reason)) this.wait(reason, shard, 'THROTTLED')
    else return true
    return false
  }

  /** Proposes an operator on a claimed shard. */
  propose(reason: OperatorReason, shard: ShardId, request: OperatorRequest, cause = ''): void {
    const { now, limiter, targets, shards, bytesOf } = this.context
    const replicas = shards.byShard(shard)?.replicas ?? []
    limiter.reserve(shard, request.kind === 'replace' ? request.add : 0)
    if (request.kind === 'split') for (const { node } of replicas) targets.reserve(node)
    else if (request.add !== 0) {
      const staying = replicas.filter(({ replica }) => replica !== request.remove)
      targets.reserve(request.add)
      targets.reserveCopy(
        request.add,
        bytesOf(shard),
        staying.map(({ node }) => node),
      )
    }
    const hasNoTimeout = reason === 'repair' || reason === 'vacate'
    const timeoutMs = hasNoTimeout ? 0 : TIMEOUT_MS
    const why = { reason, ...(cause !== '' && { cause }) }
    this.commands.push({ kind: 'operator-add', at: now, shard, request, ...why, timeoutMs })
  }

  /**
   * Proposes moving a replica from `from` (0 = only add one) to `to`, or records why that is
   * blocked. Returns false if the move is no longer applicable because the shard or the nodes have
   * changed.
   */
  move(reason: 'asked' | 'balance', descriptor: Descriptor, from: NodeId | 0, to: NodeId): boolean {
    const { shard, replicas } = descriptor
    const leaving = replicas.find(({ node }) => node === from)
    const running = this.context.running.get(shard)
    const { action } = running ?? {}
    const isUnderWay =
      action?.kind === 'replace' && action.add === to && action.remove === (leaving?.replica ?? 0)
    if (reason === 'asked' && running !== undefined && isUnderWay) {
      const { code, detail } = waitingFor(running, this.context.isSilent)
      if (!this.claimed.has(shard)) this.wait(reason, shard, code, detail)
      this.claimed.add(shard)
      return true
    }
    if (from !== 0 && leaving?.role !== 'voter') return false
    if (replicaOn(descriptor, to) !== undefined) return false
    const { limiter, targets, bytesOf } = this.context
    const staying = replicas.filter(({ node }) => node !== from).map(({ node }) => node)
    const obstacle = targets.obstacle(staying, to, bytesOf(shard))
    // A blocked balance move is dropped and replanned. A requested move waits, so that the
    // administrator can see and remove the obstacle.
    if (obstacle !== undefined && reason === 'balance') return false
    if (!this.claim(reason, shard)) return true
    if (obstacle !== undefined) this.wait(reason, shard, obstacle.code, obstacle.detail)
    else if (!limiter.mayReceive(to) || !limiter.maySend(shard))
      this.wait(reason, shard, 'THROTTLED')
    else this.propose(reason, shard, { kind: 'replace', add: to, remove: leaving?.replica ?? 0 })
    return true
  }

  cancel(operator: Operator, reason: string): void {
    this.claimed.add(operator.shard)
    this.commands.push({
      kind: 'operator-cancel',
      at: this.context.now,
      operator: operator.id,
      reason,
    })
  }
}
