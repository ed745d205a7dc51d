/** A watch with initial rows, against a model store that repeats events and forgets history. */
import assert from 'node:assert/strict'
import { SeededRandom } from '../../../src/base/random.ts'
import type { wire } from '../../../src/net/wire/protobuf.ts'
import {
  SyncedWatch,
  type Polled,
  type ScannedPage,
  type WatchCalls,
} from '../../../src/net/wire/synced-watch.ts'

interface Row {
  readonly keyBytes: Buffer
  readonly timestamp: number
  readonly isDeleted: boolean
}

const KEYS = 50
const PAGE_ROWS = 3
/** Each write takes a microsecond. A token holds whole milliseconds. */
const RETENTION_MICROS = 1000
/** How far the resolved timestamp, and the clock of a gateway, trail the newest write. */
const LAG_MICROS = 6
const CLOCK_LAG_MICROS = 40

class Store implements WatchCalls<Row, Polled<Row>> {
  clusterId = 'one'
  keyspaceId = 1
  /** No change up to this timestamp is sent again. */
  maxResolved = 0
  readonly versions: Row[] = []
  private readonly random: SeededRandom

  constructor(random: SeededRandom) {
    this.random = random
    this.write(2 * KEYS)
  }

  now(): number {
    return this.versions.length
  }

  write(count: number): void {
    for (let i = 0; i < count; i++) {
      const keyBytes = Buffer.of(this.random.integer(1, KEYS))
      const isDeleted = this.random.float() < 0.15
      this.versions.push({ keyBytes, timestamp: this.now() + 1, isDeleted })
    }
  }

  rowsAt(at: number): Row[] {
    const newest = new Map(this.versions.slice(0, at).map((row) => [row.keyBytes[0]!, row]))
    return [...newest.values()].filter((row) => !row.isDeleted).sort(byKey)
  }

  scan({ at, floor, after, cursor }: wire.ScanRequest.$Properties): Promise<ScannedPage<Row>> {
    const readAt = this.retained(at ?? Math.max(floor ?? 0, this.now() - CLOCK_LAG_MICROS))
    const last = (cursor ?? after)?.[0] ?? 0
    const rest = this.rowsAt(readAt).filter(({ keyBytes }) => keyBytes[0]! > last)
    const rows = rest.slice(0, PAGE_ROWS)
    const next = rest.length > rows.length ? rows.at(-1)!.keyBytes : Buffer.of()
    const { keyspaceId } = this
    return Promise.resolve({
      rows,
      cursor: next,
      readAt,
      keyspaceId,
      retentionMs: RETENTION_MICROS / 1000,
    })
  }

  /** Sends a part of the changes, of which the newest come again with the next response. */
  poll(token: Uint8Array, from: number): Promise<Polled<Row>> {
    this.write(1)
    const start = token.length > 0 ? Number(Buffer.from(token).toString()) : from || this.now()
    const end = Math.min(this.now(), this.retained(start) + this.random.integer(10, 800))
    const resolved = token.length > 0 ? Math.max(start, end - LAG_MICROS) : start
    const changes = token.length > 0 ? this.versions.slice(start, end) : []
    this.maxResolved = Math.max(this.maxResolved, resolved)
    return Promise.resolve({ changes, token: Buffer.from(String(resolved)), resolved })
  }

  private retained(at: number): number {
    assert.ok(at >= this.now() - RETENTION_MICROS, 'the history is gone')
    return at
  }
}

const byKey = (a: Row, b: Row): number => Buffer.compare(a.keyBytes, b.keyBytes)

/** Follows a watch until it is in sync and up to date, and checks each event. */
async function follow(seed: number, writesPerRow: number, resumeChance: number) {
  const random = new SeededRandom(seed)
  const store = new Store(random)
  const copy = new Map<number, Row>()
  const initial: Row[] = []
  let watch = new SyncedWatch({}, store)
  let syncedAt = 0
  let mayRepeat = false
  const resumes = (token: Uint8Array): boolean => {
    if (random.float() >= resumeChance) return false
    watch = new SyncedWatch({ token }, store)
    return (mayRepeat = true)
  }
  const apply = (row: Row): void => {
    const known = copy.get(row.keyBytes[0]!)?.timestamp ?? 0
    assert.ok(row.timestamp > known || mayRepeat, `seed ${seed}: a version came twice or late`)
    if (row.timestamp > known) copy.set(row.keyBytes[0]!, row)
    if (syncedAt === 0) initial.push(row)
  }
  /** The copy must have a version of each key that is at least as new as that at `at`. */
  const assertIncludes = (at: number): void => {
    const newest = new Map(store.versions.slice(0, at).map((row) => [row.keyBytes[0]!, row]))
    for (const [key, { timestamp, isDeleted }] of newest) {
      const known = copy.get(key)
      const isCurrent = known === undefined ? isDeleted : known.timestamp >= timestamp
      // A key that was created and deleted before its row was read is not reported.
      const wasDeleted = isDeleted && known?.isDeleted === true
      const goneSince = known === undefined && !store.rowsAt(store.now()).includes(newest.get(key)!)
      assert.ok(isCurrent || wasDeleted || goneSince, `seed ${seed}: key ${key} is stale at ${at}`)
    }
  }
  for (let polls = 0; polls < 12;) {
    const batch = await watch.next()
    if (batch.kind === 'rows') {
      for (const { row, token } of batch.rows) {
        assert.ok(!copy.has(row.keyBytes[0]!), `seed ${seed}: a row came twice`)
        const skipped = store.versions.slice(row.timestamp, store.maxResolved)
        assert.ok(
          skipped.every((other) => byKey(other, row) !== 0),
          `seed ${seed}: a stale row`,
        )
        apply(row)
        store.write(writesPerRow)
        if (resumes(token)) break
      }
      continue
    }
    if (batch.kind === 'synced') {
      assert.equal(syncedAt, 0)
      assertIncludes((syncedAt = batch.timestamp))
    } else {
      batch.changes.forEach(apply)
      if (syncedAt !== 0) polls++
      assertIncludes(batch.resolved)
    }
    resumes(batch.token)
  }
  const live = [...copy.values()].filter((row) => !row.isDeleted).sort(byKey)
  assert.deepEqual(live, store.rowsAt(store.now()), `seed ${seed}`)
  return { initial, snapshot: store.rowsAt(syncedAt), syncedAt }
}

describe('a watch with initial rows', () => {
  const SEEDS = Array.from({ length: 25 }, (_, i) => i + 1)

  it('delivers one snapshot and then each change once, wherever it resumes', async () => {
    for (const seed of SEEDS) {
      const { initial, snapshot } = await follow(seed, 1, seed % 2 ? 0.3 : 0)
      assert.deepEqual(initial, snapshot)
    }
  })

  it('gets in sync although its rows take longer than the retention', async () => {
    for (const seed of SEEDS) {
      const { syncedAt } = await follow(seed, 50, seed % 2 ? 0.05 : 0)
      assert.ok(syncedAt > 2 * KEYS + RETENTION_MICROS)
    }
  })

  it('fails if the keyspace is replaced before it is in sync', async () => {
    for (let batches = 1; ; batches++) {
      const store = new Store(new SeededRandom(1))
      const watch = new SyncedWatch({}, store)
      for (let i = 0; i < batches; i++) if ((await watch.next()).kind === 'synced') return
      store.keyspaceId++
      const rest = async (): Promise<void> => {
        while ((await watch.next()).kind !== 'synced');
      }
      await assert.rejects(rest, { code: 'KEYSPACE_UNKNOWN' })
    }
  })

  it('rejects a token that is damaged, of other keys, or of another cluster', async () => {
    const store = new Store(new SeededRandom(1))
    const watch = new SyncedWatch({}, store)
    await watch.next()
    const { token } = watch
    const resume = (request: wire.WatchRequest.$Properties) => () => new SyncedWatch(request, store)
    for (let i = 1; i < token.length; i++) {
      assert.throws(resume({ token: token.with(i, token[i]! ^ 1) }), { code: 'INVALID_ARGUMENT' })
      assert.throws(resume({ token: token.slice(0, i) }), { code: 'INVALID_ARGUMENT' })
    }
    assert.throws(resume({ token, prefix: Buffer.of(1) }), /of other keys/)
    store.clusterId = 'two'
    assert.throws(resume({ token }), { code: 'WRONG_CLUSTER' })
  })
})
