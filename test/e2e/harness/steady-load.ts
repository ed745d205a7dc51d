/**
 * A constant stream of puts and gets through the SDK. It checks every read and records failures.
 */
import assert from 'node:assert/strict'
import type { RingKvClient } from '../../../src/client/index.ts'
import { eventually } from './eventually.ts'

const KEYS = 50

export class SteadyLoad {
  private readonly kv: RingKvClient
  private readonly timer: NodeJS.Timeout
  private readonly running = new Set<Promise<void>>()
  private readonly failures: string[] = []
  private readonly busy = new Set<number>()
  private readonly written = new Map<number, bigint>()
  private turn = 0
  private successes = 0

  /** @param everyMs the interval at which a get and a put are started */
  constructor(kv: RingKvClient, everyMs = 20) {
    this.kv = kv
    this.timer = setInterval(() => this.begin(), everyMs)
  }

  /** Asserts that no request has failed so far, and that at least one has succeeded. */
  assertHealthy(): void {
    assert.deepEqual(this.failures, [])
    assert(this.successes > 0, 'no request has succeeded')
  }

  /** Waits until a further request has succeeded, and asserts that none has failed. */
  async assertProgress(): Promise<void> {
    const before = this.successes
    await eventually('a request ends', () => this.successes > before || this.failures.length > 0)
    this.assertHealthy()
  }

  async stop(): Promise<void> {
    clearInterval(this.timer)
    await Promise.all(this.running)
    this.assertHealthy()
  }

  private begin(): void {
    const key = this.turn++ % KEYS
    // At most one request per key is in flight, so the expected value of a get is known.
    if (this.busy.has(key)) return
    this.busy.add(key)
    const request = this.request(key)
      .then(() => {
        this.successes++
      })
      .catch((error: unknown) => void this.failures.push(String(error)))
      .finally(() => {
        this.busy.delete(key)
        this.running.delete(request)
      })
    this.running.add(request)
  }

  private async request(key: number): Promise<void> {
    const before = this.written.get(key)
    const found = (await this.kv.get(`load:${key}`))?.value
    if (found !== before) throw new Error(`load:${key} is ${String(found)}, not ${String(before)}`)
    const next = (before ?? 0n) + 1n
    await this.kv.put(`load:${key}`, next)
    this.written.set(key, next)
  }
}
