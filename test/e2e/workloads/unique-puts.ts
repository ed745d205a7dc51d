/** Writes each key once. Every acknowledged put must be present, and no rejected put may be. */
import assert from 'node:assert/strict'
import type { RingKvClient } from '../../../src/client/index.ts'
import { Workload } from './workload.ts'

export class UniquePuts extends Workload {
  private readonly prefix: string
  private readonly applied = new Map<string, string>()
  private readonly rejected = new Set<string>()
  private next = 0

  constructor(kv: RingKvClient, prefix: string, writers: number) {
    super(kv)
    this.prefix = prefix
    for (let writer = 0; writer < writers; writer++) this.spawn(() => this.step())
  }

  get acknowledged(): number {
    return this.applied.size
  }

  private async step(): Promise<void> {
    const number = this.next++
    const key = `${this.prefix}${number}`
    const value = `value ${number}`
    const fate = await this.outcomes.fateOf(this.kv, () => this.kv.put(key, value))
    if (fate === 'happened') this.applied.set(key, value)
    else this.rejected.add(key)
  }

  async check(kv: RingKvClient): Promise<void> {
    this.outcomes.check()
    const keys = [...this.applied.keys(), ...this.rejected]
    const entries = await kv.getMany(keys)
    assert.deepEqual(
      entries.map((entry) => entry?.value),
      keys.map((key) => this.applied.get(key)),
      'acknowledged puts are lost, or rejected ones were applied',
    )
    // Without a timestamp, the scan of another client may trail by the clock skew.
    const at = entries.reduce((newest, entry) => Math.max(newest, entry?.timestamp ?? 0), 0)
    const found = new Map<string, unknown>()
    for await (const { key, value } of kv.scan({ prefix: this.prefix, at: at || undefined }))
      found.set(key, value)
    assert.deepEqual(found, this.applied)
  }
}
