/**
 * Benchmarks placement at its design scale. A node joins a cluster of 999 nodes with 100,000
 * shards. It prints the cost and quality of the rebalancing plan, and exits with 1 above a limit.
 * With `--growth` it then simulates clusters that gain data and nodes.
 */
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { systemClock } from '../../src/base/clock.ts'
import { HybridClock } from '../../src/base/hybrid-clock.ts'
import { keyspaceId, nodeId, shardId, timestamp } from '../../src/base/ids.ts'
import { RELEASE } from '../../src/base/release.ts'
import { runToCompletion } from '../../src/base/sliced.ts'
import { PROTOCOL } from '../../src/base/version.ts'
import { decodeStatusReport, encodeStatusReport } from '../../src/net/peer/placement-codec.ts'
import type { StatusReport } from '../../src/net/peer/transport.ts'
import { encodeMessage, wire } from '../../src/net/wire/protobuf.ts'
import { BalanceScheduler, planShards } from '../../src/placement/scheduler/balance-scheduler.ts'
import { PlacementScheduler } from '../../src/placement/scheduler/placement-scheduler.ts'
import { ReplicaHosts } from '../../src/placement/scheduler/replica-hosts.ts'
import type { Observations, ShardReport } from '../../src/placement/scheduler/observations.ts'
import { NOTHING_OBSERVED } from '../../src/placement/scheduler/observations.ts'
import { ClusterView } from '../../src/placement/map/cluster-view.ts'
import { enforcedRule } from '../../src/placement/state/enforced-rule.ts'
import { PlacementController } from '../../src/server/control/controller.ts'
import type { PlacementReplica } from '../../src/server/store/placement/placement-replica.ts'
import { HEALTHY } from '../../src/server/common/peers/peer-health.ts'
import {
  AT,
  HOSTS,
  machine,
  memberOf,
  NODES,
  REPLICAS,
  send,
  SHARDS,
} from '../lib/large-placement.ts'
import { parseFlags } from '../lib/flags.ts'
import { growthTargets } from '../lib/placement-growth.ts'
import { sum } from '../lib/statistics.ts'
import { checkTargets } from '../lib/targets.ts'

setFlagsFromString('--expose-gc')
const collectGarbage = runInNewContext('gc') as () => void

const { rounds: RUNS, growth } = parseFlags('placement', {
  rounds: [5, 'runs, of which the best counts'],
  growth: [false, 'also simulate clusters that grow to 1 TiB per node and to 1,000 nodes'],
})
const MIB = 1024 * 1024

/** Cumulative CPU time in milliseconds. Wall-clock time is unreliable on a busy machine. */
function cpuMs(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1000
}

/** The cost of each slice of incremental work, in milliseconds. */
function sliceCosts(step: () => boolean): number[] {
  const costs: number[] = []
  for (let goesOn = true; goesOn;) {
    const from = cpuMs()
    goesOn = step()
    costs.push(cpuMs() - from)
  }
  return costs
}

const { shards } = machine.view
const reports = new Map(
  [...shards.descriptors()].map(({ shard, replicas }): [typeof shard, ShardReport] => {
    const middles = { byteMiddle: undefined, loadMiddle: undefined }
    return [shard, { leader: replicas[0]!.node, bytes: 64 * MIB, load: 10, ...middles }]
  }),
)
const observations: Observations = { ...NOTHING_OBSERVED, shards: reports }
const decide = (deciding: PlacementScheduler, now: number) => {
  const from = cpuMs()
  deciding.schedule({
    view: machine.view,
    replicas: REPLICAS,
    operators: machine.operators(),
    observations,
    tasks: machine.tasks(),
    now: timestamp(now),
  })
  return cpuMs() - from
}

const deciding = new PlacementScheduler()
const { capacity, ...profile } = memberOf(NODES)
const boot = { counter: 1, id: 'one' }
const fresh = { ...profile, identity: 'new', node: nodeId(0), boot }
send({ kind: 'register-node', at: AT, ...fresh, capacity })
const rounds = Array.from({ length: RUNS }, (_, at) => at + 1).map((second) =>
  decide(deciding, second * 1e6),
)

const hosts = new ReplicaHosts(
  machine.view.nodes(),
  observations,
  REPLICAS,
  enforcedRule(machine.view, REPLICAS),
)
const { scatterWidth } = machine.view.settings
const input = { shards, running: [], hosts, replicas: REPLICAS, observed: reports, scatterWidth }
// Repeats the slices and takes the minimum of each, to filter out noise from other processes.
const plans = Array.from({ length: RUNS }, () => {
  const balancing = new BalanceScheduler()
  balancing.replanIfDue({ ...input, version: 1, now: AT }, true)
  return { costs: sliceCosts(() => balancing.plan()), moves: balancing.moves }
})
const slices = plans[0]!.costs.map((_, at) => Math.min(...plans.map(({ costs }) => costs[at]!)))
const { moves } = plans[0]!
const memory = process.memoryUsage().rss / MIB

const loads = new Map(hosts.list.map(({ id }) => [id, 0]))
const change = (node: ReturnType<typeof nodeId> | undefined, by: number) => {
  if (node !== undefined) loads.set(node, loads.get(node)! + by)
}
for (const { nodes } of runToCompletion(planShards(input)))
  for (const node of nodes) change(node, 1)
for (const { from, to } of moves) {
  change(from, -1)
  change(to, 1)
}
/** Bytes in use after a garbage collection. */
function usedBytes(): number {
  collectGarbage()
  const { heapUsed, arrayBuffers } = process.memoryUsage()
  return heapUsed + arrayBuffers
}

/** The memory used by a gateway's copy of the shard map, in MiB. */
function mapMiB(): number {
  const whole = machine.view.toDelta()
  const before = usedBytes()
  const copy = new ClusterView()
  copy.apply(whole)
  const bytes = usedBytes() - before
  if (copy.shards.size !== SHARDS) throw new Error('the copy lacks shards')
  return bytes / MIB
}

/** A status report with statistics for a tenth of the shards that the node leads. */
function statusReportOf(id: number): Buffer {
  const { addresses, labels, capacity: weight, version } = memberOf(id)
  const led = Array.from({ length: SHARDS / NODES / 10 }, (_, at) => ({
    shard: shardId(id * 100 + at),
    leading: true,
    term: 2,
    approximateBytes: 64 * MIB,
    byteMiddle: 7,
    load: 10,
    loadMiddle: 7,
    usage: [{ keyspace: keyspaceId(1), keys: 1e5, bytes: 1e7, historyBytes: 1e7, receiptBytes: 0 }],
  }))
  const heartbeat: StatusReport = {
    node: nodeId(id),
    identity: `disk-${id}`,
    address: addresses.rpc,
    httpAddress: '',
    labels,
    capacity: weight,
    version,
    bootId: 'one',
    bootCounter: 1,
    protocol: PROTOCOL,
    diskFreeBytes: 1e12,
    diskTotalBytes: 2e12,
    diskReserveBytes: 1e9,
    memoryBytes: 1e9,
    memoryLimitBytes: 2e9,
    uptimeSeconds: 7,
    full: false,
    healthFlags: HEALTHY,
    alarms: [],
    shards: led,
    speaks: RELEASE.supported,
  }
  return encodeMessage(wire.HeartbeatRequest, {
    ...encodeStatusReport(heartbeat),
    clusterId: 'large',
  })
}

/** The fraction of a core needed to process the status reports of all nodes. */
function statusReportShare(): number {
  for (let id = 1; id < NODES; id++) {
    const { capacity: weight, ...told } = memberOf(id)
    const own = {
      ...told,
      identity: `disk-${id}`,
      node: nodeId(id),
      boot: { counter: 1, id: 'one' },
    }
    send({ kind: 'register-node', at: AT, ...own, capacity: weight })
  }
  const node = { term: 1, hasRecentQuorum: () => true }
  const replica = { serving: true, machine, raft: node, propose: () => Promise.resolve() }
  const controller = new PlacementController({
    replica: () => replica as unknown as PlacementReplica,
    clock: new HybridClock(systemClock),
    monotonic: systemClock,
    suspends: { lastStepMs: -Infinity },
    isConnected: () => true,
    probe: () => Promise.resolve(),
    clusterId: 'large',
    members: [],
    replicas: REPLICAS,
    initialShards: SHARDS,
    nodeDownAfterMs: 300_000,
    secrets: undefined,
    version: '0.1.0',
    release: RELEASE,
    log: () => undefined,
    onLeaderHints: () => undefined,
    sendSplit: () => Promise.resolve(''),
    sendMembershipStep: () => Promise.reject(new Error('no leader in this benchmark')),
  })
  const frames = Array.from({ length: NODES - 1 }, (_, at) => statusReportOf(at + 1))
  const costs = Array.from({ length: RUNS }, () => {
    const from = cpuMs()
    for (const frame of frames) {
      const { rejection } = controller.heartbeat(
        decodeStatusReport(wire.HeartbeatRequest.decode(frame)),
      )
      if (rejection !== undefined) throw new Error(rejection.message)
    }
    return cpuMs() - from
  })
  return Math.min(...costs) / 1000
}

/**
 * The cost of a scheduling round in which the failure-domain rule blocks every repair: with as many
 * zones as replicas, each shard has a replica in the zone that is down.
 */
function blockedRoundMs(): number {
  const view = new ClusterView()
  const nodes = machine.view.nodes().map((node) => {
    const labels = { zone: `zone-${node.id % REPLICAS}`, host: `host-${node.id % HOSTS}` }
    return { ...node, labels, liveness: node.id % REPLICAS === 0 ? 'down' : 'up' } as const
  })
  const descriptors = [...shards.descriptors()].map((descriptor) => {
    const first = descriptor.shard % (NODES - REPLICAS)
    const replicas = descriptor.replicas.map((place, at) => ({
      ...place,
      node: nodeId(first + at + 1),
    }))
    return { ...descriptor, replicas }
  })
  const clusterVersion = { number: RELEASE.supported.newest, software: '', held: false }
  view.apply({ ...machine.view.toDelta(), nodes, descriptors, clusterVersion })
  const blocked = new PlacementScheduler()
  const round = { view, replicas: REPLICAS, operators: [], observations, tasks: [], now: AT }
  const costs = Array.from({ length: RUNS }, () => {
    const from = cpuMs()
    const { commands, waitingCount } = blocked.schedule(round)
    if (commands.length > 0 || waitingCount('repair') !== SHARDS)
      throw new Error('a repair started')
    return cpuMs() - from
  })
  return Math.min(...costs)
}

const mean = (SHARDS * REPLICAS) / NODES
checkTargets({
  requirements: [
    ['plan for one added node, s', sum(slices) / 1000, '≤', 5],
    ['longest planning slice, ms', Math.max(...slices), '≤', 50],
    ['round with a zone down, ms', blockedRoundMs(), '≤', 500],
    ['moves / minimum', moves.length / mean, '≤', 1.25],
    ['replicas per node, max / mean', Math.max(...loads.values()) / mean, '≤', 1.15],
    ['memory, MiB', memory, '≤', 1024],
    ['shard map on a gateway, MiB', mapMiB(), '≤', 16],
    ['status reports, cores', statusReportShare(), '≤', 0.3],
  ],
  // `npm run check:steps` bounds the steps of a round.
  aims: [['scheduling round, ms', Math.min(...rounds), '≤', 50]],
})
if (growth) checkTargets({ requirements: growthTargets() })
