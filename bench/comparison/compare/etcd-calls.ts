/** Loads rows into etcd, and makes single calls to it. */
import protobuf from 'protobufjs'
import { GrpcUnary } from './grpc-unary.ts'

const { root } = protobuf.parse(`
  syntax = "proto3";
  message Put { string key = 1; string value = 2; }
  message Request { Put put = 2; }
  message Txn { repeated Request success = 2; }
`)
const Txn = root.lookupType('Txn')
/** etcd's default limit. */
const TXN_OPERATIONS = 128
/** A third of etcd's default limit on a request. */
const TXN_BYTES = 2 ** 19

/** Writes rows whose values have one size, in as few transactions as etcd allows. */
export async function putAll(
  address: string,
  rows: readonly { readonly key: string; readonly value: string }[],
): Promise<void> {
  const txns = await GrpcUnary.connect(address, '/etcdserverpb.KV/Txn')
  const perTxn = Math.min(TXN_OPERATIONS, Math.ceil(TXN_BYTES / rows[0]!.value.length))
  for (let at = 0; at < rows.length; at += perTxn) {
    const success = rows.slice(at, at + perTxn).map((put) => ({ put }))
    await call(txns, Txn.encode({ success }).finish())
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
