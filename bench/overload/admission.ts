/**
 * Measures the server's admission control, with clients that never hold back. Three real nodes
 * share one core, and the client uses another. For unary gRPC and for HTTP, a closed loop of puts
 * gives the peak rate, and an open loop then offers a multiple of it. A put is useful if it
 * succeeds within two seconds. One that finds every connection or stream busy is not sent.
 *
 * It requires that no node holds an election or exceeds its memory, and that no put fails with
 * anything but OVERLOADED. The aim is a useful rate of 70% of the peak.
 */
import { execFileSync } from 'node:child_process'
import { setTimeout as pause } from 'node:timers/promises'
import { KV_SERVICE } from '../../src/net/grpc/services.ts'
import { encodeMessage, wire } from '../../src/net/wire/protobuf.ts'
import { GrpcUnary } from '../comparison/compare/grpc-unary.ts'
import { electionsOf, pidsOf, startCluster, totalOf } from '../lib/cluster.ts'
import { parseFlags, refuse } from '../lib/flags.ts'
import { HttpPool, httpRequest } from '../lib/http-pool.ts'
import { Load, type StartOperation } from '../lib/load.ts'
import { peakMib } from '../lib/process-usage.ts'
import { shown } from '../lib/report.ts'
import { median } from '../lib/statistics.ts'
import { checkTargets, type Target, type Targets } from '../lib/targets.ts'

const values = parseFlags('admission', {
  protocols: [['grpc', 'http'], 'grpc, http or both'],
  times: [4, 'the offered rate, as a multiple of the peak'],
  seconds: [15, 'measured duration of each phase'],
  warmUp: [15, 'seconds before the peak is measured'],
  connections: [6000, 'HTTP connections'],
  memory: [512, 'the memory setting of each node, in MiB'],
  program: ['', 'the kvd.js to measure instead of the current build'],
  sharedCores: [false, 'do not pin the nodes and the client to separate cores'],
})
const IN_FLIGHT = 768
const USEFUL_MS = 2000
/** Below `connectionMaxStreams`. */
const STREAMS_MAX = 16_000
const VALUE = 'x'.repeat(256)
const KEYS = Array.from({ length: 10_000 }, (_, index) => `key${index}`)

interface Client {
  /** Returns false if the put cannot be sent. */
  put(index: number, done: (succeeded: boolean) => void): boolean
  close(): void
}

const cluster = await startCluster({
  api: true,
  flags: ['--memory', `${values.memory}MiB`, '--connections-per-address', '65536'],
  ...(values.program !== '' && { program: values.program }),
})

async function grpcClient(): Promise<Client> {
  const methods = await Promise.all(
    cluster.endpoints.map((address) => GrpcUnary.connect(address, KV_SERVICE.Put.path)),
  )
  const open = methods.map(() => 0)
  const requests = KEYS.map((key) =>
    encodeMessage(wire.PutRequest, { key: Buffer.from(key), value: { string: VALUE } }),
  )
  return {
    put: (index, done) => {
      const node = index % methods.length
      if (open[node]! >= STREAMS_MAX) return false
      open[node]!++
      methods[node]!.call(requests[index % requests.length]!, (message) => {
        open[node]!--
        done(message !== undefined)
      })
      return true
    },
    close: () => methods.forEach((method) => method.close()),
  }
}

async function httpClient(): Promise<Client> {
  const pool = await HttpPool.connect(cluster.apiPorts, values.connections)
  const requests = KEYS.map((key) => httpRequest('PUT', `/v1/keyspaces/default/keys/${key}`, VALUE))
  return {
    put: (index, done) =>
      pool.send(requests[index % requests.length]!, (status) => done(status === 200)),
    close: () => pool.close(),
  }
}

async function peakOf(client: Client): Promise<number> {
  let served = 0
  const put: StartOperation = (done, index) => {
    client.put(index, (succeeded) => {
      if (succeeded) served++
      done()
    })
  }
  const load = new Load(put, { inFlight: IN_FLIGHT })
  await pause(values.warmUp * 1000)
  served = 0
  await pause(values.seconds * 1000)
  const rate = served / values.seconds
  load.stop()
  await load.finished()
  return rate
}

async function overload(protocol: string, client: Client): Promise<Targets> {
  const peak = await peakOf(client)
  const counters = () =>
    Promise.all([electionsOf(cluster), totalOf(cluster, 'ringkv_overload_rejections_total')])
  const before = await counters()
  const [served, failed] = [[] as number[], [] as number[]]
  let unsent = 0
  const endMs = performance.now() + values.seconds * 1000
  let useful = 0
  const load = new Load(
    (done, index) => {
      const startMs = performance.now()
      const isSent = client.put(index, (succeeded) => {
        const nowMs = performance.now()
        const latencies = succeeded ? served : failed
        latencies.push(nowMs - startMs)
        if (succeeded && nowMs - startMs <= USEFUL_MS && nowMs <= endMs) useful++
        done()
      })
      if (isSent) return
      unsent++
      done()
    },
    { rate: peak * values.times },
  )
  await pause(values.seconds * 1000)
  load.stop()
  await load.finished()
  const [elections, refused] = (await counters()).map((count, at) => count - before[at]!)
  const summary = (latencies: number[]): string =>
    latencies.length === 0
      ? '0'
      : `${shown(latencies.length)} (median ${shown(median(latencies))} ms)`
  console.log(
    `${protocol}: peak ${shown(peak)} per second; served ${summary(served)}, refused ${summary(failed)}, not sent ${shown(unsent)}`,
  )
  const requirements: Target[] = [
    [`${protocol}: elections`, elections!, '≤', 0],
    [`${protocol}: failures other than OVERLOADED`, failed.length - refused!, '≤', 0],
    [
      `${protocol}: highest memory, MiB`,
      Math.max(...pidsOf(cluster).map(peakMib)),
      '≤',
      values.memory,
    ],
  ]
  const share = useful / values.seconds / peak
  return { requirements, aims: [[`${protocol}: useful rate / peak`, share, '≥', 0.7]] }
}

try {
  if (!values.sharedCores) {
    for (const pid of pidsOf(cluster)) execFileSync('taskset', ['-apc', '0', String(pid)])
    execFileSync('taskset', ['-apc', '1', String(process.pid)])
  }
  for (const protocol of values.protocols) {
    if (protocol !== 'grpc' && protocol !== 'http') refuse(`"${protocol}" is not grpc or http`)
    const client = await (protocol === 'grpc' ? grpcClient() : httpClient())
    checkTargets(await overload(protocol, client).finally(() => client.close()))
  }
} finally {
  await cluster.destroy()
}
