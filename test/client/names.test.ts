/**
 * Validation of names: strings that have no UTF-8 encoding, and the two names of the default
 * keyspace.
 */
import assert from 'node:assert/strict'
import type { RingKvError } from '../../src/base/errors.ts'
import { OfflineSession, type Client } from '../../src/client/api/client.ts'
import { resolveConnectOptions } from '../../src/client/api/options/options.ts'
import { wire } from '../../src/net/wire/protobuf.ts'
import { FakeCluster, outcomeOf, rowsRead } from './fake-cluster.ts'

const APPLIED = { written: { outcome: wire.WriteOutcome.WRITE_OUTCOME_APPLIED, timestamp: 1 } }

async function first(rows: AsyncGenerator): Promise<void> {
  for await (const row of rows) assert.fail(JSON.stringify(row))
}

describe('client: text with a lone surrogate', () => {
  const cases: [string, string, RegExp, (kv: Client) => Promise<unknown>][] = [
    ['a key', 'KEY_INVALID', /the key.*U\+D800.*position 1/, (kv) => kv.put('a\ud800', 'v')],
    ['the other half', 'KEY_INVALID', /U\+DFFF.*position 0/, (kv) => kv.get('\udfff')],
    ['halves in the wrong order', 'KEY_INVALID', /position 0/, (kv) => kv.get('\udc00\ud800')],
    ['a key of many', 'KEY_INVALID', /the key/, (kv) => kv.getMany(['a', 'b\ud800'])],
    [
      'a value',
      'INVALID_ARGUMENT',
      /the value of "k".*position 2/,
      (kv) => kv.put('k', 'ab\ud800'),
    ],
    [
      'an element of a value',
      'INVALID_ARGUMENT',
      /element 1 of the list for "k".*position 0/,
      (kv) => kv.put('k', ['fine', '\ud800']),
    ],
    ['an element to add', 'INVALID_ARGUMENT', /element 0/, (kv) => kv.listAppend('k', ['\ud800'])],
    [
      'a value to compare',
      'INVALID_ARGUMENT',
      /the value of "k"/,
      (kv) => kv.transactOnce({ compare: [{ key: 'k', is: '=', value: '\ud800' }], then: [] }),
    ],
    [
      'a key to compare',
      'KEY_INVALID',
      /the key of a compare/,
      (kv) => kv.transactOnce({ compare: [{ key: '\ud800', exists: true }], then: [] }),
    ],
    [
      'an operation of a transaction',
      'INVALID_ARGUMENT',
      /the value of "k"/,
      (kv) => kv.transact((tx) => tx.put('k', '\ud800')),
    ],
    [
      'a value of a batch',
      'INVALID_ARGUMENT',
      /the value of "b"/,
      (kv) =>
        kv.batchPut([
          { key: 'a', value: 'fine' },
          { key: 'b', value: '\ud800' },
        ]),
    ],
    ['a prefix', 'KEY_INVALID', /the prefix/, (kv) => first(kv.scan({ prefix: '\ud800' }))],
    ['a start', 'KEY_INVALID', /start/, (kv) => first(kv.scan({ start: '\ud800' }))],
    ['an end', 'KEY_INVALID', /end/, (kv) => first(kv.scan({ end: '\ud800' }))],
    [
      'a partition',
      'KEY_INVALID',
      /partitionOf/,
      (kv) => kv.deleteRange({ partitionOf: '\ud800' }),
    ],
    ['what is watched', 'KEY_INVALID', /the prefix/, (kv) => first(kv.watch({ prefix: '\ud800' }))],
    [
      'a partition in a transaction',
      'KEY_INVALID',
      /partitionOf/,
      (kv) => kv.transact((tx) => tx.scan({ partitionOf: '\ud800' })),
    ],
    [
      "a keyspace's name",
      'INVALID_ARGUMENT',
      /the keyspace's name/,
      (kv) => kv.get('k', { keyspace: 'a\ud800' }),
    ],
  ]

  for (const [what, code, message, call] of cases) {
    it(`is rejected as ${what}, with name and position, before anything is sent`, async () => {
      const cluster = new FakeCluster(['a:1'])
      const kv = await cluster.client()
      const { error } = await outcomeOf(cluster.time, call(kv))
      assert.equal((error as RingKvError | undefined)?.code, code)
      assert.match(error!.message, message)
      assert.deepEqual(cluster.arrivals, [])
    })
  }

  it('is rejected in connection options and offline edits', () => {
    assert.throws(() => resolveConnectOptions({ actor: 'a\ud800' }), /well-formed/)
    assert.throws(() => resolveConnectOptions({ keyspace: 'a\ud800' }), /keyspace's name/)
    const session = new OfflineSession({ actor: 'tablet' })
    assert.throws(() => session.put('k', '\ud800'), /the value of "k"/)
    assert.throws(() => session.put('\ud800', 'v'), /the key/)
    session.put('l', [])
    assert.throws(() => session.listAppend('l', ['\ud800']), /element 0/)
  })

  it('is escaped in the error message', async () => {
    const cluster = new FakeCluster(['a:1'])
    const { error } = await outcomeOf(cluster.time, (await cluster.client()).get('a\ud800'))
    assert.match(error!.message, /"a\\ud800"/)
  })
})

describe('client: the two names of the default keyspace', () => {
  it('are the same on the wire', async () => {
    const cluster = new FakeCluster(['a:1'])
    cluster.behaviour = ({ reply }) => reply(APPLIED)
    const kv = await cluster.client({ keyspace: 'default' })
    const puts = ['', 'default', undefined].map((keyspace) =>
      kv.put('k', 'v', keyspace === undefined ? {} : { keyspace }),
    )
    await outcomeOf(cluster.time, Promise.all(puts))
    const names = cluster.arrivals.map(({ request }) => request.put!.keyspace)
    assert.deepEqual(names, ['', '', ''])
  })

  it('are the same in a transaction, which reads its own writes', async () => {
    const cluster = new FakeCluster(['a:1'])
    cluster.behaviour = ({ request, reply }) => {
      if (request.commit) reply({ transact: { succeeded: true, timestamp: 9 } })
      else reply(rowsRead([{ timestamp: 1, value: { int: 1n } }], 1))
    }
    const kv = await cluster.client()
    const run = kv.transact(async (tx) => {
      tx.increment('k', 1n)
      tx.increment('k', 1n, { keyspace: 'default' })
      return [await tx.getInt('k', { keyspace: 'default' }), await tx.getInt('k')]
    })
    assert.deepEqual((await outcomeOf(cluster.time, run)).result, [3n, 3n])
    assert.equal(cluster.arrivals.filter(({ request }) => request.batchGet).length, 1)
  })

  it('are the same in an offline session, including older exports', () => {
    const session = new OfflineSession({ actor: 'tablet', keyspace: '' })
    session.put('k', 'v', { keyspace: 'default' })
    assert.equal(session.get('k', { keyspace: '' }), 'v')
    assert.equal(session.get('k'), 'v')
    const older = session.export().replaceAll('"default"', '""')
    assert.equal(OfflineSession.import(older).get('k', { keyspace: 'default' }), 'v')
    const twice = JSON.parse(session.export()) as { keys: object[] }
    twice.keys.push({ ...twice.keys[0], keyspace: '' })
    assert.throws(() => OfflineSession.import(JSON.stringify(twice)), /two edits of "k"/)
  })
})
