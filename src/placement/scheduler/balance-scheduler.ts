/**
 * The balance scheduler holds the current rebalancing plan. The plan is computed incrementally and
 * then executed move by move. It is discarded when the set of nodes that accept replicas changes,
 * and recomputed once it has been executed. This converges, because a plan moves nothing that is
 * within tolerance.
 */
import type { NodeId, ShardId, Timestamp } from '../../base/ids.ts'
import { addTo } from '../../base/maps.ts'
import type { Sliced } from '../../base/sliced.ts'
import type { ClusterView } from '../map/cluster-view.ts'
import type { ShardMap } from '../map/shard-map.ts'
import type { Operator } from '../state/operator.ts'
import { PeerCounts } from '../balance/peer-counts.ts'
import { planSlices, type PlanOptions, type PlanShard, type ReplicaMove } from '../balance/plan.ts'
import {
  NO_PLAN,
  planWithSplits,
  type BalancePlan,
  type PlannedMove,
} from '../balance/plan-splits.ts'
import { ringShares } from '../balance/shard-count.ts'
import {
  nextSplits,
  currentMoves,
  partsLeft,
  splitsLeft,
  type ShardSplit,
  type StoredPlan,
} from '../state/planned-splits.ts'
import { setHash } from '../state/set-hash.ts'
import { TASK_MOVES_MAX } from '../state/task.ts'
import type { ReplicaHosts } from './replica-hosts.ts'
import { copyBytesOf, type Observations } from './observations.ts'
import { isCrowded } from './scan-shards.ts'
import { awaitedVoters } from './awaited-nodes.ts'

const SHARDS_PER_SLICE = 5000
/**
 * Minimum microseconds between plans, since planning a large cluster takes seconds. The longer
 * pause applies while the map is unchanged.
 */
const PAUSE_US = 30_000_000
const LONG_PAUSE_US = 600_000_000
/**
 * Microseconds for which the nodes must be unchanged before shards split. Nodes that join together
 * need fewer splits than each of them in turn.
 */
const SPLIT_DELAY_US = 10_000_000

export interface BalanceInput {
  readonly shards: ShardMap
  /** Running operators, which are treated as already completed. */
  readonly running: readonly Operator[]
  readonly hosts: ReplicaHosts
  readonly replicas: number
  readonly observed: Observations['shards']
  /** See `PlanOptions`. */
  readonly scatterWidth: number
  readonly regroupingMoves?: number
  /** See `maySplitForBalance`. */
  readonly maySplit?: boolean
  /** Version of the shard map. */
  readonly version: number
  readonly now: Timestamp
}

export class BalanceScheduler {
  private work: Sliced<BalancePlan> | undefined
  private remaining = NO_PLAN
  /** The whole of the current plan, if it splits shards. */
  private withSplits: StoredPlan | undefined
  /** The inputs and the time of the last plan. */
  private hostsFingerprint = ''
  private version = -1
  private plannedAt = 0
  private hostsChangedAt = 0
  /** Number of remaining splits and moves, and when that number last changed. */
  private left = 0
  private leftSince = 0

  /** The remaining moves of the current plan. */
  get moves(): readonly ReplicaMove[] {
    return this.remaining.moves
  }

  /** Whether no plan is being computed or executed. */
  get isDone(): boolean {
    return this.work === undefined && this.moves.length + this.remaining.splits.length === 0
  }

  /** The splits of the current plan that can start now. */
  dueSplits(shards: ShardMap, now: Timestamp): readonly ShardSplit[] {
    return now < this.hostsChangedAt + SPLIT_DELAY_US ? [] : nextSplits(this.remaining, shards)
  }

  /** Passes each move whose own splits are done to `stays`, and drops those that it rejects. */
  offerMoves(shards: ShardMap, stays: (move: ReplicaMove) => boolean): void {
    const splitting = partsLeft(this.remaining, shards)
    const moves = currentMoves(this.remaining, shards).filter((move) => {
      return splitting.has(move.shard) || stays(move)
    })
    this.remaining = { splits: splitting.size === 0 ? [] : this.remaining.splits, moves }
  }

  /** The plan that the next placement leader should continue; undefined = it can plan anew. */
  get planToStore(): StoredPlan | undefined {
    return this.work !== undefined || this.isDone ? undefined : this.withSplits
  }

  /** Drops the current plan, so that the next one is due at once. */
  discard(): void {
    this.work = undefined
    this.remaining = NO_PLAN
    this.hostsFingerprint = ''
  }

  /**
   * Starts computing a new plan if one is due.
   * @param isIdle whether no more urgent operator is currently changing the map
   * @param stored is continued if it was made for the same nodes
   */
  replanIfDue(input: BalanceInput, isIdle: boolean, stored?: StoredPlan): void {
    const hostsFingerprint = `${input.hosts.fingerprint()} ${input.maySplit}`
    if (hostsFingerprint !== this.hostsFingerprint) {
      this.work = undefined
      this.remaining = NO_PLAN
      this.hostsChangedAt = input.now
      if (stored?.hosts === setHash([hostsFingerprint])) {
        this.remaining = this.withSplits = stored
        this.hostsFingerprint = hostsFingerprint
        this.leftSince = input.now
      }
    }
    const left = splitsLeft(this.remaining, input.shards).length + this.moves.length
    if (left !== this.left) {
      this.left = left
      this.leftSince = input.now
    }
    // A plan that makes no progress, because its moves keep failing, must not block replanning
    // forever.
    const isInProgress = this.left > 0 && input.now < this.leftSince + LONG_PAUSE_US
    if (!isIdle || this.work !== undefined || isInProgress) return
    const pause = input.version === this.version ? LONG_PAUSE_US : PAUSE_US
    if (hostsFingerprint === this.hostsFingerprint && input.now < this.plannedAt + pause) return
    if (input.hosts.list.length === 0) return
    this.plannedAt = input.now
    this.hostsFingerprint = hostsFingerprint
    this.version = input.version
    this.work = balancePlan(input)
  }

  /**
   * Runs one slice of planning, a few milliseconds, and returns whether more remains. Call it
   * repeatedly within a time budget, yielding to other work in between.
   */
  plan(): boolean {
    const step = this.work?.next()
    if (step === undefined) return false
    if (step.done !== true) return true
    this.work = undefined
    this.remaining = step.value
    const { splits, moves } = step.value
    const isStored = splits.length > 0 && moves.length > 0 && moves.length <= TASK_MOVES_MAX
    this.withSplits = isStored
      ? { hosts: setHash([this.hostsFingerprint]), splits, moves }
      : undefined
    return false
  }
}

/**
 * Whether a plan may split shards. A cluster keeps its initial count until a node joins or is
 * removed, other than in a replacement. Splits are permanent, so they also wait while a member is
 * unavailable.
 */
export function maySplitForBalance(view: ClusterView, hosts: ReplicaHosts): boolean {
  const nodes = view.nodes()
  const successors = new Set(nodes.map(({ successor }) => successor))
  // The initial members are registered at the same time.
  const hasChanged = nodes.some(({ id, registeredAt, successor }) => {
    if (hosts.isRemoved(id) && successor === undefined) return true
    return registeredAt !== nodes[0]!.registeredAt && !successors.has(id)
  })
  const isSettled = nodes.every(({ id, intent }) => intent !== 'member' || hosts.isLive(id))
  return hasChanged && isSettled
}

/** Computes the rebalancing plan, without the moves that an unresponsive node holds up. */
export function* balancePlan(input: BalanceInput): Sliced<BalancePlan> {
  const { hosts, replicas } = input
  const { list, rule } = hosts
  const count = Math.min(hosts.wanted, rule?.capacity ?? Infinity)
  if (list.length === 0) return NO_PLAN
  const shards = yield* planShards(input)
  const movable: PlanShard[] = []
  for (const [position, shard] of shards.entries()) {
    if (position % SHARDS_PER_SLICE === SHARDS_PER_SLICE - 1) yield
    if (shard.nodes.length === count && isWellPlaced(shard.nodes, hosts)) movable.push(shard)
  }
  const isWhole = list.every(({ id }) => hosts.isLive(id)) && movable.length === input.shards.size
  const options: PlanOptions = {
    takes: (node) => hosts.acceptsReplicas(node),
    freeBytes: (node) => hosts.freeBytes(node),
    rule,
    scatterWidth: input.scatterWidth,
    // Regrouping moves most shards, so it waits until all of them can take part.
    regroupingMoves: isWhole ? (input.regroupingMoves ?? 0) : 0,
  }
  const planMoves = (parts: readonly PlanShard[]) => planSlices(parts, list, replicas, options)
  const plan = yield* planWithSplits({
    shards,
    shares: new Map(ringShares(list, replicas, rule).map((share, at) => [list[at]!.id, share])),
    planMoves: isWhole ? planMoves : () => planMoves(movable),
    maySplit: isWhole && input.maySplit === true,
    regroups: options.regroupingMoves !== 0,
    mayRegainNodes: hosts.hasDraining,
  })
  if (isWhole) return plan
  const { moves } = plan
  const waiting = moves.filter(({ shard, from }) => {
    const descriptor = input.shards.byShard(shard)
    return descriptor !== undefined && awaitedVoters(descriptor, from, hosts).length > 0
  })
  // The moves of a shard depend on each other, so they are left out together.
  const held = new Set(waiting.map(({ shard }) => shard))
  return { splits: [], moves: moves.filter(({ shard }) => !held.has(shard)) }
}

/** The average number of peers per host, before and after the moves. */
export function* scatterWidths(
  input: BalanceInput,
  moves: BalancePlan['moves'],
): Sliced<{ readonly before: number; readonly after: number }> {
  const { hosts } = input
  const movesOf = new Map<ShardId, PlannedMove[]>()
  for (const move of moves) addTo(movesOf, move.shard, move)
  const [before, after] = [new PeerCounts(hosts.list.length), new PeerCounts(hosts.list.length)]
  const indexesOf = (nodes: readonly NodeId[]): number[] =>
    nodes.map((node) => hosts.indexOf(node)).filter((index) => index !== undefined)
  for (const [position, { shard, nodes }] of (yield* planShards(input)).entries()) {
    if (position % SHARDS_PER_SLICE === 0) yield
    before.addShard(indexesOf(nodes))
    const own = movesOf.get(shard) ?? []
    const parts = new Set(own.map(({ token }) => token))
    for (const part of parts) {
      const moved = nodes.map((node) => {
        return own.find(({ from, token }) => from === node && token === part)?.to ?? node
      })
      after.addShard(indexesOf(moved))
    }
    const hasPartThatStays = parts.size < Math.round(1 / (own[0]?.fraction ?? 1))
    if (hasPartThatStays) after.addShard(indexesOf(nodes))
  }
  return { before: before.scatterWidth, after: after.scatterWidth }
}

/**
 * Whether the shard is on eligible nodes, within the failure-domain limits. Other
 * queues fix shards that are not. A plan that included them would assume a load that never
 * materializes, and the next plan would undo its moves.
 */
function isWellPlaced(nodes: readonly NodeId[], hosts: ReplicaHosts): boolean {
  const places = nodes.map((node) => hosts.indexOf(node) ?? -1)
  return !places.includes(-1) && !isCrowded(hosts, places)
}

/**
 * Converts the map into planner input. A shard that changes meanwhile may be seen in either state;
 * a move that is no longer applicable is dropped at execution time.
 */
export function* planShards(
  input: Pick<BalanceInput, 'shards' | 'running' | 'observed'>,
): Sliced<PlanShard[]> {
  const { shards, observed } = input
  const changing = new Map(input.running.map((operator) => [operator.shard, operator.action]))
  const planned: PlanShard[] = []
  for (const slot of shards.slots().slice()) {
    if (planned.length % SHARDS_PER_SLICE === SHARDS_PER_SLICE - 1) yield
    // The shard was removed from the map between slices.
    if (shards.replicaCountAt(slot) === 0) continue
    const shard = shards.shardAt(slot)
    const nodes = Array.from({ length: shards.replicaCountAt(slot) }, (_, position) =>
      shards.nodeAt(slot, position),
    )
    const action = changing.get(shard)
    if (action?.kind === 'replace') {
      const { replicas } = shards.descriptorAt(slot)
      const leaving = replicas.findIndex(({ replica }) => replica === action.remove)
      if (leaving >= 0) nodes.splice(leaving, 1)
      if (action.add !== 0 && !nodes.includes(action.add)) nodes.push(action.add)
    }
    const report = observed.get(shard)
    const [bytes, copyBytes] = [report?.bytes ?? 0, copyBytesOf(report)]
    planned.push({ shard, start: shards.startAt(slot), bytes, copyBytes, nodes })
  }
  return planned
}
