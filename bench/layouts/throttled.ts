/**
 * The rates of saturated nodes. Each node is limited to a share of a core, so that its own CPU is
 * its limit, as if it had a machine of its own.
 */
import { runBlock, type Measure } from '../compare/measure.ts'
import type { RingKvSystem } from '../compare/ringkv.ts'
import { Cgroup, nodeShare, slowerTimers } from '../lib/cgroup.ts'
import { Load } from '../lib/load.ts'
import { cpuShares } from '../lib/process-usage.ts'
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
const SAMPLE_SECONDS = 5
/** If every node uses this much of its limit, none could take over more work. */
const BUSY_SHARE = 0.8
const ADAPT_SECONDS_MAX = 600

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

/** Runs the load until the layout has been stable for `stableSeconds`, or all nodes are busy. */
async function adapt(
  system: RingKvSystem,
  measure: Measure,
  share: number,
  stableSeconds: number,
): Promise<void> {
  const load = new Load(system.begin(measure.workload, measure)!, { inFlight: measure.inFlight })
  let [layout, since, busySamples] = ['', 0, 0]
  try {
    for (let seconds = 0; seconds - since < stableSeconds && busySamples < 3;) {
      if (seconds >= ADAPT_SECONDS_MAX)
        throw new Error(`placement still changes after ${seconds} s`)
      const used = (await cpuShares(system.pids, SAMPLE_SECONDS)).map((cores) => cores / share)
      seconds += SAMPLE_SECONDS
      busySamples = Math.min(...used) >= BUSY_SHARE ? busySamples + 1 : 0
      // A saturated node can miss the timeout of the call.
      const now = await system.leaders().then(
        (led) => led.join('/'),
        () => layout,
      )
      if (now !== layout) [layout, since] = [now, seconds]
      const figures = `${shown(load.take().rate)}/s, limits used ${used.map(shown).join('/')}`
      console.error(`${measure.workload}, ${seconds} s: shards led ${layout}, ${figures}`)
    }
  } finally {
    load.stop()
    await load.finished()
  }
}
