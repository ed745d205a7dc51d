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
/** A third of etcd's default limit on a request. */
const TXN_BYTES = 2 ** 19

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
  await putAll(
    etcd.leader,
    keys.map((key) => ({ key, value })),
  )
  const ranges = await GrpcUnary.connect(etcd.leader, '/etcdserverpb.KV/Range')
  return {
    page: async (key, end, limit) => {
      const response = await call(ranges, Range!.encode({ key, end, limit }).finish())
      return (Rows!.decode(response) as unknown as { rows: unknown[] }).rows.length
    },
    stop: () => {
      ranges.close()
      return etcd.stop()
    },
  }
}

/** Writes rows whose values have one size, in as few transactions as etcd allows. */
export async function putAll(
  address: string,
  rows: readonly { readonly key: string; readonly value: string }[],
): Promise<void> {
  const txns = await GrpcUnary.connect(address, '/etcdserverpb.KV/Txn')
  const perTxn = Math.min(TXN_OPERATIONS, Math.ceil(TXN_BYTES / rows[0]!.value.length))
  for (let at = 0; at < rows.length; at += perTxn) {
    const success = rows.slice(at, at + perTxn).map((put) => ({ put }))
    await call(txns, Txn!.encode({ success }).finish())
  }
  txns.close()
}

export function call(method: GrpcUnary, request: Uint8Array): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    method.call(request, (message) => {
      if (message === undefined) reject(new Error('the server rejected the request'))
      else resolve(message)
    })
  })
}
