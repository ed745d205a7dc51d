/** A late step of a transaction does as much work as an early one. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import type { Client } from '../../../src/client/api/client.ts'
import { Overlay } from '../../../src/client/api/transactions/overlay.ts'
import type { Collection, Transaction } from '../../../src/client/index.ts'
import { typeOf } from '../../../src/versions/types/index.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

type Step = (tx: Transaction, key: string, at: number) => Promise<unknown>

const STEPS = 50
const TYPES = [
  typeOf({ type: 'int', value: 0n }),
  typeOf({ type: 'json', value: '{}' }),
  typeOf({ type: 'list', value: [] }),
]

/** Each makes one edit, and reads its result. */
const EDITS: Record<string, Step> = {
  increment: (tx, key) => (tx.increment(key), tx.get(key)),
  patch: (tx, key, at) => (tx.patch(key, [{ op: 'add', path: '/n', value: at }]), tx.get(key)),
  mergePatch: (tx, key, at) => (tx.mergePatch(key, { at }), tx.getMany([key])),
  append: (tx, key, at) => (tx.listAppend(key, [at]), tx.listLength(key)),
  prepend: (tx, key, at) => (tx.listPrepend(key, [at]), tx.listRange(key, { end: 1 })),
  remove: (tx, key, at) => (tx.listRemove(key, [at]), tx.getList(key)),
  scan: (tx, key) => (tx.increment(key), tx.scan({ prefix: key })),
}

describe('the steps of a transaction', () => {
  let cluster: RigCluster
  let kv: Client
  const transact = <Result>(body: (tx: Transaction) => Promise<Result>) =>
    cluster.waitFor(kv.transact(body))

  before(async () => {
    cluster = await RigCluster.started({ nodes: 1, seed: 64 })
    kv = await new RigSdk(cluster).connect('ada')
  })
  afterEach(() => {
    sinon.restore()
    cluster.assertHealthy()
  })

  for (const isConcurrent of [false, true]) {
    it(`apply each edit once if they run ${isConcurrent ? 'at once' : 'in turn'}`, async () => {
      const spies = TYPES.map((type) => sinon.spy(type, 'edit'))
      for (const [name, step] of Object.entries(EDITS)) {
        const key = `{${name} ${isConcurrent}}`
        const [edits, seen] = await transact(async (tx) => {
          sinon.resetHistory()
          const steps = []
          for (let at = 0; at < STEPS; at++) {
            steps.push(step(tx, key, at))
            if (!isConcurrent) await steps.at(-1)
          }
          await Promise.all(steps)
          const entry = await tx.get(key)
          return [spies.reduce((sum, spy) => sum + spy.callCount, 0), entry?.value]
        })
        assert.equal(edits, STEPS, name)
        assert.deepEqual((await cluster.waitFor(kv.get(key)))?.value, seen, name)
      }
    })
  }

  it('take turns if they pop one list at once', async () => {
    const elements = Array.from({ length: STEPS }, (_, at) => BigInt(at))
    await cluster.waitFor(kv.listAppend('popped', elements))
    const reads = sinon.spy(Overlay.prototype, 'readList')
    const popped = await transact((tx) => Promise.all(elements.map(() => tx.listPop('popped'))))
    assert.deepEqual(popped, elements)
    assert(reads.callCount <= 2 * STEPS, `${reads.callCount} reads`)
  })

  describe('that update one document at once', () => {
    interface Log {
      seen: number[]
    }
    let logs: Collection<Log>
    const numbers = Array.from({ length: STEPS }, (_, at) => at)
    const add = (log: Log | undefined, at: number): Log => ({ seen: [...(log?.seen ?? []), at] })
    const stored = async (id: string) => (await cluster.waitFor(logs.get(id)))?.value.seen

    before(async () => {
      logs = await cluster.waitFor(kv.defineCollection<Log>('logs', { prefix: 'log:' }))
    })

    const functions: [string, number, (log: Log) => Log | Promise<Log>][] = [
      ['returns at once', 1, (log) => log],
      ['is asynchronous', 2, (log) => Promise.resolve(log)],
      ['waits', 2, (log) => kv.core.pause(1, undefined).then(() => log)],
    ]
    for (const [what, runsMax, finish] of functions) {
      it(`run a function that ${what} at most ${runsMax} times each, in order`, async () => {
        const change = sinon.spy((log: Log | undefined, at: number) => finish(add(log, at)))
        await transact((tx) =>
          Promise.all(numbers.map((at) => logs.update(what, (log) => change(log, at), { tx }))),
        )
        assert.deepEqual(await stored(what), numbers)
        assert(change.callCount <= runsMax * STEPS, `${change.callCount} runs`)
      })
    }

    it('go on after a function has thrown in its turn', async () => {
      const addEven = (at: number) => (log: Log | undefined) => {
        if (at % 2 === 1) throw new Error('odd')
        return add(log, at)
      }
      await transact((tx) =>
        Promise.allSettled(numbers.map((at) => logs.update('even', addEven(at), { tx }))),
      )
      assert.deepEqual(
        await stored('even'),
        numbers.filter((at) => at % 2 === 0),
      )
    })

    it('do not deadlock if a function in its turn awaits updates of either document', async () => {
      await transact((tx) => {
        const append = (id: string, at: number) => logs.update(id, (log) => add(log, at), { tx })
        const nest = (id: string) => {
          let inner: Promise<unknown> | undefined
          const change = async (log: Log | undefined) => {
            await (inner ??= Promise.all([2, 3].flatMap((n) => [append('a', n), append('b', n)])))
            return add(log, 1)
          }
          return logs.update(id, change, { tx })
        }
        return Promise.all([append('a', 0), append('b', 0), nest('a'), nest('b')])
      })
      for (const id of ['a', 'b']) assert.deepEqual((await stored(id))!.sort(), [0, 1, 2, 2, 3, 3])
    })
  })

  it('start again at a put, and repeat the error of an edit until then', async () => {
    const { context } = await cluster.waitFor(kv.put('again', 1))
    const seen = await transact(async (tx) => {
      const reads = [await tx.getInt('again')]
      tx.increment('again')
      reads.push(await tx.getInt('again'))
      tx.put('again', 10)
      const beforeIncrement = tx.getInt('again')
      tx.increment('again')
      reads.push(await beforeIncrement, await tx.getInt('again'))
      tx.put('again', 3, { context: context!, onConflict: 'auto', merge: { '': 'counter' } })
      tx.increment('again')
      return [...reads, ...(await Promise.all([tx.getInt('again'), tx.getInt('again')]))]
    })
    assert.deepEqual(seen, [1n, 2n, 10n, 11n, 14n, 14n])
    const failing = transact(async (tx) => {
      tx.listAppend('again', ['x'])
      for (const read of [() => tx.get('again'), () => tx.listLength('again')])
        await assert.rejects(read(), { code: 'TYPE_MISMATCH' })
      tx.put('again', ['y'])
      assert.equal(await tx.listLength('again'), 1)
      throw new Error('done')
    })
    await assert.rejects(failing, /done/)
  })

  it('do not visit the other elements of a long list', async () => {
    const elements = Array.from({ length: 2_000 }, (_, at) => BigInt(at))
    await cluster.waitFor(kv.put('long', elements))
    await transact(async (tx) => {
      tx.listAppend('long', [-1])
      await tx.listLength('long')
      const measured = sinon.spy(TYPES[0]!, 'encodedBytes')
      const decoded = sinon.spy(TYPES[0]!, 'read')
      for (let at = 0; at < 10; at++) {
        tx.listAppend('long', [at])
        assert.equal(await tx.listPop('long'), BigInt(at))
        assert.deepEqual(await tx.listRange('long', { start: -1 }), [BigInt(at)])
        assert.equal(await tx.listLength('long'), 2_001)
      }
      const visits = measured.callCount + decoded.callCount
      sinon.restore()
      assert(visits < 100, `${visits} elements were visited`)
    })
  })

  it('fetch few rows for a short scan of many own writes, and pass deleted ones', async () => {
    const keys = Array.from({ length: STEPS }, (_, at) => `{rows}${100 + at}`)
    const then = keys.map((key) => ({ op: 'put', key, value: 'stored' }) as const)
    await cluster.waitFor(kv.transactOnce({ then }))
    const invoke = sinon.spy(kv.core, 'invoke')
    await transact(async (tx) => {
      const first = async (reverse: boolean) =>
        (await tx.scan({ prefix: '{rows}', limit: 1, reverse })).map(({ key, value }) => [
          key,
          value,
        ])
      for (const key of keys.toReversed()) tx.put(key, 'own')
      tx.put('{other}', 'own')
      assert.deepEqual(await first(true), [[keys.at(-1), 'own']])
      const limits = invoke.args.flatMap(([{ request }]) => request.scan?.limit ?? [])
      assert(Math.max(...limits) < 20, `pages of ${limits.join()} rows`)
      for (const key of keys.slice(0, 40)) tx.delete(key)
      assert.deepEqual(await first(false), [[keys[40], 'own']])
      tx.put('{rows}0', 'new')
      assert.deepEqual(await first(false), [['{rows}0', 'new']])
    })
  })
})
