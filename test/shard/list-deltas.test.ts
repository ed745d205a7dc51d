/** The cost and edge cases of list deltas. list-deltas-model.test.ts checks what reads return. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { ByteWriter, MalformedBytes } from '../../src/base/bytes.ts'
import { keyOfText, timestamp } from '../../src/base/ids.ts'
import { decodeBatch } from '../../src/shard/entries/command-codec.ts'
import type { Command, WriteOperation } from '../../src/shard/messages/command.ts'
import { resolvedState } from '../../src/shard/range-digest.ts'
import { isDelta } from '../../src/shard/rows/delta-rows.ts'
import { tableBounds } from '../../src/shard/rows/keys.ts'
import { rowBytes, scanPages, type Row } from '../../src/storage/engine.ts'
import { WriteBatch } from '../../src/storage/write-batch.ts'
import { blindVersion } from '../../src/versions/evaluate.ts'
import { writeRow } from '../../src/versions/row-block.ts'
import type { ListValue, Scalar } from '../../src/versions/value.ts'
import { JoinedReplica } from './joined-replica.ts'
import {
  outlined,
  KEYSPACE,
  LIMITS,
  operationId,
  put,
  SHARD,
  T0,
  TestShard,
  write,
} from './replica.ts'

const KEY = keyOfText('list')
const PLACE = { keyspace: KEYSPACE, key: KEY }
const NEVER = timestamp(0)

/** 100 bytes that differ from other elements only at the end. */
const element = (n: number): Scalar => ({ type: 'string', value: `${n}`.padStart(100, 'x') })
const listOf = (from: number, to: number): ListValue => ({
  type: 'list',
  value: Array.from({ length: to - from }, (_, i) => element(from + i)),
})
const edit = (op: 'append' | 'prepend' | 'remove', ...numbers: number[]): WriteOperation => ({
  op,
  ...PLACE,
  elements: numbers.map(element),
})
const pop = (from: 'front' | 'back'): WriteOperation => ({
  op: 'pop',
  ...PLACE,
  back: from === 'back',
  count: 1,
})

describe('list deltas', () => {
  let shard: TestShard
  let replica: JoinedReplica
  let sequence: number

  beforeEach(() => {
    shard = new TestShard()
    shard.batchFields = { limits: { ...LIMITS, valueBytes: 1 << 20, transactionBytes: 8 << 20 } }
    replica = new JoinedReplica(8 << 20, outlined(2048))
    sequence = 0
  })
  afterEach(() => sinon.restore())

  const apply = async (command: Command) =>
    (await replica.apply(decodeBatch(shard.entry(command))))[0]!

  /** Applies the operations atomically, and returns their timestamp. */
  async function run(...then: WriteOperation[]): Promise<number> {
    const identity = { id: operationId(++sequence), lowWater: sequence, author: 'ada' }
    const checks = { reads: [], ranges: [], compares: [], otherwise: [] }
    const reply = await apply({ kind: 'transact', ...identity, ...checks, then })
    assert.notEqual(reply.kind, 'rejected')
    return replica.machine.lastTimestamp
  }

  /** The timestamps of a list of 50 elements and of four appends, all written to the engine. */
  async function fiveVersions(): Promise<number[]> {
    const times = [await run(put('list', listOf(0, 50)))]
    for (let n = 50; n < 54; n++) times.push(await run(edit('append', n)))
    await replica.flush()
    return times
  }

  const bytesOf = (rows: readonly Row[]): number =>
    rows.reduce((sum, row) => sum + rowBytes(row), 0)

  const EDITS: Record<string, (i: number) => WriteOperation[]> = {
    append: (i) => [edit('append', 5000 + i)],
    prepend: (i) => [edit('prepend', 5000 + i)],
    'pop at the front': () => [pop('front')],
    'pop at the back': () => [pop('back')],
    'removal of three scattered elements': (i) => [edit('remove', i, 2000 + i, 4000 + i)],
    'pop at the front with an append': (i) => [pop('front'), edit('append', 5000 + i)],
    'removal of two close and one distant element': (i) => [
      edit('remove', 4 * i, 4 * i + 2, 4000 + i),
    ],
    'pop at the back with a prepend': (i) => [pop('back'), edit('prepend', -i - 1)],
  }
  for (const [name, operations] of Object.entries(EDITS)) {
    it(`take at most 2 KiB of history per ${name} on a list of 5,000 elements`, async () => {
      const edits = name === 'append' ? 2000 : 100
      await run(put('list', listOf(0, 5000)))
      for (let i = 0; i < edits; i++) {
        await run(...operations(i))
        if (i % 50 === 0) await replica.restart()
      }
      await replica.flush()
      const { bytes, historyBytes } = [...replica.machine.usage()][0]!
      const stored = bytesOf(await replica.rowsOf('heads', 'history', 'large', 'garbage')) - bytes
      assert(stored / edits <= 2048, `${stored / edits} bytes per edit`)
      assert(
        historyBytes <= stored && historyBytes > stored / 4,
        `${historyBytes} of ${stored} are counted`,
      )
    })
  }

  it('write the head once per batch, and do not fill the batch or the cache', async () => {
    await run(put('list', listOf(0, 5000)))
    await replica.flush()
    for (let i = 0; i < 200; i++) await run(edit('append', i))
    const { pendingBytes, internals } = replica.machine
    assert(pendingBytes < 600_000, `${pendingBytes} bytes are pending`)
    assert(internals.heads.usedBytes < 2 << 20, `${internals.heads.usedBytes} bytes are cached`)
    const written = await replica.flush()
    assert(written < 600_000, `${written} bytes were written`)
  })

  it('make a batch due if the versions share no memory', async () => {
    for (let i = 0; i < 5; i++) await run(put('list', listOf(i, 5000)))
    const { pendingBytes } = replica.machine
    assert(pendingBytes > 2_000_000, `${pendingBytes} bytes are pending`)
  })

  it('are read through a bounded chain, even if the replica restarts after every edit', async () => {
    const first = await run(put('list', listOf(0, 100)))
    for (let i = 0; i < 100; i++) {
      await run(edit('remove', i), edit('append', 100 + i))
      await replica.restart()
    }
    const kinds = (await replica.rowsOf('history')).map(({ value }) => (isDelta(value) ? 'd' : ' '))
    const longest = Math.max(
      ...kinds
        .join('')
        .split(' ')
        .map(({ length }) => length),
    )
    // A list of 10,200 bytes, and rows that count as about 650.
    assert.equal(longest, 15)
    assert.deepEqual((await replica.rowAt(KEY, first)).value, listOf(0, 100))
  })

  it('do not share a row with a short version before them', async () => {
    await run(put('list', 'short'))
    await fiveVersions()
    const rows = await replica.rowsOf('history')
    assert.deepEqual(
      rows.map(({ value }) => isDelta(value)),
      [true, true, true, true, false],
    )
  })

  it('are not written by entries of an older evaluation version', async () => {
    shard.batchFields = { ...shard.batchFields, evaluationVersion: 2 }
    await fiveVersions()
    const rows = await replica.rowsOf('history')
    assert.deepEqual(
      rows.map(({ value }) => isDelta(value)),
      [false, false, false, false],
    )
  })

  it('replace an imported list whether or not it is still cached', async () => {
    const block = new ByteWriter()
    writeRow(block, KEY, blindVersion(undefined, listOf(0, 50), NEVER, timestamp(T0 - 1), '', ''))
    await apply({ kind: 'import', keyspace: KEYSPACE, asOf: timestamp(T0), block: block.finish() })
    await run(edit('append', 50))
    await replica.flush()
    assert.deepEqual(
      (await replica.rowsOf('history')).map(({ value }) => isDelta(value)),
      [true],
    )
    assert.deepEqual((await replica.rowAt(KEY, T0)).value, listOf(0, 50))
  })

  it('are rebuilt again if the head changes during the read', async () => {
    const [first] = await fiveVersions()
    const get = sinon.stub(replica.stored, 'get').callThrough()
    get.onFirstCall().callsFake(async (key) => {
      await run(edit('prepend', 99))
      await replica.flush()
      return replica.stored.get(key)
    })
    assert.deepEqual((await replica.rowAt(KEY, first!)).value, listOf(0, 50))
    assert.equal(get.callCount, 2)
  })

  describe('whose chain lacks a row', () => {
    let times: number[]
    let context: Uint8Array

    beforeEach(async () => {
      times = await fiveVersions()
      context = (await replica.rowAt(KEY, times[0]!)).context
      const second = (await replica.rowsOf('history')).at(-2)!
      await replica.stored.write(new WriteBatch().delete(second.key))
    })

    const collect = () =>
      apply({ kind: 'collect', keyspace: KEYSPACE, point: timestamp(times[2]!) })

    it('are reported as corrupt if their version is retained', async () => {
      await assert.rejects(replica.rowAt(KEY, times[0]!), MalformedBytes)
    })

    it('are no merge base if their version is collected', async () => {
      await collect()
      const reply = await apply(write(operationId(99), put('list', listOf(1, 50), { context })))
      assert(reply.kind === 'rejected', reply.kind)
      assert.equal(reply.rejection.conflicts[0]!.conflict.reason, 'BASE_GONE')
    })

    it('are skipped by a search for changes if their version is collected', async () => {
      const third = (await replica.rowsOf('history')).at(-2)!
      await replica.stored.write(new WriteBatch().delete(third.key))
      const changes = await replica.changes(times[2]!, 1)
      assert.deepEqual(
        changes.map(({ version }) => version.timestamp),
        times.slice(3),
      )
    })

    it('do not end a scan of the rows early', async () => {
      let count = 0
      const range = { ...tableBounds('history'), reverse: true, maxBytes: 1000 }
      for await (const rows of scanPages(replica.engine, range)) count += rows.length
      assert.equal(count, 3)
    })
  })

  it('are compared by the replica check as stored', async () => {
    await fiveVersions()
    const request = {
      ...resolvedState(replica.machine),
      shard: SHARD,
      keyspace: KEYSPACE,
      rangeEpoch: 1,
      cutBytes: 0,
      collectedUpTo: NEVER,
      start: { token: 0, key: keyOfText('') },
      end: undefined,
    }
    const scans = sinon.spy(replica.stored, 'iterate')
    const healthy = await replica.rangeDigest(request)
    assert.equal(scans.callCount, 2, 'no chain is read')
    const [{ key, value }] = (await replica.rowsOf('history')) as [Row]
    value[value.length - 1]! ^= 1
    await replica.stored.write(new WriteBatch().put(key, value))
    assert.notEqual(await replica.rangeDigest(request), healthy)
  })
})
