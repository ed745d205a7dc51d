/**
 * A program that makes concurrent calls with one idempotency key, and prints their results. No call
 * commits before standard input has ended, so all of them find the key missing.
 */
import { text } from 'node:stream/consumers'
import { isOutcomeUnknown, RingKv, type Transaction } from '../../../src/client/index.ts'

const [endpoints, idempotencyKey, counter, calls] = process.argv.slice(2)
await using kv = await RingKv.connect(endpoints!.split(','), { timeoutMs: 90_000 })
const started = text(process.stdin)
const waiting = new Set<number>()

async function call(index: number): Promise<string> {
  const sell = async (tx: Transaction): Promise<string> => {
    if (!waiting.has(index) && waiting.add(index).size === Number(calls))
      console.log('all calls have read')
    await started
    tx.increment(counter!)
    return `sold by call ${index} of process ${process.pid}`
  }
  return kv.transact(sell, { idempotencyKey }).catch((error: unknown) => {
    if (isOutcomeUnknown(error)) return call(index)
    throw error
  })
}

const results = Promise.all(Array.from({ length: Number(calls) }, (_, index) => call(index)))
await started
console.log('committing')
for (const result of await results) console.log('result', result)
