/** Range reads of etcd, for the comparison with pages of a scan. */
import protobuf from 'protobufjs'
import { startEtcd } from './etcd.ts'
import { GrpcUnary } from './grpc-unary.ts'

const { root } = protobuf.parse(`
  syntax = "proto3";
  message Put { string key = 1; string value = 2; }
  message Request { Put put = 2; }
  message Txn { repeated Request success = 2; }
  message Range { string key = 1; string end = 2; int32 limit = 3; }
  message Rows { repeated bytes rows = 2; }
`)
const [Txn, Range, Rows] = ['Txn', 'Range', 'Rows'].map((name) => root.lookupType(name))
/** etcd's default limit. */
const TXN_OPERATIONS = 128

export interface EtcdPages {
  /** Returns the number of rows. */
  page(start: string, end: string, limit: number): Promise<number>
  stop(): Promise<void>
}

/** Starts three members with these keys. Returns undefined if etcd is not installed. */
export async function startEtcdPages(
  keys: readonly string[],
  value: string,
): Promise<EtcdPages | undefined> {
  const etcd = await startEtcd()
  if (etcd === undefined) return undefined
  const txns = await GrpcUnary.connect(etcd.leader, '/etcdserverpb.KV/Txn')
  const ranges = await GrpcUnary.connect(etcd.leader, '/etcdserverpb.KV/Range')
  for (let at = 0; at < keys.length; at += TXN_OPERATIONS) {
    const success = keys.slice(at, at + TXN_OPERATIONS).map((key) => ({ put: { key, value } }))
    await call(txns, Txn!.encode({ success }).finish())
  }
  return {
    page: async (key, end, limit) => {
      const response = await call(ranges, Range!.encode({ key, end, limit }).finish())
      return (Rows!.decode(response) as unknown as { rows: unknown[] }).rows.length
    },
    stop: () => {
      for (const method of [txns, ranges]) method.close()
      return etcd.stop()
    },
  }
}

export function call(method: GrpcUnary, request: Uint8Array): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    method.call(request, (message) => {
      if (message === undefined) reject(new Error('etcd rejected the request'))
      else resolve(message)
    })
  })
}
