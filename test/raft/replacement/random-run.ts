/**
 * Runs one seed: a replacement under random faults. Then the faults stop, a minority is permanently
 * lost, and the others must make progress without it and without any destroyed replica.
 */
import assert from 'node:assert/strict'
import { SeededRandom } from '../../../src/base/random.ts'
import type { SimReplica } from '../sim-replica.ts'
import { TICK_MS } from '../test-replica.ts'
import { assertFinishes, assertProgress, loseOne } from './liveness-checks.ts'
import { Operator } from './operator.ts'
import { PLANS, type Plan } from './plans.ts'
import { ReplicaGroup } from './replica-group.ts'
import type { BrokenRule } from './rules.ts'

const MOST_EVENTS = 6000
/** State machines are flushed never, rarely or often. Until a flush, only the log is durable. */
const CHECKPOINTS = [0, 0, 0.002, 0.05] as const

/** Statistics accumulated over several runs. */
export interface RunCounts {
  /** Number of runs that completed their plan. */
  replaced: number
  /** Number of replicas permanently lost to faults. */
  lost: number
  restarts: number
}

export function noRuns(): RunCounts {
  return { replaced: 0, lost: 0, restarts: 0 }
}

/** Throws on a violation. */
export function runReplacement(seed: number, counts: RunCounts, broken?: BrokenRule): void {
  new RandomRun(seed, counts, broken).run()
}

class RandomRun {
  private readonly random: SeededRandom
  private readonly plan: Plan
  private readonly group: ReplicaGroup
  private readonly operator: Operator
  private readonly checkpoints: number
  /** The probability of a fault at each event. */
  private readonly faultChance: number
  private readonly lossRate: number
  private readonly counts: RunCounts

  constructor(seed: number, counts: RunCounts, broken?: BrokenRule) {
    this.random = new SeededRandom(seed)
    this.counts = counts
    this.plan = PLANS[seed % PLANS.length]!
    const { voters, replicas, replacements } = this.plan
    const forgetsRoutes = this.chance(0.5)
    this.group = new ReplicaGroup({ voters, replicas, random: this.random, forgetsRoutes, broken })
    this.operator = new Operator(this.group, replacements)
    this.checkpoints = this.pick(CHECKPOINTS)
    this.faultChance = this.pick([0.002, 0.01, 0.03])
    this.lossRate = this.pick([0, 0.05, 0.2])
  }

  run(): void {
    const { group, operator, random } = this
    group.replicas[0]!.node!.campaign(group.nowMs)
    group.observe(group.replicas[0]!)
    const end = random.integer(200, MOST_EVENTS)
    for (let count = 0; count < end && !operator.isDone; count++) this.event()
    group.cut.clear()
    loseOne(group, random)
    for (const replica of group.running) if (this.chance(0.7)) group.restart(replica)
    assertProgress(group)
    if (assertFinishes(group, operator)) {
      loseOne(group, random)
      for (const replica of group.running) group.restart(replica)
      assertProgress(group)
    }
    this.counts.lost += group.lost.size
    if (operator.isDone) this.counts.replaced++
  }

  private event(): void {
    const { group, random } = this
    const replica = this.pick(group.running)
    const kind = random.float()
    if (kind < 0.15) {
      group.nowMs += TICK_MS / 4
      group.tick(replica)
    } else if (kind < 0.3) group.write(replica)
    else if (kind < 0.4) group.apply(replica)
    else if (kind < 0.44) this.request()
    else if (group.network.length > 0) this.arrival()
    if (this.chance(this.checkpoints)) {
      replica.flush()
      if (this.chance(0.5)) replica.compact(random.integer(0, 3))
    }
    if (this.chance(this.faultChance)) this.fault(replica)
  }

  /** Sends a client or placement request to a replica that considers itself the leader. */
  private request(): void {
    const leaders = this.group.running.filter(({ node }) => node!.isLeader)
    if (leaders.length === 0) return
    const leader = this.pick(leaders)
    if (this.chance(0.7)) this.operator.ask(leader)
    else {
      leader.node!.propose(Buffer.from('x'))
      this.group.observe(leader)
    }
  }

  /** Delivers a message: usually in order, but sometimes reordered, duplicated or lost. */
  private arrival(): void {
    const { network } = this.group
    const at = this.chance(0.2) ? this.random.integer(0, network.length - 1) : 0
    if (this.chance(0.03)) network.push(network[at]!)
    this.group.deliver(at, this.chance(this.lossRate))
    while (network.length > 200) this.group.deliver(0, true)
  }

  private fault(victim: SimReplica): void {
    const { group } = this
    const kind = this.random.float()
    if (kind < 0.35) {
      this.counts.restarts++
      group.restart(victim)
    } else if (kind < 0.6) {
      group.cut.add(`${victim.id}>${this.pick(group.replicas).id}`)
    } else if (kind < 0.75) {
      for (const { id } of group.replicas) {
        group.cut.add(`${victim.id}>${id}`)
        group.cut.add(`${id}>${victim.id}`)
      }
    } else if (kind < 0.9) group.cut.clear()
    else if (kind < 0.92) loseOne(group, this.random)
    else {
      victim.node!.campaign(group.nowMs)
      group.observe(victim)
    }
  }

  private chance(probability: number): boolean {
    return this.random.float() < probability
  }

  private pick<T>(from: readonly T[]): T {
    const at = this.random.integer(0, from.length - 1)
    assert.ok(at < from.length, 'nothing to pick from')
    return from[at]!
  }
}
