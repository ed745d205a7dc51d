/** The preflight rules: evaluates each fact about a host as pass, warn or fail, with a remedy. */
import { posix } from 'node:path'
import { NODE_MIN } from '../../base/version.ts'
import { cpusIn } from '../topology/cpu-list.ts'
import { portsOf, type Host, type Node, type Topology } from '../topology/topology.ts'
import { engineGlibc } from './glibc.ts'
import type { Facts } from './facts.ts'

export type Verdict = 'pass' | 'warn' | 'fail'

export interface Finding {
  readonly host: string
  readonly check: string
  readonly verdict: Verdict
  /** What was found and, unless the check passed, the remedy. */
  readonly text: string
  /** For a failed reachability check, the hosts that cannot reach this one. */
  readonly callers?: readonly string[]
}

const KIB_PER_GIB = 2 ** 20
/** The oldest kernel that Node.js supports. */
const KERNEL_MIN = '4.18'
const FILES_MIN = 1_048_576
/** Clock offset thresholds. Beyond the second, nodes reject each other's timestamps. */
const OFFSET_WARNS_MS = 250
const OFFSET_FAILS_MS = 500
/**
 * The fsync latency that causes a warning. Each put waits for an fsync on the leader and a
 * follower.
 */
const SYNC_WARNS_MICROS = 20_000
const REMOTE_SYSTEMS = /^(nfs|cifs|smb|fuse|9p|ceph|gluster)/

type Evaluation = readonly [verdict: Verdict, text: string]

/** @param offsetMs how far the host's clock is ahead of the median; undefined if not measured */
export function evaluateHost(
  { cluster }: Pick<Topology, 'cluster'>,
  host: Host,
  facts: Facts,
  offsetMs: number | undefined,
): readonly Finding[] {
  const checks: (readonly [string, Evaluation])[] = [
    ['machine', machine(facts)],
    ['kernel', minimumVersion(facts.of('kernel')[0], KERNEL_MIN, 'kernel')],
    ['libc', minimumVersion(facts.of('libc')[1], engineGlibc(), 'glibc')],
    ['libatomic', libatomic(facts)],
    ['Node.js', nodeJs(facts)],
    ['systemd', systemd(facts)],
    ['clock', clock(facts, offsetMs)],
    ['cores', cores(host, facts)],
    ['memory', memory(host, facts)],
    ['swap', swap(facts)],
    ['huge pages', hugePages(facts)],
    ['files', files(facts)],
    ...host.nodes.flatMap((node) => nodeChecks(node, facts, cluster.name)),
    ...sharedDisks(host, facts),
  ]
  return checks.map(([check, [verdict, text]]) => ({ host: host.address, check, verdict, text }))
}

function machine(facts: Facts): Evaluation {
  const found = facts.of('machine').join(' ')
  return found === 'Linux x86_64' ? ['pass', found] : ['fail', `${found}; needs Linux on x86_64`]
}

function minimumVersion(version: string | undefined, wanted: string, name: string): Evaluation {
  const [major, minor] =
    /^(\d+)\.(\d+)/
      .exec(version ?? '')
      ?.slice(1)
      .map(Number) ?? []
  if (major === undefined || minor === undefined)
    return ['fail', `cannot determine the ${name} version`]
  const [wantedMajor, wantedMinor] = wanted.split('.').map(Number)
  const isEnough = major > wantedMajor! || (major === wantedMajor && minor >= wantedMinor!)
  return isEnough ? ['pass', version!] : ['fail', `${version!}; needs ${name} ${wanted} or newer`]
}

function libatomic(facts: Facts): Evaluation {
  if (facts.of('libatomic')[0] === 'yes') return ['pass', 'installed']
  return ['fail', 'libatomic.so.1 is missing; install the package libatomic1 (or libatomic)']
}

/** A host needs its own Node.js only for a package without one. `install.sh` tries that package. */
function nodeJs(facts: Facts): Evaluation {
  const [found = 'none'] = facts.of('node')
  const [major = NaN, minor = 0] = found.slice(1).split('.').map(Number)
  if ((major === NODE_MIN.major ? minor - NODE_MIN.minor : major - NODE_MIN.major) >= 0)
    return ['pass', found]
  const need = `a package built with --no-node needs Node.js ${NODE_MIN.major}.${NODE_MIN.minor} or newer`
  return [found === 'none' ? 'pass' : 'warn', `${found}; ${need}`]
}

function systemd(facts: Facts): Evaluation {
  const found = facts.number('systemd')
  return found === undefined
    ? ['fail', 'not running; it is required to run the nodes']
    : ['pass', `${found}`]
}

function clock(facts: Facts, offsetMs: number | undefined): Evaluation {
  if (offsetMs === undefined) return ['warn', 'its offset could not be measured']
  const offset = Math.round(offsetMs)
  const apart = `${Math.abs(offset)} ms ${offset < 0 ? 'behind' : 'ahead of'} most hosts`
  if (Math.abs(offset) > OFFSET_FAILS_MS)
    return ['fail', `${apart}; synchronize it, e.g. with chrony`]
  if (Math.abs(offset) > OFFSET_WARNS_MS)
    return ['warn', `${apart}; synchronize it, e.g. with chrony`]
  if (facts.of('synchronised')[0] === 'yes') return ['pass', `synchronized, ${apart}`]
  return ['warn', `${apart}, but no time synchronization was detected; install chrony`]
}

function cores({ nodes }: Host, facts: Facts): Evaluation {
  const found = facts.number('cores') ?? 0
  // The numbers of the online CPUs have gaps if some are offline.
  const online = cpusIn(facts.of('cpus')[0] ?? `0-${found - 1}`)
  const named = nodes.flatMap((node) => (node.cores === undefined ? [] : cpusIn(node.cores)))
  const missing = named.find((cpu) => !online.includes(cpu))
  if (missing !== undefined)
    return ['fail', `${found}; the topology uses core ${missing}, which does not exist`]
  if (found >= 2 * nodes.length) return ['pass', `${found}`]
  return ['warn', `${found} for ${nodes.length} nodes; 2 per node are recommended`]
}

function memory({ nodes }: Host, facts: Facts): Evaluation {
  const found = (facts.number('memory') ?? 0) / KIB_PER_GIB
  const text = `${found.toFixed(1)} GiB`
  if (found / nodes.length >= 2) return ['pass', text]
  return ['warn', `${text} for ${nodes.length} nodes; 2 GiB per node are recommended`]
}

function swap(facts: Facts): Evaluation {
  if (facts.number('swap') === 0) return ['pass', 'none']
  return ['warn', 'enabled; a swapped-out node appears dead: run swapoff -a and edit /etc/fstab']
}

function hugePages(facts: Facts): Evaluation {
  const [found = 'unknown'] = facts.of('hugepages')
  if (found !== 'always') return ['pass', found]
  return ['warn', 'always; set transparent_hugepage/enabled to madvise for shorter pauses']
}

function files(facts: Facts): Evaluation {
  const found = facts.number('files') ?? 0
  if (found >= FILES_MIN) return ['pass', `${found} per process`]
  return ['fail', `${found} per process; run sysctl fs.nr_open=${FILES_MIN}`]
}

function nodeChecks(node: Node, facts: Facts, cluster: string): (readonly [string, Evaluation])[] {
  return [
    ...portsOf(node).map((port) => [`port ${port}`, portFree(facts, port)] as const),
    [`data ${node.data}`, leftovers(facts, node.data, cluster)],
    [`disk ${node.data}`, disk(facts, node.data)],
    [`writes ${node.data}`, writes(facts, node.data)],
  ]
}

function portFree(facts: Facts, port: number): Evaluation {
  const [state] = facts.of('port', `${port}`)
  if (state === 'free') return ['pass', 'free']
  if (state === 'ours') return ['pass', 'in use by this node']
  return ['fail', 'in use by another program; stop it, or choose another port']
}

function leftovers(facts: Facts, data: string, cluster: string): Evaluation {
  const [what, owner] = facts.of('data', data)
  if (what === 'empty') return ['pass', 'empty']
  if (what === 'ringkv' && owner === cluster) return ['pass', 'has data of this cluster']
  if (what === 'ringkv' && owner === 'none')
    return ['pass', 'initialized, but not yet part of a cluster']
  const owned = what === 'ringkv' ? `data of cluster ${owner ?? ''}` : 'unrelated files'
  return ['fail', `contains ${owned}; empty it, or choose another directory`]
}

function disk(facts: Facts, data: string): Evaluation {
  const [type = 'unknown', options = ''] = facts.of('mount', data)
  const free = (facts.number('space', data) ?? 0) / KIB_PER_GIB
  const text = `${type}, ${free.toFixed(1)} GiB free`
  if (options.split(',').includes('ro')) return ['fail', `${text}, read-only; mount it writable`]
  if (REMOTE_SYSTEMS.test(type)) return ['fail', `${text}; it must be a local disk`]
  if (free < 1) return ['fail', `${text}; at least 1 GiB is required`]
  if (type === 'tmpfs') return ['warn', `${text}; all data is lost when the host restarts`]
  return free < 10
    ? ['warn', `${text}; for disk sizing, see docs/operations/sizing.md`]
    : ['pass', text]
}

function writes(facts: Facts, data: string): Evaluation {
  const [p50, p99] = [facts.number('sync', data), facts.number('sync', data, 1)]
  if (p50 === undefined || p99 === undefined) return ['fail', 'not writable']
  const text = `a synchronous 4 KiB write takes ${shownMs(p50)} (p50), ${shownMs(p99)} (p99)`
  return p99 > SYNC_WARNS_MICROS
    ? ['warn', `${text}; every put incurs this latency`]
    : ['pass', text]
}

function shownMs(micros: number): string {
  return `${(micros / 1000).toFixed(micros < 10_000 ? 2 : 0)} ms`
}

/** Derived nodes share a disk on purpose, so for them only different `disks` are compared. */
function sharedDisks({ nodes, automatic }: Host, facts: Facts): (readonly [string, Evaluation])[] {
  const device = (data: string) => facts.of('space', data)[1]
  const intended = (data: string) => (automatic === undefined ? data : posix.dirname(data))
  const firsts = nodes
    .map(({ data }) => data)
    .filter((data, index, all) => all.findIndex((it) => intended(it) === intended(data)) === index)
  return firsts.flatMap((data, index) => {
    const other = firsts.slice(0, index).find((it) => device(it) === device(data))
    if (other === undefined) return []
    return [[`disk ${data}`, ['warn', `shares its disk with ${other}; separate disks are faster`]]]
  })
}

/** Checks whether the other hosts can connect to each host's nodes. */
export function evaluateReachability(
  { hosts }: Pick<Topology, 'hosts'>,
  factsOf: ReadonlyMap<string, Facts>,
): readonly Finding[] {
  return hosts.map((host): Finding => {
    const failed: string[] = []
    const callers: string[] = []
    let isUnknown = false
    for (const [other, facts] of factsOf) {
      if (other === host.address) continue
      for (const { address } of host.nodes) {
        const [state] = facts.of('reach', address)
        if (state === 'no') {
          failed.push(`${address} from ${other}`)
          callers.push(other)
        } else if (state !== 'yes') isUnknown = true
      }
    }
    const result: Evaluation =
      failed.length > 0
        ? ['fail', `cannot be reached: ${failed.join(', ')}; open the port in the firewall`]
        : isUnknown
          ? ['warn', 'not checked from all hosts, because the check needs bash']
          : ['pass', 'from all other hosts']
    const found = { host: host.address, check: 'reachable', verdict: result[0], text: result[1] }
    return { ...found, callers }
  })
}
