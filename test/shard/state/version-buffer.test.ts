import assert from 'node:assert/strict'
import fc from 'fast-check'
import { keyOfText, timestamp, token } from '../../../src/base/ids.ts'
import { HeadCacheBudget } from '../../../src/shard/state/head-cache-budget.ts'
import { HeadCache } from '../../../src/shard/state/head-cache.ts'
import type { DirtyHistory, HeadEntry } from '../../../src/shard/state/head-entry.ts'
import { VersionBuffer, VersionBufferPages } from '../../../src/shard/state/version-buffer.ts'
import { packVersion, timestampOf } from '../../../src/versions/packed-version.ts'
import type { Version } from '../../../src/versions/version.ts'
import { holds } from '../../versions/support.ts'
import { KEYSPACE, version } from '../replica.ts'

const INCARNATION = 'x'

/**
 * A simple version with a distinct byte value. When decoded, the value is a view of the source
 * buffer.
 */
function simple(at: number, size = 2000): Version {
  return { ...version(at), value: { type: 'bytes', value: Buffer.alloc(size, `${at},`) } }
}

const packed = (of: Version) => packVersion(of, INCARNATION)

/** Collects all pages that are taken from now on. */
function pagesTaken(pages: VersionBufferPages): ReadonlySet<unknown> {
  const used = new Set<unknown>()
  const take = pages.take.bind(pages)
  pages.take = () => {
    const page = take()
    used.add(page)
    return page
  }
  return used
}

/** Records the versions that are replayed to it. */
class Key {
  readonly versions: string[] = []

  replayed(text: string): void {
    this.versions.push(text)
  }
}

describe('the version buffer of a shard', () => {
  it('keeps its entries while another buffer shares their pages, and releases the pages', () => {
    const pages = new VersionBufferPages(Infinity)
    const [slow, busy] = [
      new VersionBuffer(pages, INCARNATION),
      new VersionBuffer(pages, INCARNATION),
    ]
    const key = new Key()
    const kept: Version[] = []
    for (let at = 1; at <= 500; at++) {
      busy.append(new Key(), simple(at))
      if (at % 100 === 1) slow.append(key, kept[kept.push(simple(1000 + at)) - 1]!)
      if (at % 40 === 0) busy.replay()
    }
    slow.replay()
    assert.deepEqual(key.versions, kept.map(packed))
  })

  it('returns versions that stay intact when their page is reused', () => {
    const buffer = new VersionBuffer(new VersionBufferPages(Infinity), INCARNATION)
    const read = buffer.versionOf(buffer.append(new Key(), simple(1)))
    buffer.replay()
    buffer.append(new Key(), simple(2))
    assert.deepEqual(read.value, simple(1).value)
  })

  it('is replayed in parts if a hot key creates very many entries', () => {
    const buffer = new VersionBuffer(new VersionBufferPages(Infinity), INCARNATION)
    const key = new Key()
    let last = 0
    for (let at = 1; at <= 10_000; at++) last = buffer.append(key, simple(at, 1))
    assert.equal(key.versions.length, 8192)
    assert.equal(buffer.timestampOf(last), 10_000)
  })

  it('needs no new pages under a steady load', () => {
    const pages = new VersionBufferPages(Infinity)
    const buffer = new VersionBuffer(pages, INCARNATION)
    const used = pagesTaken(pages)
    for (let at = 1; at <= 3000; at++) {
      buffer.append(new Key(), simple(at))
      if (at % 100 === 0) buffer.replay()
    }
    assert.equal(used.size, 4, 'as many pages as a hundred entries fill')
  })
})

const KEYS = 4
const aKey = fc.nat(KEYS - 1)
const aKind = fc.constantFrom('usual', 'expiring', 'tombstone', 'large', 'over a collected one')
/** The small budget runs out of pages. Nothing is evicted, because the budget is never enforced. */
const aBudget = fc.constantFrom(0, Infinity)
const aStep = fc.oneof(
  { weight: 12, arbitrary: fc.record({ write: aKey, kind: fc.constant('usual' as const) }) },
  { weight: 3, arbitrary: fc.record({ write: aKey, kind: aKind }) },
  { weight: 3, arbitrary: fc.record({ look: aKey, at: fc.constantFrom('head', 'past') }) },
  { weight: 3, arbitrary: fc.constantFrom('seal', 'clean', 'split') },
)

function versionOfKind(kind: string, at: number): Version {
  if (kind === 'expiring') return { ...simple(at), expiry: timestamp(at + 1000) }
  if (kind === 'tombstone') return { ...simple(at), value: undefined }
  return simple(at, kind === 'large' ? 3000 : 1000 + at)
}

/** A superseded version, and when it was superseded. */
type Past = readonly [version: unknown, supersededAt: number]

const pastOf = (rows: readonly DirtyHistory[] = []): Past[] =>
  rows.map((row) => [row.packed, timestampOf(row.successor)])

/** A key in a cache, together with a simple model of what the cache must report for it. */
class ModeledKey {
  head: Version | undefined
  staged: Past[] = []
  pending: Past[] = []
  cache: HeadCache
  readonly entry: HeadEntry

  constructor(cache: HeadCache, index: number) {
    const place = { keyspace: KEYSPACE, key: keyOfText(`key-${index}`), token: token(index) }
    cache.fill(place, undefined, 0, false)
    this.cache = cache
    this.entry = cache.get(KEYSPACE, place.key)!
  }

  write(next: Version, keepPrevious: boolean): void {
    this.cache.write(this.entry, next, keepPrevious)
    if (keepPrevious && this.head) this.pending.push([packed(this.head), next.timestamp])
    this.head = next
  }

  checkHead(): void {
    const { version: found, timestamp: at } = this.entry
    assert.equal(at, this.head?.timestamp)
    assert.deepEqual(found && packed(found), this.head && packed(this.head))
  }

  checkPast(): void {
    assert.deepEqual(pastOf(this.entry.history), [...this.staged, ...this.pending])
  }

  checkStaged(superseded: readonly DirtyHistory[]): void {
    assert.deepEqual(this.entry.packed, packed(this.head!))
    assert.deepEqual(pastOf(superseded), this.pending)
    this.staged.push(...this.pending.splice(0))
  }
}

describe('a head cache with a version buffer', () => {
  it('retains few pages even if a slow shard leaves an entry in each page of a busy one', () => {
    const budget = new HeadCacheBudget(2 ** 20)
    const [slow, busy] = [0, 1].map(
      (index) => new ModeledKey(new HeadCache(budget, INCARNATION), index),
    )
    const used = pagesTaken(budget.pages)
    const flush = (twin: ModeledKey, sequence: number): void => {
      twin.cache.stage(sequence, (_, superseded) => twin.checkStaged(superseded))
      twin.cache.cleanUpTo(sequence)
    }
    for (let at = 1; at <= 3000; at++) {
      busy!.write(simple(at), true)
      if (at % 30 === 0) slow!.write(simple(at, 10), true)
      if (at % 100 === 0) flush(busy!, at)
    }
    assert.equal(used.size, 8, 'half of the budget')
    flush(slow!, 1)
    assert(budget.pages.hasCapacity)
  })

  it('keeps the order of versions across a split if the child is staged first', () => {
    const twin = new ModeledKey(new HeadCache(new HeadCacheBudget(Infinity), INCARNATION), 1)
    for (const at of [1, 2]) twin.write(simple(at), true)
    twin.cache = twin.cache.splitOff(1)
    twin.write(simple(3), true)
    twin.cache.stage(1, (_, superseded) => twin.checkStaged(superseded))
    assert.equal(twin.staged.length, 2)
  })

  it('matches a simple model whenever it is read, staged, cleaned up or split', () => {
    holds(
      fc.property(fc.array(aStep, { maxLength: 150, size: 'max' }), aBudget, (steps, bytes) => {
        const budget = new HeadCacheBudget(bytes)
        const caches = [new HeadCache(budget, INCARNATION)]
        const modeledKeys = Array.from(
          { length: KEYS },
          (_, index) => new ModeledKey(caches[0]!, index),
        )
        let sequence = 0
        const stage = (): void => {
          sequence++
          for (const cache of caches) {
            cache.stage(sequence, (entry, superseded) =>
              modeledKeys[entry.token]!.checkStaged(superseded),
            )
          }
        }
        const clean = (): void => {
          for (const cache of caches) cache.cleanUpTo(sequence)
          for (const twin of modeledKeys) twin.staged = []
        }
        const split = (): void => {
          const from = KEYS - caches.length
          if (from > 0) caches.push((modeledKeys[from]!.cache = caches[0]!.splitOff(from)))
        }
        steps.forEach((step, at) => {
          if (typeof step === 'string') ({ seal: stage, clean, split })[step]()
          else if ('write' in step) {
            const keepPrevious = step.kind !== 'over a collected one'
            modeledKeys[step.write]!.write(versionOfKind(step.kind, at + 1), keepPrevious)
          } else if (step.at === 'head') modeledKeys[step.look]!.checkHead()
          else modeledKeys[step.look]!.checkPast()
        })
        stage()
        clean()
        assert(
          modeledKeys.every(({ pending }) => pending.length === 0),
          'a version was not staged',
        )
        assert.equal(
          budget.usedBytes,
          bytesOfHeads(modeledKeys),
          'buffered versions are accounted at their size after replay',
        )
      }),
      200,
    )
  })
})

/** The bytes that a new cache with the same heads accounts for. */
function bytesOfHeads(modeledKeys: readonly ModeledKey[]): number {
  const cache = new HeadCache(new HeadCacheBudget(Infinity), INCARNATION)
  for (const { entry, head } of modeledKeys) cache.fill(entry, head, 0, false)
  return cache.usedBytes
}
