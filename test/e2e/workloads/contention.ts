/** Transactions and increments that contend for the same few keys on different shards. */
import assert from 'node:assert/strict'
import type { RingKvClient } from '../../../src/client/index.ts'
import { Bank } from './bank.ts'
import { Counters } from './counters.ts'
import { REAL_TIME } from './workload.ts'

const SEED = 11
const TRANSFERS = 400
const POLL_MS = 25

/** Resolves after a fixed number of transfers. Fails if any operation does. */
export async function contend(kv: RingKvClient, time = REAL_TIME): Promise<void> {
  const bank = await Bank.open(kv, 'contended:', 3, SEED, false, time)
  const workloads = [bank, new Counters(kv, 'contended-counter:', 2, 4, time)]
  const hasErrors = () => [...bank.outcomes.counts.keys()].some((outcome) => outcome !== 'OK')
  while (bank.transfers < TRANSFERS && !hasErrors())
    await new Promise<void>((wake) => time.after(POLL_MS, wake))
  for (const workload of workloads) await workload.stop()
  for (const { outcomes } of workloads)
    assert.deepEqual([...outcomes.counts.keys()], ['OK'], outcomes.toString())
  for (const workload of workloads) await workload.check(kv)
}
