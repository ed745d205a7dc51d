/**
 * Keeps the shards of each replica set on one leader, the set's _home_, while that node has CPU to
 * spare:
 *
 * - **Spreading.** A node that stays short of CPU gives shards to peers that have room. Nothing
 *   else moves the shards of a spread set, so they come to rest under a steady load.
 * - **Gathering.** A set is gathered when its home could carry it. The more often it had to be
 *   spread, the lower the load must fall.
 * - **Balance.** Gathered sets move whole, to even out nodes and failure domains.
 *
 * All state here is soft. A new placement leader may gather a set that it must then spread again.
 */
import type { NodeId, ShardId } from '../../base/ids.ts'
import { GATHERED_SHARDS_MAX, replicaSetKey } from '../state/replica-sets.ts'
import { hasCpuRoom, isShortOfCpu, type CpuLoad } from './cpu-load.ts'
import { IDLE_LOAD, type LedShard } from './leader-loads.ts'
import type { LeaderRound } from './leader-round.ts'
import { ReplicaSetIndex } from './replica-set-index.ts'

/** A node must be short of CPU, and its peer have room, for this long: two rounds in a row. */
const SHORTAGE_MS = 5_000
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
/** A set's shortages are forgotten when it has been gathered for this long. */
const FORGET_MS = 600_000
/** A round blocks the event loop, so in a large cluster it examines only this many sets. */
const SETS_PER_ROUND = 1024

/** What is remembered about a replica set between rounds. */
interface SetHistory {
  /** How often it had to be spread. */
  shortages: number
  isSpread: boolean
  /** Since when a spread set could be gathered, or a gathered one has had no shortage. */
  calmSinceMs: number | undefined
  /** The node to which it is moving. That may take several rounds. */
  destination: NodeId | undefined
}

interface ReplicaSet {
  /** The members that are eligible to lead. */
  readonly nodes: readonly NodeId[]
  /** The shards that balancing may move. */
  readonly shards: readonly LedShard[]
  readonly history: SetHistory
}

/** What the rounds of one placement leader share. */
interface Memory {
  /** The sets that are moving or have had a shortage. */
  readonly sets: Map<number, SetHistory>
  /** The position of the set that the next round examines first. */
  nextSet: number
  /** Since when each node has been short of CPU, or has had room. */
  shortSince: Map<NodeId, number>
  roomSince: Map<NodeId, number>
}

export class LeaderGathering {
  private readonly memory: Memory = {
    sets: new Map(),
    nextSet: 0,
    shortSince: new Map(),
    roomSince: new Map(),
  }
  private indexed: { readonly mapVersion: number; readonly index: ReplicaSetIndex } | undefined

  /** @param mapVersion changes whenever the shard map does */
  begin(round: LeaderRound, nowMs: number, mapVersion: number): GatheringRound {
    const { memory } = this
    if (this.indexed?.mapVersion !== mapVersion) {
      this.indexed = { mapVersion, index: new ReplicaSetIndex(round.input.shards) }
    }
    const reports = [...round.input.observations.nodes].filter(([node]) => round.loads.has(node))
    const since = (known: Memory['shortSince'], holds: (load?: CpuLoad) => boolean) => {
      const nodes = reports.filter(([, { cpuLoad }]) => holds(cpuLoad))
      return new Map(nodes.map(([node]) => [node, known.get(node) ?? nowMs]))
    }
    memory.shortSince = since(memory.shortSince, isShortOfCpu)
    memory.roomSince = since(memory.roomSince, hasCpuRoom)
    return new GatheringRound(round, this.indexed.index, memory, nowMs)
  }
}

export class GatheringRound {
  private readonly round: LeaderRound
  private readonly memory: Memory
  private readonly nowMs: number
  private readonly index: ReplicaSetIndex
  /** The sets that this round has examined. */
  private readonly sets = new Map<number, ReplicaSet>()
  /** Each node's CPU load, plus the cost of the shards that this round gives it. */
  private readonly projected = new Map<NodeId, number>()
  /** Each node's CPU load for each request per second that it leads. */
  private readonly unitCosts = new Map<NodeId, number>()

  constructor(round: LeaderRound, index: ReplicaSetIndex, memory: Memory, nowMs: number) {
    this.round = round
    this.memory = memory
    this.nowMs = nowMs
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
    const { shortSince, sets: histories } = this.memory
    const short = [...shortSince.keys()].filter((node) => this.hasLasted(shortSince, node))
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
    const { memory } = this
    const { keys } = this.index
    const from = memory.nextSet < keys.length ? memory.nextSet : 0
    memory.nextSet = from + SETS_PER_ROUND
    return new Set([...memory.sets.keys(), ...keys.slice(from, memory.nextSet)])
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
      history: this.memory.sets.get(key) ?? newHistory(),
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
    const { round, memory } = this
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
      const roomy = candidates.filter((peer) => this.hasLasted(memory.roomSince, peer))
      const to = loads.leastLoaded(roomy.filter(isWorthIt), shard.load)
      if (to === undefined) return false
      this.move(shard, to)
      moved.push(shard)
      return true
    }
    for (const shard of shards) tryMove(shard, (to) => loads.helps(shard.load, node, to))
    if (moved.length === 0) {
      shards.some((shard) => tryMove(shard, (to) => this.projection([shard], to) <= PROJECTED_MAX))
    }
    // The next measurement still covers the time before these transfers.
    if (moved.length > 0) memory.shortSince.delete(node)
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
    const { shortSince, roomSince } = this.memory
    const wouldSpread = shortSince.has(home) && nodes.some((node) => roomSince.has(node))
    if (wouldSpread || this.projection(shards, home) > gatherLimit(history)) {
      history.calmSinceMs = undefined
      return false
    }
    return !history.isSpread || this.nowMs - (history.calmSinceMs ??= this.nowMs) >= CALM_MS
  }

  private gather({ shards, history }: ReplicaSet, home: NodeId): void {
    const { round } = this
    history.destination = home
    history.isSpread = false
    for (const shard of shards) {
      if (shard.leader === home || !round.hasBudgetFor(shard) || round.isBlocked(shard)) continue
      if (round.candidates(shard).includes(home)) this.move(shard, home)
    }
  }

  /** Moves a gathered set to another node if that evens out the leaders. */
  private balance(set: ReplicaSet, home: NodeId): void {
    const { round, nowMs } = this
    const { loads } = round
    const { shards, nodes, history } = set
    if (shards.length === 0) return
    history.destination = undefined
    history.isSpread = false
    if (nowMs - (history.calmSinceMs ??= nowMs) >= FORGET_MS) history.shortages = 0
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
    if (to !== undefined) this.gather(set, to)
  }

  private move(shard: LedShard, to: NodeId): void {
    this.projected.set(to, this.projection([shard], to))
    this.round.move(shard, to)
  }

  /** The node's CPU load if it led these shards too, at what they cost their present leaders. */
  private projection(shards: readonly LedShard[], node: NodeId): number {
    let busy = this.projected.get(node) ?? 0
    for (const { leader, load } of shards) {
      if (leader !== node) busy += load * (this.unitCosts.get(leader) ?? 0)
    }
    return busy
  }

  private hasLasted(since: ReadonlyMap<NodeId, number>, node: NodeId): boolean {
    return this.nowMs - (since.get(node) ?? Infinity) >= SHORTAGE_MS
  }
}

function newHistory(): SetHistory {
  return { shortages: 0, isSpread: false, calmSinceMs: undefined, destination: undefined }
}

function gatherLimit({ shortages }: SetHistory): number {
  return GATHER_MAX[Math.min(shortages, GATHER_MAX.length - 1)]!
}
