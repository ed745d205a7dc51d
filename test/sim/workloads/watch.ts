/**
 * Workload: watches. Writers put, delete and transact while watchers record all events. Some
 * watchers periodically stop and resume from their token, some are slow, and one watches a single
 * partition. Many keys are written only once, so that only the change index can find them. Under
 * any fault, no acknowledged write may be missing, the new versions of a key must arrive in order,
 * and no new event may arrive at or below the resolved timestamp. Mirrors start from the current
 * rows meanwhile (mirror.ts).
 *
 * The values are far too small to fill a leader's buffers. So the memory for those is taken away
 * from time to time, and writers send bursts, which arrive while a page of history is being read.
 */
import assert from 'node:assert/strict'
import type { SeededRandom } from '../../../src/base/random.ts'
import { ClientCrashed, type ClientProcess } from '../client-process.ts'
import type { WatchChange, WatchEvent } from '../../../src/client/api/reads/watch.ts'
import { choose, exponential } from '../faults.ts'
import type { World } from '../world.ts'
import { Mirrors, type Written } from './mirror.ts'
import { retryUntilOk, startWorkers, type Worker, type Workload } from './workload.ts'

const PREFIX = 'watched:'
const KEYS = 8
const WRITERS = 3
const WATCHERS = 5
/** The partition that watcher 4 watches. */
const TAG = '{watched}'
const PAUSE_MS = 120
const POLL_MS = 500
/** Mean duration of a shortage of buffer memory, and of the time between two, in milliseconds. */
const SHORTAGE_MS = 3_000
/** Mean time to live of the values that have one, in milliseconds. */
const TTL_MS = 2_000
const BURST_CHANCE = 0.15
const BURST_WRITES = 4

/** The events that one watcher received, over all its watches. */
class Log {
  readonly name: string
  resolved = 0
  token: Uint8Array | undefined
  private readonly seen = new Map<string, Map<number, string | undefined>>()
  private readonly newest = new Map<string, number>()

  constructor(name: string) {
    this.name = name
  }

  record(event: WatchEvent): void {
    this.token = event.token
    if (event.type === 'progress') {
      assert(
        event.resolved >= this.resolved,
        `${this.name}: ${event.resolved} after ${this.resolved}`,
      )
      this.resolved = event.resolved
    } else this.change(event)
  }

  private change({ key, timestamp, value }: WatchChange): void {
    let versions = this.seen.get(key)
    if (versions === undefined) {
      this.seen.set(key, (versions = new Map<number, string | undefined>()))
    }
    const text = value as string | undefined
    if (versions.has(timestamp)) {
      assert.equal(text, versions.get(timestamp), `${this.name}: ${key} at ${timestamp}`)
      return
    }
    const newest = this.newest.get(key) ?? 0
    const shown = `${this.name}: ${key} at ${timestamp}`
    assert(timestamp > newest, `${shown} came for the first time behind ${newest}`)
    assert(timestamp > this.resolved, `${shown} came when ${this.resolved} was resolved`)
    versions.set(timestamp, text)
    this.newest.set(key, timestamp)
  }

  check(written: readonly Written[], from: number, isWatched: (key: string) => boolean): void {
    for (const key of this.seen.keys())
      assert(isWatched(key), `${this.name}: ${key} is not watched`)
    for (const { key, timestamp, value } of written) {
      if (timestamp <= from || !isWatched(key)) continue
      const versions = this.seen.get(key)
      assert(versions?.has(timestamp) === true, `${this.name}: ${key} at ${timestamp} never came`)
      assert.equal(versions.get(timestamp), value, `${this.name}: ${key} at ${timestamp}`)
    }
  }
}

export class Watch implements Workload {
  readonly name = 'watch'
  private readonly world: World
  private readonly written: Written[] = []
  private readonly logs: Log[] = []
  private readonly mirrors: Mirrors
  private stopped = false
  private readonly stops: (() => void)[] = []
  /** Watches start after this timestamp. */
  private from = 0
  private newKeys = 0

  constructor(world: World) {
    this.world = world
    this.mirrors = new Mirrors(world, PREFIX)
  }

  async run(): Promise<void> {
    const workers = await startWorkers(this.world, WRITERS, 1000)
    const client = await this.world.newClient()
    const first = await retryUntilOk(this.world, () => client.put(`${PREFIX}first`, 'first'))
    this.from = first.timestamp
    for (let kind = 0; kind < WATCHERS; kind++) {
      const log = new Log(`watcher ${kind}`)
      this.logs.push(log)
      const random = this.world.random.fork()
      this.follow(random, log, kind).catch((error: unknown) => this.world.violation(error))
    }
    this.mirrors.start()
    await Promise.all([
      this.limitBuffers(this.world.random.fork()),
      ...workers.map((worker) => worker.loop(PAUSE_MS, () => this.write(worker))),
    ])
  }

  async verify(): Promise<void> {
    const client = await this.world.newClient()
    const { timestamp } = await retryUntilOk(this.world, () => client.put(`${PREFIX}last`, 'last'))
    // The resolved timestamp also advances on shards without writes: immediately, or when true time
    // catches up with a clock that was ahead. The simulation bounds that wait.
    while (this.logs.some(({ resolved }) => resolved < timestamp)) {
      await this.world.pause(POLL_MS)
    }
    await this.mirrors.verify(this.written, timestamp)
    this.stopped = true
    for (const stop of this.stops) stop()
    for (const [kind, log] of this.logs.entries()) {
      log.check(this.written, this.from, (key) => kind !== 4 || key.includes(TAG))
    }
  }

  /** Without a limit of its own, a pool holds one change, and the next one overflows a buffer. */
  private async limitBuffers(random: SeededRandom): Promise<void> {
    const { world } = this
    const limitTo = (share: number): void => {
      for (const { node } of world.cluster.running) node.pools.changes.limitTo(share)
    }
    for (let isShort = true; world.active;) {
      if (random.float() < PAUSE_MS / SHORTAGE_MS) isShort = !isShort
      limitTo(isShort ? 0 : 1)
      await world.pause(PAUSE_MS)
    }
    limitTo(1)
  }

  /**
   * Watcher 0 runs continuously, 1 periodically stops and resumes as another client, and 2 is slow.
   * 3 and 4 ask for a progress interval, and stop for so long that they catch up from the engine.
   */
  private async follow(random: SeededRandom, log: Log, kind: number): Promise<void> {
    while (!this.stopped) {
      const clientProcess = await this.world.newClientProcess()
      const part = new AbortController()
      this.stops[kind] = () => part.abort()
      if ((kind === 1 || kind >= 3) && this.world.active) {
        void this.world.pause(exponential(random, 1_500)).then(() => part.abort())
      }
      try {
        await clientProcess.during(() => this.watch(clientProcess, random, log, kind, part.signal))
        await clientProcess.client.close()
      } catch (error) {
        if (!(error instanceof ClientCrashed)) throw error
      }
      await this.world.pause(exponential(random, kind >= 3 ? 4_000 : 300))
    }
  }

  private async watch(
    clientProcess: ClientProcess,
    random: SeededRandom,
    log: Log,
    kind: number,
    signal: AbortSignal,
  ): Promise<void> {
    const events = clientProcess.client.watch({
      prefix: PREFIX,
      from: log.token ?? this.from,
      progress: true,
      ...(kind >= 3 ? { progressIntervalMs: 1_000 } : {}),
      ...(kind === 4 ? { partitionOf: TAG } : {}),
      signal,
    })
    try {
      for await (const event of events) {
        if (clientProcess.isOver) return
        log.record(event)
        if (kind === 2 && this.world.active && random.float() < 0.2) {
          await this.world.pause(exponential(random, 400))
        }
        const stopsInBatch = kind !== 0 && kind !== 2 && this.world.active && random.float() < 0.03
        if (signal.aborted || stopsInBatch) return
      }
    } catch (error) {
      if (!signal.aborted) throw error
    }
  }

  private async write(worker: Worker): Promise<void> {
    const { random } = worker
    const timeoutMs = worker.timeoutMs()
    const key = this.key(worker)
    const value = `${worker.process}.${worker.okCount}`
    const draw = random.float()
    if (random.float() < BURST_CHANCE) await this.burst(worker, key, value)
    else if (draw < 0.2) {
      const ended = await worker.ask(`delete ${key}`, timeoutMs, () =>
        worker.client.delete(key, { timeoutMs }),
      )
      if (ended.type === 'ok') this.record([key], ended.response.timestamp, undefined)
    } else if (draw < 0.6) {
      const ttl = draw < 0.4 && { ttlMs: 1 + Math.floor(exponential(random, TTL_MS)) }
      const ended = await worker.ask(`put ${key} ${value}`, timeoutMs, () =>
        worker.client.put(key, value, { timeoutMs, ...ttl }),
      )
      if (ended.type === 'ok') this.record([key], ended.response.timestamp, value)
    } else {
      const keys = [...new Set([key, this.key(worker), this.key(worker)])]
      const then = keys.map((each) => ({ op: 'put' as const, key: each, value }))
      const ended = await worker.ask(`put ${keys.join()} ${value}`, timeoutMs, () =>
        worker.client.transactOnce({ then }, { timeoutMs }),
      )
      if (ended.type === 'ok') this.record(keys, ended.response.timestamp, value)
    }
  }

  /** Overlapping writes of one key, which its shard applies in consecutive entries. */
  private async burst(worker: Worker, key: string, value: string): Promise<void> {
    const timeoutMs = worker.timeoutMs()
    const put = async (_: unknown, i: number): Promise<void> => {
      await this.world.pause(i * worker.random.float())
      const { timestamp } = await worker.client.put(key, `${value}.${i}`, { timeoutMs })
      this.record([key], timestamp, `${value}.${i}`)
    }
    await worker.ask(`burst ${key} ${value}`, timeoutMs + BURST_WRITES, async () => {
      const results = await Promise.allSettled(Array.from({ length: BURST_WRITES }, put))
      for (const result of results) if (result.status === 'rejected') throw result.reason
    })
  }

  private record(keys: readonly string[], timestamp: number, value: string | undefined): void {
    for (const key of keys) this.written.push({ key, timestamp, value })
  }

  private key({ random }: Worker): string {
    const name =
      random.float() < 0.3 ? `new-${++this.newKeys}` : choose(random, [...Array(KEYS).keys()])
    return `${PREFIX}${random.float() < 0.3 ? TAG : ''}${name}`
  }
}
