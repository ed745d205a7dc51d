/**
 * Part of the watch workload: watches that start with the current rows. Each stops at random events
 * and resumes from its token as another client, also among the rows. It must get the rows of one
 * snapshot once each, one `synced` event, and then every later write. While it runs, it must get no
 * version twice. It must be told of each expiry before that is resolved, and of no other.
 */
import assert from 'node:assert/strict'
import type { SeededRandom } from '../../../src/base/random.ts'
import type { SyncedWatchEvent, WatchChange } from '../../../src/client/api/reads/watch.ts'
import { ClientCrashed } from '../client-process.ts'
import { exponential } from '../faults.ts'
import type { World } from '../world.ts'
import { retryUntilOk } from './workload.ts'

const MIRRORS = 3
const START_MS = 3_000
const STOP_CHANCE = 0.05
const POLL_MS = 500

export interface Written {
  readonly key: string
  readonly timestamp: number
  /** undefined = deleted. */
  readonly value: string | undefined
}

class Mirror {
  token: Uint8Array | undefined
  resolved = 0
  /** The newest version of each key since the watch last resumed. */
  readonly newest = new Map<string, number>()
  private syncedAt = 0
  private readonly rows = new Map<string, number>()
  private readonly changes = new Set<string>()
  private readonly versions: WatchChange[] = []
  /** Of the values that the mirror has. */
  private readonly expiries = new Map<string, number>()

  record(event: SyncedWatchEvent): void {
    this.token = event.token
    this.checkExpiries(event)
    if (event.type === 'progress') this.resolved = Math.max(this.resolved, event.resolved)
    else if (event.type === 'synced') {
      assert.equal(this.syncedAt, 0, 'a mirror was synced twice')
      this.syncedAt = event.timestamp
      for (const [key, at] of this.rows) assert(at <= this.syncedAt, `the row ${key} is too new`)
    } else {
      const { key, timestamp } = event
      assert(timestamp > (this.newest.get(key) ?? 0), `a mirror got ${key} at ${timestamp} again`)
      this.newest.set(key, timestamp)
      if (this.syncedAt === 0) {
        assert(!this.rows.has(key), `a mirror got the row ${key} twice`)
        this.rows.set(key, timestamp)
      } else {
        assert(timestamp > this.syncedAt, `${key} at ${timestamp} came after its snapshot`)
        this.changes.add(`${key} at ${timestamp}`)
      }
    }
  }

  private checkExpiries(event: SyncedWatchEvent): void {
    const { expiries } = this
    if (event.type === 'progress') {
      for (const [key, expiry] of expiries)
        assert(expiry === 0 || expiry > event.resolved, `a mirror kept ${key} beyond ${expiry}`)
    } else if (event.type !== 'synced') {
      const { key, timestamp, expiry } = event
      if (event.type === 'put') expiries.set(key, expiry)
      else expiries.delete(key)
      if (!event.expired) this.versions.push(event)
      else {
        // Not the mirror's current value: after a resume, an expiry may be repeated like any event.
        const earlier = this.versions.filter((it) => it.key === key && it.timestamp <= timestamp)
        const last = earlier.sort((a, b) => a.timestamp - b.timestamp).at(-1)
        assert.equal(last?.expiry, timestamp, `a mirror lost ${key} at ${timestamp}`)
      }
    }
  }

  /** A write whose outcome is unknown can hide a recorded one, so a missing row is looked up. */
  async check(
    written: readonly Written[],
    versionAt: (key: string, at: number) => Promise<number | undefined>,
  ): Promise<void> {
    for (const { key, timestamp } of written) {
      const name = `${key} at ${timestamp}`
      assert(timestamp <= this.syncedAt || this.changes.has(name), `a mirror never got ${name}`)
    }
    const snapshot = new Map<string, number | undefined>()
    for (const { key, timestamp, value } of written.toSorted((a, b) => a.timestamp - b.timestamp))
      if (timestamp <= this.syncedAt) snapshot.set(key, value === undefined ? value : timestamp)
    for (const [key, version] of snapshot) {
      if (this.rows.get(key) === version) continue
      assert.equal(this.rows.get(key), await versionAt(key, this.syncedAt), `the row ${key}`)
    }
  }
}

export class Mirrors {
  private readonly world: World
  private readonly prefix: string
  private readonly mirrors = Array.from({ length: MIRRORS }, () => new Mirror())
  private readonly stop = new AbortController()

  constructor(world: World, prefix: string) {
    this.world = world
    this.prefix = prefix
  }

  start(): void {
    const { world } = this
    for (const mirror of this.mirrors)
      this.follow(world.random.fork(), mirror).catch((error: unknown) => world.violation(error))
  }

  /** @param last a timestamp above those of all writes */
  async verify(written: readonly Written[], last: number): Promise<void> {
    const { world } = this
    while (this.mirrors.some(({ resolved }) => resolved < last)) await world.pause(POLL_MS)
    this.stop.abort()
    const client = await world.newClient()
    const versionAt = async (key: string, at: number): Promise<number | undefined> =>
      (await retryUntilOk(world, () => client.get(key, { at })))?.timestamp
    for (const mirror of this.mirrors) await mirror.check(written, versionAt)
  }

  private async follow(random: SeededRandom, mirror: Mirror): Promise<void> {
    const { world, prefix } = this
    const { signal } = this.stop
    await world.pause(exponential(random, START_MS))
    while (!signal.aborted) {
      const process = await world.newClientProcess()
      const from = mirror.token === undefined ? {} : { from: mirror.token }
      const options = { prefix, initial: true, progress: true, signal, ...from }
      mirror.newest.clear()
      try {
        await process.during(async () => {
          for await (const event of process.client.watch(options)) {
            if (process.isOver) return
            mirror.record(event)
            if (world.active && random.float() < STOP_CHANCE) return
          }
        })
        await process.client.close()
      } catch (error) {
        if (!(error instanceof ClientCrashed || this.stop.signal.aborted)) throw error
      }
      await world.pause(exponential(random, 300))
    }
  }
}
