/** The errors for arguments of the wrong type or form in list methods and scans. */
import assert from 'node:assert/strict'
import type { Client } from '../../../src/client/api/client.ts'
import type { Transaction } from '../../../src/client/api/transactions/transaction.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

type Lists = Pick<Transaction, 'listLength' | 'listRange' | 'listPop' | 'listPopMany'>

const LIST = ['a', 'b', 'c']

let cluster: RigCluster
let sdk: RigSdk
let kv: Client

/** What only a JavaScript caller can pass. */
const untyped = (value: unknown): never => value as never

async function fails(
  call: Promise<unknown>,
  text: RegExp,
  code = 'INVALID_ARGUMENT',
): Promise<void> {
  const error = await sdk.errorOf(call)
  assert.equal(error.code, code)
  assert.match(error.message, text)
}

async function failsInBoth(call: (lists: Lists) => Promise<unknown>, text: RegExp): Promise<void> {
  await fails(call(kv), text)
  await fails(kv.transact(call), text)
}

async function scanned(options: object): Promise<string[]> {
  const keys: string[] = []
  for await (const { key } of kv.scan({ partitionOf: '{p}', ...options })) keys.push(key)
  return keys
}

describe('arguments of list methods and scans', () => {
  before(async () => {
    cluster = await RigCluster.started({ nodes: 3, seed: 39 })
    sdk = new RigSdk(cluster)
    kv = await sdk.connect('ada')
    for (const key of ['l', '{p}1', '{p}2', '{p}3']) await cluster.waitFor(kv.put(key, LIST))
  })
  afterEach(async () => {
    assert.deepEqual(await cluster.waitFor(kv.getList('l')), LIST)
    cluster.assertHealthy()
  })

  it('reject a list with a hole', async () => {
    const holed = Object.assign(new Array<string>(3), { 0: 'a', 2: 'c' })
    const calls: (() => Promise<unknown>)[] = [
      () => kv.put('l', holed),
      () => kv.listAppend('l', holed),
      () => kv.listRemove('l', holed),
      () => kv.transactOnce({ then: [{ op: 'prepend', key: 'l', elements: holed }] }),
      () => kv.transactOnce({ compare: [{ key: 'l', is: '=', value: holed }], then: [] }),
      () => kv.transact((tx) => tx.put('l', holed)),
      () => kv.transact((tx) => tx.listAppend('l', holed)),
      () => Promise.resolve().then(() => kv.offlineSession().put('l', holed)),
      () => Promise.resolve().then(() => kv.offlineSession().listAppend('l', holed)),
    ]
    for (const call of calls) await fails(call(), /element 1 of the list for "l" is missing/)
  })

  it('shows the right form for a non-object in place of the options', async () => {
    for (const value of [2, 2n, 'back', true, null, [1, 2]]) {
      const options = untyped(value)
      await failsInBoth((on) => on.listLength('l', options), /an object.*listLength\(key, \{/)
      await failsInBoth((on) => on.listRange('l', options), /an object.*listRange\(key, \{ start/)
      await failsInBoth((on) => on.listPop('l', options), /an object.*\{ from.*listPopMany/)
      await failsInBoth((on) => on.listPopMany('l', 2, options), /an object.*\(key, 2, \{ from/)
      await fails(kv.listWait('l', options), /an object.*listWait\(key, \{ waitMs/)
    }
  })

  it('requires the count of listPopMany', async () => {
    for (const count of [undefined, { from: 'back' }]) {
      await failsInBoth((on) => on.listPopMany('l', untyped(count)), /count.*listPopMany\(key, 2/)
    }
  })

  it('rejects unknown options', async () => {
    const [options, text] = [untyped({ limit: 1 }), /"limit" is not a key/]
    await failsInBoth((on) => on.listLength('l', options), text)
    await failsInBoth((on) => on.listRange('l', options), text)
    await failsInBoth((on) => on.listPop('l', options), text)
    await failsInBoth((on) => on.listPopMany('l', 2, options), text)
    await fails(kv.listWait('l', options), text)
  })

  it('shows the type of a value that is not a number', async () => {
    for (const [wrong, text] of [
      [2n, /must be a number.*, not 2n/],
      ['2', /must be a number.*, not "2"/],
    ] as const) {
      const value = untyped(wrong)
      await failsInBoth((on) => on.listPopMany('l', value), text)
      await failsInBoth((on) => on.listRange('l', { start: value }), text)
      await failsInBoth((on) => on.listRange('l', { end: value }), text)
      await fails(kv.listPop('l', { waitMs: value }), text)
      await fails(kv.listWait('l', { waitMs: value }), text)
      await fails(kv.transactOnce({ then: [{ op: 'pop', key: 'l', count: value }] }), text)
      await fails(
        kv.transact((tx) => tx.scan({ partitionOf: '{p}', limit: value })),
        text,
      )
      await fails(scanned({ pageRows: value }), text)
    }
  })

  it('rejects anything but an integer as the limit of a scan', async () => {
    for (const limit of [2n, 1.5, '2', null])
      await fails(kv.scan({ limit } as never).next(), /must be an integer above 0/)
  })

  it('says that a scan in a transaction requires partitionOf', async () => {
    for (const options of [
      undefined,
      {},
      { prefix: '{p' },
      { start: '{p}' },
      { start: '{p}', end: '{q}' },
    ]) {
      const call = kv.transact((tx) => tx.scan(untyped(options)))
      await fails(call, /partitionOf is required/, 'KEY_INVALID')
    }
  })

  it('takes the partition of a scan in a transaction from its tag, and refuses another', async () => {
    for (const range of [{ prefix: 'tag:{t}' }, { start: 'tag:{t}1', end: 'tag:{t}9' }]) {
      await cluster.waitFor(kv.put('tag:{t}1', 'stored'))
      const scanned = kv.transact(async (tx) => {
        tx.put('tag:{t}2', 'own')
        return (await tx.scan(range)).map(({ value }) => value)
      })
      assert.deepEqual(await cluster.waitFor(scanned), ['stored', 'own'])
      const other = kv.transact((tx) => tx.scan({ ...range, partitionOf: '{u}' }))
      await fails(other, /not in the partition of "\{u\}"/, 'KEY_INVALID')
    }
  })
})
