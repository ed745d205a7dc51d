/**
 * A deterministic, fault-free replacement, run event by event, with a few deviations injected at
 * given events.
 */
import { SeededRandom } from '../../../src/base/random.ts'
import type { Message } from '../../../src/raft/index.ts'
import type { SimReplica } from '../sim-replica.ts'
import { TICK_MS } from '../test-replica.ts'
import { Operator } from './operator.ts'
import type { Plan } from './plans.ts'
import { ReplicaGroup } from './replica-group.ts'
import type { BrokenRule } from './rules.ts'

/** The faults that can be injected when a message is delivered. */
export const FAULTS = [
  'it is lost',
  'it comes late',
  'its receiver restarts after it',
  'its receiver is cut off after it',
] as const

export interface Deviation {
  /** Number of the event. */
  readonly at: number
  readonly what: (typeof FAULTS)[number]
}

/**
 * Events by which a late message is delayed: past the leader's next action and its next heartbeats.
 */
const LATE_BY = 30
/**
 * Maximum number of events: enough to replace a partitioned leader and send a request to its
 * successor.
 */
const EVENTS_MAX = 700

export class ScriptedPath {
  readonly group: ReplicaGroup
  /** Events so far. */
  events = 0
  private readonly operator: Operator
  private readonly deviations: readonly Deviation[]
  private readonly late: { readonly until: number; readonly message: Message }[] = []

  constructor(plan: Plan, deviations: readonly Deviation[], broken: BrokenRule | undefined) {
    const { voters, replicas, replacements } = plan
    const random = new SeededRandom(1)
    this.group = new ReplicaGroup({ voters, replicas, random, forgetsRoutes: false, broken })
    this.operator = new Operator(this.group, replacements)
    this.deviations = deviations
    const first = this.group.replicas[0]!
    first.node!.campaign(this.group.nowMs)
    this.group.observe(first)
  }

  get isOver(): boolean {
    return this.operator.isDone || this.events >= EVENTS_MAX
  }

  /**
   * Runs one event. Returns whether it delivered a message, in which case a deviation could be
   * injected.
   */
  next(): boolean {
    const { group } = this
    this.events++
    while (this.late[0] !== undefined && this.late[0].until <= this.events) {
      group.network.push(this.late.shift()!.message)
    }
    if (group.network.length > 0) {
      this.arrival(this.deviations.find(({ at }) => at === this.events))
      return true
    }
    const busy = group.running.find(({ isBusy }) => isBusy)
    if (busy === undefined) this.tick()
    else {
      group.write(busy)
      group.apply(busy)
    }
    return false
  }

  private tick(): void {
    const { group } = this
    group.nowMs += TICK_MS
    for (const replica of group.running) group.tick(replica)
    const { leader } = group
    if (leader !== undefined) this.operator.ask(leader)
  }

  private arrival(deviation: Deviation | undefined): void {
    const { group } = this
    const next = group.network[0]!
    const receiver = group.replicas[next.to - 1]!
    if (deviation?.what === 'it comes late') {
      this.late.push({ until: this.events + LATE_BY, message: next })
    }
    group.deliver(0, deviation?.what === 'it is lost' || deviation?.what === 'it comes late')
    if (receiver.node === undefined) return
    if (deviation?.what === 'its receiver restarts after it') group.restart(receiver)
    if (deviation?.what === 'its receiver is cut off after it') this.cutOff(receiver)
  }

  private cutOff({ id }: SimReplica): void {
    const { group } = this
    for (const other of group.replicas) {
      group.cut.add(`${id}>${other.id}`)
      group.cut.add(`${other.id}>${id}`)
    }
  }
}
