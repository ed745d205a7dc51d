/** The parts of a repository that need no cluster. */
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { EncryptionKey } from '../../src/backup/repository/encryption-key.ts'
import { compressBlock, decodeFile, encodeFile } from '../../src/backup/repository/file-format.ts'
import { chainTo, intervalsOf, subtract } from '../../src/backup/repository/intervals.ts'
import type { Interval } from '../../src/backup/repository/intervals.ts'
import { LEASE_MS, WriterLock } from '../../src/backup/repository/lock.ts'
import { Repository } from '../../src/backup/repository/repository.ts'
import { ChangeIndex } from '../../src/backup/restore/change-index.ts'
import { rateLimitOf } from '../../src/backup/runtime.ts'
import { NodeTime, RigTime } from '../cluster/rig/rig-time.ts'
import { MemoryStore } from './memory-store.ts'
import { assertError, failsWith, hastyRuntime } from './support.ts'
import { runs } from '../properties.ts'

const KEY = new EncryptionKey('ab'.repeat(32))
const OTHER_KEY = new EncryptionKey('cd'.repeat(32))
const CONTENT = { clusterId: 'c', keyspaces: null }

describe('a backup file', () => {
  const blocks = [Buffer.from('a secret value'), Buffer.alloc(3000, 7)]
  for (const key of [undefined, KEY.forRepository('r')]) {
    const identity = { repository: 'r', path: 'a/b', key }
    const file = encodeFile(identity, blocks.map(compressBlock))
    const kind = key === undefined ? 'plain' : 'encrypted'

    it(`returns its blocks, and shows them only if it is plain (${kind})`, () => {
      assert.deepEqual([...decodeFile(identity, file)], blocks)
      assert.equal(file.includes('secret'), key === undefined)
    })

    it(`is rejected after a bit flip in any byte, a truncation or a move (${kind})`, () => {
      const rejected = (content: Buffer, place = identity) =>
        assert.throws(
          () => decodeFile(place, content),
          (error) => assertError(error, 'damaged', /^a\/. is damaged/),
        )
      for (let offset = 0; offset < file.length; offset++) {
        const flipped = Buffer.from(file)
        flipped[offset]! ^= 1 << (offset % 8)
        rejected(flipped)
      }
      for (let length = 0; length < file.length; length++) rejected(file.subarray(0, length))
      rejected(file, { ...identity, path: 'a/c' })
      rejected(file, { ...identity, repository: 'other' })
    })
  }

  it('is rejected if it has a valid checksum but was not encrypted with the key', () => {
    const identity = { repository: 'r', path: 'a', key: KEY.forRepository('r') }
    for (const key of [undefined, OTHER_KEY.forRepository('r')]) {
      const file = encodeFile({ ...identity, key }, blocks.map(compressBlock))
      assert.throws(() => decodeFile(identity, file), /not encrypted with the key/)
    }
  })
})

describe('opening a backup repository', () => {
  it('fails where there is none, and creates none among other files', async () => {
    const store = new MemoryStore([['photos/cat.jpg', Buffer.from('cat')]])
    await failsWith(Repository.open(store, undefined), 'no-repository', /not a backup repository/)
    await failsWith(Repository.create(store, undefined, CONTENT), 'no-repository', /not empty.*cat/)
    assert.deepEqual(store.paths(/./), ['photos/cat.jpg'])
  })

  it('fails with a wrong, missing or needless key, and names the key id', async () => {
    const [encrypted, plain] = [new MemoryStore(), new MemoryStore()]
    await Repository.create(encrypted, KEY, CONTENT)
    await Repository.create(plain, undefined, CONTENT)
    await failsWith(
      Repository.open(encrypted, OTHER_KEY),
      'wrong-key',
      RegExp(`${KEY.id}.*${OTHER_KEY.id}`),
    )
    await failsWith(Repository.open(encrypted, undefined), 'wrong-key', /--key-file/)
    await failsWith(Repository.open(plain, KEY), 'wrong-key', /is not encrypted/)
    assert.throws(() => new EncryptionKey('a passphrase'), /64 hexadecimal digits/)
  })

  it('fails for a newer format', async () => {
    const store = new MemoryStore([['repository.json', Buffer.from('{"format":2}')]])
    await failsWith(Repository.open(store, undefined), 'newer-format', /format 2.*newer release/)
  })

  it('fails after a bit flip anywhere in its descriptor', async () => {
    const original = new MemoryStore()
    await Repository.create(original, KEY, CONTENT)
    for (let offset = 0; offset < original.bytes; offset++) {
      const store = new MemoryStore(original.files)
      store.flipBit('repository.json', offset)
      await failsWith(Repository.open(store, KEY), 'damaged', /repository.json is damaged/)
    }
  })
})

describe('restorable intervals', () => {
  const span = fc.tuple(fc.nat(40), fc.oneof(fc.constant(0), fc.nat(12)))
  const spans = fc.array(
    span.map(([from, length]) => ({ from, to: from + length })),
    { maxLength: 14 },
  )
  const moments = Array.from({ length: 55 }, (_, at) => at)
  const within = (intervals: readonly Interval[], at: number) =>
    intervals.some(({ from, to }) => from <= at && at <= to)

  it('contain exactly the moments that a snapshot and a chain of segments reach', async () => {
    await fc.assert(
      fc.property(spans, (parts) => {
        let isReached = false
        for (const at of moments) {
          isReached &&= parts.some(({ from, to }) => from < at && at <= to)
          isReached ||= parts.some(({ from, to }) => from === at && to === at)
          assert.equal(within(intervalsOf(parts), at), isReached)
          const chain = chainTo(parts, at)
          assert.equal(chain !== undefined && within(intervalsOf(chain), at), isReached)
        }
      }),
    )
  })

  it('can be subtracted', async () => {
    await fc.assert(
      fc.property(spans.map(intervalsOf), spans.map(intervalsOf), (a, b) => {
        for (const at of moments)
          assert.equal(within(subtract(a, b), at), within(a, at) && !within(b, at))
      }),
    )
  })
})

describe("a repository's lock", () => {
  let time: RigTime
  let store: MemoryStore
  let repository: Repository
  beforeEach(async () => {
    time = new RigTime()
    store = new MemoryStore()
    repository = await Repository.create(store, undefined, CONTENT)
  })

  function contend(host: string, isRunning = true, pidNamespace = 'initial') {
    const clock = new NodeTime(time)
    const runtime = { ...hastyRuntime(), clock, scheduler: clock }
    const self = {
      host,
      pid: 7,
      pidNamespace,
      command: 'kvctl backup run',
      isRunning: () => isRunning,
    }
    const startMs = time.nowMs
    return time
      .waitFor(WriterLock.acquire(repository, runtime, self), 'the lock')
      .then((lock) => ({ lock, clock, waitedMs: time.nowMs - startMs }))
  }

  it('refuses a second writer and names the first, until that releases it', async () => {
    const { lock } = await contend('alpha')
    await time.pass(10 * LEASE_MS)
    await failsWith(
      contend('beta'),
      'locked',
      /"kvctl backup run" \(process 7 on alpha, since 2023/,
    )
    await lock.release()
    assert.equal((await contend('beta')).waitedMs, 0)
    assert.equal(store.paths(/^locks/).length, 1)
  })

  it('passes on from a killed writer after a lease, and at once on its host', async () => {
    ;(await contend('alpha')).clock.kill()
    const second = await contend('beta')
    assert.equal(second.waitedMs, LEASE_MS)
    second.clock.kill()
    assert.equal((await contend('beta', false)).waitedMs, 0)
  })

  it('is not taken from a live writer in another container with the same host name', async () => {
    const { lock } = await contend('alpha')
    await failsWith(contend('alpha', false, 'container'), 'locked', /on alpha/)
    lock.check()
  })

  it('is not regained by a paused writer, even after its file number was deleted', async () => {
    const first = await contend('alpha')
    first.clock.pause()
    const second = await contend('beta')
    await time.pass(LEASE_MS)
    first.clock.resume()
    await time.pass(1)
    assert.throws(() => first.lock.check(), /another writer took over/)
    await first.lock.release()
    await failsWith(contend('gamma'), 'locked', /on beta/)
    second.lock.check()
  })

  it('is taken over if its file is damaged', async () => {
    await (await contend('alpha')).lock.release()
    store.flipBit(store.paths(/^locks/)[0]!)
    assert.equal((await contend('beta')).waitedMs, LEASE_MS)
  })

  it('survives a time in which it cannot be renewed', async () => {
    const { lock } = await contend('alpha')
    store.capacity = 0
    await time.pass(2 * LEASE_MS)
    store.capacity = Infinity
    await failsWith(contend('beta'), 'locked', /on alpha/)
    lock.check()
  })
})

describe('the change index of a restore', () => {
  for (const [place, memoryBytes] of [
    ['memory', Infinity],
    ['a file', 0],
  ] as const) {
    it(`keeps the newest timestamp of each key in ${place}`, async () => {
      const changes = fc.array(
        fc.tuple(fc.string({ maxLength: 2 }), fc.integer({ min: 1, max: 2 ** 52 })),
        { size: 'medium' },
      )
      await fc.assert(
        fc.property(changes, (all) => {
          const index = new ChangeIndex(all.length, memoryBytes)
          for (const [key, at] of all) index.add(key, at)
          for (const key of [...all.map(([each]) => each), 'absent']) {
            const times = all.filter(([each]) => each === key).map(([, at]) => at)
            assert.equal(index.newest(key), Math.max(0, ...times))
          }
          index.close()
        }),
        runs(10),
      )
    })
  }
})

describe('the rate limit of a backup', () => {
  it('holds for all workers together', async () => {
    const time = new RigTime()
    const clock = new NodeTime(time)
    const rate = rateLimitOf({ ...hastyRuntime(), clock, scheduler: clock }, 1000)
    const startMs = time.nowMs
    const worker = async () => {
      for (let step = 0; step < 5; step++) await rate.take(200)
    }
    await time.waitFor(Promise.all([worker(), worker(), worker()]), 'the transfer')
    assert.equal(time.nowMs - startMs, 3000)
  })
})
