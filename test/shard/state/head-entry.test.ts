import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { keyOfText, timestamp, token } from '../../../src/base/ids.ts'
import { packHead, withoutValue } from '../../../src/shard/rows/outlines.ts'
import { encodeHead } from '../../../src/shard/rows/rows.ts'
import { HeadCacheBudget } from '../../../src/shard/state/head-cache-budget.ts'
import { HeadCache } from '../../../src/shard/state/head-cache.ts'
import { HeadEntry, type DirtyHistory } from '../../../src/shard/state/head-entry.ts'
import { isOutline } from '../../../src/versions/outline.ts'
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

const KEYS = 4
const aKey = fc.nat(KEYS - 1)
const aKind = fc.constantFrom('usual', 'expiring', 'tombstone', 'large', 'over a collected one')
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

describe('the versions of a key in the head cache', () => {
  it('keeps the order of versions across a split if the child is staged first', () => {
    const twin = new ModeledKey(new HeadCache(new HeadCacheBudget(Infinity), INCARNATION), 1)
    for (const at of [1, 2]) twin.write(simple(at), true)
    twin.cache = twin.cache.splitOff(1)
    twin.write(simple(3), true)
    twin.cache.stage(1, (_, superseded) => twin.checkStaged(superseded))
    assert.equal(twin.staged.length, 2)
  })

  it('matches a simple model whenever it is read, staged, cleaned up or split', async () => {
    await holds(
      fc.property(fc.array(aStep, { maxLength: 150, size: 'max' }), (steps) => {
        const budget = new HeadCacheBudget(Infinity)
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
        assert.equal(budget.usedBytes, bytesOfHeads(modeledKeys))
      }),
      200,
    )
  })
})

describe('a head entry', () => {
  const [whole, outline] = [simple(1), withoutValue(simple(2), 2000)]
  const changes: Record<string, (entry: HeadEntry) => void> = {
    write: (entry) => entry.setHead(whole, true),
    writeOverDelta: (entry) => entry.setHeadOverDelta(whole, 'delta', 5),
    load: (entry) => entry.loadHead(packed(whole) as string, 2000),
    omit: (entry) => entry.setOutline(outline),
    receive: (entry) => entry.setPacked(packed(whole), 2000),
  }

  it('knows whether its head is an outline after any two changes', () => {
    const place = { keyspace: KEYSPACE, key: keyOfText('key'), token: token(1) }
    for (const first of Object.keys(changes))
      for (const second of Object.keys(changes)) {
        const entry = new HeadEntry(place, INCARNATION)
        entry.setHead(whole, false)
        for (const name of [first, second]) {
          changes[name]!(entry)
          assert.equal(entry.isOutline, isOutline(entry.packed), `${first}, then ${second}`)
        }
      }
  })
})

/** The bytes that a new cache with the same heads accounts for. */
function bytesOfHeads(modeledKeys: readonly ModeledKey[]): number {
  const cache = new HeadCache(new HeadCacheBudget(Infinity), INCARNATION)
  for (const { entry, head } of modeledKeys)
    cache.fill(entry, head && packHead(encodeHead(head, INCARNATION), INCARNATION, false), 0, false)
  return cache.usedBytes
}
