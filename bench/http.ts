/**
 * Compares puts and gets over the HTTP API with etcd's JSON gateway, on three nodes each and with
 * the same client. The systems take turns. RingKV's connections are spread over its nodes, and
 * etcd's all go to its leader, which saves it a hop. The aim is twice etcd's rate.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { ETCD_NEEDED } from './compare/etcd-cluster.ts'
import { startEtcd } from './compare/etcd.ts'
import { inTurns } from './compare/measure.ts'
import { startCluster } from './lib/cluster.ts'
import { parseFlags, refuse } from './lib/flags.ts'
import { HttpPool, httpRequest } from './lib/http-pool.ts'
import { Load } from './lib/load.ts'
import { cpuSeconds } from './lib/process-usage.ts'
import { shown, shownSpread, table } from './lib/report.ts'
import { median, ratios, sum } from './lib/statistics.ts'
import { checkTargets, type Target } from './lib/targets.ts'

const values = parseFlags('http', {
  connections: [256, 'connections, each with one request in flight'],
  keys: [10_000, 'distinct keys'],
  seconds: [5, 'measured duration of each run'],
  rounds: [5, 'runs of each workload on each system'],
  warmUp: [10, 'seconds of each workload before the first round'],
})
/** The unmeasured start of each run, in milliseconds: the delay of RingKV's engine writes. */
const UNCOUNTED_MS = 2000
const VALUE = 'x'.repeat(256)
const WORKLOADS = ['put', 'get'] as const
const base64 = (text: string): string => Buffer.from(text).toString('base64')

interface System extends Record<(typeof WORKLOADS)[number], (key: string) => string> {
  readonly ports: readonly number[]
  readonly pids: readonly number[]
}

interface Run {
  readonly rate: number
  /** CPU time per request, in microseconds. */
  readonly serverMicros: number
  readonly clientMicros: number
}

/** Runs a workload for a time, or for a number of requests. */
async function measure(
  { ports, pids }: System,
  request: (key: string) => string,
  { seconds, count = Infinity }: { readonly seconds?: number; readonly count?: number },
): Promise<Run> {
  const requests = Array.from({ length: values.keys }, (_, index) => request(`key${index}`))
  const pool = await HttpPool.connect(ports, values.connections)
  const load = new Load(
    (done, index) => {
      pool.send(requests[index % requests.length]!, (status) => {
        done(status === 200 ? undefined : new Error(`status ${status}`))
      })
    },
    { inFlight: values.connections, count },
  )
  const cpu = () => ({ servers: sum(pids.map(cpuSeconds)), client: cpuSeconds(process.pid) })
  if (seconds !== undefined) await pause(UNCOUNTED_MS)
  load.take()
  const before = cpu()
  if (seconds !== undefined) await pause(seconds * 1000).then(() => load.stop())
  const { rate, latencies } = await load.finished().finally(() => pool.close())
  const micros = (of: keyof typeof before) =>
    ((cpu()[of] - before[of]) * 1e6) / latencies.totalCount
  return { rate, serverMicros: micros('servers'), clientMicros: micros('client') }
}

const etcd = (await startEtcd()) ?? refuse(ETCD_NEEDED)
const cluster = await startCluster({ api: true }).catch(async (error: unknown) => {
  await etcd.stop()
  throw error
})
try {
  const systems: System[] = [
    {
      ports: cluster.apiPorts,
      pids: cluster.nodes.map(({ process }) => process!.pid),
      put: (key) => httpRequest('PUT', `/v1/keyspaces/default/keys/${key}`, VALUE),
      get: (key) => httpRequest('GET', `/v1/keyspaces/default/keys/${key}`),
    },
    {
      ports: [Number(etcd.leader.split(':')[1])],
      pids: etcd.pids,
      put: (key) =>
        httpRequest(
          'POST',
          '/v3/kv/put',
          JSON.stringify({ key: base64(key), value: base64(VALUE) }),
        ),
      get: (key) => httpRequest('POST', '/v3/kv/range', JSON.stringify({ key: base64(key) })),
    },
  ]
  for (const system of systems) await measure(system, system.put, { count: values.keys })
  const rows: string[][] = []
  const aims: Target[] = []
  for (const workload of WORKLOADS) {
    for (const system of systems)
      await measure(system, system[workload], { seconds: values.warmUp })
    const runs = new Map(systems.map((system): [System, Run[]] => [system, []]))
    for (let round = 0; round < values.rounds; round++) {
      for (const system of inTurns(systems, round)) {
        runs.get(system)!.push(await measure(system, system[workload], { seconds: values.seconds }))
      }
    }
    const [own = [], other = []] = runs.values()
    const both = (figure: keyof Run): string =>
      [own, other]
        .map((all) => shown(Math.round(median(all.map((run) => run[figure])))))
        .join(' / ')
    const shares = ratios(own, other, ({ rate }) => rate)
    rows.push([
      workload,
      both('rate'),
      shownSpread(shares),
      both('serverMicros'),
      both('clientMicros'),
    ])
    aims.push([`${workload}: RingKV / etcd`, median(shares), '≥', 2])
  }
  const costs = ['server CPU µs/op', 'client CPU µs/op']
  console.log(table([`RingKV / etcd ${etcd.version}`, 'ops/s', 'ratio', ...costs], rows))
  checkTargets({ aims })
} finally {
  await Promise.all([cluster.destroy(), etcd.stop()])
}
