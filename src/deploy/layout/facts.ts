/** The facts of a host, parsed from the output of `deploy/host/hardware.sh`. */
import { parse } from 'yaml'
import { z } from 'zod'
import { portOf } from '../../base/address.ts'
import { addTo } from '../../base/maps.ts'
import { directory } from '../topology/schema.ts'
import type { Slot } from '../topology/topology.ts'
import { cpusIn } from '../topology/cpu-list.ts'

/** The CPUs (hardware threads) of one physical core. */
export type Core = readonly number[]
/** The cores of one NUMA node. */
export type NumaNode = readonly Core[]

/** The part of a machine that services may use. */
export interface Hardware {
  readonly numaNodes: readonly NumaNode[]
  readonly memoryBytes: number
}

export interface HostFacts {
  /** Equal for two addresses of one running machine. */
  readonly machine: string
  readonly hardware: Hardware
  /** The mount point of each data disk that exists. */
  readonly mounts: Readonly<Record<string, string>>
  /** The IP addresses to which the host resolves its own name. */
  readonly resolved: readonly string[]
  readonly hasIpv6: boolean
  /** The nodes of this cluster that are configured on the host. */
  readonly installed: readonly Slot[]
  /** The gRPC ports of the configured nodes that have no data. */
  readonly emptyPorts: readonly number[]
  /** The ports of all configured nodes, of any cluster. */
  readonly usedPorts: readonly number[]
  /** The host's copy of the layout record; empty if it has none. */
  readonly record: string
}

const configSchema = z.object({
  clusterId: z.string(),
  http: z.string(),
  api: z.string().optional(),
  data: directory,
})

/** @throws Error if the output has no CPUs or no memory, or a configuration cannot be read */
export function readFacts(text: string, cluster: string): HostFacts {
  const lines = text.split('\n').map((line) => line.trim().split(' '))
  const rows = (name: string) => lines.filter(([first]) => first === name).map((it) => it.slice(1))
  const values = (name: string) => rows(name).map((row) => row.join(' '))
  const numaNodes = numaNodesOf(values('allowed'), values('core'), values('numa'))
  const memoryBytes = Math.min(...values('memory').map(Number))
  if (numaNodes.length === 0 || !Number.isSafeInteger(memoryBytes)) {
    throw new Error('its CPUs and memory cannot be determined')
  }
  const configs = rows('config').map(([port, text]) => configIn(Number(port), decoded(text)))
  return {
    machine: values('machine').join(),
    hardware: { numaNodes, memoryBytes },
    mounts: Object.fromEntries(rows('disk').map(([disk, ...mount]) => [disk!, mount.join(' ')])),
    resolved: values('resolved'),
    hasIpv6: values('ipv6').length > 0,
    installed: configs.filter(({ clusterId }) => clusterId === cluster).map(({ slot }) => slot),
    emptyPorts: values('empty').map(Number),
    usedPorts: configs.flatMap(({ slot, apiPorts }) => [slot.port, slot.http, ...apiPorts]),
    record: decoded(values('record')[0]).trimEnd(),
  }
}

export function cpusOf(numaNodes: readonly NumaNode[]): readonly number[] {
  return numaNodes.flat(2)
}

/** Keeps the CPUs that pass, and drops the cores and NUMA nodes that have none left. */
export function restricted(
  numaNodes: readonly NumaNode[],
  passes: (cpu: number) => boolean,
): readonly NumaNode[] {
  return numaNodes
    .map((cores) => cores.map((core) => core.filter(passes)).filter((core) => core.length > 0))
    .filter((cores) => cores.length > 0)
}

/** A CPU without topology information counts as a core of its own, on a common NUMA node. */
function numaNodesOf(
  allowedLists: readonly string[],
  coreLists: readonly string[],
  numaLists: readonly string[],
): readonly NumaNode[] {
  const [first = [], ...limits] = allowedLists.map(cpusIn)
  const allowed = first.filter((cpu) => limits.every((limit) => limit.includes(cpu)))
  const cores = [...new Set(coreLists)].map(cpusIn)
  return grouped(allowed, numaLists.map(cpusIn), () => -1).map((cpus) =>
    grouped(cpus, cores, (cpu) => -1 - cpu),
  )
}

/** Groups CPUs by the set that contains them, or else by `fallback`, in order of appearance. */
function grouped(
  cpus: readonly number[],
  sets: readonly (readonly number[])[],
  fallback: (cpu: number) => number,
): readonly (readonly number[])[] {
  const groups = new Map<number, number[]>()
  for (const cpu of cpus) {
    const index = sets.findIndex((set) => set.includes(cpu))
    const key = index < 0 ? fallback(cpu) : index
    addTo(groups, key, cpu)
  }
  return [...groups.values()]
}

function configIn(
  port: number,
  text: string,
): { clusterId: string; slot: Slot; apiPorts: number[] } {
  try {
    const { clusterId, http, api, data } = configSchema.parse(parse(text))
    return {
      clusterId,
      slot: { port, http: portOf(http), data },
      apiPorts: api ? [portOf(api)] : [],
    }
  } catch (error) {
    const message = `/etc/ringkv/${port}.yaml was not written by ringkv-deploy; restore or delete it`
    throw new Error(message, { cause: error })
  }
}

function decoded(base64 = ''): string {
  return Buffer.from(base64, 'base64').toString('utf8')
}
