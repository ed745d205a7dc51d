/**
 * Runs rounds in groups, each on new clusters with the same keys. What one start leaves to chance
 * then varies between the groups, and the versions that large puts leave behind stay bounded.
 */
import { inTurns, runBlock, runRounds, type Measure, type WorkloadResults } from './measure.ts'
import { KEYS, type LoadableSystem, type System } from './system.ts'

type Compared = System & Partial<Pick<LoadableSystem, 'load'>>

interface Groups {
  /** Each starts a system, or returns undefined if it does not take part in these workloads. */
  readonly starts: readonly ((measures: readonly Measure[]) => Promise<Compared | undefined>)[]
  readonly rounds: number
  readonly groupRounds: number
  readonly seconds: number
  readonly uncountedMs?: number
  /** Seconds of load that let V8 optimize RingKV's code for a workload. */
  readonly warmUp: number
  readonly afterLoad?: (system: System, measures: readonly Measure[]) => Promise<void>
  /** Receives the results so far, while the group's systems still run. */
  readonly afterGroup: (
    found: readonly WorkloadResults[],
    systems: readonly System[],
  ) => Promise<void>
}

/** Each size of value has its own groups, in the order of `measures`. */
export async function runGroups(
  measures: readonly Measure[],
  groups: Groups,
): Promise<WorkloadResults[]> {
  const found = measures.map((measure): WorkloadResults => ({ measure, blocks: new Map() }))
  for (const size of new Set(measures.map(({ valueBytes }) => valueBytes))) {
    const ofSize = found.filter(({ measure }) => measure.valueBytes === size)
    for (let firstRound = 0; firstRound < groups.rounds; firstRound += groups.groupRounds) {
      const systems: System[] = []
      try {
        await runGroup(systems, ofSize, firstRound, groups)
        const measured = found.filter(({ blocks }) => blocks.size > 0)
        await groups.afterGroup(measured, systems)
      } finally {
        for (const system of systems) await system.stop()
      }
    }
  }
  return found
}

/** Adds the systems that it starts to `systems`, and its blocks to `found`. */
async function runGroup(
  systems: System[],
  found: readonly WorkloadResults[],
  firstRound: number,
  groups: Groups,
): Promise<void> {
  const measures = found.map(({ measure }) => measure)
  const { valueBytes, keys = KEYS } = measures[0]!
  for (const start of groups.starts) {
    const system = await start(measures)
    if (system === undefined) continue
    systems.push(system)
    await system.load?.(valueBytes === undefined ? KEYS : keys, valueBytes)
    await groups.afterLoad?.(system, measures)
  }
  const rounds = Math.min(groups.groupRounds, groups.rounds - firstRound)
  const turns = { firstRound, rounds, seconds: groups.seconds }
  for (const stage of getsFirst(measures)) {
    for (const system of inTurns(systems, firstRound / groups.groupRounds))
      await warmUp(system, stage, groups.warmUp)
    for (const { measure, blocks } of await runRounds(systems, stage, turns, groups.uncountedMs)) {
      const all = found[measures.indexOf(measure)]!.blocks
      for (const [name, more] of blocks) all.set(name, [...(all.get(name) ?? []), ...more])
    }
  }
}

/** Divides workloads into stages, because etcd's gets slow down while puts take turns with them. */
export function getsFirst(measures: readonly Measure[]): Measure[][] {
  return [true, false]
    .map((isGet) => measures.filter(({ workload }) => (workload === 'get') === isGet))
    .filter((stage) => stage.length > 0)
}

/** Runs the busiest variant of each workload. Only RingKV compiles its code as it runs. */
async function warmUp(system: System, stage: readonly Measure[], seconds: number): Promise<void> {
  if (system.leaders === undefined) return
  const byLoad = stage.toSorted((a, b) => a.inFlight - b.inFlight)
  for (const measure of new Map(byLoad.map((one) => [one.workload, one])).values()) {
    if (system.begin(measure.workload) === undefined) continue
    await runBlock(system, measure, seconds * (measure.workload === 'get' ? 500 : 1000), 0)
  }
}
