/** Release 0.5 added no types. This program wraps the steps of a transaction. */
import type * as sdk from 'ringkv-client'

declare const kv: sdk.RingKvClient
type Steps = Pick<sdk.Transaction, 'get' | 'put' | 'scan' | 'increment'>

class Logged implements Steps {
  constructor(private readonly tx: sdk.Transaction) {}
  get(key: sdk.KeyInput, options?: { keyspace?: string }): Promise<sdk.Entry | undefined> {
    return this.tx.get(key, options)
  }
  put(key: sdk.KeyInput, value: sdk.ValueInput, options?: sdk.PutOptions): void {
    this.tx.put(key, value, options)
  }
  scan(options: sdk.TransactionScan): Promise<sdk.KeyedEntry[]> {
    return this.tx.scan(options)
  }
  increment(...args: Parameters<sdk.Transaction['increment']>): void {
    this.tx.increment(...args)
  }
}
const logged = <Result,>(body: (steps: Steps) => Promise<Result>): Promise<Result> =>
  kv.transact((tx) => body(new Logged(tx)))
