/**
 * Increments counters by one. Each must end at exactly the number of increments that were applied.
 */
import assert from 'node:assert/strict'
import type { RingKvClient } from '../../../src/client/index.ts'
import { Workload, type Time } from './workload.ts'

export class Counters extends Workload {
  private readonly keys: readonly string[]
  private readonly sums: number[]
  /** The values that increments returned, per counter. No two may be equal. */
  private readonly returned: Set<bigint>[]

  constructor(
    kv: RingKvClient,
    prefix: string,
    counters: number,
    writersEach: number,
    time?: Time,
  ) {
    super(kv, time)
    this.keys = Array.from({ length: counters }, (_, index) => `${prefix}${index}`)
    this.sums = this.keys.map(() => 0)
    this.returned = this.keys.map(() => new Set())
    for (let counter = 0; counter < counters; counter++) {
      for (let writer = 0; writer < writersEach; writer++) this.spawn(() => this.step(counter))
    }
  }

  get increments(): number {
    return this.sums.reduce((sum, value) => sum + value, 0)
  }

  private async step(counter: number): Promise<void> {
    const fate = await this.outcomes.fateOf(this.kv, async () => {
      const { value } = await this.kv.increment(this.keys[counter]!)
      if (value === undefined) return
      assert(!this.returned[counter]!.has(value), `two increments returned ${value}`)
      this.returned[counter]!.add(value)
    })
    if (fate === 'happened') this.sums[counter]!++
  }

  async check(kv: RingKvClient): Promise<void> {
    this.outcomes.check()
    const entries = await kv.getMany(this.keys)
    assert.deepEqual(
      entries.map((entry) => entry?.value),
      this.sums.map((sum) => (sum === 0 ? undefined : BigInt(sum))),
    )
  }
}
