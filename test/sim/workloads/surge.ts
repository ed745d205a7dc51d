/**
 * Workload: a steady stream of gets over the whole ring, which saturates a node with a small CPU
 * (../cpu-shortage.ts). While leaders move and shards split for that load, no get may return an
 * older version than any client had seen before it [SER].
 */
import assert from 'node:assert/strict'
import type { World } from '../world.ts'
import { retryUntilOk, startWorkers, type Worker, type Workload } from './workload.ts'

/** Gets per second, whatever the pace. Placement splits no shard that has far fewer. */
export const SURGE_RATE = 150
const KEYS = 64
const READERS = 3
/** A reader sends this many gets at once, which is cheaper to simulate than one at a time. */
const BURST = 10
const BURST_EVERY_MS = (1000 * READERS * BURST) / SURGE_RATE
const WRITER_PAUSE_MS = 100
const TIMEOUT_MS = 500

export class Surge implements Workload {
  readonly name = 'surge'
  private readonly world: World
  /** The newest version of each key in any response. */
  private readonly newest = new Array<number>(KEYS).fill(0)

  constructor(world: World) {
    this.world = world
  }

  async run(): Promise<void> {
    const [writer, ...readers] = await startWorkers(this.world, 1 + READERS, 8500)
    await Promise.all([
      writer!.loop(WRITER_PAUSE_MS, () => this.write(writer!)),
      ...readers.map((reader) => this.keepReading(reader)),
    ])
  }

  async verify(): Promise<void> {
    const client = await this.world.newClient()
    const keys = this.newest.map((_, key) => nameOf(key))
    const entries = await retryUntilOk(this.world, () => client.getMany(keys, { timeoutMs: 5_000 }))
    entries.forEach((entry, key) => this.seen(key, entry?.timestamp ?? 0, this.newest[key]!))
  }

  private async keepReading(worker: Worker): Promise<void> {
    const { world } = this
    const endMs = world.cluster.time.nowMs + (world.surgeMs ?? Infinity)
    while (world.active && world.cluster.time.nowMs < endMs)
      await Promise.all([this.read(worker), world.pause(BURST_EVERY_MS)])
  }

  private async read(worker: Worker): Promise<void> {
    const keys = Array.from({ length: BURST }, () => worker.random.integer(0, KEYS - 1))
    const before = keys.map((key) => this.newest[key]!)
    const versionOf = async (key: number) =>
      (await worker.client.get(nameOf(key), { timeoutMs: TIMEOUT_MS }))?.timestamp ?? 0
    const ended = await worker.ask(`read surge keys ${keys.join()}`, TIMEOUT_MS, () =>
      Promise.all(keys.map(versionOf)),
    )
    if (ended.type !== 'ok') return
    ended.response.forEach((version, at) => this.seen(keys[at]!, version, before[at]!))
  }

  private async write(worker: Worker): Promise<void> {
    const key = worker.random.integer(0, KEYS - 1)
    const before = this.newest[key]!
    const ended = await worker.ask(`put ${nameOf(key)}`, TIMEOUT_MS, () =>
      worker.client.put(nameOf(key), BigInt(worker.okCount), { timeoutMs: TIMEOUT_MS }),
    )
    // A deduplicated response may no longer include the version.
    if (ended.type === 'ok' && ended.response.timestamp !== 0)
      this.seen(key, ended.response.timestamp, before)
  }

  /** @param before the newest version that any client had seen when this request started */
  private seen(key: number, version: number, before: number): void {
    assert(version >= before, `${nameOf(key)}: version ${version} after ${before} was seen`)
    this.newest[key] = Math.max(this.newest[key]!, version)
  }
}

function nameOf(key: number): string {
  return `surge-${key}`
}
