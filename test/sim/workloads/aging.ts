/**
 * Workload: historical reads under MVCC garbage collection. The keyspace retains history for one
 * second, and its keys are overwritten, deleted and expired. Each key has one writer, so its value
 * at any timestamp is known. A historical read must return exactly that value or
 * `SNAPSHOT_TOO_OLD`, and must return the value while a protected timestamp covers it.
 */
import assert from 'node:assert/strict'
import type { PlacementCommand, PlacementReply } from '../../../src/placement/commands/command.ts'
import { timestamp } from '../../../src/base/ids.ts'
import { choose } from '../faults.ts'
import type { World } from '../world.ts'
import { retryUntilOk, startWorkers, type Worker, type Workload } from './workload.ts'

const KEYSPACE = 'aging'
const RETENTION_MS = 1_000
const WORKERS = 3
const KEYS = 2
const PAUSE_MS = 100
const PROTECTION_MS = 600_000
/** Maximum clock offset. Beyond it nothing is guaranteed until the offset is detected. */
const CLOCK_DOUBT_MICROS = 2_000_000

interface Written {
  readonly at: number
  /** undefined = deleted. */
  readonly value: string | undefined
  /** Expiry timestamp; 0 = never. */
  readonly expiry: number
}

/** The known history of one key. After an unknown outcome, its writer moves to a new key. */
class KeyHistory {
  readonly key: string
  readonly versions: Written[] = []

  constructor(key: string) {
    this.key = key
  }

  at(time: number): string | undefined {
    const version = this.versions.findLast(({ at }) => at <= time)
    const isOver = version !== undefined && version.expiry !== 0 && version.expiry <= time
    return isOver ? undefined : version?.value
  }
}

interface Held {
  readonly keyHistory: KeyHistory
  readonly readAt: number
}

export class Aging implements Workload {
  readonly name = 'aging'
  private readonly world: World
  private keys = 0
  private readonly keyHistories: KeyHistory[] = []
  private readonly held: Held[] = []

  constructor(world: World) {
    this.world = world
  }

  async run(): Promise<void> {
    const workers = await startWorkers(this.world, WORKERS, 900)
    await this.place({ kind: 'set-settings', changes: { transactionLifetimeMs: RETENTION_MS } })
    await this.place({
      kind: 'create-keyspace',
      at: timestamp(0),
      name: KEYSPACE,
      partition: { kind: 'key' },
      policy: 'auto',
      retentionMs: RETENTION_MS,
      quotaBytes: 0,
    })
    await Promise.all(
      workers.map((worker) => {
        const own = Array.from({ length: KEYS }, () => this.newKey())
        return worker.loop(PAUSE_MS, () => this.step(worker, own))
      }),
    )
  }

  async verify(): Promise<void> {
    const client = await this.world.newClient()
    for (const keyHistory of this.keyHistories) {
      const last = keyHistory.versions.at(-1)
      if (last === undefined || last.expiry !== 0) continue
      const options = { keyspace: KEYSPACE, timeoutMs: 5_000 }
      const found = await retryUntilOk(this.world, () => client.getString(keyHistory.key, options))
      assert.equal(found, last.value, `${keyHistory.key} in the end`)
    }
    for (const { keyHistory, readAt } of this.held) {
      const options = { keyspace: KEYSPACE, timeoutMs: 5_000, at: readAt }
      if (this.clocksAreOff) return
      const found = await retryUntilOk(this.world, () => client.getString(keyHistory.key, options))
      assert.equal(found, keyHistory.at(readAt), `${keyHistory.key} at ${readAt}, which is held`)
    }
  }

  private newKey(): KeyHistory {
    const keyHistory = new KeyHistory(`aging-${this.keys++}`)
    this.keyHistories.push(keyHistory)
    return keyHistory
  }

  private async step(worker: Worker, own: KeyHistory[]): Promise<void> {
    const which = worker.random.integer(0, own.length - 1)
    const keyHistory = own[which]!
    const pick = worker.random.float()
    if (pick < 0.55) {
      if (await this.write(worker, keyHistory)) return
      // The key's value and its timestamp are unknown from here on.
      this.keyHistories.splice(this.keyHistories.indexOf(keyHistory), 1)
      own[which] = this.newKey()
    } else if (pick < 0.97) await this.read(worker, keyHistory)
    else await this.protect(worker, keyHistory)
  }

  /** Returns whether the outcome is known. */
  private async write(worker: Worker, { key, versions }: KeyHistory): Promise<boolean> {
    const { random } = worker
    const options = { keyspace: KEYSPACE, timeoutMs: worker.timeoutMs() }
    const value = `${worker.process}/${versions.length}`
    const pick = random.float()
    const now = worker.client.dispatcher.clusterClock.now()
    const expiry = pick < 0.2 && now > 0 ? now + choose(random, [500_000, 3_000_000]) : 0
    const deletes = pick > 0.75
    const ended = await worker.ask(`age ${key}`, options.timeoutMs, () =>
      deletes
        ? worker.client.delete(key, options)
        : worker.client.put(key, value, { ...options, expiry }),
    )
    if (ended.type === 'info') return false
    if (ended.type === 'fail') return true
    versions.push({ at: ended.response.timestamp, value: deletes ? undefined : value, expiry })
    return true
  }

  private async read(worker: Worker, keyHistory: KeyHistory): Promise<void> {
    const { random } = worker
    const held = this.held.filter((each) => each.keyHistory === keyHistory)
    const known = held.length > 0 && random.float() < 0.3 ? choose(random, held) : undefined
    const written = keyHistory.versions.at(-1 - random.integer(0, 12)) ?? keyHistory.versions.at(-1)
    if (written === undefined) return
    const at = known?.readAt ?? written.at + random.integer(0, 1_000)
    const expected = keyHistory.at(at)
    // Its newest version may be ahead of the current time on the node that serves the read.
    if (at > worker.client.dispatcher.newestTimestamp) return
    const options = { keyspace: KEYSPACE, timeoutMs: worker.timeoutMs(), at }
    const ended = await worker.ask(`${keyHistory.key} at ${at}`, options.timeoutMs, () =>
      worker.client.getString(keyHistory.key, options),
    )
    if (ended.type === 'ok') assert.equal(ended.response, expected, `${keyHistory.key} at ${at}`)
    else if (known !== undefined && ended.error.code === 'SNAPSHOT_TOO_OLD') {
      assert(this.clocksAreOff, `${keyHistory.key} at ${at}, which is held: ${ended.error.message}`)
    }
  }

  private async protect(worker: Worker, keyHistory: KeyHistory): Promise<void> {
    const readAt = keyHistory.versions.at(-1)?.at
    const node = this.world.cluster.running[0]
    if (readAt === undefined || node === undefined || this.clocksAreOff) return
    const reply = await this.placeOnce({
      kind: 'take-hold',
      at: timestamp(Math.max(readAt, node.time.wallMicros())),
      keyspace: 0,
      readAt: timestamp(readAt),
      purpose: `worker ${worker.process}`,
      lifeMs: PROTECTION_MS,
    })
    if (reply?.kind === 'hold') this.held.push({ keyHistory, readAt })
  }

  private async place(command: PlacementCommand): Promise<void> {
    while (this.world.active) {
      const reply = await this.placeOnce(command)
      if (reply !== undefined && reply.kind !== 'error') return
      await this.world.pause(200)
    }
  }

  /** Proposes the command once, as an administrator would, through any node that is up. */
  private async placeOnce(command: PlacementCommand): Promise<PlacementReply | undefined> {
    const { running } = this.world.cluster
    const node = running.length === 0 ? undefined : choose(this.world.random, running)
    const gone = new Promise<undefined>((resolve) => node?.onDown(() => resolve(undefined)))
    try {
      return await Promise.race([gone, node?.node.membership.placement.propose(command)])
    } catch {
      return undefined
    }
  }

  private get clocksAreOff(): boolean {
    return this.world.cluster.all.some(
      ({ time }) => Math.abs(time.wallOffsetMicros) > CLOCK_DOUBT_MICROS,
    )
  }
}
