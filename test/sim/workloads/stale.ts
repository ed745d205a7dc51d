/**
 * Workload: follower reads. One writer per pair of keys increments both in a cross-shard
 * transaction, and readers read the pairs with stale and snapshot reads. Both keys must always be
 * equal, since each read is a consistent cut. No result may be older than the allowed staleness, by
 * the nodes' clocks, or than the reader's minimum timestamp [SER, TS].
 */
import assert from 'node:assert/strict'
import type { KeyedEntry } from '../../../src/client/wire/entries.ts'
import type { ReadOptions } from '../../../src/client/api/options/options.ts'
import { NodeTime } from '../../cluster/rig/rig-time.ts'
import { choose } from '../faults.ts'
import type { World } from '../world.ts'
import { startWorkers, type Worker, type Workload } from './workload.ts'

const PAIRS = 3
const READERS = 3
const WRITE_PAUSE_MS = 150
const READ_PAUSE_MS = 120
const SAMPLE_MS = 100

/** An acknowledged count of a pair. */
interface Written {
  readonly count: bigint
  readonly at: number
}

export class Stale implements Workload {
  readonly name = 'stale'
  private readonly world: World
  private readonly time: NodeTime
  private readonly written = Array.from({ length: PAIRS }, (): Written[] => [])

  constructor(world: World) {
    this.world = world
    this.time = new NodeTime(world.cluster.time)
  }

  async run(): Promise<void> {
    const workers = await startWorkers(this.world, PAIRS + READERS, 900)
    const counts = new Array<bigint>(PAIRS).fill(0n)
    await Promise.all(
      workers.map((worker, i) =>
        i < PAIRS
          ? worker.loop(WRITE_PAUSE_MS, () => this.count(worker, i, ++counts[i]!))
          : worker.loop(READ_PAUSE_MS, () => this.read(worker)),
      ),
    )
  }

  verify(): Promise<void> {
    // Every read was checked when it completed.
    return Promise.resolve()
  }

  private async count(worker: Worker, pair: number, count: bigint): Promise<void> {
    const timeoutMs = worker.timeoutMs()
    const then = keysOf(pair).map((key) => ({ op: 'put' as const, key, value: count }))
    const ended = await worker.ask(`count pair ${pair} to ${count}`, timeoutMs, () =>
      worker.client.transactOnce({ then }, { timeoutMs }),
    )
    if (ended.type === 'ok') this.written[pair]!.push({ count, at: ended.response.timestamp })
  }

  private async read(worker: Worker): Promise<void> {
    const { random } = worker
    const pair = random.integer(0, PAIRS - 1)
    const maxStalenessMs = choose(random, [200, 1_000, 10_000])
    const known = this.written[pair]!
    const minTimestamp = random.float() < 0.3 ? (known.at(-1)?.at ?? 0) : 0
    const consistency = random.float() < 0.8 ? 'stale' : 'snapshot'
    const staleness = consistency === 'stale' ? maxStalenessMs : 0
    const timeoutMs = worker.timeoutMs()
    const options: ReadOptions = {
      consistency,
      floor: minTimestamp,
      timeoutMs,
      ...(consistency === 'stale' ? { maxStalenessMs } : {}),
    }
    let earliest = this.earliestClock()
    // A clock can jump back during the read, and become cluster time before the gateway uses it.
    const sampling = this.time.every(SAMPLE_MS, () => {
      earliest = Math.min(earliest, this.earliestClock() - SAMPLE_MS * 1000)
    })
    const ended = await worker.ask(
      `${consistency} read of pair ${pair}, ${staleness} ms, floor ${minTimestamp}`,
      worker.scanLimitMs(timeoutMs),
      () => this.scan(worker, pair, options),
    )
    sampling.cancel()
    if (ended.type !== 'ok') return
    const bound = Math.max(
      minTimestamp,
      Math.min(earliest, this.earliestClock()) - staleness * 1000,
    )
    this.check(
      pair,
      ended.response,
      known.findLast(({ at }) => at <= bound),
    )
  }

  private async scan(
    worker: Worker,
    pair: number,
    options: ReadOptions,
  ): Promise<readonly KeyedEntry[]> {
    const entries: KeyedEntry[] = []
    for await (const entry of worker.client.scan({
      ...options,
      prefix: `stale:${pair}:`,
      order: 'ring',
    })) {
      entries.push(entry)
    }
    return entries
  }

  /**
   * Checks by timestamp, not by count, because a write with an unknown outcome may be applied after
   * later ones.
   */
  private check(pair: number, entries: readonly KeyedEntry[], oldest: Written | undefined): void {
    const values = entries.map(({ value }) => value as bigint)
    const shown = `pair ${pair} was read as [${values.join()}]`
    assert(values.length === 0 || values.length === 2, `${shown}: half of it`)
    assert(values[0] === values[1], `${shown}: no cut`)
    if (oldest === undefined) return
    const { count, at } = oldest
    assert((entries[0]?.timestamp ?? 0) >= at, `${shown}, too old: ${count} was to be seen`)
  }

  /**
   * A lower bound on any gateway's current time. Gateways use cluster time, which may lag all wall
   * clocks just after those were corrected.
   */
  private earliestClock(): number {
    const { all, running } = this.world.cluster
    const agreed = running.map(({ node }) => node.peers.time).filter(({ known }) => known)
    return Math.min(...[...all.map(({ time }) => time), ...agreed].map((time) => time.wallMicros()))
  }
}

function keysOf(pair: number): readonly string[] {
  return [`stale:${pair}:left`, `stale:${pair}:right`]
}
