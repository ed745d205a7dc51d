/** Simulated time for work that also sleeps in real time, such as `kvctl --wait`. */
import assert from 'node:assert/strict'
import { setTimeout as pause } from 'node:timers/promises'
import type { RigCluster } from './rig-cluster.ts'

/** Simulated time advances by `STEP_MS` after each `PAUSE_MS` of real time. */
const STEP_MS = 100
const PAUSE_MS = 5
const TIMEOUT_MS = 600_000

/** Advances simulated time until `work` settles, without running far ahead of real time. */
export async function keepPace<Value>({ time }: RigCluster, work: Promise<Value>): Promise<Value> {
  const ended = Promise.allSettled([work])
  for (let passedMs = 0; !(await Promise.race([ended, pause(PAUSE_MS)])); passedMs += STEP_MS) {
    assert(passedMs < TIMEOUT_MS, `the work has not ended within ${TIMEOUT_MS} ms`)
    await time.pass(STEP_MS)
  }
  return work
}
