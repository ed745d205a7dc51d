/**
 * The rates of saturated nodes. Each node is limited to a share of a core, so that its own CPU is
 * its limit, as if it had a machine of its own.
 */
import { runBlock, type Measure } from '../compare/measure.ts'
import type { RingKvSystem } from '../compare/ringkv.ts'
import { adapted } from '../lib/adapt.ts'
import { Cgroup, nodeShare, slowerTimers } from '../lib/cgroup.ts'
import { Load } from '../lib/load.ts'
import { shown } from '../lib/report.ts'
import { NO_WORSE, type Target } from '../lib/targets.ts'
import { GETS } from '../publish/comparison.ts'
import { TRANSFERS } from '../transfers/measure.ts'
import { Builds, type Turns } from './builds.ts'

/** The default order. Each workload starts with the shards that the earlier ones have split. */
export const THROTTLED: Readonly<Record<string, Measure>> = {
  put: { workload: 'put', inFlight: 256 },
  transfer: { ...TRANSFERS, inFlight: 128 },
  get: GETS,
}

interface ThrottledSettings extends Turns {
  readonly workloads: readonly string[]
  readonly stable: number
}

export async function measureThrottled(
  nodes: number,
  settings: ThrottledSettings,
): Promise<Target[]> {
  const share = nodeShare(nodes)
  const measures = settings.workloads.map((name) => THROTTLED[name]!)
  const builds = new Builds(settings)
  const groups: Cgroup[] = []
  const targets: Target[] = []
  // Each node's cgroup is removed at exit.
  process.setMaxListeners(0)
  try {
    const options = { nodes, flags: slowerTimers(share) }
    const [own, other] = [await builds.own(options), await builds.other(options)]
    for (const system of [own, other]) {
      // The puts also write the keys that the gets read.
      for (const measure of new Set([THROTTLED['put']!, ...measures])) {
        await runBlock(system, measure, settings.warmUp * 500, 0)
      }
      for (const pid of system.pids) groups.push(Cgroup.limitCpu(pid, share))
    }
    for (const measure of measures) {
      await runBlock(other, measure, settings.warmUp * 1000, 0)
      await adapt(own, measure, share, settings.stable)
      const [title, ...result] = (await builds.compare(measure, other, [own, NO_WORSE]))[0]!
      targets.push([`${nodes} nodes of ${shown(share)} cores, ${title}`, ...result])
    }
    return targets
  } finally {
    for (const group of groups) group.remove()
    await builds.stop()
  }
}

async function adapt(
  system: RingKvSystem,
  measure: Measure,
  share: number,
  stableSeconds: number,
): Promise<void> {
  const load = new Load(system.begin(measure.workload, measure)!, { inFlight: measure.inFlight })
  try {
    await adapted(system, load, share, stableSeconds)
  } finally {
    load.stop()
    await load.finished()
  }
}
