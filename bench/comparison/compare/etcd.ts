/** The workloads of the comparison on etcd. Requests are sent directly to the leader. */
import protobuf from 'protobufjs'
import { SeededRandom } from '../../../src/base/random.ts'
import { pairPicker } from '../../../src/cli/kvbench/keys.ts'
import { accountKey, orderKey, SALES_TOTAL } from '../../../src/cli/kvbench/sdk-workloads.ts'
import { EtcdCluster, installedEtcd } from './etcd-cluster.ts'
import { addAll } from './etcd-stm.ts'
import { GrpcUnary } from './grpc-unary.ts'
import {
  anyKey,
  anyValue,
  KEYS,
  loadPartitions,
  VALUE_BYTES,
  type LoadableSystem,
  type Variant,
} from './system.ts'
import type { StartOperation } from '../../lib/load.ts'

const { root } = protobuf.parse(`
  syntax = "proto3";
  message Put { bytes key = 1; bytes value = 2; }
  message Range { bytes key = 1; }
  message Request { Put put = 2; }
  message Txn { repeated Request success = 2; }
`)
export const [Put, Range, Txn] = ['Put', 'Range', 'Txn'].map((name) => root.lookupType(name))

/** The method of `KV` that each workload calls. */
const METHODS = { put: 'Put', get: 'Range', rmw: 'Txn', transfer: 'Txn', sale: 'Txn' } as const
type Supported = keyof typeof METHODS
type Methods = Readonly<Record<(typeof METHODS)[Supported], GrpcUnary>>

function connectTo(address: string, method: string): Promise<GrpcUnary> {
  return GrpcUnary.connect(address, `/etcdserverpb.KV/${method}`)
}

async function connect(address: string): Promise<Methods> {
  const method = (name: string) => connectTo(address, name)
  return { Put: await method('Put'), Range: await method('Range'), Txn: await method('Txn') }
}

/** Starts the cluster. Returns undefined if etcd is not installed. */
export async function startEtcd(): Promise<
  (LoadableSystem & { readonly leader: string }) | undefined
> {
  const version = installedEtcd()
  if (version === undefined) return undefined
  const cluster = await EtcdCluster.start()
  let kv = await connect(cluster.leader)
  const disconnect = (): void => Object.values(kv).forEach((method) => method.close())
  const ended = (done: (error?: Error) => void) => (message: Buffer | undefined) => {
    done(message === undefined ? new Error('etcd rejected the request') : undefined)
  }
  let isLoaded = false
  const put =
    (method: GrpcUnary, variant: Variant): StartOperation =>
    (done) => {
      const request = Put!
        .encode({ key: Buffer.from(anyKey(variant)), value: anyValue(variant) })
        .finish()
      method.call(request, ended(done))
    }
  const get =
    (method: GrpcUnary, variant: Variant): StartOperation =>
    (done) => {
      const request = Range!.encode({ key: Buffer.from(anyKey(variant)) }).finish()
      method.call(request, (message) => {
        const isMiss = message !== undefined && message.length < (variant.valueBytes ?? VALUE_BYTES)
        if (isLoaded && isMiss) done(new Error('a loaded key was not found'))
        else ended(done)(message)
      })
    }
  const load = async (keys: number, valueBytes?: number): Promise<void> => {
    const write: Parameters<typeof loadPartitions>[1] = (rows) => {
      const success = rows.map(({ key, value }) => ({ put: { key: Buffer.from(key), value } }))
      return new Promise<void>((resolve, reject) => {
        kv.Txn.call(
          Txn!.encode({ success }).finish(),
          ended((error) => (error ? reject(error) : resolve())),
        )
      })
    }
    await loadPartitions(keys, write, valueBytes)
    isLoaded = true
  }
  const rmw =
    (method: GrpcUnary): StartOperation =>
    (done) =>
      addAll(method, [['bench:counter', 1]], done)
  const random = new SeededRandom(1)
  const transfer = (method: GrpcUnary, { keys = KEYS }: Variant): StartOperation => {
    const pickPair = pairPicker(keys, 0, random)
    return (done) => {
      const changes = pickPair().map((index, i) => [accountKey(index), i === 0 ? -1 : 1] as const)
      addAll(method, changes, done)
    }
  }
  const sale =
    (method: GrpcUnary, variant: Variant): StartOperation =>
    (done) => {
      const key = orderKey(random.integer(0, (variant.keys ?? KEYS) - 1))
      addAll(method, [[SALES_TOTAL, 1]], done, [{ key, value: anyValue(variant) }])
    }
  const workloads = { put, get, rmw, transfer, sale }
  return {
    name: 'etcd',
    version,
    get leader() {
      return cluster.leader
    },
    get pids() {
      return cluster.pids
    },
    begin: (workload, variant = {}) => {
      if (!(workload in METHODS)) return undefined
      return workloads[workload as Supported](kv[METHODS[workload as Supported]], variant)
    },
    connect: async (workload, variant) => {
      const method = await connectTo(cluster.leader, METHODS[workload as Supported])
      return {
        start: workloads[workload as Supported](method, variant),
        close: () => method.close(),
      }
    },
    load,
    directory: cluster.directory,
    ignoresLock: true,
    restart: async (whileStopped) => {
      disconnect()
      await cluster.restart(whileStopped)
      kv = await connect(cluster.leader)
    },
    stop: () => {
      disconnect()
      return cluster.destroy()
    },
  }
}
