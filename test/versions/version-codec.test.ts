import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { runs } from '../properties.ts'
import { ByteReader, ByteWriter, MalformedBytes } from '../../src/base/bytes.ts'
import { timestamp } from '../../src/base/ids.ts'
import {
  readClock,
  readVersion,
  writeClock,
  writeVersion,
} from '../../src/versions/version-codec.ts'
import {
  creationOfSimple,
  isSimple,
  packVersion,
  timestampOf,
  unpackVersion,
  writePacked,
} from '../../src/versions/packed-version.ts'
import { StoreEvent } from '../../src/versions/store-event.ts'
import type { Version } from '../../src/versions/version.ts'
import {
  assertSame,
  arbitraryClock,
  arbitraryTimestamp,
  arbitraryValue,
  clockOf,
  holds,
  INCARNATION,
  list,
  text,
  throughBytes,
} from './support.ts'

const STORE = `@${INCARNATION}`

const arbitraryVersion: fc.Arbitrary<Version> = fc
  .record({
    timestamp: arbitraryTimestamp,
    clock: arbitraryClock,
    place: fc.nat(6),
    counter: fc.integer({ min: 1, max: 2 ** 51 }),
    author: fc.oneof(fc.constant(''), fc.string({ unit: 'grapheme' })),
    expiry: fc.oneof(fc.constant(timestamp(0)), arbitraryTimestamp),
    value: fc.option(arbitraryValue, { nil: undefined }),
  })
  .map(({ place, counter, clock, ...rest }) => {
    const actor = clock.actors[place] ?? (place === 6 ? STORE : 'elsewhere')
    const { timestamp: at, author, expiry, value } = rest
    return { timestamp: at, clock, dot: { actor, counter }, author, expiry, value }
  })

/** A simple version: its only actor is the store, and it has no author. */
function plain(at: number): Version {
  return {
    timestamp: timestamp(at),
    clock: clockOf({ [STORE]: at }),
    dot: { actor: STORE, counter: at },
    author: '',
    expiry: timestamp(0),
    value: text('v'),
  }
}

function encode(version: Version, incarnation = INCARNATION): Buffer {
  const writer = new ByteWriter()
  writeVersion(writer, version, incarnation)
  return writer.finish()
}

describe('the encoding of a version', () => {
  it('round-trips', async () => {
    await holds(
      fc.property(arbitraryVersion, (version) => void throughBytes(version)),
      1000,
    )
    await holds(fc.property(arbitraryTimestamp, (at) => void throughBytes(plain(at))))
    const prunedDot = { actor: 'phöne', counter: 5 }
    const dots = [prunedDot, { actor: STORE, counter: 2 ** 50 }].map((dot) => ({
      ...dot,
      dropped: 2 ** 50,
    }))
    const pruned = { timestamp: 9, droppedBefore: 3, previous: 8, dots }
    const someFields = fc.subarray([
      ...[{ editedSince: 1 }, { recreatedAt: 2 ** 51 }],
      ...[{ pruned: { ...pruned, dots: [] } }, { pruned, prunedDot }],
    ])
    await holds(
      fc.property(arbitraryVersion, someFields, (version, fields) => {
        const { recreatedAt, ...rest } = Object.assign({ ...version }, ...fields) as Version
        const name = version.value === undefined ? 'emptySince' : 'recreatedAt'
        throughBytes({ ...rest, ...(recreatedAt !== undefined && { [name]: recreatedAt }) })
      }),
    )
  })

  it('adds nine bytes to the value if only the store has written the key', () => {
    assert.equal(encode(plain(1.7e15)).toString('hex'), '08' + '00060a24181e4000' + '010176')
  })

  it('does not use the short form if the clock or the dot differs in any way', () => {
    const at = 1000
    const nonSimple: Partial<Version>[] = [
      { clock: clockOf({ [STORE]: at }, 1) },
      { clock: clockOf({ [STORE]: at + 1 }) },
      { clock: clockOf({ tablet: at }), dot: { actor: 'tablet', counter: at } },
      { clock: clockOf({ [STORE]: at, tablet: 5 }) },
      { dot: { actor: STORE, counter: at - 1 } },
      { dot: { actor: 'tablet', counter: at } },
      { clock: clockOf({ '@other': at }) },
    ]
    for (const part of nonSimple) {
      const version = { ...plain(at), ...part }
      assertSame(throughBytes(version), version)
      assert.equal(encode(version)[0]! & 8, 0)
    }
  })

  it("omits the store's name, so that a new incarnation inherits the version", () => {
    const versions = [plain(1000), { ...plain(1000), clock: clockOf({ [STORE]: 1000, b: 7 }) }]
    for (const version of versions) {
      const read = readVersion(new ByteReader(encode(version)), 'next')
      assert.equal(read.dot.actor, '@next')
      assert.deepEqual(
        read.clock.actors,
        version.clock.actors.map((a) => (a === 'b' ? a : '@next')),
      )
    }
  })

  it('decodes the clock and the dot to one object if both are one event of the store', () => {
    const { clock, dot } = throughBytes(plain(1))
    assert.ok(clock instanceof StoreEvent)
    assert.equal(dot, clock)
  })

  it('is rejected when truncated anywhere', async () => {
    await holds(
      fc.property(arbitraryVersion, fc.nat(), (version, cut) => {
        const bytes = encode(version)
        const reader = new ByteReader(bytes, 0, cut % bytes.length)
        assert.throws(() => readVersion(reader, INCARNATION), MalformedBytes)
      }),
    )
  })

  it('throws only MalformedBytes for arbitrary bytes', async () => {
    await holds(
      fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => {
        try {
          readVersion(new ByteReader(bytes), INCARNATION)
        } catch (error) {
          assert.ok(error instanceof MalformedBytes)
        }
      }),
      5000,
    )
  })
})

describe('the encoding of a clock', () => {
  it('round-trips', async () => {
    await holds(
      fc.property(arbitraryClock, (clock) => {
        const writer = new ByteWriter()
        writeClock(writer, clock, INCARNATION)
        const reader = new ByteReader(writer.finish())
        assertSame(readClock(reader, INCARNATION), clock)
        reader.expectEnd()
      }),
    )
  })

  it('is rejected if the clock violates an invariant', () => {
    const broken: [string, [string, number][], number][] = [
      [
        'unsorted',
        [
          ['b', 1],
          ['a', 2],
        ],
        0,
      ],
      [
        'repeated',
        [
          ['a', 1],
          ['a', 2],
        ],
        0,
      ],
      ['at the dropped counter', [['a', 5]], 5],
      ['without a counter', [['a', 0]], 0],
    ]
    for (const [what, entries, dropped] of broken) {
      const writer = new ByteWriter().varint(entries.length)
      for (const [actor, counter] of entries) writer.utf8(actor).varint(counter)
      writer.varint(dropped)
      const reader = new ByteReader(writer.finish())
      assert.throws(() => readClock(reader, INCARNATION), MalformedBytes, what)
    }
  })
})

describe('a packed version', () => {
  it('is the same version, with the same bytes and timestamp, whatever its size', async () => {
    const sizes = fc.option(fc.integer({ min: 2030, max: 2060 }))
    await holds(
      fc.property(arbitraryVersion, sizes, (any, size) => {
        const version = size === null ? any : { ...any, value: text('v'.repeat(size)) }
        const packed = packVersion(version, INCARNATION)
        const writer = new ByteWriter()
        writePacked(writer, packed, INCARNATION)
        assert.deepEqual(writer.finish(), encode(version))
        assertSame(unpackVersion(packed, INCARNATION), version)
        assert.equal(timestampOf(packed), version.timestamp)
      }),
    )
  })

  it('shares a list of many short elements among its readers', () => {
    const packed = packVersion({ ...plain(7), value: list(...Array<string>(400).fill('a')) }, 'x')
    assert.equal(unpackVersion(packed, 'x').value, unpackVersion(packed, 'x').value)
  })

  it('gives the creation time of a simple version, of any size and after any author', async () => {
    const aTime = fc.oneof(
      fc.integer({ min: 1, max: 2 ** 53 - 1 }),
      fc.integer({ min: 2 ** 49, max: 2 ** 51 }),
    )
    const anAuthor = fc.constantFrom('', 'ada', 'é'.repeat(63), 'é'.repeat(64))
    await fc.assert(
      fc.property(aTime, anAuthor, arbitraryValue, (recreatedAt, author, value) => {
        const packed = packVersion({ ...plain(7), author, value, recreatedAt }, INCARNATION)
        fc.pre(typeof packed === 'string')
        assert.ok(isSimple(packed))
        assert.equal(creationOfSimple(packed), recreatedAt)
      }),
      runs(300),
    )
  })

  it('is simple only if its timestamp determines all that a blind write needs', () => {
    const isWith = (change: Partial<Version>): boolean =>
      isSimple(packVersion({ ...plain(7), ...change }, INCARNATION))
    assert.ok(isWith({}) && isWith({ author: 'ada' }))
    assert.ok(!isWith({ value: undefined }))
    assert.ok(!isWith({ expiry: timestamp(9) }))
    assert.ok(!isWith({ clock: clockOf({ [STORE]: 7, ada: 3 }) }))
    assert.ok(!isWith({ timestamp: timestamp(6) }))
  })
})
