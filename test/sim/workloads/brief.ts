/**
 * Workload: TTLs. Each key has one writer, which puts values with or without a TTL, sometimes with
 * `ifAbsent`, and tracks the outcomes. Readers read at past timestamps, where expiry is evaluated
 * at the read timestamp. A value must be visible until its expiry, as far as the outcomes are
 * known, and never at or after it [TTL].
 *
 * Another writer puts leases with a relative TTL, which must count from the write's timestamp.
 */
import assert from 'node:assert/strict'
import type { Client } from '../../../src/client/api/client.ts'
import type { Entry } from '../../../src/client/wire/entries.ts'
import type { KeyVersion } from '../../../src/client/api/reads/history.ts'
import type { PutOptions } from '../../../src/client/api/options/options.ts'
import { choose } from '../faults.ts'
import type { World } from '../world.ts'
import { retryUntilOk, startWorkers, type Worker, type Workload } from './workload.ts'

const WRITERS = 3
const READERS = 2
const LEASES = ['brief-lease-0', 'brief-lease-1', 'brief-lease-2']
const LEASE_MS = 700
const WRITE_PAUSE_MS = 400
const READ_PAUSE_MS = 150
/** Maximum age of a historical read. */
const BACK_MS = 4_000
const MICROS = 1_000
/** Probability that a writer resolves an unknown outcome before it continues. */
const RESOLVES = 0.5

/** A version that certainly exists. */
interface Written {
  readonly value: string
  readonly at: number
  /** Expiry timestamp; 0 = never. */
  readonly expiry: number
}

/**
 * A write with an unknown outcome. It may still be applied, even after writes that started later.
 */
interface Loose {
  readonly value: string
  readonly expiry: number
  readonly ifAbsent: boolean
  /** The timestamp of a version that existed before the write started. */
  readonly after: number
}

/** The key before its first version. */
const NOTHING: Written = { value: '', at: 0, expiry: 1 }

/** The known and possible versions of a key. */
class Known {
  /** In timestamp order. */
  readonly versions: Written[] = []
  readonly loose = new Map<string, Loose>()

  begins(write: Omit<Loose, 'after'>): void {
    this.loose.set(write.value, { ...write, after: this.newestAt(Infinity).at })
  }

  /** Records the now known timestamp of this value's write. */
  happened(value: string, at: number): void {
    const write = this.loose.get(value)
    if (write === undefined) {
      const known = this.versions.find((version) => version.value === value)
      assert.equal(at, known?.at, `${value} has a different timestamp now, or had been rejected`)
      return
    }
    const { after, expiry, ifAbsent } = write
    assert(at > after, `${value} is of ${at}, but was begun after ${after}`)
    this.loose.delete(value)
    const below = this.newestAt(at)
    assert(below.at < at, `${value} and ${below.value} are both of ${at}`)
    assert(
      !ifAbsent || this.mayBeAbsent(at),
      `${value} was put at ${at} with ifAbsent over ${below.value}, which expires at ${below.expiry}`,
    )
    this.versions.splice(this.versions.indexOf(below) + 1, 0, { value, at, expiry })
  }

  /** The newest certain version at this timestamp. */
  newestAt(at: number): Written {
    return this.versions.findLast((version) => version.at <= at) ?? NOTHING
  }

  mayBeAbsent(at: number): boolean {
    if (!isAlive(this.newestAt(at), at)) return true
    return [...this.loose.values()].some((write) => write.after < at && !isAlive(write, at))
  }
}

function isAlive({ expiry }: { readonly expiry: number }, at: number): boolean {
  return expiry === 0 || expiry > at
}

export class Brief implements Workload {
  readonly name = 'brief'
  private readonly world: World
  private readonly known = Array.from({ length: WRITERS }, () => new Known())
  private count = 0

  constructor(world: World) {
    this.world = world
  }

  async run(): Promise<void> {
    const workers = await startWorkers(this.world, WRITERS + READERS + 1, 1_100)
    const holder = workers.at(-1)!
    await Promise.all([
      holder.loop(2 * WRITE_PAUSE_MS, () => this.lease(holder)),
      ...workers
        .slice(0, -1)
        .map((worker, i) =>
          i < WRITERS
            ? worker.loop(WRITE_PAUSE_MS, () => this.write(worker, i))
            : worker.loop(READ_PAUSE_MS, () => this.readPast(worker)),
        ),
    ])
  }

  async verify(): Promise<void> {
    const client = await this.world.newClient()
    for (let which = 0; which < WRITERS; which++) {
      this.checkHistory(which, await this.allVersions(client, keyOf(which)))
    }
    for (const key of LEASES) {
      for (const { timestamp, expiry } of await this.allVersions(client, key)) {
        assert.equal(expiry - timestamp, LEASE_MS * MICROS, `the TTL of ${key} at ${timestamp}`)
      }
    }
  }

  /** Takes one lease if it is free, or all of them in one transaction. */
  private async lease(worker: Worker): Promise<void> {
    const timeoutMs = worker.timeoutMs()
    const then = LEASES.map((key) => ({ op: 'put', key, value: 'held', ttlMs: LEASE_MS }) as const)
    const takesAll = worker.random.float() < 0.5
    await worker.ask(takesAll ? 'take all leases' : 'take a lease', timeoutMs, async () => {
      if (takesAll) await worker.client.transactOnce({ then }, { timeoutMs })
      else
        await worker.client.put(LEASES[0]!, 'held', { ifAbsent: true, ttlMs: LEASE_MS, timeoutMs })
    })
  }

  private async write(worker: Worker, which: number): Promise<void> {
    const { random } = worker
    const known = this.known[which]!
    const timeoutMs = worker.timeoutMs()
    const ttlMs = choose(random, [0, 300, 1_000, 3_000])
    const expiry = ttlMs === 0 ? 0 : worker.client.dispatcher.clusterClock.now() + ttlMs * MICROS
    const ifAbsent = random.float() < 0.3
    const value = `v${++this.count}`
    const options: PutOptions = { expiry, ifAbsent, timeoutMs }
    known.begins({ value, expiry, ifAbsent })
    const ended = await worker.ask(`put ${keyOf(which)} ${value} until ${expiry}`, timeoutMs, () =>
      worker.client.put(keyOf(which), value, options),
    )
    if (ended.type === 'ok') known.happened(value, ended.response.timestamp)
    else if (ended.type === 'fail') known.loose.delete(value)
    else if (random.float() < RESOLVES) {
      // A writer that does not resolve continues while its write may still be applied.
      const resolved = await worker.resolved(ended)
      if (resolved === 'fail') known.loose.delete(value)
    }
  }

  private async readPast(worker: Worker): Promise<void> {
    const { random } = worker
    const which = random.integer(0, WRITERS - 1)
    const timeoutMs = worker.timeoutMs()
    const now = worker.client.dispatcher.clusterClock.now()
    const at = now - random.integer(0, BACK_MS) * MICROS
    const ended = await worker.ask(`read ${keyOf(which)} at ${at}`, timeoutMs, () =>
      worker.client.get(keyOf(which), { at, timeoutMs }),
    )
    if (ended.type === 'ok') this.checkRead(which, at, ended.response)
  }

  private checkRead(which: number, at: number, entry: Entry | undefined): void {
    const known = this.known[which]!
    const read = `${keyOf(which)} at ${at}`
    if (entry === undefined) {
      const { value, expiry } = known.newestAt(at)
      assert(known.mayBeAbsent(at), `${read} is absent; ${value} was to live until ${expiry}`)
      return
    }
    const { value, timestamp, expiry } = entry
    known.happened(value as string, timestamp)
    const newest = known.newestAt(at)
    assert.equal(value, newest.value, `${read}, of ${newest.at}`)
    assert.equal(expiry, newest.expiry, `${read}, its expiry`)
    assert(isAlive(newest, at), `${read} has a value that expired at ${expiry}`)
  }

  /** Oldest first. */
  private async allVersions(client: Client, key: string): Promise<KeyVersion[]> {
    const found: KeyVersion[] = []
    for (let at = Infinity; ; at = found.at(-1)!.timestamp - 1) {
      const options = { limit: 100, timeoutMs: 5_000, ...(at === Infinity ? {} : { at }) }
      const page = await retryUntilOk(this.world, () => client.history(key, options))
      found.push(...page.versions)
      if (page.complete) return found.reverse()
      assert(page.versions.length > 0, `the history of ${key} does not end`)
    }
  }

  /** Checks that every certain version exists, and no others but those with an unknown outcome. */
  private checkHistory(which: number, found: readonly KeyVersion[]): void {
    const { versions, loose } = this.known[which]!
    const certain = new Map(versions.map((version) => [version.at, version]))
    for (const { timestamp, value, expiry } of found) {
      if (value === undefined && expiry === 0) {
        // A put that arrived after its expiry is a delete.
        const known = certain.get(timestamp)
        const puts = known === undefined ? [...loose.values()] : [known]
        assert(
          puts.some((put) => !isAlive(put, timestamp)),
          `${keyOf(which)} was deleted at ${timestamp}`,
        )
        certain.delete(timestamp)
        continue
      }
      const one =
        certain.get(timestamp) ??
        [...loose.values()].find((write) =>
          value === undefined ? write.expiry === expiry : write.value === value,
        )
      const shownAs = `${keyOf(which)} at ${timestamp} in history`
      assert(
        one !== undefined,
        `${shownAs}: ${String(value)} with expiry ${expiry} was never written`,
      )
      assert.equal(expiry, one.expiry, shownAs)
      // A version that expired before the next one was written has no value.
      if (value !== undefined || expiry === 0) assert.equal(value, one.value, shownAs)
      certain.delete(timestamp)
      loose.delete(one.value)
    }
    const [missing] = certain.values()
    assert(missing === undefined, `${keyOf(which)}: ${missing?.value} is not in history`)
  }
}

function keyOf(which: number): string {
  return `brief-${which}`
}
