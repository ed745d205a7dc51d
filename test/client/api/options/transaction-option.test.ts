import assert from 'node:assert/strict'
import {
  Lock,
  WorkQueue,
  type Collection,
  type RingKvClient,
  type Transaction,
} from '../../../../src/client/index.ts'
import { RigAdmin } from '../../../cluster/rig/rig-admin.ts'
import { RigCluster } from '../../../cluster/rig/rig-cluster.ts'
import { RigSdk } from '../../../cluster/rig/rig-sdk.ts'

interface Account {
  balance: number
}

const keyspace = 'bank'
const INVALID = { code: 'INVALID_ARGUMENT' }
const debit = (account?: Account): Account => ({ balance: account!.balance - 1 })

describe('the option tx', () => {
  let cluster: RigCluster
  let kv: RingKvClient
  let accounts: Collection<Account>

  const run = <Result>(promise: Promise<Result>) => cluster.waitFor(promise)
  const balances = (tx?: Transaction) =>
    Promise.all(['a', 'b', 'c'].map(async (id) => (await accounts.get(id, { tx }))?.value.balance))

  before(async () => {
    cluster = await RigCluster.started({ nodes: 3, settings: { initialShards: 2 } })
    await run(new RigAdmin(cluster).call('CreateKeyspace', { name: keyspace }))
    kv = await new RigSdk(cluster).connect('ada')
    accounts = await run(kv.defineCollection<Account>('accounts', { keyspace, prefix: 'account:' }))
  })
  beforeEach(async () => {
    for (const id of ['a', 'b']) await run(accounts.put(id, { balance: 10 }))
    await run(accounts.delete('c'))
  })

  it('makes the writes of a collection commit or abort together', async () => {
    const edit = async (tx: Transaction): Promise<void> => {
      const { context } = await accounts.read('c', { tx, forUpdate: true })
      await accounts.put('c', { balance: 1 }, { tx, context })
      await accounts.patch('c', [{ op: 'increment', path: '/balance', value: 1 }], { tx })
      await accounts.patch('a', { balance: 5 }, { tx })
      await accounts.update('a', debit, { tx })
      await accounts.delete('b', { tx })
      assert.deepEqual(await balances(tx), [4, undefined, 2])
    }
    const failing = kv.transact((tx) => edit(tx).then(() => accounts.patch('none', {}, { tx })))
    await assert.rejects(run(failing), { code: 'NOT_FOUND' })
    assert.deepEqual(await run(balances()), [10, 10, undefined])
    await run(kv.transact(edit))
    assert.deepEqual(await run(balances()), [4, undefined, 2])
  })

  it('applies each update once if it is retried or concurrent', async () => {
    let runs = 0
    const debitThrice = async (tx: Transaction): Promise<void> => {
      runs++
      await Promise.all([1, 2, 3].map(() => accounts.update('a', debit, { tx })))
    }
    await run(Promise.all([kv.transact(debitThrice), kv.transact(debitThrice)]))
    assert(runs > 2)
    assert.deepEqual(await run(balances()), [4, 10, undefined])
  })

  it('fails the transaction with a bad step, even if that is not awaited', async () => {
    const steps: ((tx: Transaction) => Promise<unknown>)[] = [
      // @ts-expect-error -- not an account
      (tx) => accounts.put('a', 'text', { tx }),
      // @ts-expect-error -- a transaction has one snapshot
      (tx) => accounts.get('a', { tx, consistency: 'stale' }),
      // @ts-expect-error -- a transaction has one actor
      (tx) => accounts.update('a', debit, { tx, actor: 'bob' }),
      (tx) => accounts.delete('a', tx as never),
    ]
    for (const step of steps) {
      const failing = kv.transact((tx) => {
        void accounts.delete('b', { tx })
        void step(tx)
      })
      await assert.rejects(run(failing), INVALID)
    }
    for (const tx of [kv as never, await run(kv.transact((ended) => ended))])
      await assert.rejects(accounts.delete('a', { tx }), INVALID)
    assert.deepEqual(await run(balances()), [10, 10, undefined])
  })

  it('is refused by the calls that cannot join a transaction', async () => {
    const queue = new WorkQueue(kv, 'mail')
    const calls: [object, string, ...unknown[]][] = [
      [
        kv,
        'get read getJson delete history conflicts listPop listWait deletePrefix collection',
        'k',
      ],
      [kv, 'put listAppend listPrepend listRemove patch', 'k', []],
      [kv, 'increment', 'k', 1],
      [kv, 'update', 'k', () => 1],
      [kv, 'getMany batchPut', []],
      [kv, 'transact transactWithTimestamp', () => 1],
      [kv, 'transactOnce', {}],
      [kv, 'scan scanPage count watch deleteRange'],
      [kv, 'query count', 'accounts', 'index'],
      [accounts, 'watchQuery', 'index'],
      [accounts, 'watch'],
      [queue, 'get requeue discard', 'id'],
      [queue, 'count backlog receive'],
      [new Lock(kv, 'lock'), 'acquire'],
      [kv.offlineSession(), 'get delete', 'k'],
    ]
    const tryAll = async (tx: Transaction): Promise<void> => {
      for (const [target, names, ...args] of calls) {
        const methods = target as Record<string, (...all: unknown[]) => Promise<unknown>>
        for (const name of names.split(' '))
          for (const options of [{ tx }, tx])
            await assert.rejects(
              async () => methods[name]!(...args, options),
              /cannot take part/,
              name,
            )
      }
      await assert.rejects(kv.batchPut([{ key: 'k', value: 1, txn: tx } as never]), INVALID)
    }
    await run(kv.transact(tryAll))
    assert.equal(await run(kv.count()), 0)
  })
})
