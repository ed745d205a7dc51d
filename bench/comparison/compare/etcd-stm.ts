/**
 * Read-modify-write transactions on etcd, with the protocol of the software transactional memory
 * (STM) in its Go client. One request reads all keys. The commit compares their modification
 * revisions and, if one has changed, reads them again in the same request. A lost attempt is
 * retried at once.
 */
import protobuf from 'protobufjs'
import type { GrpcUnary } from './grpc-unary.ts'
import type { Done } from '../../lib/load.ts'

const { root } = protobuf.parse(`
  syntax = "proto3";
  message Compare { int32 target = 2; bytes key = 3; oneof of { int64 modRevision = 6; } }
  message Range { bytes key = 1; }
  message Put { bytes key = 1; bytes value = 2; }
  message Request { Range range = 1; Put put = 2; }
  message Txn {
    repeated Compare compare = 1; repeated Request success = 2; repeated Request failure = 3;
  }
  message KeyValue { int64 modRevision = 3; string value = 5; }
  message RangeResponse { repeated KeyValue kvs = 2; }
  message Response { RangeResponse range = 1; }
  message TxnResponse { bool succeeded = 2; repeated Response responses = 3; }
`)
const [Txn, TxnResponse] = ['Txn', 'TxnResponse'].map((name) => root.lookupType(name))
/** The value of `Compare.target` that selects the modification revision. */
const MOD_REVISION = 2

interface TxnResult {
  readonly succeeded: boolean
  readonly responses: readonly {
    readonly range: { readonly kvs: readonly { modRevision: unknown; value: string }[] }
  }[]
}

/**
 * Adds an amount to the integer of each key, atomically. A missing key counts as 0.
 * @param txns the method `KV/Txn`
 * @param puts further writes of the transaction
 */
export function addAll(
  txns: GrpcUnary,
  changes: readonly (readonly [key: string, amount: number])[],
  done: Done,
  puts: readonly { readonly key: string; readonly value: Buffer }[] = [],
): void {
  const keys = changes.map(([key]) => Buffer.from(key))
  const reads = keys.map((key) => ({ range: { key } }))
  const send = (txn: object, onResult: (result: TxnResult) => void): void => {
    txns.call(Txn!.encode(txn).finish(), (message) => {
      if (message === undefined) done(new Error('etcd rejected the transaction'))
      else onResult(TxnResponse!.decode(message) as unknown as TxnResult)
    })
  }
  const commit = ({ responses }: TxnResult, attempt: number): void => {
    const found = responses.map(({ range }) => range.kvs[0])
    const compare = keys.map((key, i) => {
      return { target: MOD_REVISION, key, modRevision: found[i]?.modRevision ?? 0 }
    })
    const success: object[] = keys.map((key, i) => ({
      put: { key, value: Buffer.from(String(Number(found[i]?.value ?? 0) + changes[i]![1])) },
    }))
    for (const { key, value } of puts) success.push({ put: { key: Buffer.from(key), value } })
    send({ compare, success, failure: reads }, (result) => {
      if (result.succeeded) done(undefined, attempt)
      else commit(result, attempt + 1)
    })
  }
  send({ success: reads }, (result) => commit(result, 1))
}
