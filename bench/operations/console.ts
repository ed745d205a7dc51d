/**
 * Measures how soon the web console renders a cluster of 1,000 nodes and 100,000 shards. A gRPC
 * server responds from placement's state, and each run starts a new `kvctl console`, so nothing is
 * cached. Exits with 1 above the target.
 */
import { join } from 'node:path'
import { promisify } from 'node:util'
import { Server, ServerCredentials, type sendUnaryData } from '@grpc/grpc-js'
import { systemScheduler } from '../../src/base/clock.ts'
import { nodeId } from '../../src/base/ids.ts'
import { runSliced } from '../../src/base/sliced.ts'
import { VERSION } from '../../src/base/version.ts'
import { ADMIN_SERVICE } from '../../src/net/grpc/services.ts'
import type { wire } from '../../src/net/wire/protobuf.ts'
import { encodeShards } from '../../src/server/services/admin/list-shards.ts'
import type { Descriptor } from '../../src/shard/descriptor.ts'
import { consoleUrl, launchBrowser } from '../../test/e2e/harness/browser.ts'
import { Child } from '../../test/e2e/harness/child.ts'
import { kvctlProgram } from '../../test/e2e/harness/program.ts'
import { AT, machine, memberOf, NODES, REPLICAS, send, SHARDS } from '../lib/large-placement.ts'
import { parseFlags } from '../lib/flags.ts'
import { median } from '../lib/statistics.ts'
import { checkTargets, type Target } from '../lib/targets.ts'

const { rounds, screenshots } = parseFlags('console', {
  rounds: [5, 'runs per page'],
  screenshots: ['', 'a directory for a screenshot of each page'],
})
const TARGET_MS = 2000
const GIVE_UP_MS = 20_000
const POLL_MS = 10
const GIB = 2 ** 30
const SAMPLES = 360
/** Each page, and an element that exists once it has rendered. Drawing sets a canvas width. */
const PAGES = {
  overview: '.page:has(.survival) .chart canvas',
  ring: '.ring canvas[width]',
  nodes: 'input[type=search]',
}

const server = new Server({ 'grpc.max_send_message_length': -1 })
const bind = promisify(server.bindAsync.bind(server))
const port = await bind('127.0.0.1:0', ServerCredentials.createInsecure())
/** Every node is listed with this address, so that a failover contacts no other host. */
const address = `127.0.0.1:${port}`

const boot = { counter: 1, id: 'one' }
send({ kind: 'register-node', at: AT, ...memberOf(NODES), identity: 'new', node: nodeId(0), boot })
const descriptors = [...machine.view.shards.descriptors()]
const shards = descriptors.map(({ shard, range, replicas }) => ({
  shard,
  ...range,
  approximateBytes: (GIB / 1024) * (32 + (shard % 97)),
  leader: replicas[shard % REPLICAS]!.node,
  replicas: replicas.map(({ replica, node }) => ({ replica, node })),
}))
const shardsById = new Map(shards.map((info) => [info.shard, info]))
const nodes = machine.view.nodes().map(({ id, labels }) => ({
  id,
  labels,
  address,
  liveness: 'up',
  state: 'up',
  intent: 'member',
  version: VERSION,
  diskFreeBytes: 500 * GIB,
  diskTotalBytes: 1000 * GIB,
  memoryBytes: GIB,
}))
const wave = Array.from({ length: SAMPLES }, (_, at) => 100 + 20 * Math.sin(at / 7))

const RESPONSES: Partial<Record<keyof typeof ADMIN_SERVICE, object>> = {
  WhoAmI: {},
  Status: {
    clusterId: 'large',
    nodeId: 1,
    nodes: NODES,
    nodesUp: NODES,
    timeAgreed: true,
    shards: SHARDS,
    shardsWithLeader: SHARDS,
    replicasWanted: REPLICAS,
    placementLeader: 1,
    placementNodes: [1, 2, 3],
    domains: {},
  },
  ListNodes: { nodes },
  ListShardLoads: {
    shards: shards.map(({ shard }) => shard),
    requests: shards.map(({ shard }) => (shard % 4999 === 0 ? 2000 : shard % 100)),
  },
  ListNodeMetrics: { nodes: nodes.map(({ id }) => ({ node: id, values: { cpu: 0.3 } })) },
  ShowHistory: {
    start: (Date.now() - SAMPLES * 10_000) * 1000,
    stepMs: 10_000,
    series: ['requests', 'reads', 'writes', 'p50Ms', 'p99Ms'].map((name) => ({
      name,
      values: wave,
    })),
  },
  ListTasks: {},
  ListEvents: {},
  ListOperators: {},
  ListSymptoms: {},
}

const handlers = Object.entries(RESPONSES).map(([name, response]) => {
  return [name, (_: unknown, respond: sendUnaryData<object>) => respond(null, response)] as const
})
/** Encodes in slices and for each call, as a node does. */
function ListShards(
  { request }: { request: wire.ListShardsRequest },
  respond: sendUnaryData<object>,
) {
  const describe = ({ shard }: Descriptor) => shardsById.get(shard)!
  const work = encodeShards(machine, describe, request.summarize)
  runSliced(
    systemScheduler,
    work,
    (response) => respond(null, response),
    (error) => respond(error as Error),
  )
}
server.addService(ADMIN_SERVICE, { ...Object.fromEntries(handlers), ListShards })
const browser = await launchBrowser()

/** Milliseconds from the navigation to the first frame that shows the page. */
async function renderMs(name: string, rendered: string): Promise<number> {
  const kvctl = new Child(kvctlProgram(), ['console', '--endpoints', address])
  const page = await browser.newPage({ viewport: { width: 1440, height: 900 } })
  try {
    await kvctl.waitForOutput('Ctrl-C')
    await page.goto(`${consoleUrl(kvctl.stdout)}#/${name}`)
    const ms = await page.evaluate<number>(`(async () => {
      // Polling in every frame would keep the browser drawing, which takes a core without a GPU.
      const pause = () => new Promise((resolve) => setTimeout(resolve, ${POLL_MS}))
      while (!document.querySelector('${rendered}') && performance.now() < ${GIVE_UP_MS}) await pause()
      await new Promise(requestAnimationFrame)
      await new Promise(requestAnimationFrame)
      return performance.now()
    })()`)
    if (screenshots !== '') await page.screenshot({ path: join(screenshots, `${name}.png`) })
    return ms
  } finally {
    await page.close()
    kvctl.signal('SIGKILL')
  }
}

const requirements: Target[] = []
for (const [name, rendered] of Object.entries(PAGES)) {
  const times: number[] = []
  for (let run = 0; run < rounds; run++) times.push(Math.round(await renderMs(name, rendered)))
  requirements.push([`${name}: median of ${times.join(', ')} ms`, median(times), '≤', TARGET_MS])
}
checkTargets({ requirements })
await browser.close()
server.forceShutdown()
