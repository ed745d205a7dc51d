/** The routes that describe the cluster. Pages poll them, so they are served from caches. */
import { setTimeout as sleep } from 'node:timers/promises'
import { systemClock } from '../../../base/clock.ts'
import { RING_TOKENS, type NodeRow, type Overview } from '../../api/cluster.ts'
import type { Reply, Routes } from '../../api/routes.ts'
import { Cached } from '../cached.ts'
import type { Handler } from '../http/console-server.ts'
import { integerParameter } from '../http/parameters.ts'
import { readConflictedKeys } from '../keys/conflicts.ts'
import { readHotKeys } from '../keys/keys.ts'
import { allows } from '../permissions.ts'
import { mapReply, shortened } from '../replies.ts'
import type { Source } from '../source.ts'
import { readBackups } from './backups.ts'
import { ChangeLog } from './changes.ts'
import { nodeDetailOf, NodeQueries } from './node.ts'
import { nodeRowsOf, previewRebalance } from './nodes.ts'
import { overviewOf, readWork, withChanges } from './overview.ts'
import { findShard, loadsOf, ringOf, shardDetailOf, type Loads } from './ring.ts'
import { healthOf, readMap, snapshotOf, type Snapshot } from './snapshot.ts'
import { TrafficHistory } from './traffic.ts'

/**
 * Cache lifetimes in milliseconds: of one node's view, and of queries that reach every node. They
 * grow with the cluster, to 10 s at 100,000 shards or 1,000 nodes, to bound the load on it.
 */
const VIEW_MS = { min: 400, perShard: 0.1 }
const ALL_NODES_MS = { min: 2500, perNode: 10 }
/**
 * A diagnosis blocks this process for about as long, so the pages that wait for the same snapshot
 * go first.
 */
const DIAGNOSIS_DELAY_MS_PER_SHARD = 0.005
const CHANGES_SHOWN = 30

export function clusterHandlers(source: Source) {
  const { admin } = source
  const changes = new ChangeLog()
  let last: Snapshot | undefined
  const leadersOf = (node: number): number => last?.nodes.get(node)?.leaders ?? 0
  const viewMs = (): number => Math.max(VIEW_MS.min, VIEW_MS.perShard * (last?.shards.length ?? 0))
  const allNodesMs = (): number =>
    Math.max(ALL_NODES_MS.min, ALL_NODES_MS.perNode * (last?.nodes.size ?? 0))
  const user = new Cached(viewMs, () => admin.call('WhoAmI'))
  const snapshot = new Cached(viewMs, async () => {
    const taken = snapshotOf(await readMap(admin))
    last = taken
    changes.observe(taken, systemClock.wallMicros())
    return taken
  })
  const work = new Cached(viewMs, () => readWork(admin))
  const history = new TrafficHistory(admin)
  const traffic = new Cached(allNodesMs, () => history.read())
  const loads = new Cached(allNodesMs, async () => loadsOf(await admin.call('ListShardLoads')))
  const metrics = new Cached(allNodesMs, async () => (await admin.call('ListNodeMetrics')).nodes)
  const hotKeys = new Cached(allNodesMs, () => readHotKeys(admin))
  const conflictedKeys = new Cached(allNodesMs, async () =>
    readConflictedKeys(admin, (await snapshot.get()).data?.shards ?? []),
  )
  const backups = new Cached(allNodesMs, () => readBackups(source))
  const nodeQueries = new NodeQueries(admin)
  const findings = new Cached(allNodesMs, async () => {
    const { data, failure } = await snapshot.get()
    if (data === undefined || failure !== undefined) return []
    await sleep(DIAGNOSIS_DELAY_MS_PER_SHARD * data.shards.length)
    return source.diagnose(data.map)
  })
  // A hung node delays the queries that reach every node, so they must not hold up the map.
  const currentLoads = async (): Promise<Loads> => (await loads.soon()) ?? new Map()
  const nodeRows = async (taken: Snapshot): Promise<NodeRow[]> =>
    nodeRowsOf(taken, (await metrics.soon()) ?? [])

  const overviews = new WeakMap<Snapshot, Overview>()
  /** Visits every shard, so it is computed once for each snapshot and not for each poll. */
  const overview = (taken: Snapshot): Overview => {
    return overviews.getOrInsertComputed(taken, () =>
      overviewOf(taken, source.problems(taken.map.status)),
    )
  }

  const firstStatus = new Cached(viewMs, () => admin.call('Status'))
  /** No page starts to load before it has the status, so the first does not wait for all shards. */
  const currentStatus = async (): Promise<Snapshot['map']['status'] | undefined> => {
    const status = last === undefined ? firstStatus.get() : undefined
    const taken = snapshot.get()
    return status === undefined ? (await taken).data?.map.status : (await status).data
  }

  const identity = async (): Promise<Reply<Routes['identity']>> => {
    const { data, ...rest } = await user.get()
    if (data === undefined) return rest
    const [mayObserve, mayOperate] = [allows(data, 'observe'), allows(data, 'operate')]
    const known = { user: shortened(data.user), mayObserve, mayOperate, summary: null }
    const status = mayObserve ? await currentStatus() : undefined
    if (status === undefined) return { ...rest, data: known }
    const health = healthOf(status, source.problems(status))
    const summary = { health, clusterId: shortened(status.clusterId), reportedBy: status.nodeId }
    return { ...rest, data: { ...known, summary } }
  }

  return {
    setup: () => Promise.resolve({ data: source.setup(leadersOf) }),
    identity,
    overview: () => mapReply(snapshot.get(), overview),
    findings: () => findings.get(),
    work: async () => {
      const { data, ...rest } = await work.get()
      const resumeCommand = source.hints.command('rebalance', [], { resume: true })
      const pause = last?.map.status.rebalancePaused === true ? { resumeCommand } : {}
      return { ...rest, data: { ...withChanges(data, changes.events), ...pause } }
    },
    hotKeys: () => hotKeys.get(),
    conflictedKeys: () => conflictedKeys.get(),
    traffic: () => traffic.get(),
    ring: (query) => {
      const from = integerParameter(query, 'from', 0, RING_TOKENS - 1)
      const to = integerParameter(query, 'to', from + 1, RING_TOKENS)
      const shardLoads = currentLoads()
      return mapReply(snapshot.get(), async (taken) => ({
        ...ringOf(taken, await shardLoads, { from, to }),
        changes: changes.events.slice(0, CHANGES_SHOWN),
      }))
    },
    shard: (query) => {
      const id = integerParameter(query, 'shard', 0, 2 ** 32 - 1)
      return mapReply(snapshot.get(), async (taken) => {
        const shard = findShard(taken, id)
        const shown = await admin.call('ShowShard', { shard: id }).catch(() => undefined)
        return shardDetailOf(shard, await currentLoads(), shown)
      })
    },
    nodes: () => mapReply(snapshot.get(), nodeRows),
    node: (query) => {
      const id = nodeParameter(query)
      return mapReply(snapshot.get(), async (taken) => ({
        ...nodeDetailOf(id, await nodeRows(taken), taken.shards),
        slowCommand: source.hints.command('slow', [], { node: id, output: 'wide' }),
      }))
    },
    nodeHistory: (query) => nodeQueries.of(nodeParameter(query)).history.get(),
    slowRequests: (query) => nodeQueries.of(nodeParameter(query)).slowRequests.get(),
    backups: () => backups.get(),
    rebalance: async () => ({ data: await previewRebalance(source) }),
  } satisfies { readonly [Name in keyof Routes]?: Handler<Routes[Name]> }
}

function nodeParameter(query: URLSearchParams): number {
  return integerParameter(query, 'node', 1, 2 ** 32 - 1)
}
