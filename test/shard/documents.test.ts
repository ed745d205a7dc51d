/** Documents in the state machine: the parse budget of an entry, history, and feature gates. */
import assert from 'node:assert/strict'
import { ByteWriter } from '../../src/base/bytes.ts'
import { keyOfText, timestamp } from '../../src/base/ids.ts'
import { evaluationNeededBy } from '../../src/shard/commands/index.ts'
import { decodeBatch } from '../../src/shard/entries/command-codec.ts'
import type { Command, WriteOperation } from '../../src/shard/messages/command.ts'
import { rowBytes } from '../../src/storage/engine.ts'
import { absentContext } from '../../src/versions/context.ts'
import { blindVersion } from '../../src/versions/evaluate.ts'
import { parsePatch } from '../../src/versions/json/patch-steps.ts'
import { parseRules } from '../../src/versions/json/rules.ts'
import { writeRow } from '../../src/versions/row-block.ts'
import { dataIn, doc } from '../versions/json/support.ts'
import { list } from '../versions/support.ts'
import { JoinedReplica } from './joined-replica.ts'
import {
  outlined,
  increment,
  KEYSPACE,
  kindOf,
  LIMITS,
  operationId,
  prepare,
  put,
  T0,
  TestReplica,
  TestShard,
  text,
  write,
} from './replica.ts'

const KEY = keyOfText('doc')
const PLACE = { keyspace: KEYSPACE, key: KEY }
/** Five of these exceed the parse budget of an entry, and four do not. */
const LARGE = { n: 0, pad: 'x'.repeat(250_000) }
const MILLION = { n: 0, pad: 'x'.repeat(1_000_000) }
const NOTHING = absentContext(KEYSPACE, KEY, new Uint8Array(0))

const patch = (op = 'increment', path = '/n'): WriteOperation => {
  const steps = parsePatch(JSON.stringify([{ op, path, value: 1 }]))
  return { op: 'patch', ...PLACE, steps, omitValue: true }
}

describe('documents in a shard', () => {
  let shard: TestShard
  let sequence: number

  const single = (operation: WriteOperation) => write(operationId(++sequence), operation)
  const transact = (...then: WriteOperation[]): Extract<Command, { kind: 'transact' }> => ({
    kind: 'transact',
    id: operationId(++sequence),
    lowWater: 0,
    author: '',
    reads: [],
    ranges: [],
    compares: [],
    otherwise: [],
    then,
  })
  const times = <T>(length: number, make: () => T) => Array.from({ length }, make)
  const count = () => dataIn(shard.row('doc').value).n

  beforeEach(() => {
    shard = new TestShard()
    shard.batchFields = { limits: { ...LIMITS, valueBytes: 1 << 20, transactionBytes: 8 << 20 } }
    sequence = 0
  })

  it('are deferred without effect once their entry has parsed 1 MiB, unlike other commands', () => {
    shard.one(single(put('doc', doc(LARGE))))
    const first = times(5, () => single(patch()))
    const later = [
      single(patch()),
      transact(patch()),
      single(put('doc', doc({}), { context: NOTHING })),
    ]
    const prepared = prepare(operationId(++sequence), [patch()])
    const others = [single(increment('other')), single(put('blind', doc({}))), first[0]!]
    assert.deepEqual(shard.run(...first, ...later, prepared, ...others).map(kindOf), [
      ...times(5, () => 'written'),
      ...times(4, () => 'deferred'),
      ...['written', 'written', 'recorded'],
    ])
    assert.equal(count(), 5)
    assert.deepEqual(shard.run(later[0]!, later[1]!).map(kindOf), ['written', 'transacted'])
    assert.equal(count(), 7)
    assert.equal(kindOf(shard.one(prepared)), 'prepared')
  })

  it('count failed patches, merges and conflicts toward that budget', () => {
    shard.one(single(put('doc', doc(LARGE))))
    for (const [operation, kind] of [
      [patch('test'), 'PATCH_FAILED'],
      [put('doc', doc({ m: 'x' }), { context: NOTHING }), 'written'],
      [put('doc', doc({ n: 9 }), { context: NOTHING }), 'CONFLICT'],
    ] as const) {
      const kinds = shard.run(...times(6, () => single(operation))).map(kindOf)
      assert.deepEqual(kinds, [...times(5, () => kind), 'deferred'])
    }
  })

  for (const [policy, kind] of [
    ['abort', 'CONFLICT'],
    ['lww', 'written'],
  ] as const) {
    it(`count no conflict under the policy ${policy}, which parses nothing`, () => {
      shard.one(single(put('doc', doc(LARGE))))
      const stale = put('doc', doc(LARGE), { context: NOTHING, policy })
      const kinds = shard.run(...times(6, () => single(stale))).map(kindOf)
      assert.deepEqual(
        kinds,
        times(6, () => kind),
      )
    })
  }

  it('are deferred alike by a replica that has only an excerpt of the stored one', async () => {
    const first = shard.entry(single(put('doc', doc(LARGE))))
    const creations = times(3, () => single(put('doc', doc(LARGE), { ifAbsent: true })))
    const late = shard.entry(...creations, single(patch()))
    for (const keptBytes of [Infinity, 0]) {
      const replica = new JoinedReplica(8 << 20, outlined(2048))
      await replica.apply(decodeBatch(first))
      await replica.restart()
      replica.limits = { ...replica.limits, keptBytes }
      const kinds = (await replica.apply(decodeBatch(late))).map(kindOf)
      assert.deepEqual(kinds, [...times(3, () => 'CONFLICT'), 'deferred'])
    }
  })

  it('are deferred alike by a follower that has cached nothing', () => {
    shard.one(single(put('doc', doc(LARGE))))
    shard.run(...times(8, () => single(patch())))
    const follower = new TestShard()
    follower.replica = new TestReplica({ cacheBytes: 1 })
    for (const entry of shard.entries) {
      follower.replica.needsReplies = false
      follower.replica.apply(entry)
      follower.restart()
    }
    follower.now = shard.now
    assert.deepEqual(follower.row('doc'), shard.row('doc'))
  })

  it('may be parsed by one transaction up to its size limit, before evaluation version 9', () => {
    shard.batchFields = { ...shard.batchFields, evaluationVersion: 8 }
    shard.one(single(put('doc', doc(MILLION))))
    assert.equal(kindOf(shard.one(transact(...times(9, () => patch())))), 'TXN_TOO_LARGE')
    assert.equal(count(), 0)
    assert.equal(kindOf(shard.one(transact(...times(8, () => patch())))), 'transacted')
  })

  it('of 100 KiB take at most 2 KiB of history per patch, and keep every version', async () => {
    const replica = new JoinedReplica(8 << 20, outlined(2048))
    const run = async (operation: WriteOperation) => {
      await replica.apply(decodeBatch(shard.entry(single(operation))))
      return replica.machine.lastTimestamp
    }
    const items = Array.from({ length: 1000 }, (_, id) => ({ id, n: 0, name: `é${id}`.padEnd(75) }))
    const patches = 400
    const written = [await run(put('doc', doc({ items })))]
    for (let i = 0; i < patches; i++) {
      written.push(await run(patch('increment', `/items/${(i * 7) % 1000}/n`)))
      if (i % 50 === 0) await replica.restart()
    }
    await replica.flush()
    const { bytes } = [...replica.machine.usage()][0]!
    const rows = await replica.rowsOf('heads', 'history', 'large', 'garbage')
    const stored = rows.reduce((sum, row) => sum + rowBytes(row), 0) - bytes
    assert(bytes > 100 * 1024 && stored / patches <= 2048, `${stored / patches} bytes per patch`)
    for (let i = 0; i < patches; i++) {
      if (i % 57 === 0)
        assert(
          (await replica.rowAt(KEY, written[i]!)).value!.value === doc({ items }).value,
          `version ${i}`,
        )
      items[(i * 7) % 1000]!.n++
    }
  })

  it('need evaluation version 5 in puts, patches, conditions and imports', () => {
    const imported = (value: ReturnType<typeof text>): Command => {
      const [writer, asOf] = [new ByteWriter(), timestamp(T0)]
      writeRow(writer, KEY, blindVersion(undefined, value, timestamp(0), asOf, '', ''))
      return { kind: 'import', keyspace: KEYSPACE, asOf, block: writer.finish() }
    }
    const operations = [put('doc', doc({})), patch(), { ...increment('n'), ttlMicros: 1 }]
    const commands: Command[] = [
      ...operations.flatMap((each) => [
        single(each),
        transact(each),
        { ...transact(), otherwise: [each] },
        prepare(operationId(1), [each]),
      ]),
      { ...transact(), compares: [{ kind: 'value', ...PLACE, relation: '=', value: doc({}) }] },
      imported(doc({})),
    ]
    assert.deepEqual(new Set(commands.map(evaluationNeededBy)), new Set([5]))
    assert.deepEqual(
      [single(put('doc', '{}')), imported(text('\x05'))].map(evaluationNeededBy),
      [1, 2],
    )
  })

  describe('from evaluation version 6 on', () => {
    /** The results under versions 5 and 6. */
    const under = <Result>(scenario: () => Result) =>
      [5, 6].map((evaluationVersion) => {
        shard = new TestShard()
        shard.batchFields = { evaluationVersion }
        return scenario()
      })
    const stored = (data: unknown) => {
      shard.pass(1_000)
      shard.one(single(put('doc', doc(data))))
      return shard.row('doc').context
    }
    const merged = (data: unknown, rule: string, parts: object) => {
      const mergeRules = parseRules([['/a/n', rule]])
      const operation = { ...put('doc', doc(data), parts), mergeRules }
      const reply = shard.one({ ...single(operation), author: 'tablet' } as Command)
      return reply.kind === 'written' ? dataIn(shard.row('doc').value).a.n : kindOf(reply)
    }

    it('a counter under null adds up', () => {
      const results = under(() => {
        const context = stored({ a: null })
        stored({ a: { n: 1 } })
        return merged({ a: { n: 1 } }, 'counter', { context })
      })
      assert.deepEqual(results, [1, 2])
    })

    it('an offline write without edit times loses under lww only to an edit that is later', () => {
      const results = [0, 1, 2].map((later) =>
        under(() => {
          const context = stored({ a: { n: 0 } })
          if (later !== 1) stored({ a: { n: 1 } })
          shard.pass(1_000)
          const ownDots = [shard.now]
          if (later > 0) stored({ a: { n: 1 }, views: 1 })
          return merged({ a: { n: 2 } }, 'lww', { context, ownDots })
        }),
      )
      assert.deepEqual(results.flat(), [2, 2, 1, 1, 1, 'CONFLICT'])
    })

    it('a patch finds a large double equal to the same integer', () => {
      const results = under(() =>
        ['test', 'include', 'exclude'].map((op) => {
          stored({ a: [{ n: 1e16, s: '1e+16' }] })
          const value = '{"n":10000000000000000,"s":"1e+16"}'
          const path = op === 'test' ? '/a/0' : '/a'
          const steps = parsePatch(`[{"op":"${op}","path":"${path}","value":${value}}]`)
          const reply = shard.one(single({ op: 'patch', ...PLACE, steps }))
          return reply.kind === 'written' ? dataIn(shard.row('doc').value).a.length : kindOf(reply)
        }),
      )
      assert.deepEqual(results.flat(), ['PATCH_FAILED', 2, 1, 1, 1, 0])
    })

    it('a put may have edit times', () => {
      const timed = { ...put('doc', doc({})), editTimes: { since: 1, fields: [] } }
      assert.deepEqual([single(timed), transact(timed)].map(evaluationNeededBy), [6, 6])
    })
  })

  describe('below evaluation version 5', () => {
    beforeEach(() => (shard.batchFields = { evaluationVersion: 4 }))

    it('a write returns no context, which an older gateway could not decode', () => {
      assert.deepEqual(Object.keys(shard.one(single(put('doc', 'a')))), ['kind', 'result'])
    })

    it('the context of a missing key is malformed, as it is for older replicas', () => {
      const reply = shard.one(single(put('doc', 'a', { context: NOTHING })))
      assert(reply.kind === 'rejected')
      assert.deepEqual(reply.rejection.conflicts[0]!.conflict.detail, {
        kind: 'unknown',
        cause: 'MALFORMED',
      })
    })

    it('two creations of a list conflict', () => {
      shard.one(single(put('doc', list('a'))))
      const offline = put('doc', list('b'), { ownDots: [shard.now] })
      const created = put('doc', list('b'), { context: NOTHING })
      const kinds = () => [offline, created].map((each) => kindOf(shard.one(single(each))))
      assert.deepEqual(kinds(), ['CONFLICT', 'CONFLICT'])
      // From version 5 on, they merge if the writer has read the key as missing.
      shard.batchFields = {}
      assert.deepEqual(kinds(), ['CONFLICT', 'written'])
    })
  })
})
