/**
 * Workload: repeatable historical reads. What a scan saw at its timestamp must stay the same at
 * that timestamp, across leader changes [TS]. A read at a timestamp advances the leaders' clocks
 * past it, which would mask a violation. To avoid that, readers pause between reads, and writers
 * never read.
 */
import assert from 'node:assert/strict'
import { exponential } from '../faults.ts'
import type { World } from '../world.ts'
import { startWorkers, type Worker, type Workload } from './workload.ts'

const KEYS = Array.from({ length: 6 }, (_, i) => `past:${i}`)
const READERS = 10
const SLEEP_MS = 700
const WRITERS = 2
const WRITER_PAUSE_MS = 150

type Values = readonly (bigint | undefined)[]

export class Past implements Workload {
  readonly name = 'past'
  private readonly world: World
  private lastValue = 0n

  constructor(world: World) {
    this.world = world
  }

  async run(): Promise<void> {
    // Compensate for the pace, or there would be nothing to observe between two writes.
    const { pace } = this.world
    const readers = await startWorkers(this.world, READERS, 1_000)
    const writers = await startWorkers(this.world, WRITERS, 1_050)
    await Promise.all([
      ...readers.map((worker) => worker.loop(SLEEP_MS / pace, () => this.readTwice(worker))),
      ...writers.map((worker) => worker.loop(WRITER_PAUSE_MS / pace, () => this.write(worker))),
    ])
  }

  verify(): Promise<void> {
    // Everything was checked during the run.
    return Promise.resolve()
  }

  private async write(worker: Worker): Promise<void> {
    const key = KEYS[worker.random.integer(0, KEYS.length - 1)]!
    const timeoutMs = worker.timeoutMs()
    const value = ++this.lastValue
    await worker.ask(`put ${value} to ${key}`, timeoutMs, () =>
      worker.client.put(key, value, { timeoutMs }),
    )
  }

  private async readTwice(worker: Worker): Promise<void> {
    const newestBefore = worker.client.dispatcher.newestTimestamp
    const timeoutMs = worker.timeoutMs()
    // A scan's timeout applies to each of its pages.
    const scanned = await worker.ask('scan', worker.scanLimitMs(timeoutMs), () =>
      scan(worker, timeoutMs),
    )
    const at = worker.client.dispatcher.newestTimestamp
    // Otherwise `at` is the scan's timestamp.
    if (scanned.type !== 'ok' || at <= newestBefore) return
    await this.world.pause(exponential(worker.random, SLEEP_MS))
    const again = await worker.ask(`read at ${at}`, timeoutMs, async () => {
      const entries = await worker.client.getMany(KEYS, { at, timeoutMs })
      return entries.map((entry) => entry?.value as bigint | undefined)
    })
    if (again.type === 'ok') assert.deepEqual(again.response, scanned.response, `the past at ${at}`)
  }
}

async function scan({ client }: Worker, timeoutMs: number): Promise<Values> {
  const found = new Map<string, bigint>()
  for await (const { key, value } of client.scan({ prefix: 'past:', order: 'ring', timeoutMs })) {
    found.set(key, value as bigint)
  }
  return KEYS.map((key) => found.get(key))
}
