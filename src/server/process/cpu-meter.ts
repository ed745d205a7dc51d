/**
 * Measures the process's `CpuLoad`. The event loop's utilization alone is not enough: a loop that
 * is throttled, or finds no free core, while it waits for events counts that time as idle. So on
 * Linux the meter also reads the cgroup's CPU quota and the idle time of the cores.
 */
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { CpuLoad } from '../../placement/scheduler/cpu-load.ts'

const CGROUP_ROOT = '/sys/fs/cgroup'
/** The unit of /proc/stat, in milliseconds. */
const JIFFY_MS = 10
/** Idle cores at which a node can use a whole one. Nodes on one host all see the same idle time. */
const IDLE_CORES_AMPLE = 2

/** The content of a file; empty if it cannot be read. */
type ReadFile = (path: string) => string

interface Quota {
  /** The directory of the cgroup that sets it. */
  readonly group: string
  readonly cores: number
  /** CPU time of all processes in the cgroup, in milliseconds; NaN if unknown. */
  readonly usedMs: number
}

/** Counters at one moment, in milliseconds. */
export interface CpuSample {
  readonly atMs: number
  readonly loopIdleMs: number
  /** CPU time of all threads of this process. */
  readonly processMs: number
  /** Idle time of the cores on which the process may run; NaN if unknown. */
  readonly coresIdleMs: number
  readonly quotas: readonly Quota[]
}

export function sampleCpu(read: ReadFile = readOrEmpty): CpuSample {
  const { user, system } = process.cpuUsage()
  const { idle, active } = performance.eventLoopUtilization()
  return {
    atMs: idle + active,
    loopIdleMs: idle,
    processMs: (user + system) / 1000,
    coresIdleMs: coresIdleMs(read),
    quotas: quotasOf(read),
  }
}

export function cpuLoadBetween(from: CpuSample, to: CpuSample): CpuLoad {
  const shareOf = (ms: number): number => ms / (to.atMs - from.atMs)
  const loopBusy = 1 - shareOf(to.loopIdleMs - from.loopIdleMs)
  const usedShareOf = ({ group, cores, usedMs }: Quota): number => {
    const groupMs = usedMs - (from.quotas.find((each) => each.group === group)?.usedMs ?? NaN)
    return shareOf(Number.isNaN(groupMs) ? to.processMs - from.processMs : groupMs) / cores
  }
  const busy = clamp(Math.max(loopBusy, ...to.quotas.map(usedShareOf)))
  const eventLoop = clamp(loopBusy)
  const quota = Math.min(...to.quotas.map(({ cores }) => cores))
  // A part of a core is taken to be available, however busy the host is.
  if (quota < 1) return { busy, spare: 1 - busy, eventLoop, quota }
  const idleCores = shareOf(to.coresIdleMs - from.coresIdleMs)
  const available = Number.isNaN(idleCores) ? 1 : idleCores / IDLE_CORES_AMPLE
  const spare = clamp(Math.min(1 - busy, available))
  return to.quotas.length === 0 ? { busy, spare } : { busy, spare, eventLoop }
}

function clamp(share: number): number {
  return Math.min(1, Math.max(0, share))
}

function coresIdleMs(read: ReadFile): number {
  const allowed = /^Cpus_allowed_list:\s*(\S+)/m.exec(read('/proc/self/status'))?.[1]
  const ranges = allowed?.split(',').map((range) => range.split('-').map(Number)) ?? []
  const cores = [...read('/proc/stat').matchAll(/^cpu(\d+) \d+ \d+ \d+ (\d+) (\d+)/gm)]
    .map((fields) => fields.map(Number))
    .filter(([, core]) => ranges.some((range) => range[0]! <= core! && core! <= range.at(-1)!))
  if (cores.length === 0) return NaN
  return cores.reduce((sum, [, , idle, ioWait]) => sum + (idle! + ioWait!) * JIFFY_MS, 0)
}

/** The quotas of the process's cgroup and its ancestors, with cgroups v1 or v2. */
function quotasOf(read: ReadFile): Quota[] {
  const groups = read('/proc/self/cgroup')
  const v1 = /[:,]cpu(?:,\w+)*:(\/.*)/.exec(groups)?.[1]
  const own = v1 ?? /^0::(\/.*)/m.exec(groups)?.[1]
  const quotas: Quota[] = []
  for (let path = own; path !== undefined; path = path === '/' ? undefined : dirname(path)) {
    const group = join(CGROUP_ROOT, v1 === undefined ? '' : 'cpu', path)
    const file = (name: string): string => read(join(group, name))
    const [micros, period] =
      v1 === undefined
        ? file('cpu.max').split(' ')
        : [file('cpu.cfs_quota_us'), file('cpu.cfs_period_us')]
    // No quota is "max" or -1.
    const cores = Number(micros) / Number(period)
    if (!(cores > 0)) continue
    const usedMs =
      v1 === undefined
        ? Number(/^usage_usec (\d+)/m.exec(file('cpu.stat'))?.[1]) / 1e3
        : parseFloat(file('cpuacct.usage')) / 1e6
    quotas.push({ group, cores, usedMs })
  }
  return quotas
}

function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, 'latin1')
  } catch {
    return ''
  }
}
