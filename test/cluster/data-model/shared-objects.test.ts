/** The SDK shares no mutable object with the program, and accepts those of another realm. */
import assert from 'node:assert/strict'
import { runInNewContext } from 'node:vm'
import type { Client } from '../../../src/client/api/client.ts'
import { json, orderedKey, type WatchChange } from '../../../src/client/index.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

/** Overwrites everything that can be reached from `value`. */
function scramble(value: unknown): void {
  if (value instanceof Uint8Array) value.fill(0x78)
  else if (typeof value === 'object' && value !== null) {
    for (const [name, member] of Object.entries(value)) {
      scramble(member)
      Reflect.set(value, name, 'scrambled')
    }
  }
}

describe('objects that pass between a program and the SDK', () => {
  let cluster: RigCluster
  let kv: Client

  const run = <Result>(promise: Promise<Result>) => cluster.waitFor(promise)
  const bytes = (text: string) => new TextEncoder().encode(text)
  const values = () => [
    bytes('one'),
    [bytes('two'), 'three'],
    JSON.parse('{ "__proto__": { "a": 1 }, "tags": [{ "b": 2 }] }'),
    json([{ c: 3 }]),
  ]
  const keys = values().map((_, index) => `{shared}${index}`)
  const stored = async () => (await run(kv.getMany(keys))).map((entry) => entry?.value)
  /** Starts a call, and then changes its arguments. */
  const scrambling = <Args extends unknown[], Result>(
    call: (...args: Args) => Result,
    ...args: Args
  ) => {
    const result = call(...args)
    scramble(args)
    return result
  }

  before(async () => {
    cluster = await RigCluster.started({ nodes: 3, seed: 64 })
    kv = await new RigSdk(cluster).connect('ada')
  })
  beforeEach(() => run(kv.batchPut(values().map((value, i) => ({ key: keys[i]!, value })))))
  afterEach(() => cluster.assertHealthy())

  for (const source of ['the store', 'a reservation', 'its own writes']) {
    it(`are copied for each read that a transaction serves from ${source}`, async () => {
      const attempt = kv.transact(
        async (tx) => {
          if (source === 'its own writes') values().forEach((value, i) => tx.put(keys[i]!, value))
          for (let round = 0; round < 2; round++) {
            for (const entries of [
              await tx.getMany(keys),
              await tx.scan({ partitionOf: '{shared}' }),
            ]) {
              assert.deepEqual(
                entries.map((entry) => entry!.value),
                values(),
              )
              scramble(entries)
            }
          }
          tx.put(
            keys[0]!,
            values()[0],
            source === 'the store' ? { context: (await tx.get(keys[0]!))!.context } : {},
          )
        },
        { lock: source === 'a reservation' ? keys : [] },
      )
      await run(attempt)
      assert.deepEqual(await stored(), values())
    })
  }

  it('are copied when a transaction buffers a write', async () => {
    const { context } = await run(kv.put(keys[0]!, 'old'))
    await run(kv.transactOnce({ then: keys.slice(1).map((key) => ({ op: 'delete', key })) }))
    await run(
      kv.transact((tx) => {
        const [first, list, ...documents] = values()
        scrambling(tx.put.bind(tx), bytes(keys[0]!), first, { context: context! })
        scrambling(tx.listAppend.bind(tx), bytes(keys[1]!), list)
        documents.forEach((value, i) => scrambling(tx.put.bind(tx), keys[2 + i]!, value))
      }),
    )
    assert.deepEqual(await stored(), values())
  })

  it('are copied by calls that send or read them later', async () => {
    const { context } = await run(kv.put('late', 'old'))
    await run(scrambling(kv.put.bind(kv), 'late', 'new', { context: context! }))
    await run(scrambling(kv.update.bind(kv), bytes('late'), (old) => `${old as string}er`))
    assert.equal(await run(kv.getString('late')), 'newer')
    const rows = scrambling(kv.scan.bind(kv), { prefix: bytes('{shared}') })
    assert.equal((await run(rows.next())).value?.key, keys[0])
    await run(rows.return())
    const deleted = await run(scrambling(kv.deletePrefix.bind(kv), bytes('{shared}')))
    assert.deepEqual(deleted, { deleted: keys.length })
  })

  it('are copied for each event of a watch', async () => {
    const from = (await run(kv.put('other', 0n))).timestamp
    await run(kv.transact((tx) => ['a', 'b'].forEach((key) => tx.put(`{watched}${key}`, 1n))))
    const events = scrambling(kv.watch.bind(kv), { prefix: bytes('{watched}'), from })
    const [first, second] = [await run(events.next()), await run(events.next())]
    assert.notEqual((first.value as WatchChange).token, (second.value as WatchChange).token)
    await run(events.return())
  })

  it('may come from another realm', async () => {
    const [key, value, list, document, date] = runInNewContext(
      '[Uint8Array.of(107), Uint8Array.of(1), [Uint8Array.of(2)], { a: [new Date(0)] }, new Date(0)]',
    )
    assert.equal(orderedKey(date), orderedKey(new Date(0)))
    for (const [given, expected] of [
      [value, Uint8Array.of(1)],
      [list, [Uint8Array.of(2)]],
      [document, { a: ['1970-01-01T00:00:00.000Z'] }],
    ]) {
      await run(kv.put(key, given))
      assert.deepEqual((await run(kv.get('k')))!.value, expected)
    }
    const reason = runInNewContext('new RangeError("stop")')
    await assert.rejects(kv.get(key, { signal: AbortSignal.abort(reason) }), (it) => it === reason)

    const progress = kv.watch({ key, progress: true })
    const { token } = (await run(progress.next())).value!
    await run(progress.return())
    await run(kv.put(key, 'changed'))
    const resumed = kv.watch({ key, from: runInNewContext('Uint8Array').from(token) })
    assert.equal(((await run(resumed.next())).value as WatchChange).value, 'changed')
    await run(resumed.return())
  })
})
