/**
 * Keeps the shards of each replica set on one leader, the set's _home_, while that node has CPU to
 * spare:
 *
 * - **Spreading.** A node that stays short of CPU gives shards to peers that have room. Nothing
 *   else moves the shards of a spread set, so they come to rest under a steady load.
 * - **Gathering.** A set is gathered when its home could carry it. The more often it had to be
 *   spread, the lower the load must fall.
 * - **Balance.** Gathered sets move whole, to even out nodes and failure domains.
 */
import type { NodeId, ShardId } from '../../base/ids.ts'
import { GATHERED_SHARDS_MAX, replicaSetKey } from '../state/replica-sets.ts'
import { hasCpuRoom, isShortOfCpu } from './cpu-load.ts'
import { IDLE_LOAD, type LedShard } from './leader-loads.ts'
import type { Cause, LeaderRound } from './leader-round.ts'
import { MEMORY_MS, type LoadHistory, type SetHistory } from './load-history.ts'
import type { ReplicaSetIndex } from './replica-set-index.ts'

/** The projected CPU load up to which a node is given shards. Such a node is not short of CPU. */
const PROJECTED_MAX = 0.75
/**
 * The projected CPU load up to which a set is gathered, by how often it had to be spread. A
 * projection is an upper bound, since it includes the work that peers keep as followers, so a set
 * without a known shortage gets the benefit of the doubt. The last limit is for a home that is
 * slower than its peers.
 */
const GATHER_MAX = [1.5, PROJECTED_MAX, 0.5] as const
/** How long the load of a spread set must stay below that limit. */
const CALM_MS = 30_000
/** A round blocks the event loop, so in a large cluster it examines only this many sets. */
const SETS_PER_ROUND = 1024

interface ReplicaSet {
  /** The members that are eligible to lead. */
  readonly nodes: readonly NodeId[]
  /** The shards that balancing may move. */
  readonly shards: readonly LedShard[]
  readonly history: SetHistory
}

export class GatheringRound {
  private readonly round: LeaderRound
  private readonly history: LoadHistory
  private readonly index: ReplicaSetIndex
  /** The sets that this round has examined. */
  private readonly sets = new Map<number, ReplicaSet>()
  /** Each node's CPU load, plus the cost of the shards that this round gives it. */
  private readonly projected = new Map<NodeId, number>()
  /** Each node's CPU load for each request per second that it leads. */
  private readonly unitCosts = new Map<NodeId, number>()

  constructor(round: LeaderRound, index: ReplicaSetIndex, history: LoadHistory) {
    this.round = round
    this.history = history
    this.index = index
    for (const [node, { cpuLoad }] of round.input.observations.nodes) {
      if (cpuLoad === undefined || !round.loads.has(node)) continue
      this.projected.set(node, cpuLoad.busy)
      this.unitCosts.set(node, cpuLoad.busy / Math.max(IDLE_LOAD, round.loads.loadOf(node)))
    }
  }

  /** Whether `plan` decides where the shard is led. */
  covers({ shard }: LedShard): boolean {
    const { index } = this
    return index.shardsOf(replicaSetKey(index.membersOf(shard))).length <= GATHERED_SHARDS_MAX
  }

  /** The node that should lead the shard; undefined if its set is spread. */
  homeOf({ shard }: LedShard): NodeId | undefined {
    const set = this.setOf(shard)
    if (set === undefined || set.history.isSpread) return undefined
    const home = this.home(set)
    // With no eligible leader to follow, the first evicted shard decides for the others.
    if (set.shards.length === 0) set.history.destination = home
    return home
  }

  plan(): void {
    const { short, sets: histories } = this.history
    const relieved = new Set(short.flatMap((node) => this.relieve(node)))
    for (const key of this.dueSets()) {
      const set = this.setAt(key)
      const home = set === undefined || relieved.has(set) ? undefined : this.home(set)
      if (set === undefined || home === undefined) continue
      if (set.shards.every(({ leader }) => leader === home)) this.balance(set, home)
      else if (set.history.destination === home || this.isReady(set, home)) this.gather(set, home)
    }
    histories.clear()
    for (const [key, { history }] of this.sets) {
      if (history.shortages > 0 || history.destination !== undefined) histories.set(key, history)
    }
  }

  /** The sets with a history, and the next few of all sets in turn. */
  private dueSets(): ReadonlySet<number> {
    const { keys } = this.index
    const from = (this.history.rounds % Math.ceil(keys.length / SETS_PER_ROUND)) * SETS_PER_ROUND
    return new Set([...this.history.sets.keys(), ...keys.slice(from, from + SETS_PER_ROUND)])
  }

  private setOf(shard: ShardId): ReplicaSet | undefined {
    return this.setAt(replicaSetKey(this.index.membersOf(shard)))
  }

  /** Undefined if the set no longer exists, or is too large to be gathered. */
  private setAt(key: number): ReplicaSet | undefined {
    const { round, index } = this
    const all = index.shardsOf(key)
    if (all.length === 0 || all.length > GATHERED_SHARDS_MAX) return undefined
    const set = this.sets.get(key) ?? {
      nodes: index.membersOf(all[0]!).filter((node) => round.loads.has(node)),
      shards: all
        .map((shard) => round.ledShard(shard))
        .filter((shard) => shard !== undefined)
        .filter((shard) => round.loads.has(shard.leader) && !round.isFixed(shard)),
      history: this.history.sets.get(key) ?? { shortages: 0, isSpread: false },
    }
    this.sets.set(key, set)
    return set
  }

  /** The set's destination, or else the node that leads most of its shards. */
  private home({ nodes, shards, history }: ReplicaSet): NodeId | undefined {
    if (nodes.some((node) => node === history.destination)) return history.destination
    const first = shards[0]?.leader
    if (first !== undefined && shards.every(({ leader }) => leader === first)) return first
    const counts = nodes.map((node) => shards.filter(({ leader }) => leader === node).length)
    const most = Math.max(...counts)
    const leading = nodes.filter((_, at) => counts[at] === most)
    return this.round.loads.leastLoaded(leading, 0)
  }

  /**
   * Evens out the request load between a node that is short of CPU and its peers that have room. If
   * that is even already, the node is slower or its requests cost more, and it gives up one shard
   * that a peer can certainly carry. Returns the sets of the shards that move.
   */
  private relieve(node: NodeId): ReplicaSet[] {
    const { round } = this
    const { loads } = round
    const led = loads.largestFirst(node)
    // Moving idle shards gains nothing, unless the node's requests are too few to be reported.
    const shards = led.filter((shard) => {
      const isUseful = shard.load > IDLE_LOAD || led[0]!.load === IDLE_LOAD
      return isUseful && this.covers(shard) && !round.isFixed(shard) && !round.isBlocked(shard)
    })
    const moved: LedShard[] = []
    const tryMove = (shard: LedShard, isWorthIt: (to: NodeId) => boolean): boolean => {
      const candidates = round.hasBudgetFor(shard) ? round.candidates(shard) : []
      const roomy = candidates.filter((peer) => this.history.hasHadRoom(peer))
      const to = loads.leastLoaded(roomy.filter(isWorthIt), shard.load)
      if (to === undefined) return false
      this.move(shard, to, 'spread')
      moved.push(shard)
      return true
    }
    for (const shard of shards) tryMove(shard, (to) => loads.helps(shard.load, node, to))
    if (moved.length === 0) {
      shards.some((shard) => tryMove(shard, (to) => this.projection([shard], to) <= PROJECTED_MAX))
    }
    return moved.map(({ shard }) => {
      const set = this.setOf(shard)!
      const { history } = set
      if (!history.isSpread) history.shortages++
      history.isSpread = true
      history.calmSinceMs = history.destination = undefined
      return set
    })
  }

  /** Whether the home can carry the whole set. For a spread set, that must have held a while. */
  private isReady({ shards, nodes, history }: ReplicaSet, home: NodeId): boolean {
    const { nowMs } = this.history
    const hasTaker = nodes.some((node) => hasCpuRoom(this.round.cpuOf(node)))
    const wouldSpread = hasTaker && isShortOfCpu(this.round.cpuOf(home))
    if (wouldSpread || this.projection(shards, home) > gatherLimit(history)) {
      history.calmSinceMs = undefined
      return false
    }
    return !history.isSpread || nowMs - (history.calmSinceMs ??= nowMs) >= CALM_MS
  }

  private gather({ shards, history }: ReplicaSet, home: NodeId, cause: Cause = 'gather'): void {
    const { round } = this
    history.destination = home
    history.isSpread = false
    for (const shard of shards) {
      if (shard.leader === home || !round.hasBudgetFor(shard) || round.isBlocked(shard)) continue
      if (round.candidates(shard).includes(home)) this.move(shard, home, cause)
    }
  }

  /** Moves a gathered set to another node if that evens out the leaders. */
  private balance(set: ReplicaSet, home: NodeId): void {
    const { round } = this
    const { nowMs } = this.history
    const { loads } = round
    const { shards, nodes, history } = set
    if (shards.length === 0) return
    history.destination = undefined
    history.isSpread = false
    if (nowMs - (history.calmSinceMs ??= nowMs) >= MEMORY_MS) history.shortages = 0
    if (!loads.isCrowded(home)) return
    const load = shards.reduce((sum, shard) => sum + shard.load, 0)
    const isOverloaded = loads.isOverloaded(home)
    const limit = Math.min(PROJECTED_MAX, gatherLimit(history))
    const better = nodes.filter((to) => {
      const helps = isOverloaded && loads.helps(load, home, to)
      if (to === home || !(helps || loads.helpsDomains(load, home, to))) return false
      const canMove = (shard: LedShard): boolean =>
        round.hasBudgetFor(shard) && !round.wasAsked(shard) && round.candidates(shard).includes(to)
      return this.projection(shards, to) <= limit && shards.every(canMove)
    })
    const to = loads.leastLoaded(better, load)
    if (to !== undefined) this.gather(set, to, 'balance')
  }

  private move(shard: LedShard, to: NodeId, cause: Cause): void {
    this.projected.set(to, this.projection([shard], to))
    this.round.move(shard, to, cause)
  }

  /** The node's CPU load if it led these shards too, at what they cost their present leaders. */
  private projection(shards: readonly LedShard[], node: NodeId): number {
    let busy = this.projected.get(node) ?? 0
    for (const { leader, load } of shards) {
      if (leader !== node) busy += load * (this.unitCosts.get(leader) ?? 0)
    }
    return busy
  }
}

function gatherLimit({ shortages }: SetHistory): number {
  return GATHER_MAX[Math.min(shortages, GATHER_MAX.length - 1)]!
}
