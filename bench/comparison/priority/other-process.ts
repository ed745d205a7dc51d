/**
 * The process that runs the other load, so that the small puts share no event loop with it. It
 * answers each message with the load's rate since the previous one. RingKV's SDK decodes every row;
 * the client of etcd decodes none.
 */
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { Client, credentials } from '@grpc/grpc-js'
import protobuf from 'protobufjs'
import type * as Sdk from '../../../src/client/index.ts'
import { call } from '../compare/etcd-calls.ts'
import { GrpcUnary } from '../compare/grpc-unary.ts'
import { anyKey } from '../compare/system.ts'
import { startLoad, type Load } from '../../lib/load.ts'
import { PAGE_ROWS, UPLOAD_BYTES, type OtherLoad } from './loads.ts'

export interface Target {
  readonly endpoints: readonly string[]
  /** The built checkout whose SDK to use; undefined for etcd. */
  readonly checkout: string | undefined
  readonly keys: number
}

export type Message = OtherLoad | 'take' | 'stop' | 'finish'

type Operations = Record<OtherLoad['operation'], (key: string) => Promise<unknown>>

const TIMEOUT_MS = 50_000
const UPLOAD = randomBytes(UPLOAD_BYTES)
const { endpoints, checkout, keys } = JSON.parse(process.argv.at(-1)!) as Target

const { root } = protobuf.parse(`
  syntax = "proto3";
  message Put { string key = 1; bytes value = 2; }
  message Range { string key = 1; string end = 2; int32 limit = 3; }
`)
const encoded = (type: string, message: object): Buffer =>
  Buffer.from(root.lookupType(type).encode(message).finish())

async function connectRingKv(directory: string): Promise<Operations> {
  const sdk = pathToFileURL(join(directory, 'dist', 'client', 'index.js')).href
  const { RingKv } = (await import(sdk)) as typeof Sdk
  const kv = await RingKv.connect(endpoints, { timeoutMs: TIMEOUT_MS })
  return {
    scan: (start) => kv.scanPage({ start, limit: PAGE_ROWS }),
    get: (key) => kv.get(key),
    upload: (key) => kv.put(`upload:${key}`, UPLOAD),
  }
}

/** etcd counts all keys of a range whatever its limit, so it gets the end of a partition. */
async function connectEtcd(leader: string): Promise<Operations> {
  const ranges = await GrpcUnary.connect(leader, '/etcdserverpb.KV/Range')
  const client = new Client(leader, credentials.createInsecure())
  const same = (bytes: Buffer): Buffer => bytes
  const put = promisify((request: Buffer, done: (error: unknown) => void) => {
    client.makeUnaryRequest('/etcdserverpb.KV/Put', same, same, request, done)
  })
  return {
    scan: (key) => {
      const start = key.slice(0, key.indexOf('}') + 1)
      return call(ranges, encoded('Range', { key: start, end: `${start}~`, limit: PAGE_ROWS }))
    },
    get: (key) => call(ranges, encoded('Range', { key })),
    upload: (key) => put(encoded('Put', { key: `upload:${key}`, value: UPLOAD })),
  }
}

const clients: Operations[] = []
let load: Load | undefined

async function start({ operation, clients: count, ...pace }: OtherLoad): Promise<void> {
  while (clients.length < count)
    clients.push(await (checkout ? connectRingKv(checkout) : connectEtcd(endpoints[0]!)))
  load = startLoad(
    (index) => clients[index % count]![operation](anyKey({ keys, partitioned: true })),
    pace,
  )
}

async function rateAfter(message: Message): Promise<number> {
  if (typeof message === 'object') await start(message)
  if (message === 'finish') return (await load!.finished()).rate
  const { rate } = load!.take()
  if (message !== 'stop') return rate
  load!.stop()
  await load!.finished()
  return rate
}

process.on('message', (message: Message) => {
  void rateAfter(message).then((rate) => process.send!(rate))
})
process.on('disconnect', () => process.exit())
process.send!(0)
