/**
 * Derives the nodes of one automatic host. A node that is recorded or installed keeps its ports
 * and, unless its data is gone, its data directory. CPUs and memory follow from the recorded
 * hardware, not from today's reading.
 */
import { posix } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { bytes, shownBytes } from '../../config/units.ts'
import type { ClusterPlan } from '../topology/schema.ts'
import {
  nodeIn,
  portsOf,
  slotOn,
  type AutomaticNodes,
  type Node,
  type Slot,
} from '../topology/topology.ts'
import { cpuListOf, cpusIn } from '../topology/cpu-list.ts'
import { cpusOf, restricted, type Hardware, type HostFacts } from './facts.ts'
import type { HostEntry } from './record.ts'
import { cpusPerNode, memoryPerNode, nodeCountFor } from './sizing.ts'

export interface HostInput {
  readonly cluster: ClusterPlan
  readonly automatic: AutomaticNodes
  readonly recorded: HostEntry | undefined
  /** Undefined if the host is unreachable. */
  readonly facts: HostFacts | undefined
  /** Whether to replace the recorded hardware and mount points with the current ones. */
  readonly refresh: boolean
}

export interface HostLayout {
  readonly nodes: readonly Node[]
  /** What the record must say before these nodes are configured. */
  readonly entry: HostEntry
  /** Why the nodes must not be configured, each with its remedy. */
  readonly conflicts: readonly string[]
  /** What an administrator may not expect of this layout. */
  readonly notes: readonly string[]
}

/** A memory reading within this fraction of the recorded one counts as unchanged. */
const MEMORY_TOLERANCE = 0.1
/** The limit of the nodes' systemd slice, as a fraction of the host's memory; see configure.sh. */
const SLICE_SHARE = 0.9
const REFRESH = '"ringkv-deploy config --refresh-facts"'

/** Returns undefined if the host is neither reachable nor recorded. */
export function layOutHost(input: HostInput): HostLayout | undefined {
  const { automatic, recorded, facts } = input
  const current = facts?.hardware ?? recorded?.hardware
  if (current === undefined) return undefined
  const existing = existingSlots(input)
  const relocated = withLostDisksReplaced(input, existing)
  const slots = withNewSlots(input, relocated, wantedCount(input, existing, current))
  const isKept =
    recorded !== undefined &&
    !input.refresh &&
    slots.length === existing.length &&
    !hasShrunk(recorded.hardware, current)
  const hardware = isKept ? recorded.hardware : current
  const content = {
    hardware,
    mounts: { ...recorded?.mounts, ...facts?.mounts },
    slots,
    removed: (recorded?.removed ?? []).filter((port) => slots.every((it) => it.port !== port)),
  }
  const revision = recorded?.revision ?? 0
  const isSame = isDeepStrictEqual(recorded, { revision, ...content })
  const nodes = nodesIn(slots, automatic, hardware)
  return {
    nodes,
    entry: { revision: isSame ? revision : revision + 1, ...content },
    conflicts: [...diskConflicts(input), ...sizeConflicts(automatic, nodes, hardware)],
    notes: [
      ...relocationNotes(existing, relocated),
      ...diskNotes(automatic, slots),
      ...hardwareNotes(recorded, hardware, current),
      ...neighborNotes(facts),
    ],
  }
}

/** For example `64 CPUs and 125.6 GiB`. */
export function hardwareText({ numaNodes, memoryBytes }: Hardware): string {
  return `${cpusOf(numaNodes).length} CPUs and ${(memoryBytes / 2 ** 30).toFixed(1)} GiB`
}

/** Installed nodes count even without a record, as when a list of nodes is replaced by `auto`. */
function existingSlots({ recorded, facts }: HostInput): readonly Slot[] {
  const installed = (facts?.installed ?? []).filter(({ port }) => !recorded?.removed.includes(port))
  const all = [...(recorded?.slots ?? []), ...installed]
  return [...new Map(all.map((slot) => [slot.port, slot])).values()]
}

/**
 * A node without data whose directory is on none of the disks, as after a disk or the machine was
 * replaced, gets a new directory. The old path would now be on the root file system.
 */
function withLostDisksReplaced(
  { automatic: { disks }, facts }: HostInput,
  existing: readonly Slot[],
): readonly Slot[] {
  if (facts === undefined) return existing
  const hasData = (port: number): boolean =>
    facts.installed.some((it) => it.port === port) && !facts.emptyPorts.includes(port)
  const slots = [...existing]
  for (const [index, slot] of existing.entries()) {
    if (hasData(slot.port) || disks.some((disk) => isOn(disk, slot))) continue
    slots[index] = { ...slot, data: posix.join(emptiestDisk(disks, slots), `ringkv-${slot.port}`) }
  }
  return slots
}

function emptiestDisk(disks: readonly string[], slots: readonly Slot[]): string {
  const loads = disks.map((disk) => slots.filter((slot) => isOn(disk, slot)).length)
  return disks[loads.indexOf(Math.min(...loads))]!
}

function wantedCount(
  { automatic, recorded }: HostInput,
  existing: readonly Slot[],
  current: Hardware,
): number {
  if (automatic.count !== 'auto') return automatic.count
  if (recorded !== undefined && recorded.slots.length > 0) return existing.length
  return nodeCountFor(usablePart(current, automatic), givenMemory(automatic))
}

/** Each new node takes the lowest free ports, and the disk with the fewest nodes. */
function withNewSlots(
  { cluster, automatic: { disks, shared }, facts }: HostInput,
  existing: readonly Slot[],
  count: number,
): readonly Slot[] {
  const slots = [...existing]
  const portsIn = (slot: Slot): readonly number[] => portsOf(nodeIn(slot, shared))
  const used = new Set([...(facts?.usedPorts ?? []), ...slots.flatMap(portsIn)])
  for (let index = 0; slots.length < count; index++) {
    const slot = slotOn(emptiestDisk(disks, slots), index, cluster)
    if (portsIn(slot).some((port) => used.has(port))) continue
    for (const port of portsIn(slot)) used.add(port)
    slots.push(slot)
  }
  return slots.sort((a, b) => a.port - b.port)
}

function nodesIn(
  slots: readonly Slot[],
  automatic: AutomaticNodes,
  hardware: Hardware,
): readonly Node[] {
  const { shared } = automatic
  const { numaNodes } = usablePart(hardware, automatic)
  const pinned = numaNodes.length === 0 ? [] : cpusPerNode(numaNodes, slots.length)
  const memory = shownBytes(memoryPerNode(hardware, slots.length))
  return slots.map((slot, index) => {
    const cpus = pinned[index]
    const isAll = cpus === undefined || cpus.length === cpusOf(hardware.numaNodes).length
    const settings = { memory, ...shared.settings, ...ownAuditFile(automatic, slot) }
    return nodeIn(slot, { ...shared, cores: isAll ? undefined : cpuListOf(cpus), settings })
  })
}

/**
 * Nodes must not share an audit log, because each rotates its own: `a.log` becomes `a-7400.log`.
 */
function ownAuditFile({ shared }: AutomaticNodes, { port }: Slot): object {
  const { auditFile } = shared.settings
  if (typeof auditFile !== 'string' || auditFile === '') return {}
  const { dir, name, ext } = posix.parse(auditFile)
  return { auditFile: posix.join(dir, `${name}-${port}${ext}`) }
}

/** The hardware without the CPUs that the topology excludes. */
function usablePart(hardware: Hardware, { shared: { cores } }: AutomaticNodes): Hardware {
  if (cores === undefined) return hardware
  const given = new Set(cpusIn(cores))
  return { ...hardware, numaNodes: restricted(hardware.numaNodes, (cpu) => given.has(cpu)) }
}

function givenMemory({ shared }: AutomaticNodes): number | undefined {
  return bytes.safeParse(shared.settings['memory']).data
}

/** Whether a layout for the `before` hardware does not fit the `after` hardware. */
function hasShrunk(before: Hardware, after: Hardware): boolean {
  const present = new Set(cpusOf(after.numaNodes))
  return (
    cpusOf(before.numaNodes).some((cpu) => !present.has(cpu)) ||
    after.memoryBytes < before.memoryBytes * (1 - MEMORY_TOLERANCE)
  )
}

function isOn(disk: string, { data }: Slot): boolean {
  return `${data}/`.startsWith(`${disk}/`)
}

function diskConflicts({ automatic, recorded, facts, refresh }: HostInput): readonly string[] {
  if (facts === undefined) return []
  return automatic.disks.flatMap((disk) => {
    const [before, now] = [recorded?.mounts[disk], facts.mounts[disk]]
    if (now === undefined) return `the disk ${disk} is not a directory; mount or create it`
    const isUnmounted = before !== now && before?.startsWith(now.replace(/\/?$/, '/')) === true
    if (!isUnmounted || refresh) return []
    return `${before} is no longer mounted; mount it, or run ${REFRESH} to use ${now} instead`
  })
}

function sizeConflicts(
  { count, shared: { cores } }: AutomaticNodes,
  nodes: readonly Node[],
  hardware: Hardware,
): readonly string[] {
  const conflicts: string[] = []
  if (count !== 'auto' && count < nodes.length) {
    conflicts.push(
      `it has ${nodes.length} nodes, but the topology specifies ${count}; first remove ` +
        `nodes, such as ${nodes.at(-1)!.address}, with "ringkv-deploy scale-in NODE"`,
    )
  }
  const present = cpusOf(hardware.numaNodes)
  const given = cores === undefined ? present : cpusIn(cores)
  if (given.length === 0 || given.some((cpu) => !present.includes(cpu))) {
    conflicts.push(
      `"cores" is ${cores!}, but its CPUs are ${cpuListOf(present)}; ` +
        `correct it, or run ${REFRESH} if CPUs were added`,
    )
  }
  const memory = bytes.parse(nodes[0]!.settings['memory'])
  if (memory * nodes.length > hardware.memoryBytes * SLICE_SHARE) {
    conflicts.push(
      `${nodes.length} nodes with ${shownBytes(memory)} each do not fit its ` +
        `${hardwareText(hardware)}; reduce "nodes" or "memory"`,
    )
  }
  return conflicts
}

function relocationNotes(before: readonly Slot[], after: readonly Slot[]): readonly string[] {
  return after.flatMap(({ port, data }, index) => {
    const old = before[index]!.data
    return old === data
      ? []
      : `the node on port ${port} has no data in ${old}, and now uses ${data}`
  })
}

function diskNotes({ disks }: AutomaticNodes, slots: readonly Slot[]): readonly string[] {
  const unused = disks.filter((disk) => !slots.some((slot) => isOn(disk, slot)))
  const outside = slots.filter((slot) => !disks.some((disk) => isOn(disk, slot)))
  return [
    ...unused.map((disk) => `no node uses ${disk}; set "nodes" above ${slots.length} to add some`),
    ...outside.map(
      ({ port, data }) => `the node on port ${port} stays in ${data}, which is not on its "disks"`,
    ),
  ]
}

function neighborNotes(facts: HostFacts | undefined): readonly string[] {
  // Each configured node uses two ports.
  if (facts === undefined || facts.usedPorts.length === 2 * facts.installed.length) return []
  return [
    'it also has nodes of another cluster, whose CPUs and memory are not set aside; check the cluster name',
  ]
}

function hardwareNotes(
  recorded: HostEntry | undefined,
  used: Hardware,
  current: Hardware,
): readonly string[] {
  const now = `it now has ${hardwareText(current)}`
  if (recorded !== undefined && hasShrunk(recorded.hardware, current)) {
    return [`${now}, not ${hardwareText(recorded.hardware)}, so they are divided again`]
  }
  if (!hasShrunk(current, used)) return []
  return [`${now}, but its nodes use ${hardwareText(used)}; raise "nodes", or run ${REFRESH}`]
}
