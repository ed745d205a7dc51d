/** The operations of the round-trip table on RingKV and on etcd, behind slow links. */
import { promisify } from 'node:util'
import protobuf from 'protobufjs'
import type { SeededRandom } from '../../../src/base/random.ts'
import {
  anyPair,
  keyAt,
  KEYS,
  loadOperations,
  PAGE_ROWS,
  type Operation,
  type OperationName,
} from '../../../test/cluster/rig/round-trips.ts'
import { EtcdCluster } from '../compare/etcd-cluster.ts'
import { call } from '../compare/etcd-calls.ts'
import { addAll } from '../compare/etcd-stm.ts'
import { GrpcUnary } from '../compare/grpc-unary.ts'
import { startCluster } from '../../lib/cluster.ts'
import type { SlowLinks } from './slow-links.ts'

const { root } = protobuf.parse(`
  syntax = "proto3";
  message Put { string key = 1; string value = 2; }
  message Range { string key = 1; string end = 2; int32 limit = 3; }
  message Request { Range range = 1; }
  message Txn { repeated Request success = 2; }
`)
const TIMEOUT_MS = 30_000

export interface Store {
  readonly operations: Partial<Record<OperationName, Operation>>
  readonly raftGroups: number
  /** Puts a key as another client. */
  readonly put: (key: string) => Promise<unknown>
}

/** Starts a store, and stops it after `use`. */
export type WithStore = <Result>(
  links: SlowLinks,
  random: SeededRandom,
  use: (store: Store) => Promise<Result>,
) => Promise<Result>

export const withRingKv: WithStore = async (links, random, use) => {
  await using cluster = await startCluster({ proxy: links.to })
  const connect = () => cluster.connect({ timeoutMs: TIMEOUT_MS }, cluster.advertised)
  const [kv, other] = [await connect(), await connect()]
  const operations = await loadOperations(kv, random)
  return await use({ operations, raftGroups: cluster.shards, put: (key) => other.put(key, '0') })
}

/** Requests go directly to the leader. etcd has no queries. */
export const withEtcd: WithStore = async (links, random, use) => {
  const cluster = await EtcdCluster.start(links.to)
  try {
    const address = `127.0.0.1:${await links.to(Number(cluster.leader.split(':')[1]))}`
    const connect = (name: string) => GrpcUnary.connect(address, `/etcdserverpb.KV/${name}`)
    const kv = {
      Put: await connect('Put'),
      Range: await connect('Range'),
      Txn: await connect('Txn'),
    }
    const send = (name: keyof typeof kv, request: object): Promise<unknown> =>
      call(kv[name], root.lookupType(name).encode(request).finish())
    const put = (key: string) => send('Put', { key, value: '0' })
    const add = (keys: string[]) =>
      promisify(addAll)(
        kv.Txn,
        keys.map((key) => [key, 1]),
      )
    const anyKey = (): string => anyPair(random)[0]
    await Promise.all(Array.from({ length: KEYS }, (_, at) => put(keyAt(at))))
    const operations: Store['operations'] = {
      get: () => send('Range', { key: anyKey() }),
      put: () => put(anyKey()),
      'read-modify-write': () => add([anyKey()]),
      'transfer across shards': () => add(anyPair(random)),
      'read-only transaction of two keys': () =>
        send('Txn', { success: anyPair(random).map((key) => ({ range: { key } })) }),
      'page of a scan': () => send('Range', { key: keyAt(1), end: keyAt(2), limit: PAGE_ROWS }),
    }
    return await use({ operations, raftGroups: 1, put })
  } finally {
    await cluster.destroy()
  }
}
