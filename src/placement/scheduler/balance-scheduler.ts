/**
 * The balance scheduler holds the current rebalancing plan. The plan is computed incrementally and
 * then executed move by move. It is discarded when the set of nodes that accept replicas changes,
 * and recomputed once it has been executed. This converges, because a plan moves nothing that is
 * within tolerance.
 */
import type { NodeId, ShardId, Timestamp } from '../../base/ids.ts'
import { addTo } from '../../base/maps.ts'
import type { Sliced } from '../../base/sliced.ts'
import type { ShardMap } from '../map/shard-map.ts'
import type { Operator } from '../state/operator.ts'
import { PeerCounts } from '../balance/peer-counts.ts'
import { planSlices, type PlanShard, type ReplicaMove } from '../balance/plan.ts'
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
  /** Version of the shard map. */
  readonly version: number
  readonly now: Timestamp
}

export class BalanceScheduler {
  private work: Sliced<readonly ReplicaMove[]> | undefined
  private movesLeft: readonly ReplicaMove[] = []
  /** The inputs and the time of the last plan. */
  private hostsFingerprint = ''
  private version = -1
  private plannedAt = 0
  /** Number of remaining moves, and when that number last changed. */
  private left = 0
  private leftSince = 0

  /** The remaining moves of the current plan. */
  get moves(): readonly ReplicaMove[] {
    return this.movesLeft
  }

  /** Whether no plan is being computed or executed. */
  get isDone(): boolean {
    return this.work === undefined && this.movesLeft.length === 0
  }

  /** Replaces the remaining moves with this subset. */
  retain(moves: readonly ReplicaMove[]): void {
    this.movesLeft = moves
  }

  /** Drops the current plan, so that the next one is due at once. */
  discard(): void {
    this.work = undefined
    this.movesLeft = []
    this.hostsFingerprint = ''
  }

  /**
   * Starts computing a new plan if one is due.
   * @param isIdle whether no more urgent operator is currently changing the map
   */
  replanIfDue(input: BalanceInput, isIdle: boolean): void {
    const hostsFingerprint = input.hosts.fingerprint()
    if (hostsFingerprint !== this.hostsFingerprint) {
      this.work = undefined
      this.movesLeft = []
    }
    if (this.movesLeft.length !== this.left) {
      this.left = this.movesLeft.length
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
    this.work = balanceMoves(input)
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
    this.movesLeft = step.value
    return false
  }
}

/** Computes the moves that balance replicas, except those that an unresponsive node holds up. */
export function* balanceMoves(input: BalanceInput): Sliced<readonly ReplicaMove[]> {
  const { hosts, replicas } = input
  const { list, rule } = hosts
  const count = Math.min(hosts.wanted, rule?.capacity ?? Infinity)
  const shards: PlanShard[] = []
  for (const [position, shard] of (yield* planShards(input)).entries()) {
    if (position % SHARDS_PER_SLICE === SHARDS_PER_SLICE - 1) yield
    if (shard.nodes.length === count && isWellPlaced(shard.nodes, hosts)) shards.push(shard)
  }
  const areAllLive = list.every(({ id }) => hosts.isLive(id))
  const moves = yield* planSlices(shards, list, replicas, {
    takes: (node) => hosts.acceptsReplicas(node),
    freeBytes: (node) => hosts.freeBytes(node),
    rule,
    scatterWidth: input.scatterWidth,
    // Regrouping moves most shards, so it waits until all of them can take part.
    regroupingMoves:
      areAllLive && shards.length === input.shards.size ? (input.regroupingMoves ?? 0) : 0,
  })
  if (areAllLive) return moves
  const waiting = moves.filter(({ shard, from }) => {
    const descriptor = input.shards.byShard(shard)
    return descriptor !== undefined && awaitedVoters(descriptor, from, hosts).length > 0
  })
  // The moves of a shard depend on each other, so they are left out together.
  const held = new Set(waiting.map(({ shard }) => shard))
  return moves.filter(({ shard }) => !held.has(shard))
}

/** The average number of peers per host, before and after the moves. */
export function* scatterWidths(
  input: BalanceInput,
  moves: readonly ReplicaMove[],
): Sliced<{ readonly before: number; readonly after: number }> {
  const { hosts } = input
  const movesOf = new Map<ShardId, ReplicaMove[]>()
  for (const move of moves) addTo(movesOf, move.shard, move)
  const [before, after] = [new PeerCounts(hosts.list.length), new PeerCounts(hosts.list.length)]
  const indexesOf = (nodes: readonly NodeId[]): number[] =>
    nodes.map((node) => hosts.indexOf(node)).filter((index) => index !== undefined)
  for (const [position, { shard, nodes }] of (yield* planShards(input)).entries()) {
    if (position % SHARDS_PER_SLICE === 0) yield
    const moved = nodes.map((node) => {
      return movesOf.get(shard)?.find(({ from }) => from === node)?.to ?? node
    })
    before.addShard(indexesOf(nodes))
    after.addShard(indexesOf(moved))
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
