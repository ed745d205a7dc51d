/**
 * Estimates the CPU usage of an idle node in a cluster of 1,000. That many processes do not fit on
 * one machine, so it measures unit costs and extrapolates: a node's own baseline, and its
 * transport's cost for each kind of message that it exchanges with a peer. The peers are real
 * transports in a second process, whose CPU time is not counted.
 *
 * Exits with 1 if an idle node would use more than 10% of a core.
 */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { credentials, Server, ServerCredentials } from '@grpc/grpc-js'
import { systemClock, systemScheduler } from '../src/base/clock.ts'
import { nodeId, shardId, type NodeId } from '../src/base/ids.ts'
import { RELEASE } from '../src/base/release.ts'
import { SERVER_OPTIONS } from '../src/net/grpc/channel.ts'
import { Revocations } from '../src/net/grpc/revocations.ts'
import { GrpcTransport } from '../src/net/peer/grpc-transport.ts'
import type { MapUpdate, NodeHandlers } from '../src/net/peer/transport.ts'
import { HeartbeatOutbox } from '../src/server/common/peers/heartbeat-outbox.ts'
import { IDLE_HEARTBEATS_MAX } from '../src/server/common/peers/heartbeat-schedule.ts'
import { HEALTHY } from '../src/server/common/peers/peer-health.ts'
import { Cluster } from '../test/e2e/harness/real-cluster.ts'
import { pidsOf } from './lib/cluster.ts'
import { parseFlags } from './lib/flags.ts'
import { cpuShares } from './lib/process-usage.ts'
import { table } from './lib/report.ts'
import { mean } from './lib/statistics.ts'
import { checkTargets } from './lib/targets.ts'

const NODES = 1000
/** Number of nodes that replicate the placement log and send map updates to the others. */
const MAP_SOURCES = 5

const PEERS = 64
/** The peer heartbeat interval of a real node, in milliseconds. */
const INTERVAL_MS = 100

type Phase = 'quiet' | 'beats' | 'reports' | 'maps'

const HUB = nodeId(1)
const RESPONSE = {
  notLeader: false,
  leader: HUB,
  wantFull: false,
  certain: true,
  identity: 'disk',
  wallMicros: 1_700_000_000_000_000,
  mapVersion: 7,
  rejection: undefined,
}
/** A typical small map update: one replica has moved. */
const CHANGE: MapUpdate = {
  version: 7,
  delta: Buffer.alloc(80),
  leaders: [{ shard: shardId(5), leader: HUB, term: 3 }],
}

interface Member {
  readonly transport: GrpcTransport
  readonly outbox: HeartbeatOutbox
  readonly address: string
  readonly watchers: Set<(update: MapUpdate) => void>
}

async function memberOf(node: NodeId): Promise<Member> {
  const watchers = new Set<(update: MapUpdate) => void>()
  const handlers: Partial<NodeHandlers> = {
    clockReading: () => undefined,
    peerHeartbeat: () => undefined,
    peerLost: () => undefined,
    statusReport: () => RESPONSE,
    watchMap: (_, push) => void watchers.add(push),
  }
  const options = {
    clusterId: 'scale',
    node,
    bootId: `boot-${node}`,
    address: '',
    clock: systemClock,
    scheduler: systemScheduler,
    clockReading: () => 1,
    revocations: new Revocations(systemScheduler),
    secure: false,
    credentials: credentials.createInsecure(),
    log: () => undefined,
  }
  const transport = new GrpcTransport(options, handlers as NodeHandlers)
  const server = new Server(SERVER_OPTIONS)
  transport.register(server)
  const port = await new Promise<number>((resolve, reject) => {
    const own = ServerCredentials.createInsecure()
    server.bindAsync('127.0.0.1:0', own, (error, bound) => {
      if (error === null) resolve(bound)
      else reject(error)
    })
  })
  const outbox = new HeartbeatOutbox({
    transport,
    bootId: `boot-${node}`,
    recoveryEpoch: () => 1,
    mapVersion: () => 1,
  })
  return { transport, outbox, address: `127.0.0.1:${port}`, watchers }
}

function sendHeartbeats({ outbox }: Member, peers: readonly NodeId[]): void {
  const micros = Math.round(performance.now() * 1000)
  const clock = {
    wallMicros: micros,
    agreedMicros: micros,
    confirmed: true,
    sentMicros: micros,
    echoMicros: micros,
    heldMicros: 5,
  }
  for (const peer of peers) Object.assign(outbox.to(peer), { clock, pause: 1, close: true })
  outbox.flush()
}

/** Runs the peers, in the child process. */
async function runPeers(hub: string): Promise<void> {
  const members = await Promise.all(others().map(memberOf))
  for (const { transport } of members) transport.setPeer(HUB, hub)
  let phase: Phase = 'quiet'
  const report = {
    node: nodeId(2),
    identity: 'disk',
    address: 'host:7400',
    httpAddress: 'host:7480',
    labels: { zone: 'a' },
    capacity: 1,
    version: '0.1.0',
    protocol: 1,
    speaks: RELEASE.supported,
    full: false,
    bootId: 'boot',
    bootCounter: 1,
    diskFreeBytes: 1e12,
    diskTotalBytes: 2e12,
    diskReserveBytes: 1e9,
    memoryBytes: 1e9,
    memoryLimitBytes: 2e9,
    uptimeSeconds: 7,
    healthFlags: HEALTHY,
    alarms: [],
    shards: [],
  }
  // Staggers the peers, as in a real cluster.
  members.forEach((member, at) => {
    setTimeout(
      () => {
        setInterval(() => {
          if (phase === 'beats') sendHeartbeats(member, [HUB])
          if (phase === 'reports') void member.transport.call(HUB, 'statusReport', report)
        }, INTERVAL_MS)
      },
      (INTERVAL_MS * at) / PEERS,
    )
  })
  process.on('message', (next: Phase) => {
    phase = next
    if (phase !== 'maps') return
    for (const { transport } of members) {
      void transport.watchMap(HUB, 0, () => undefined, new AbortController().signal)
    }
  })
  process.send!(members.map(({ address }) => address))
}

function others(): NodeId[] {
  return Array.from({ length: PEERS }, (_, at) => nodeId(at + 2))
}

/** The fraction of a core that this process uses while it calls `run` periodically. */
async function shareIn(seconds: number, run: () => void): Promise<number> {
  const timer = setInterval(run, INTERVAL_MS)
  await pause(3000)
  const [before, fromMs] = [process.cpuUsage(), performance.now()]
  await pause(seconds * 1000)
  const { user, system } = process.cpuUsage(before)
  clearInterval(timer)
  return (user + system) / 1000 / (performance.now() - fromMs)
}

interface Prices {
  /** CPU seconds to send one heartbeat and receive one. */
  readonly heartbeat: number
  /** CPU seconds per status report, on the placement leader. */
  readonly report: number
  /** CPU seconds per map update, on the sender. */
  readonly change: number
  readonly peerBytes: number
}

async function prices(seconds: number): Promise<Prices> {
  const hub = await memberOf(HUB)
  const child = fork(fileURLToPath(import.meta.url), [hub.address])
  const [addresses] = (await once(child, 'message')) as [string[]]
  const before = process.memoryUsage.rss()
  others().forEach((peer, at) => hub.transport.setPeer(peer, addresses[at]!))
  await pause(3000)
  const during = async (phase: Phase, run: () => void): Promise<number> => {
    child.send(phase)
    return shareIn(seconds, run)
  }
  const quiet = await during('quiet', () => undefined)
  const peerBytes = (process.memoryUsage.rss() - before) / PEERS
  const heartbeats = await during('beats', () => sendHeartbeats(hub, others()))
  const reports = await during('reports', () => undefined)
  const maps = await during('maps', () => {
    for (const push of hub.watchers) push(CHANGE)
  })
  child.kill()
  hub.transport.close()
  const priceOf = (share: number): number => (share - quiet) / ((PEERS * 1000) / INTERVAL_MS)
  return {
    heartbeat: priceOf(heartbeats),
    report: priceOf(reports),
    change: priceOf(maps),
    peerBytes,
  }
}

/** The fraction of a core that each node of an idle three-node cluster uses. */
async function baselineShare(seconds: number): Promise<number> {
  const cluster = await Cluster.start({ shards: 32 })
  try {
    await pause(seconds * 1000)
    return mean(await cpuShares(pidsOf(cluster), seconds))
  } finally {
    await cluster.destroy()
  }
}

async function main(): Promise<void> {
  const { seconds } = parseFlags('scale', { seconds: [10, 'duration of each kind of message'] })
  const own = await baselineShare(2 * seconds)
  const { heartbeat, report, change, peerBytes } = await prices(seconds)
  const percentWith = (peers: number) => 100 * (own + (heartbeat * peers * 1000) / INTERVAL_MS)
  const rows = [
    ['heartbeat, sent and received', heartbeat * 1e6, 'µs'],
    ['status report, on the placement leader', report * 1e6, 'µs'],
    ['map update, per recipient', change * 1e6, 'µs'],
    ['memory per peer', peerBytes / 1024, 'KiB'],
    ['base cost of an idle node', percentWith(0), '% of a core'],
    [`with ${NODES - 1} heartbeats per interval`, percentWith(NODES - 1), '% of a core'],
    ['additional cost for the placement leader', 100 * report * (NODES - 1), '% of a core'],
    ['one map update per second, on a sender', (100 * change * NODES) / MAP_SOURCES, '% of a core'],
  ]
  console.log(table(['measurement', 'result', 'unit'], rows))
  const title = `with ${IDLE_HEARTBEATS_MAX} heartbeats per interval, % of a core`
  checkTargets({ requirements: [[title, percentWith(IDLE_HEARTBEATS_MAX), '≤', 10]] })
}

const [hub] = process.argv.slice(2)
if (process.send !== undefined && hub !== undefined) await runPeers(hub)
else {
  await main()
  process.exit()
}
