/**
 * Compares puts and gets over the HTTP API with etcd's JSON gateway, on three nodes each and with
 * the same client. The systems take turns. RingKV's connections are spread over its nodes, and
 * etcd's all go to its leader, which saves it a hop. The aim is twice etcd's rate.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { ETCD_NEEDED } from './compare/etcd-cluster.ts'
import { startEtcd } from './compare/etcd.ts'
import { startCluster } from './lib/cluster.ts'
import { parseFlags, refuse } from './lib/flags.ts'
import { HttpPool, httpRequest } from './lib/http-pool.ts'
import { Load } from './lib/load.ts'
import { cpuSeconds } from './lib/process-usage.ts'
import { shownSpread, table } from './lib/report.ts'
import { median } from './lib/statistics.ts'
import { checkTargets, type Target } from './lib/targets.ts'

const values = parseFlags('http', {
  connections: [256, 'connections, each with one request in flight'],
  keys: [10_000, 'distinct keys'],
  seconds: [5, 'measured duration of each run'],
  rounds: [3, 'runs of each workload on each system'],
  warmUp: [3, 'seconds before each run'],
})
const VALUE = 'x'.repeat(256)
const WORKLOADS = ['put', 'get'] as const
const base64 = (text: string): string => Buffer.from(text).toString('base64')

interface System extends Record<(typeof WORKLOADS)[number], (key: string) => string> {
  readonly ports: readonly number[]
  readonly pids: readonly number[]
}

/** @param count makes it run this many requests, instead of for a time */
async function measure({ ports, pids }: System, request: (key: string) => string, count?: number) {
  const requests = Array.from({ length: values.keys }, (_, index) => request(`key${index}`))
  const pool = await HttpPool.connect(ports, values.connections)
  const load = new Load(
    (done, index) => {
      pool.send(requests[index % requests.length]!, (status) => {
        done(status === 200 ? undefined : new Error(`status ${status}`))
      })
    },
    { inFlight: values.connections, count: count ?? Infinity },
  )
  const cpu = (): number => pids.reduce((sum, pid) => sum + cpuSeconds(pid), 0)
  if (count === undefined) await pause(values.warmUp * 1000)
  load.take()
  const before = cpu()
  if (count === undefined) await pause(values.seconds * 1000).then(() => load.stop())
  const { rate, latencies } = await load.finished().finally(() => pool.close())
  return { rate, micros: ((cpu() - before) * 1e6) / latencies.totalCount }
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
  for (const system of systems) await measure(system, system.put, values.keys)
  const rows: string[][] = []
  const aims: Target[] = []
  for (const workload of WORKLOADS) {
    const runs = systems.map(() => ({ rates: [] as number[], micros: [] as number[] }))
    for (let round = 0; round < values.rounds; round++) {
      for (const [index, system] of systems.entries()) {
        const { rate, micros } = await measure(system, system[workload])
        runs[index]!.rates.push(rate)
        runs[index]!.micros.push(micros)
      }
    }
    rows.push([
      workload,
      ...runs.flatMap(({ rates, micros }) => [shownSpread(rates), shownSpread(micros)]),
    ])
    aims.push([
      `${workload}: RingKV / etcd`,
      median(runs[0]!.rates) / median(runs[1]!.rates),
      '≥',
      2,
    ])
  }
  console.log(
    table(
      ['', 'RingKV per second', 'CPU µs each', `etcd ${etcd.version} per second`, 'CPU µs each'],
      rows,
    ),
  )
  checkTargets({ aims })
} finally {
  await Promise.all([cluster.destroy(), etcd.stop()])
}
