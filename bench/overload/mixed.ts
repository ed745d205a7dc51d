/**
 * Checks that `memory` bounds a node under every kind of load at once. Three real nodes get large
 * puts, gets of large values, patient and impatient scans, watches, and clients that never read,
 * each through sessions, unary gRPC and HTTP. The load runs twice: as it is, and while the nodes
 * build their key indexes.
 *
 * Exits with 1 if a node exceeded its memory or held an election, if a client that reads and waits
 * got any error but OVERLOADED, or if none of its operations succeeded. Operations that are open at
 * the end of a phase count too.
 *
 * Without a key index, a gateway reads one page at a time (the limit `keyWalks`), and only a few
 * finish before their callers are refused. Some scan must then succeed, but one for each protocol
 * is only an aim.
 */
import { statfsSync } from 'node:fs'
import { connect as connectHttp2 } from 'node:http2'
import { connect } from 'node:net'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import type { ServiceError } from '@grpc/grpc-js'
import { LIMITS } from '../../src/flow/limits.ts'
import { KV_SERVICE } from '../../src/net/grpc/services.ts'
import { encodeMessage, wire } from '../../src/net/wire/protobuf.ts'
import { INDEX_STATE_KEY } from '../../src/shard/rows/keys.ts'
import { openRocksEngine } from '../../src/storage/rocks-engine.ts'
import { WriteBatch } from '../../src/storage/write-batch.ts'
import { codedError, RawClient } from '../../test/e2e/harness/raw-client.ts'
import { electionsOf, pidsOf, startCluster, totalOf } from '../lib/cluster.ts'
import { parseFlags, refuse } from '../lib/flags.ts'
import { peakMib } from '../lib/process-usage.ts'
import { checkTargets } from '../lib/targets.ts'

const values = parseFlags('mixed', {
  phases: [['indexed', 'building'], 'indexed, building or both'],
  seconds: [30, 'duration of each phase'],
  clients: [8, 'clients of each kind and protocol on each node'],
  memory: [512, 'the memory setting of each node, in MiB'],
  program: ['', 'the kvd.js to measure instead of the current build'],
})
const SMALL_KEYS = 30_000
const LARGE_KEYS = 64
const LARGE_VALUE = Buffer.alloc(2 ** 20 - 64, 'x')
const PATIENT_MS = 60_000
const IMPATIENT_MS = 100
const BACKOFF_MS = 250
/** The requests of a client that never reads. */
const UNREAD_GETS = 8

const cluster = await startCluster({
  api: true,
  shards: 'default',
  flags: ['--memory', `${values.memory}MiB`],
  ...(values.program !== '' && { program: values.program }),
})
let turn = 0
const largeKey = (): string => `large${turn++ % LARGE_KEYS}`
const bytesOf = (text: string): Buffer => Buffer.from(text)

/** Each operation rejects with an error that has a `code`. */
interface Protocol {
  put(key: string): Promise<unknown>
  get(key: string): Promise<unknown>
  scan(prefix: string, limit: number, timeoutMs: number): Promise<unknown>
  /** Reads the changes of a prefix until `signal`. */
  watch(prefix: string, signal: AbortSignal): Promise<unknown>
  /** Asks for large values, and reads nothing. Returns a function that disconnects. */
  stall(): () => void
}

async function discard(items: AsyncIterable<unknown>): Promise<void> {
  const iterator = items[Symbol.asyncIterator]()
  while ((await iterator.next()).done !== true) continue
}

function framed(message: Uint8Array): Buffer {
  const bytes = Buffer.concat([Buffer.alloc(5), message])
  bytes.writeUInt32BE(message.length, 1)
  return bytes
}

function stallGrpc(address: string, path: string, messages: readonly Uint8Array[]): () => void {
  const session = connectHttp2(`http://${address}`).on('error', () => undefined)
  const headers = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc' }
  for (const message of messages)
    session
      .request(headers)
      .on('error', () => undefined)
      .end(framed(message))
  return () => session.destroy()
}

const unreadGets = () => Array.from({ length: UNREAD_GETS }, () => ({ key: bytesOf(largeKey()) }))

async function sessions(address: string): Promise<Protocol> {
  const kv = await cluster.connect({ timeoutMs: PATIENT_MS }, [address])
  return {
    put: (key) => kv.put(key, LARGE_VALUE),
    get: (key) => kv.get(key),
    scan: (prefix, limit, timeoutMs) => kv.scanPage({ prefix, limit, timeoutMs }),
    watch: async (prefix, signal) => {
      await discard(kv.watch({ prefix, signal }))
    },
    stall: () => {
      const requests = unreadGets().map((get, at) => ({ id: at + 1, get }))
      const frame = { hello: { client: Buffer.alloc(16, 1) }, requests }
      return stallGrpc(address, KV_SERVICE.Session.path, [encodeMessage(wire.ClientFrame, frame)])
    },
  }
}

function unary(address: string, client: RawClient): Protocol {
  const { Put, Get, ScanPage, Watch } = KV_SERVICE
  return {
    put: (key) =>
      client.call(Put, { key: bytesOf(key), value: { bytes: LARGE_VALUE } }, PATIENT_MS),
    get: (key) => client.call(Get, { key: bytesOf(key) }, PATIENT_MS),
    scan: (prefix, limit, timeoutMs) =>
      client.call(ScanPage, { prefix: bytesOf(prefix), limit, keyOrder: true }, timeoutMs),
    watch: (prefix, signal) =>
      new Promise((resolve, reject) => {
        const stream = client.stream(Watch.path).on('end', resolve).resume()
        stream.on('error', (error: ServiceError) => reject(codedError(error) ?? error))
        stream.end(encodeMessage(wire.WatchRequest, { prefix: bytesOf(prefix) }))
        signal.addEventListener('abort', () => stream.cancel())
      }),
    stall: () => {
      const messages = unreadGets().map((get) => encodeMessage(wire.GetRequest, get))
      return stallGrpc(address, Get.path, messages)
    },
  }
}

function http(port: number): Protocol {
  const base = '/v1/keyspaces/default'
  const send = async (path: string, init: RequestInit = {}): Promise<void> => {
    const response = await fetch(`http://127.0.0.1:${port}${base}${path}`, init)
    if (!response.ok) throw Object.assign(new Error(path), await response.json())
    if (response.body !== null) await discard(response.body)
  }
  const headers = { 'content-type': 'application/octet-stream' }
  return {
    put: (key) =>
      send(`/keys/${key}?timeoutMs=${PATIENT_MS}`, { method: 'PUT', headers, body: LARGE_VALUE }),
    get: (key) => send(`/keys/${key}?timeoutMs=${PATIENT_MS}`),
    scan: (prefix, limit, timeoutMs) =>
      send(`/scan?prefix=${prefix}&limit=${limit}&timeoutMs=${timeoutMs}`),
    watch: async (prefix, signal) => {
      const { body } = await fetch(`http://127.0.0.1:${port}${base}/watch?prefix=${prefix}`, {
        signal,
      })
      let last = ''
      for await (const chunk of body as AsyncIterable<Uint8Array>)
        last = Buffer.from(chunk.slice(-1024)).toString()
      // `EventSource` needs the status 200, so the error is a comment or the last event.
      const code = /^: (\w+)$|"code":"(\w+)"/m.exec(last)
      if (code !== null) throw Object.assign(new Error(last), { code: code[1] ?? code[2] })
    },
    stall: () => {
      const socket = connect(port, '127.0.0.1').on('error', () => undefined)
      for (let i = 0; i < UNREAD_GETS; i++)
        socket.write(`GET ${base}/keys/${largeKey()} HTTP/1.1\r\nHost: localhost\r\n\r\n`)
      return () => socket.destroy()
    },
  }
}

/** The limits that have refused requests. */
async function refusals(): Promise<Record<string, number>> {
  const counts: Record<string, number> = {}
  for (const name of Object.keys(LIMITS)) {
    const count = await totalOf(cluster, 'ringkv_limit_refusals_total', `limit="${name}"`)
    if (count > 0) counts[name] = count
  }
  return counts
}

async function measure(phase: string): Promise<void> {
  const electionsBefore = await electionsOf(cluster)
  const rawClients = cluster.endpoints.map((address) => new RawClient(address))
  const signal = AbortSignal.timeout(values.seconds * 1000)
  const counts: Record<string, Record<string, number>> = {}
  let failures = 0
  const repeat = async (name: string, operation: () => Promise<unknown>): Promise<void> => {
    const own = (counts[name] ??= {})
    while (!signal.aborted) {
      const { code = 'no code', message } = await operation().then(
        () => ({ code: 'OK', message: 'ended' }),
        (error: unknown) => error as { code?: string; message: string },
      )
      if ((signal.aborted as boolean) && name.endsWith('watch')) return
      own[code] = (own[code] ?? 0) + 1
      // A watch must not end by itself.
      if (code === 'OK' && !name.endsWith('watch')) continue
      if (code !== 'OVERLOADED' && !name.includes('impatient')) {
        failures++
        console.log(`${name}: ${code}: ${message}`)
      }
      await pause(BACKOFF_MS)
    }
  }
  const loops: Promise<void>[] = []
  const stalled: (() => void)[] = []
  for (const [at, address] of cluster.endpoints.entries()) {
    const protocols = {
      session: await sessions(address),
      grpc: unary(address, rawClients[at]!),
      http: http(cluster.apiPorts[at]!),
    }
    for (const [name, via] of Object.entries(protocols)) {
      for (let client = 0; client < values.clients; client++) {
        const [prefix, limit] = client % 2 === 0 ? ['small', 10_000] : ['large', 10]
        stalled.push(via.stall())
        loops.push(
          repeat(`${name} put`, () => via.put(largeKey())),
          repeat(`${name} get`, () => via.get(largeKey())),
          repeat(`${name} scan`, () => via.scan(prefix, limit, PATIENT_MS)),
          repeat(`${name} impatient scan`, () => via.scan(prefix, limit, IMPATIENT_MS)),
          repeat(`${name} watch`, () => via.watch(`large${client}`, signal)),
        )
      }
    }
  }
  await Promise.all(loops)
  for (const disconnect of stalled) disconnect()
  for (const client of rawClients) client.close()
  console.log(phase, counts, 'refusals by limit, since the start:', await refusals())
  const starved = Object.keys(counts).filter(
    (name) => !/watch|impatient/.test(name) && counts[name]!['OK'] === undefined,
  )
  const scans = Object.keys(counts).filter((name) => /^\w+ scan$/.test(name))
  const mayStarve = phase === 'building' ? scans : []
  const neverSucceeded = starved.filter((name) => !mayStarve.includes(name)).length
  const scansWithout = starved.filter((name) => scans.includes(name)).length
  checkTargets({
    aims:
      mayStarve.length > 0
        ? [[`${phase}: protocols without a successful scan`, scansWithout, '≤', 0]]
        : [],
    requirements: [
      [
        `${phase}: highest memory, MiB`,
        Math.max(...pidsOf(cluster).map(peakMib)),
        '≤',
        values.memory,
      ],
      [`${phase}: elections`, (await electionsOf(cluster)) - electionsBefore, '≤', 0],
      [`${phase}: failures other than OVERLOADED`, failures, '≤', 0],
      [`${phase}: operations that never succeeded`, neverSucceeded, '≤', 0],
      [`${phase}: protocols with a successful scan`, scans.length - scansWithout, '≥', 1],
    ],
  })
}

/** Restarts the nodes without their indexes. A disk near its reserve pauses the build. */
async function startIndexBuild(): Promise<void> {
  await Promise.all(cluster.nodes.map((node) => node.stop()))
  for (const node of cluster.nodes) {
    const engine = await openRocksEngine({ path: join(node.data, 'kv'), createIfMissing: false })
    await engine.write(new WriteBatch().delete(INDEX_STATE_KEY))
    await engine.flush()
    await engine.close()
    const { bavail, frsize } = statfsSync(node.data)
    const reserve = `${Math.floor((0.7 * bavail * frsize) / 2 ** 20)}MiB`
    node.process = node.spawn(['--log-file', node.logFile, '--disk-reserve', reserve])
  }
  await cluster.waitUntilHealthy()
}

try {
  const kv = await cluster.connect({ timeoutMs: PATIENT_MS })
  for (let from = 0; from < SMALL_KEYS; from += 2000) {
    const row = (_: unknown, at: number) => ({ key: `small${from + at}`, value: 'x'.repeat(40) })
    await kv.batchPut(Array.from({ length: 2000 }, row))
  }
  for (let i = 0; i < LARGE_KEYS; i++) await kv.put(largeKey(), LARGE_VALUE)
  for (const phase of values.phases) {
    if (phase === 'building') await startIndexBuild()
    else if (phase !== 'indexed') refuse(`"${phase}" is not indexed or building`)
    await measure(phase)
    const built = await totalOf(cluster, 'ringkv_key_index_built_ratio')
    if (phase === 'building' && built > 1) throw new Error('the index build has ended too early')
  }
} finally {
  await cluster.destroy()
}
