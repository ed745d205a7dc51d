/**
 * A model of a small cluster in which operators take time, nodes fail and return, and attempts
 * fail. It uses the real placement state machine and simulates the shard leaders, one second per
 * turn.
 */
import assert from 'node:assert/strict'
import type { NodeId, ReplicaId, ShardId } from '../../../src/base/ids.ts'
import { OLDEST_SERVED } from '../../../src/base/release.ts'
import { nodeId, replicaId, timestamp } from '../../../src/base/ids.ts'
import type { SeededRandom } from '../../../src/base/random.ts'
import type { PlacementCommand } from '../../../src/placement/commands/command.ts'
import type { ScheduleResult } from '../../../src/placement/scheduler/placement-scheduler.ts'
import { PlacementScheduler } from '../../../src/placement/scheduler/placement-scheduler.ts'
import type { NodeReport, ShardReport } from '../../../src/placement/scheduler/observations.ts'
import { votersWanted } from '../../../src/placement/state/live-voters.ts'
import type { Operator, OperatorReason } from '../../../src/placement/state/operator.ts'
import { currentStep } from '../../../src/placement/state/operator.ts'
import type { Descriptor, ReplicaPlace } from '../../../src/shard/descriptor.ts'
import { bootstrapCommand, machineAfter, profile, send } from '../sample-commands.ts'

export interface ModelOptions {
  readonly nodes: number
  readonly zones: number
  readonly shards: number
  readonly replicas: number
  /** Labels of each node, instead of `zones`. */
  readonly labels?: readonly Readonly<Record<string, string>>[]
  /** The cluster version; by default the oldest that is served. */
  readonly version?: number
}

/** A replica that an operator added to a node or removed from it. */
export interface Change {
  readonly shard: ShardId
  readonly node: NodeId
  readonly came: boolean
  readonly operator: number
  readonly reason: OperatorReason
}

const SIZE = 64 * 1024 * 1024

const HEALTHY: NodeReport = { disk: 'good', shouldNotLead: false }

export class Model {
  readonly machine
  readonly changes: Change[] = []
  readonly disks = new Map<NodeId, NodeReport>()
  readonly broken = new Map<ShardId, ReplicaId[]>()
  /** Percentage of catch-ups that fail in each second. */
  failures = 0
  decision: ScheduleResult | undefined
  private readonly deciding = new PlacementScheduler()
  private readonly random: SeededRandom
  private seconds = 1000

  constructor(options: ModelOptions, random: SeededRandom) {
    this.random = random
    const members = Array.from({ length: options.nodes }, (_, index) => ({
      id: nodeId(index + 1),
      ...profile(7401 + index, options.zones > 0 ? `zone-${index % options.zones}` : undefined),
      ...(options.labels && { labels: options.labels[index]! }),
    }))
    const { shards, replicas, version = OLDEST_SERVED } = options
    const lives = members.map(({ id }) => ({ node: id, boot: 0 }))
    this.machine = machineAfter([
      { ...bootstrapCommand, members, replicas, initialShards: shards },
      { kind: 'set-cluster-version', to: version, software: '0.5.0', held: true, lives },
      { kind: 'create-initial-shards' },
    ])
  }

  get descriptors(): Descriptor[] {
    return [...this.machine.view.shards.descriptors()]
  }

  get running(): Operator[] {
    return this.machine.operators().filter(({ state }) => state === 'running')
  }

  /** The operators that can make progress; a shard without a quorum cannot. */
  get able(): Operator[] {
    return this.running.filter(({ shard }) => {
      return this.hasQuorum(this.descriptors.find((each) => each.shard === shard)!)
    })
  }

  isLive(node: NodeId): boolean {
    const record = this.machine.view.node(node)
    return record?.liveness === 'up' && this.disks.get(node)?.disk !== 'dead'
  }

  send(command: PlacementCommand): void {
    const reply = send(this.machine, command)
    assert.notEqual(reply.kind, 'error', JSON.stringify([command, reply]))
  }

  setLiveness(node: NodeId, to: 'up' | 'down'): void {
    const from = this.machine.view.node(node)!.liveness
    this.send({ kind: 'set-node-liveness', node, from, to })
  }

  /** Simulates one second: the scheduler runs, and shard leaders execute the operators. */
  turn(): void {
    this.seconds++
    while (this.deciding.plan());
    const decision = this.deciding.schedule({
      view: this.machine.view,
      replicas: this.machine.cluster!.replicas,
      operators: this.machine.operators(),
      observations: {
        shards: new Map(this.descriptors.map((shard) => [shard.shard, this.reportOf(shard)])),
        nodes: new Map(
          this.machine.view.nodes().map(({ id }) => [id, this.disks.get(id) ?? HEALTHY] as const),
        ),
        broken: this.broken,
        maintenance: [],
      },
      tasks: this.machine.tasks(),
      now: this.now,
    })
    // The model reports no split points, so its large shards wait for a split forever.
    const waiting = decision.waiting.filter(({ reason }) => reason !== 'size')
    this.decision = { ...decision, waiting }
    for (const command of this.decision.commands) this.send(command)
    const shards = this.running.map(({ shard }) => shard)
    assert.equal(new Set(shards).size, shards.length, 'one operator on a shard')
    this.dropOrphans()
    for (const operator of this.running) this.work(operator)
  }

  private get now() {
    return timestamp(this.seconds * 1_000_000)
  }

  private reportOf({ shard, replicas }: Descriptor): ShardReport {
    const leader = replicas.find(({ node, role }) => role === 'voter' && this.isLive(node))
    // Some shards are much larger than others.
    const bytes = SIZE * (1 + ((shard * 7) % 5) * 4)
    const middles = { byteMiddle: undefined, loadMiddle: undefined }
    return { leader: leader?.node ?? 0, bytes, load: 1, ...middles }
  }

  /** Leaders remove learners that no operator owns. */
  private dropOrphans(): void {
    const owned = new Set(this.running.map(({ shard }) => shard))
    for (const descriptor of this.descriptors) {
      const { replicas, shard } = descriptor
      if (owned.has(shard) || !this.hasQuorum(descriptor)) continue
      const kept = replicas.filter(({ role }) => role !== 'learner')
      if (kept.length < replicas.length) this.change(descriptor, kept)
    }
  }

  private hasQuorum(descriptor: Descriptor): boolean {
    const voters = descriptor.replicas.filter(({ role }) => role === 'voter')
    return this.liveVoters(descriptor) > voters.length / 2
  }

  private liveVoters({ shard, replicas }: Pick<Descriptor, 'shard' | 'replicas'>): number {
    const broken = this.broken.get(shard) ?? []
    return replicas.filter(
      ({ role, node, replica }) =>
        role === 'voter' && this.isLive(node) && !broken.includes(replica),
    ).length
  }

  private work(operator: Operator): void {
    const { shard, action, id, reason } = operator
    assert.ok(action.kind === 'replace')
    const descriptor = this.descriptors.find((each) => each.shard === shard)!
    if (!this.hasQuorum(descriptor)) return
    const { add, remove } = action
    const isAddLive = add === 0 || this.isLive(add)
    switch (currentStep(operator)) {
      case 'add-learner': {
        assert.ok(add !== 0)
        const learner = { replica: replicaId(descriptor.nextReplica), node: add } as const
        this.change(descriptor, [...descriptor.replicas, { ...learner, role: 'learner' }])
        this.report(operator, 'finished')
        return
      }
      case 'catch-up':
        if (!isAddLive || this.random.integer(0, 4) > 0) return
        {
          this.report(operator, this.random.integer(0, 99) < this.failures ? 'failed' : 'finished')
          return
        }
      case 'swap': {
        const leaving = descriptor.replicas.find(({ replica }) => replica === remove)
        const after = descriptor.replicas
          .filter((place) => place !== leaving)
          .map((place): ReplicaPlace => (place.node === add ? { ...place, role: 'voter' } : place))
        const before = this.liveVoters(descriptor)
        const left = this.liveVoters({ shard, replicas: after })
        // The leader has not proposed the swap yet, and the swap would cost it a live voter.
        if (!isAddLive) {
          this.report(operator, 'failed')
          return
        }
        const wanted = votersWanted(this.machine.view.nodes(), this.machine.cluster!.replicas)
        assert.ok(left >= before || left >= wanted, `shard ${shard}: ${before} to ${left} live`)
        this.change(descriptor, after)
        if (add !== 0) this.changes.push({ shard, node: add, came: true, operator: id, reason })
        if (leaving !== undefined) {
          const { node } = leaving
          this.changes.push({ shard, node, came: false, operator: id, reason })
        }
        this.report(operator, 'finished')
        return
      }
      default: {
        this.report(operator, 'finished')
        return
      }
    }
  }

  private report(operator: Operator, result: 'finished' | 'failed'): void {
    const progress = { done: 0, total: 0 }
    const report = { step: operator.step, result, progress, note: result }
    this.send({ kind: 'operator-advance', at: this.now, operator: operator.id, report })
  }

  private change(descriptor: Descriptor, replicas: readonly ReplicaPlace[]): void {
    const { epoch } = descriptor
    const greatest = Math.max(...replicas.map(({ replica }) => replica))
    const changed = {
      ...descriptor,
      epoch: { ...epoch, config: epoch.config + 1 },
      replicas,
      nextReplica: Math.max(descriptor.nextReplica, greatest + 1),
    }
    this.send({ kind: 'update-descriptor', descriptors: [changed] })
  }
}
