/**
 * The reads of ranges, and their data. Each kind of read has keys of its own, so that none warms a
 * cache for another. The keys have no tag, so neighbors in key order are far apart in the ring.
 */
import { randomBytes } from 'node:crypto'
import protobuf from 'protobufjs'
import { startLoad } from '../../lib/load.ts'
import { call } from '../compare/etcd-calls.ts'
import { Txn } from '../compare/etcd.ts'
import { GrpcUnary } from '../compare/grpc-unary.ts'
import type { RingKvSystem } from '../compare/ringkv.ts'
import { VALUE_BYTES } from '../compare/system.ts'

/** Its keys form consecutive ranges, and one call reads one range. */
export interface Read {
  /** Also the keyspace, and the start of the keys. */
  readonly name: 'page' | 'count' | 'query'
  readonly title: string
  /** In each range. A power of ten, so that a range is a prefix. */
  readonly rows: number
  readonly ranges: number
  readonly inFlight: number
}

/** Reads a range, and returns the number of its rows. */
export type ReadRange = (range: number) => Promise<number>

const { root } = protobuf.parse(`
  syntax = "proto3";
  message Request { string key = 1; string end = 2; int32 limit = 3; bool countOnly = 9; }
  message Row { string key = 1; bytes value = 5; }
  message Response { repeated Row rows = 2; int32 count = 4; }
`)
const [RangeRequest, RangeResponse] = [root.lookupType('Request'), root.lookupType('Response')]
const LOAD_ROWS = 100
const LOAD_IN_FLIGHT = 16

/** @param otherKeys the number of keys to count, and of documents to query */
export function readsOf(pageKeys: number, otherKeys: number): Read[] {
  const of = (name: Read['name'], title: string, keys: number, rows: number, inFlight: number) => {
    return { name, title, rows, ranges: Math.floor(keys / rows), inFlight }
  }
  return [
    of('page', 'Page of 100 rows', pageKeys, 100, 32),
    of('count', 'Count of 10,000 keys', otherKeys, 10_000, 1),
    of('query', 'Query of 100 documents', otherKeys, 100, 32),
  ]
}

export function keyOf({ name }: Read, index: number): string {
  return `${name}:${String(index).padStart(9, '0')}`
}

function prefixOf(read: Read, range: number): string {
  return keyOf(read, range * read.rows).slice(0, -Math.log10(read.rows))
}

function anyText(length: number): string {
  return randomBytes((length * 3) / 4).toString('base64url')
}

async function load<Value>(
  read: Read,
  valueOf: (index: number) => Value,
  write: (rows: { key: string; value: Value }[]) => Promise<unknown>,
): Promise<void> {
  const keys = read.ranges * read.rows
  const batchAt = (first: number) =>
    Array.from({ length: Math.min(LOAD_ROWS, keys - first) }, (_, at) => {
      return { key: keyOf(read, first + at), value: valueOf(first + at) }
    })
  const pace = { inFlight: LOAD_IN_FLIGHT, count: Math.ceil(keys / LOAD_ROWS) }
  await startLoad((batch) => write(batchAt(batch * LOAD_ROWS)), pace).finished()
}

export async function loadRingKv({ kv, admin }: RingKvSystem, read: Read): Promise<void> {
  const keyspace = read.name
  await admin.call('CreateKeyspace', { name: keyspace })
  const isQuery = read.name === 'query'
  const indexes = { byGroup: ['/group'] }
  if (isQuery) await kv.defineCollection('documents', { keyspace, prefix: 'query:', indexes })
  // A document has about the size of the other values.
  const valueOf = (index: number) =>
    isQuery ? { group: index % read.ranges, text: anyText(VALUE_BYTES - 24) } : anyText(VALUE_BYTES)
  // A transaction costs less than its puts, unless it crosses shards.
  const { shards } = await admin.call('Status')
  await load(read, valueOf, (rows) =>
    shards > 1
      ? kv.batchPut(rows, { keyspace })
      : kv.transactOnce({ then: rows.map((row) => ({ op: 'put', keyspace, ...row })) }),
  )
}

export async function loadEtcd(leader: string, read: Read): Promise<void> {
  if (read.name === 'query') return
  const txns = await GrpcUnary.connect(leader, '/etcdserverpb.KV/Txn')
  const valueOf = (): Buffer => Buffer.from(anyText(VALUE_BYTES))
  await load(read, valueOf, (rows) => {
    const success = rows.map(({ key, value }) => ({ put: { key: Buffer.from(key), value } }))
    return call(txns, Txn!.encode({ success }).finish())
  }).finally(() => txns.close())
}

export function inRingKv({ kv }: RingKvSystem, read: Read): ReadRange {
  const { name: keyspace, rows: limit } = read
  return async (range) => {
    const prefix = prefixOf(read, range)
    if (read.name === 'count') return kv.count({ keyspace, prefix })
    const { rows } = await (read.name === 'page'
      ? kv.scanPage({ keyspace, prefix, limit })
      : kv.query('documents', 'byGroup', { keyspace, equals: [range], limit }))
    return rows.length
  }
}

/** etcd has no queries. */
export function inEtcd(ranges: GrpcUnary, read: Read): ReadRange | undefined {
  if (read.name === 'query') return undefined
  const countOnly = read.name === 'count'
  return async (range) => {
    const key = prefixOf(read, range)
    const request = RangeRequest.encode({ key, end: `${key}~`, limit: read.rows, countOnly })
    const response = RangeResponse.decode(await call(ranges, request.finish()))
    const { rows, count } = response as unknown as { rows: unknown[]; count: number }
    return countOnly ? count : rows.length
  }
}
