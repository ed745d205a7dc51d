/** Runs clusters of this build and of another in turns, and compares their rates. */
import type { ClusterOptions } from '../../test/e2e/harness/real-cluster.ts'
import { runRounds, titleOf, type Measure } from '../compare/measure.ts'
import { ratesTable, ratiosTable } from '../compare/report.ts'
import { startOtherBuild, startRingKv, type RingKvSystem } from '../compare/ringkv.ts'
import { median, ratios } from '../lib/statistics.ts'
import type { Target } from '../lib/targets.ts'
import { uncountedMs, type Settings } from '../publish/settings.ts'

export interface Turns extends Pick<Settings, 'rounds' | 'roundSeconds' | 'warmUp'> {
  readonly against: string
}

/** The least rate of one of this build's clusters, relative to the other build's. */
export type Bound = readonly [system: RingKvSystem, least: number]

/** Starts clusters, and stops all of them at the end. */
export class Builds {
  private readonly turns: Turns
  private readonly started: RingKvSystem[] = []

  constructor(turns: Turns) {
    this.turns = turns
  }

  async own(options: ClusterOptions = {}): Promise<RingKvSystem> {
    const system = await startRingKv({ shards: 'default', ...options })
    this.started.push(system)
    const name = options.shards === undefined ? 'RingKV' : `RingKV, ${options.shards} shards`
    return Object.assign(system, { name })
  }

  async other(options: ClusterOptions = {}): Promise<RingKvSystem> {
    const { against } = this.turns
    const system = await startOtherBuild(against, false, { shards: 'default', ...options })
    this.started.push(system)
    return system
  }

  /** Prints the rates and the layouts, and returns a requirement for each bound. */
  async compare(measure: Measure, other: RingKvSystem, ...bounds: Bound[]): Promise<Target[]> {
    const { rounds, roundSeconds: seconds } = this.turns
    const systems = [...bounds.map(([system]) => system), other]
    const found = await runRounds(systems, [measure], { rounds, seconds }, uncountedMs(this.turns))
    console.log(`\n${ratesTable(found)}\n\n${ratiosTable(found)}\n`)
    for (const { name, leaders } of systems) {
      console.log(`${name}: shards led per node ${(await leaders()).join('/')}`)
    }
    const { blocks } = found[0]!
    return bounds.map(([{ name }, least]) => {
      const ratio = median(ratios(blocks.get(name)!, blocks.get(other.name)!, ({ rate }) => rate))
      return [`${titleOf(measure)}: ${name} / other build`, ratio, '≥', least]
    })
  }

  async stop(): Promise<void> {
    for (const system of this.started) await system.stop()
  }
}
