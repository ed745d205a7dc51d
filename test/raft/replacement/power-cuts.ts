/**
 * Explores a plan systematically: all paths with a bounded number of deviations. After every event
 * of each path, all replicas lose power and each one in turn is permanently lost. The others must
 * be able to elect a leader from what is on their disks. If that is not evident from their logs,
 * the election is simulated.
 */
import type { ReplicaId } from '../../../src/base/ids.ts'
import { assertProgress } from './liveness-checks.ts'
import { isElectable } from './majorities.ts'
import type { Plan } from './plans.ts'
import type { ReplicaGroup } from './replica-group.ts'
import type { BrokenRule } from './rules.ts'
import { FAULTS, ScriptedPath, type Deviation } from './scripted-path.ts'

export interface Explored {
  paths: number
  /** Number of distinct combinations of disk contents and lost replica. */
  states: number
  /** Number of those for which an election was simulated. */
  tried: number
}

export class PowerCuts {
  readonly explored: Explored = { paths: 0, states: 0, tried: 0 }
  private readonly plan: Plan
  private readonly broken: BrokenRule | undefined
  private readonly seen = new Set<string>()

  constructor(plan: Plan, broken?: BrokenRule) {
    this.plan = plan
    this.broken = broken
  }

  /** Throws on a violation, naming the deviations that lead to it. */
  explore(most: number, deviations: readonly Deviation[] = []): void {
    const arrivals = this.follow(deviations)
    if (deviations.length === most) return
    const last = deviations.at(-1)?.at ?? 0
    for (const at of arrivals) {
      if (at <= last) continue
      for (const what of FAULTS) this.explore(most, [...deviations, { at, what }])
    }
  }

  /** Returns the events in which messages arrived. */
  private follow(deviations: readonly Deviation[]): readonly number[] {
    const path = new ScriptedPath(this.plan, deviations, this.broken)
    const arrivals: number[] = []
    this.explored.paths++
    const from = deviations.at(-1)?.at ?? 0
    let event = 0
    try {
      while (!path.isOver) {
        if (path.next()) arrivals.push(path.events)
        event = path.events
        // Events before the last deviation are already covered by a shorter deviation list.
        if (event >= from) this.cutPower(path.group, deviations, event)
      }
    } catch (error) {
      throw description(error, `event ${event} after ${JSON.stringify(deviations)}`)
    }
    return arrivals
  }

  private cutPower(group: ReplicaGroup, deviations: readonly Deviation[], event: number): void {
    const disks = group.disks()
    const state = disks.map(({ text }) => text).join(' ')
    if (this.seen.has(state)) return
    this.seen.add(state)
    for (const victim of [undefined, ...disks]) {
      this.explored.states++
      const left = disks.filter((disk) => disk !== victim)
      // With a broken rule, the shortcut based on the logs is not reliable.
      if (this.broken === undefined && left.some((disk) => isElectable(disk, left))) continue
      this.tryElection(deviations, event, victim?.id)
    }
  }

  private tryElection(
    deviations: readonly Deviation[],
    event: number,
    victim: ReplicaId | undefined,
  ): void {
    this.explored.tried++
    const { group } = this.pathTo(deviations, event)
    group.cut.clear()
    group.network.length = 0
    if (victim !== undefined) group.lose(victim)
    for (const replica of group.running) group.restart(replica)
    try {
      assertProgress(group)
    } catch (error) {
      throw description(error, `${victim ?? 'nobody'} was lost`)
    }
  }

  private pathTo(deviations: readonly Deviation[], event: number): ScriptedPath {
    const path = new ScriptedPath(this.plan, deviations, this.broken)
    while (path.events < event) path.next()
    return path
  }
}

function description(error: unknown, where: string): unknown {
  if (error instanceof Error) error.message += `\n${where}`
  return error
}
