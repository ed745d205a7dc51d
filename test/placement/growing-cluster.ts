/**
 * Placement's simulation of a cluster that gains data and nodes. The state machine, the scheduler
 * and the leader balancer are real. Operators and leadership transfers complete within their round,
 * and the data is spread evenly over the ring, as hashing does.
 */
import { nodeId, replicaId, shardId, timestamp, token, TOKEN_END } from '../../src/base/ids.ts'
import type { NodeId, ShardId } from '../../src/base/ids.ts'
import { SeededRandom } from '../../src/base/random.ts'
import { RELEASE } from '../../src/base/release.ts'
import { runToCompletion } from '../../src/base/sliced.ts'
import { DomainRule } from '../../src/placement/balance/domain-rule.ts'
import { fewestShards, ringShares } from '../../src/placement/balance/shard-count.ts'
import type { PlacementCommand } from '../../src/placement/commands/command.ts'
import { PlacementMachine } from '../../src/placement/machine.ts'
import { ClusterView, type MapDelta } from '../../src/placement/map/cluster-view.ts'
import { balancePlan } from '../../src/placement/scheduler/balance-scheduler.ts'
import type { CpuLoad } from '../../src/placement/scheduler/cpu-load.ts'
import { LoadPolicy } from '../../src/placement/scheduler/load-policy.ts'
import { NOTHING_OBSERVED } from '../../src/placement/scheduler/observations.ts'
import type { Observations, ShardReport } from '../../src/placement/scheduler/observations.ts'
import { PlacementScheduler } from '../../src/placement/scheduler/placement-scheduler.ts'
import { ReplicaHosts } from '../../src/placement/scheduler/replica-hosts.ts'
import { ReplicaSetIndex } from '../../src/placement/scheduler/replica-set-index.ts'
import type { Waiting } from '../../src/placement/scheduler/waiting.ts'
import { enforcedRule } from '../../src/placement/state/enforced-rule.ts'
import type { NodeRecord } from '../../src/placement/state/nodes.ts'
import type { OperatorRequest } from '../../src/placement/state/operator.ts'
import { scatterBound } from '../../src/placement/state/scatter-width.ts'
import type { Settings } from '../../src/placement/state/settings.ts'
import { TASK_MOVES_MAX } from '../../src/placement/state/task.ts'

export const GIB = 2 ** 30
const REPLICAS = 3
/** Longer than the pause between two plans. */
const ROUND_US = 31_000_000
const ROUNDS_MAX = 5000
/** Data grows in steps of this factor. */
const DATA_STEP = 1.3
/** A leader's split point is off by up to this percentage of the shard. */
const SPLIT_ERROR_PERCENT = 3

export interface GrowingOptions {
  readonly nodes: number
  /** Default: as a new cluster has. */
  readonly shards?: number
  /** The labels of the node with this index, counted from 0. */
  readonly labels?: (index: number) => Record<string, string>
  /** Whether the cluster starts with a layout without copysets. */
  readonly isScattered?: boolean
  readonly settings?: Partial<Settings>
}

export class GrowingCluster {
  readonly view = new ClusterView()
  /** The number of replicas that have been copied. */
  moves = 0
  /** The data that they held, as a multiple of one copy of all data. */
  copied = 0
  /** Requests per second of a shard. */
  loadOf: (shard: ShardId) => number = () => 0
  hasLoadMiddle = true
  crossingCostOf: (shard: ShardId) => number = () => 0
  /** Whether `run` gathers leaders. Otherwise they are to be spread, but no transfer succeeds. */
  movesLeaders = false
  waiting: readonly Waiting[] = []
  readonly loadPolicy = new LoadPolicy()
  cpuOf: (node: NodeId) => CpuLoad | undefined = () => undefined
  diskOf: (node: NodeId) => 'good' | 'full' = () => 'good'
  private readonly labels: NonNullable<GrowingOptions['labels']>
  private readonly scheduler = new PlacementScheduler()
  private readonly random = new SeededRandom(1)
  private readonly leaders = new Map<ShardId, NodeId>()
  /** The size of one copy of all data. */
  private bytes = 0
  private now = 0

  constructor(options: GrowingOptions) {
    const { nodes, shards, labels = () => ({}), isScattered = false, settings = {} } = options
    this.labels = labels
    const members = Array.from({ length: nodes }, (_, index) => this.memberOf(index))
    const lives = members.map(({ id }) => ({ node: id, boot: 0 }))
    const cluster = { clusterId: 'growing', replicas: REPLICAS, initialShards: 4 * nodes }
    const count =
      shards ?? fewestShards(ringShares(members, REPLICAS, DomainRule.of(members, REPLICAS)))
    const to = RELEASE.supported.newest
    const commands: PlacementCommand[] = [
      { kind: 'bootstrap', at: timestamp(1), ...cluster, settings, members },
      { kind: 'set-cluster-version', to, software: '0.9.0', held: false, lives },
      isScattered
        ? { kind: 'create-initial-shards' }
        : { kind: 'create-fewest-shards', shards: count },
    ]
    const machine = new PlacementMachine()
    commands.forEach((command, at) => {
      const { reply } = machine.apply(at + 1, command)
      if (reply.kind === 'error') throw new Error(reply.message)
    })
    this.view.apply(machine.view.toDelta())
  }

  get nodes(): readonly NodeRecord[] {
    return this.view.nodes().filter(({ intent }) => intent === 'member')
  }

  /** Writes data until an average node stores this much. */
  fillTo(bytesPerNode: number): void {
    const total = (bytesPerNode * this.nodes.length) / REPLICAS
    while (this.bytes < total) {
      this.bytes = Math.min(total, Math.max(this.bytes * DATA_STEP, this.nodes.length * 2 ** 28))
      this.settle()
    }
  }

  /** Adds nodes until there are `count`, `step` at a time. */
  growTo(count: number, step: (nodes: number) => number): void {
    while (this.nodes.length < count) {
      const { length } = this.nodes
      const first = this.view.nodes().length
      const added = Math.min(step(length), count - length)
      this.change({ nodes: Array.from({ length: added }, (_, at) => this.recordOf(first + at)) })
      this.settle()
    }
  }

  /** Replaces every tenth node, `step` at a time: they fail, are repaired, and new ones join. */
  replaceTenth(step: number): void {
    let chosen = this.nodes.filter((_, index) => index % 10 === 3)
    while (chosen.length > 0) {
      // Nodes of different zones could be a shard's majority.
      const { zone } = chosen[0]!.labels
      const lost = chosen.filter(({ labels }) => labels['zone'] === zone).slice(0, step)
      chosen = chosen.filter((node) => !lost.includes(node))
      this.change({ nodes: lost.map((node) => ({ ...node, liveness: 'down' })) })
      this.settle()
      const first = this.view.nodes().length
      const successors = lost.map(({ labels }, at) => ({ ...this.recordOf(first + at), labels }))
      const removed = lost.map((node): NodeRecord => ({ ...node, intent: 'removed' }))
      this.change({ nodes: [...removed, ...successors] })
      this.settle()
    }
  }

  /** Drains and removes the newest node. */
  shrink(): void {
    const node = this.nodes.at(-1)!
    for (const intent of ['draining', 'removed'] as const) {
      this.change({ nodes: [{ ...node, intent }] })
      this.settle()
    }
  }

  /** Changes the record of a node, and runs the scheduler. */
  update(id: number, change: Partial<NodeRecord>): void {
    this.change({ nodes: [{ ...this.view.nodes().find((node) => node.id === id)!, ...change }] })
    this.settle()
  }

  /** Applies the plan of `kvctl rebalance`, of at most `limit` moves, and returns their number. */
  rebalance(limit = TASK_MOVES_MAX): number {
    const { view } = this
    const hosts = this.hosts()
    const scatterWidth = scatterBound(view, hosts.list.length, REPLICAS)
    const { moves } = runToCompletion(
      balancePlan({
        shards: view.shards,
        running: [],
        hosts,
        replicas: REPLICAS,
        scatterWidth,
        observed: this.observe().shards,
        regroupingMoves: limit,
        version: 0,
        now: timestamp(0),
      }),
    )
    for (const { shard, from, to } of moves) {
      const { replica } = view.shards.byShard(shard)!.replicas.find(({ node }) => node === from)!
      this.execute(shard, { kind: 'replace', add: to, remove: replica })
    }
    return moves.length
  }

  /** Runs the scheduler until it has nothing to do. */
  settle(): void {
    for (let [rounds, quiet] = [0, 0]; quiet < 3; rounds++) {
      if (rounds === ROUNDS_MAX) throw new Error('placement does not converge')
      quiet = this.round(ROUND_US) === 0 ? quiet + 1 : 0
    }
  }

  /** Runs the load policy and the scheduler for this many seconds. */
  run(seconds: number, everySeconds = 5): void {
    for (let left = seconds; left > 0; left -= everySeconds) {
      const input = { shards: this.view.shards, hosts: this.hosts(), operators: [] }
      const index = this.movesLeaders ? new ReplicaSetIndex(input.shards) : undefined
      const observations = this.observe()
      const moves = this.loadPolicy.round({ ...input, observations }, this.now / 1000, index)
      if (this.movesLeaders) for (const { shard, to } of moves) this.leaders.set(shard, to)
      this.round(everySeconds * 1e6)
    }
  }

  leaderOf(shard: number): NodeId | undefined {
    return this.leaders.get(shardId(shard))
  }

  /** Balances the leaders, and returns the fewest shards that a node leads. */
  fewestLed(): number {
    const [{ shards }, hosts] = [this.view, this.hosts()]
    for (;;) {
      const moves = new LoadPolicy().round(
        { shards, hosts, operators: [], observations: this.observe() },
        0,
      )
      if (moves.length === 0) break
      for (const { shard, to } of moves) this.leaders.set(shard, to)
    }
    const led = new Map(this.nodes.map(({ id }) => [id, 0]))
    for (const leader of this.leaders.values()) led.set(leader, led.get(leader)! + 1)
    return Math.min(...led.values())
  }

  measure() {
    const { shards } = this.observe()
    const nodes = new Map(
      this.nodes.map(({ id }) => [id, { replicas: 0, bytes: 0, peers: new Set<NodeId>() }]),
    )
    for (const { shard, replicas } of this.view.shards.descriptors()) {
      for (const { node } of replicas) {
        const of = nodes.get(node)!
        of.replicas++
        of.bytes += shards.get(shard)!.bytes
        for (const other of replicas) if (other.node !== node) of.peers.add(other.node)
      }
    }
    const all = [...nodes.values()]
    return {
      shards: shards.size,
      largestShard: [...shards.values()].reduce((most, { bytes }) => Math.max(most, bytes), 0),
      /** On the node that has the most. */
      replicas: Math.max(...all.map(({ replicas }) => replicas)),
      /** The fullest node, relative to the mean. */
      bytesOverMean:
        Math.max(...all.map(({ bytes }) => bytes)) / ((this.bytes * REPLICAS) / all.length),
      bytesUnderMean:
        Math.min(...all.map(({ bytes }) => bytes)) / ((this.bytes * REPLICAS) / all.length),
      /** Per node, on average. */
      peers: all.reduce((sum, { peers }) => sum + peers.size, 0) / all.length,
    }
  }

  /** Returns the number of commands. */
  private round(afterUs: number): number {
    const { view, scheduler, loadPolicy } = this
    const now = timestamp((this.now += afterUs))
    const input = { view, replicas: REPLICAS, observations: this.observe(), now }
    const { commands, waiting } = scheduler.schedule({
      ...input,
      operators: [],
      tasks: [],
      loadPolicy,
    })
    this.waiting = waiting
    for (const command of commands) {
      if (command.kind === 'operator-add') this.execute(command.shard, command.request)
    }
    while (scheduler.plan());
    return commands.length
  }

  private hosts(): ReplicaHosts {
    const { view } = this
    return new ReplicaHosts(view.nodes(), NOTHING_OBSERVED, REPLICAS, enforcedRule(view, REPLICAS))
  }

  private observe(): Observations {
    const { shards } = this.view
    const reports = new Map<ShardId, ShardReport>()
    for (const slot of shards.slots()) {
      const [shard, start] = [shards.shardAt(slot), shards.startAt(slot)]
      const width = shards.endAt(slot) - start
      const percent = 50 + this.random.integer(-SPLIT_ERROR_PERCENT, SPLIT_ERROR_PERCENT)
      const middle = token(start + Math.floor((width * percent) / 100))
      const leader = this.leaders.get(shard) ?? shards.nodeAt(slot, 0)
      this.leaders.set(shard, leader)
      const [bytes, load] = [(this.bytes * width) / TOKEN_END, this.loadOf(shard)]
      const loadMiddle = this.hasLoadMiddle ? middle : undefined
      const crossingCost = this.crossingCostOf(shard)
      reports.set(shard, { leader, bytes, load, byteMiddle: middle, loadMiddle, crossingCost })
    }
    const nodes = new Map(
      this.nodes.map(({ id }) => {
        return [id, { disk: this.diskOf(id), shouldNotLead: false, cpuLoad: this.cpuOf(id) }]
      }),
    )
    return { ...NOTHING_OBSERVED, shards: reports, nodes }
  }

  private execute(shard: ShardId, request: OperatorRequest): void {
    const before = this.view.shards.byShard(shard)!
    const { range, epoch, nextReplica } = before
    if (request.kind === 'split') {
      const split = { ...before, epoch: { ...epoch, range: epoch.range + 1 } }
      const child = shardId(this.view.shards.size + 1)
      const left = { ...split, range: { start: range.start, end: request.token } }
      const right = { ...split, shard: child, range: { start: request.token, end: range.end } }
      if (this.movesLeaders) this.leaders.set(child, this.leaders.get(shard)!)
      this.change({ descriptors: [left, right] })
      return
    }
    const replicas = before.replicas.filter(({ replica }) => replica !== request.remove)
    if (request.add !== 0) {
      replicas.push({ replica: replicaId(nextReplica), node: request.add, role: 'voter' })
      this.moves++
      this.copied += (range.end - range.start) / TOKEN_END
    }
    if (!replicas.some(({ node }) => node === this.leaders.get(shard))) this.leaders.delete(shard)
    const next = { epoch: { ...epoch, config: epoch.config + 1 }, nextReplica: nextReplica + 1 }
    this.change({ descriptors: [{ ...before, ...next, replicas }] })
  }

  private change({ nodes = [], descriptors = [] }: Partial<MapDelta>): void {
    const { version } = this.view
    this.view.apply({
      since: version,
      version: version + 1,
      full: false,
      nodes,
      descriptors,
      keyspaces: [],
      droppedKeyspaces: [],
      settings: undefined,
      holds: undefined,
      placement: undefined,
      lostShards: undefined,
      access: undefined,
    })
  }

  private memberOf(index: number) {
    const addresses = { rpc: `node-${index + 1}:7400`, http: '' }
    const labels = this.labels(index)
    return { id: nodeId(index + 1), addresses, labels, capacity: 1, version: '0.9.0' }
  }

  private recordOf(index: number): NodeRecord {
    const fresh = {
      liveness: 'up',
      intent: 'member',
      registeredAt: timestamp(this.now + 2),
    } as const
    return { ...this.view.nodes()[0]!, ...this.memberOf(index), ...fresh }
  }
}
