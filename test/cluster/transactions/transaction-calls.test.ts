/** Calls that the function of a transaction does not await. */
import assert from 'node:assert/strict'
import type { Client } from '../../../src/client/api/client.ts'
import { isLeaseLost, Lock, WorkQueue, type Transaction } from '../../../src/client/index.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

/* oxlint-disable typescript/no-misused-promises -- the subject of these tests */

const NOT_AWAITED = { code: 'INVALID_ARGUMENT', message: /returned before one of its reads/ }

describe('the commit of a transaction', () => {
  let cluster: RigCluster
  let kv: Client

  const run = <Result>(promise: Promise<Result>) => cluster.waitFor(promise)
  const sleep = (ms: number) => new Promise<void>((wake) => void cluster.time.after(ms, wake))
  const ignore = (): void => undefined

  before(async () => {
    cluster = await RigCluster.started({ nodes: 3, seed: 61 })
    kv = await new RigSdk(cluster).connect('ada')
    await run(kv.put('text', 'not a number'))
  })
  afterEach(() => cluster.assertHealthy())

  // The test runner fails on an unhandled rejection.
  it('fails if the function returns while any kind of read is in flight', async () => {
    const docs = await run(kv.defineCollection('docs', { prefix: '{d}', indexes: { n: ['/n'] } }))
    await run(kv.listAppend('list', ['a']))
    const reads: ((tx: Transaction) => Promise<unknown>)[] = [
      (tx) => tx.get('x'),
      (tx) => tx.getInt('half'),
      (tx) => tx.getMany(['x', 'y']),
      (tx) => tx.get('x', { forUpdate: true }),
      (tx) => tx.scan({ partitionOf: 'x' }),
      (tx) => tx.listPop('list'),
      (tx) => tx.listLength('list'),
      (tx) => docs.get('a', { tx }),
      (tx) => docs.update('a', () => ({}), { tx }),
      (tx) => docs.query('n', { tx }),
      (tx) => docs.count({ tx }),
      (tx) => docs.list({ tx }),
      async (tx) => {
        for (let hops = 0; hops < 50; hops++) await Promise.resolve()
        return tx.get('x')
      },
    ]
    for (const read of reads) {
      for (const isRepeated of [false, true]) {
        let [resumed, ended] = [0, 0]
        const attempt = kv.transact(async (tx) => {
          if (isRepeated) await read(tx)
          ;[1, 2].forEach(async () => {
            try {
              await read(tx)
              resumed++
            } finally {
              ended++
            }
          })
          tx.put('half', 1n)
        })
        await assert.rejects(run(attempt), NOT_AWAITED, String(read))
        await run(sleep(100))
        assert.deepEqual([resumed, ended], [0, 2], String(read))
      }
    }
    assert.deepEqual(await run(kv.getMany(['half', '{d}a'])), [undefined, undefined])
    await run(kv.transact((tx) => void docs.put('a', {}, { tx })))
    assert.deepEqual([await run(docs.count()), await run(kv.getList('list'))], [1, ['a']])
  })

  it('names Promise.allSettled to a function that catches the error of Promise.all', async () => {
    const order = (all: (checks: Promise<unknown>[]) => Promise<unknown>) =>
      kv.transact(async (tx) => {
        const checks = ['x', 'y'].map(async (key) => {
          await tx.get(key)
          if (key === 'x') throw new Error('discontinued')
          await tx.get(`stock:${key}`)
        })
        await all(checks).catch(() => undefined)
        tx.put('order', 'rejected')
      })
    const refused = run(order((checks) => Promise.all(checks)))
    await assert.rejects(refused, { code: 'INVALID_ARGUMENT', message: /Promise\.allSettled/ })
    assert.equal(await run(kv.get('order')), undefined)
    await run(order((checks) => Promise.allSettled(checks)))
    assert.equal((await run(kv.get('order')))?.value, 'rejected')
  })

  const forgotten: Record<string, (tx: Transaction) => void> = {
    'a read': (tx) => void tx.getInt('text'),
    'a pop': (tx) => void tx.listPop('text'),
    'a scan': (tx) => void tx.scan({ partitionOf: 'text', limit: 0 }),
    'a read with then': (tx) => void tx.getInt('text').then(ignore).then(ignore),
    'a read with catch': (tx) => void tx.getInt('text').catch(ignore),
    'a read with finally': (tx) => void tx.getInt('text').finally(ignore),
    'an async callback': (tx) => ['text', 'x'].forEach(async (key) => await tx.getInt(key)),
  }
  const afterwards: Record<string, (tx: Transaction) => Promise<unknown> | undefined> = {
    'returns at once': () => undefined,
    'goes on reading': async (tx) => [await tx.get('x'), await tx.get('y'), await tx.get('z')],
    'waits for something else': () => sleep(100),
  }
  for (const [what, forget] of Object.entries(forgotten)) {
    for (const [rest, go] of Object.entries(afterwards)) {
      // That cannot be told from a function that has caught the error.
      if (what === 'an async callback' && rest === 'waits for something else') continue
      it(`fails if ${what} fails without await, and the function ${rest}`, async () => {
        const attempt = kv.transact((tx) => {
          tx.put('half', 1n)
          forget(tx)
          return go(tx)
        })
        await assert.rejects(run(attempt), { code: /TYPE_MISMATCH|INVALID_ARGUMENT/ })
        assert.equal(await run(kv.get('half')), undefined)
      })
    }
  }

  const refusal = new Error('insufficient funds')
  const refuse = (): never => {
    throw refusal
  }
  const chains: Record<string, (tx: Transaction) => Promise<unknown>> = {
    then: (tx) => tx.get('x').then(refuse),
    'then with two handlers': (tx) => tx.get('x').then(refuse, ignore),
    'a longer chain': (tx) => tx.get('x').then(ignore, ignore).then(refuse).finally(ignore),
    finally: (tx) => tx.scan({ partitionOf: 'x' }).finally(refuse),
    catch: (tx) =>
      tx
        .get('x')
        .then(JSON.parse as never)
        .catch(refuse),
    'an async function': (tx) => tx.get('x').then(async () => (await tx.get('y'), refuse())),
    'a nested chain': (tx) => tx.get('x').then(() => tx.get('y').then(refuse)),
    'one of two branches': (tx) => {
      const read = tx.get('x')
      void read.then(ignore).catch(ignore)
      return read.then(refuse)
    },
  }
  for (const [what, chain] of Object.entries(chains)) {
    it(`fails if a callback in ${what} throws, unless the error is handled`, async () => {
      for (const [rest, go] of Object.entries(afterwards)) {
        const attempt = kv.transact((tx) => (tx.put('half', 1n), void chain(tx), go(tx)))
        await assert.rejects(run(attempt), rest === 'returns at once' ? NOT_AWAITED : refusal)
        assert.equal(await run(kv.get('half')), undefined)
      }
      await run(
        kv.transact(async (tx) => {
          chain(tx).catch(ignore)
          const late = chain(tx)
          await sleep(100)
          await assert.rejects(late)
          tx.put(what, 1n)
        }),
      )
      assert.equal(await run(kv.getInt(what)), 1n)
    })
  }

  it('runs the function again if a callback has thrown because of an outdated read', async () => {
    await run(
      kv.transact(async (tx) => {
        if ((await tx.get('funds')) === undefined) await kv.put('funds', 7n)
        void tx.getInt('funds').then((funds) => tx.put('spent', funds ?? refuse()))
        await sleep(100)
      }),
    )
    assert.equal(await run(kv.getInt('spent')), 7n)
  })

  it('rejects the promise of a helper whose failure it has reported', async () => {
    let helper: Promise<unknown> | undefined
    const attempt = kv.transact((tx) => {
      helper = (async () => [await tx.getInt('text')])()
    })
    await assert.rejects(run(attempt), { code: 'TYPE_MISMATCH' })
    await assert.rejects(run(helper!), { code: 'TYPE_MISMATCH' })
  })

  it('fails if a helper that it has not awaited makes an invalid write', async () => {
    let helper: Promise<void> | undefined
    const attempt = kv.transact((tx) => {
      tx.put('half', 1n)
      helper = new WorkQueue(kv, 'sums')
        .enqueue({}, { tx })
        .then(() => tx.put('total', { sum: NaN }))
      helper.catch(ignore)
    })
    await assert.rejects(run(attempt), { code: 'INVALID_ARGUMENT', message: /NaN/ })
    await assert.rejects(run(helper!), { code: 'INVALID_ARGUMENT' })
    assert.equal(await run(kv.get('half')), undefined)
  })

  describe("beside the program's own rejections", () => {
    const declined = new Error('the card of another customer was declined')
    const logged: unknown[] = []
    let listeners: ((reason: unknown, promise: Promise<unknown>) => void)[]

    /** Starts other work that fails as soon as the returned function releases it. */
    function otherRequest(): () => void {
      let release: () => void = ignore
      void new Promise<void>((resolve) => (release = resolve)).then(() => Promise.reject(declined))
      return release
    }

    beforeEach(() => {
      logged.length = 0
      listeners = process.listeners('unhandledRejection')
      process.removeAllListeners('unhandledRejection')
      process.on('unhandledRejection', (reason) => logged.push(reason))
    })
    afterEach(() => {
      process.removeAllListeners('unhandledRejection')
      for (const listener of listeners) process.on('unhandledRejection', listener)
    })

    it('succeeds if a helper resumes other work that fails, and adds no listener', async () => {
      const [release, events] = [otherRequest(), [] as unknown[]]
      const onListener = (event: unknown): void => void events.push(event)
      process.on('newListener', onListener)
      const attempt = kv.transact(
        (tx) => (tx.put('order', 1n), void tx.get('x').then(release), sleep(100)),
      )
      await run(attempt).finally(() => process.off('newListener', onListener))
      assert.deepEqual([await run(kv.getInt('order')), logged, events], [1n, [declined], []])
    })

    it('leaves the program an error that a callback throws after the commit', async () => {
      const late = (tx: Transaction) =>
        tx
          .get('x')
          .then(() => sleep(500))
          .then(() => Promise.reject(declined))
      await run(kv.transact((tx) => (void late(tx), void late(tx).catch(ignore), sleep(100))))
      await run(sleep(600))
      assert.deepEqual(logged, [declined])
    })

    it('hides only its own error when a call of a helper fails', async () => {
      const release = otherRequest()
      const wrapped = new Error('no stock')
      const attempt = kv.transact((tx) => {
        void (async () => await tx.getInt('text').finally(release))()
        void (async () => {
          try {
            await tx.getInt('text')
          } catch (cause) {
            throw Object.assign(wrapped, { cause })
          }
        })()
      })
      await assert.rejects(run(attempt), { code: 'TYPE_MISMATCH' })
      await run(sleep(10))
      assert.deepEqual(new Set(logged), new Set([declined, wrapped]))
    })
  })

  it('succeeds after failures that the function has awaited and caught', async () => {
    await run(
      kv.transact(async (tx) => {
        const late = tx.getInt('text')
        await assert.rejects(async () => await tx.getInt('text'))
        await tx.getList('text').catch(ignore)
        await Promise.allSettled([tx.getInt('text')])
        await tx.getInt('text').finally(ignore).catch(ignore)
        await late.then(ignore).catch(ignore)
        assert.throws(() => tx.put('total', { sum: NaN }))
        tx.put('caught', 1n)
        await Promise.all([tx.get(''), tx.listLength('text')]).catch(ignore)
      }),
    )
    assert.equal(await run(kv.getInt('caught')), 1n)
  })

  it('runs the function again if a read that it has not awaited is out of date', async () => {
    let attempts = 0
    await run(
      kv.transact(async (tx) => {
        await tx.get('x')
        if (attempts++ === 0) await kv.put('source', 7n)
        void tx.getInt('source').then((value) => tx.put('copy', value ?? 0n))
        await sleep(100)
      }),
    )
    assert.deepEqual([attempts, await run(kv.getInt('copy'))], [2, 7n])
  })

  it('is fenced by a guard that is not awaited', async () => {
    const held = await run(new Lock(kv, 'lock', { ttlMs: 600_000 }).acquire())
    const write = (value: string, waitMs: number) =>
      kv.transact(async (tx) => {
        tx.put('report', value)
        held.guard(tx).catch(ignore)
        if (waitMs > 0) await sleep(waitMs)
      })
    await run(write('held', 0))
    await run(kv.delete('lock'))
    for (const waitMs of [0, 100]) await assert.rejects(run(write('lost', waitMs)), isLeaseLost)
    assert.equal(await run(kv.getString('report')), 'held')
    await run(held.release())
  })

  it('includes an enqueue and an ack that are not awaited, or fails with them', async () => {
    const queue = new WorkQueue<unknown>(kv, 'mail')
    await run(kv.transact((tx) => void queue.enqueue({}, { tx })))
    const job = (await run(queue.receive()))!
    const handle = () => kv.transact((tx) => (tx.increment('sent'), void job.ack(tx)))
    await run(handle())
    await assert.rejects(run(handle()), isLeaseLost)
    const invalid = kv.transact((tx) => (tx.increment('sent'), void queue.enqueue(NaN, { tx })))
    await assert.rejects(run(invalid), { code: 'INVALID_ARGUMENT' })
    assert.equal(await run(kv.getInt('sent')), 1n)
  })

  it('ends the transaction, so that a later call fails', async () => {
    const tx = await run(kv.transact((handle) => handle))
    assert.throws(() => tx.put('late', 1n), /this transaction has ended/)
    await assert.rejects(tx.get('late'), /this transaction has ended/)
    await assert.rejects(new WorkQueue(kv, 'mail').enqueue({}, { tx }), /has ended/)
  })
})
