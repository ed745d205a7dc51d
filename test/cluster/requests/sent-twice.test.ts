/**
 * Deduplication of a request that is repeated byte for byte without the `resent` flag, as a
 * standard gRPC `retryPolicy` does. The response is identical to the first or reports that its
 * results are no longer known. Nothing is applied twice, and no key stays locked.
 */
import assert from 'node:assert/strict'
import { RingKvError } from '../../../src/base/errors.ts'
import { encodeMessage, wire } from '../../../src/net/wire/protobuf.ts'
import type { RigClient } from '../rig/rig-client.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'

const IDENTITY = 0xabc
/** Far below the lifetime of an id, so a longer wait indicates a leaked lock. */
const AT_ONCE_MS = 2_000

type Transact = Omit<wire.TransactRequest.$Properties, 'header'>

describe('a cross-shard transaction that is sent twice without the resent flag', () => {
  let cluster: RigCluster
  /** The same client at two gateways. */
  let one: RigClient
  let other: RigClient
  let keys: Buffer[]

  beforeEach(async () => {
    // The participants of a transaction must be on different nodes.
    cluster = await RigCluster.started({ nodes: 3, spreadLeaders: true, seed: 21 })
    keys = [...keysOfShards(cluster).values()].map((key) => Buffer.from(key))
    assert(keys.length >= 4)
    one = cluster.client(1, IDENTITY)
    other = cluster.client(2, IDENTITY)
    await waitFor(one.ask({ put: { header: one.header(), key: keys[0]!, value: { int: 5n } } }))
  })

  afterEach(() => cluster.assertHealthy())

  const waitFor = <Value>(promise: Promise<Value>, withinMs?: number): Promise<Value> =>
    cluster.waitFor(promise, withinMs)

  const put = (key: Buffer, text: string) => ({ put: { key, value: { string: text } } })
  const is5 = () => ({
    key: keys[0]!,
    relation: wire.Compare.Relation.RELATION_EQUAL,
    value: { int: 5n },
  })
  const bytesOf = (response: wire.TransactResponse.$Properties): string =>
    Buffer.from(encodeMessage(wire.TransactResponse, response)).toString('hex')
  const responseOf = ({ transact }: wire.Response): string => bytesOf(transact!)

  /** Sends the request through two gateways in turn, and returns both responses. */
  async function twice(
    transact: Transact,
    meanwhile: () => Promise<unknown> = () => Promise.resolve(),
  ): Promise<[wire.Response, wire.Response]> {
    const header = one.header()
    const first = await waitFor(one.ask({ transact: { ...transact, header } }))
    await waitFor(meanwhile())
    return [first, await waitFor(other.ask({ transact: { ...transact, header } }))]
  }

  /** Asserts that the key is not locked. */
  async function assertFree(key: Buffer): Promise<void> {
    const writer = cluster.client(3)
    await waitFor(writer.put(key.toString(), 'free', writer.header()), AT_ONCE_MS)
  }

  it('returns the executed branch, although its condition no longer holds', async () => {
    const [first, again] = await twice({
      compare: [is5()],
      then: [{ increment: { key: keys[0]!, by: 1n } }, put(keys[1]!, 'then')],
      otherwise: [put(keys[2]!, 'otherwise'), put(keys[3]!, 'otherwise')],
    })
    assert.equal(first.transact!.succeeded, true)
    assert.equal(responseOf(again), responseOf(first))
    const reader = cluster.client(3)
    assert.equal(await waitFor(reader.get(keys[1]!.toString())), 'then')
    assert.equal(await waitFor(reader.get(keys[2]!.toString()), AT_ONCE_MS), undefined)
    await assertFree(keys[2]!)
    await assertFree(keys[3]!)
  })

  it('leaves no locks if the executed branch was within one shard', async () => {
    const [first, again] = await twice({
      compare: [is5()],
      then: [{ increment: { key: keys[0]!, by: 1n } }, { get: { key: keys[0]! } }],
      otherwise: [put(keys[2]!, 'otherwise'), put(keys[3]!, 'otherwise')],
    })
    assert.equal(first.transact!.succeeded, true)
    assert.equal(responseOf(again), responseOf(first))
    assert.equal(await waitFor(cluster.client(3).get(keys[2]!.toString()), AT_ONCE_MS), undefined)
    await assertFree(keys[2]!)
  })

  it('finds the executed cross-shard branch if the other is within one shard', async () => {
    const [first, again] = await twice({
      compare: [is5()],
      then: [put(keys[0]!, 'then'), put(keys[1]!, 'then')],
      otherwise: [put(keys[0]!, 'otherwise'), { get: { key: keys[0]! } }],
    })
    assert.equal(first.transact!.succeeded, true)
    assert.equal(responseOf(again), responseOf(first))
    assert.equal(await waitFor(cluster.client(3).get(keys[0]!.toString())), 'then')
  })

  it('does not write after its read-only branch was returned', async () => {
    const [first, again] = await twice(
      {
        compare: [is5()],
        then: [{ get: { key: keys[0]! } }, { get: { key: keys[1]! } }],
        otherwise: [put(keys[2]!, 'otherwise'), put(keys[3]!, 'otherwise')],
      },
      async () => {
        await one.put(keys[0]!.toString(), 'changed')
        await one.put(keys[1]!.toString(), 'changed')
      },
    )
    assert.equal(first.transact!.succeeded, true)
    assert.equal(responseOf(again), responseOf(first))
    assert.equal(await waitFor(cluster.client(3).get(keys[2]!.toString())), undefined)
  })

  it('does not return its read-only branch after the other one has written', async () => {
    const [first, again] = await twice({
      compare: [is5()],
      then: [put(keys[0]!, 'then'), put(keys[1]!, 'then')],
      otherwise: [{ get: { key: keys[0]! } }, { get: { key: keys[1]! } }],
    })
    assert.equal(first.transact!.succeeded, true)
    assert.equal(responseOf(again), responseOf(first))
  })

  it('returns the rows and values of the first response, not newer ones', async () => {
    await waitFor(one.put(keys[3]!.toString(), 'before'))
    const [first, again] = await twice(
      {
        then: [
          { increment: { key: keys[0]!, by: 10n } },
          { get: { key: keys[0]! } },
          { increment: { key: keys[0]!, by: 100n } },
          { get: { key: keys[3]! } },
          put(keys[3]!, 'after'),
          { get: { key: keys[3]! } },
          { listAppend: { key: keys[1]!, elements: [{ string: 'x' }] } },
          { get: { key: keys[2]! } },
        ],
      },
      async () => {
        for (const key of keys.slice(0, 4)) await one.put(key.toString(), 'newer')
      },
    )
    const values = (first.transact!.results ?? []).map(({ written, row }) => {
      const value = (written ?? row)!.value
      return value?.int ?? value?.string ?? value?.list?.elements?.length
    })
    assert.deepEqual(values, [15n, 15n, 115n, 'before', undefined, 'after', 1, undefined])
    assert.equal(responseOf(again), responseOf(first))
  })

  it('reports when the results are no longer known', async () => {
    const header = one.header()
    const key = Buffer.from('{one}n')
    const increment = { increment: { key, by: 1n } }
    const transact = { header, then: [increment, { get: { key } }, increment] }
    const first = await waitFor(one.ask({ transact }))
    const again = await waitFor(other.ask({ transact }))
    assert.equal(again.transact!.timestamp, first.transact!.timestamp)
    assert.equal(again.transact!.resultsForgotten, true)
    assert.deepEqual(again.transact!.results ?? [], [])
    assert.equal(first.transact!.resultsForgotten ?? false, false)
  })

  it('returns the elements of its pops both times, although they exceed a response', async () => {
    const lists = Array.from({ length: 18 }, (_, i) => Buffer.from(`list-${i}`))
    const value = { list: { elements: [{ bytes: Buffer.alloc(1_000_000) }] } }
    for (const key of lists) await waitFor(one.ask({ put: { header: one.header(), key, value } }))
    const transact = { header: one.header(), then: lists.map((key) => ({ listPop: { key } })) }
    for (const client of [one, other]) {
      const response = await waitFor(client.ask({ transact }))
      const taken = response.transact!.results!.map(({ written }) => written?.value?.list?.elements)
      assert.deepEqual(
        taken.map((elements) => elements?.length),
        lists.map(() => 1),
      )
    }
  })

  it('reports again that its results exceed a response, and only that for rows alone', async () => {
    const key = keys[0]!
    const { node } = cluster.leader(cluster.node(1).shardOf(key.toString()))
    const [here, there] = [1, 2, 3]
      .filter((id) => id !== node.id)
      .map((id) => cluster.client(id, IDENTITY + 1))
    const large = {
      put: { header: here!.header(), key, value: { bytes: Buffer.alloc(1_000_000) } },
    }
    await waitFor(here!.ask(large))
    const gets = new Array<object>(20).fill({ get: { key } })
    const ask = async (then: readonly object[]): Promise<wire.Response[]> => {
      const transact = { header: here!.header(), then: [...then] }
      return [
        await waitFor(here!.exchange({ transact })),
        await waitFor(there!.exchange({ transact })),
        await waitFor(
          there!.exchange({
            transact: { ...transact, header: { ...transact.header, resent: true } },
          }),
        ),
      ]
    }
    for (const { error } of await ask(gets)) assert.equal(error?.name, 'ANSWER_TOO_LARGE')
    const written = await ask([{ increment: { key: keys[1]!, by: 1n } }, ...gets])
    for (const response of written) {
      assert.equal(response.transact?.resultsTooLarge, true)
      assert.equal(responseOf(response), responseOf(written[0]!))
    }
  })

  it('gets the same response from two gateways concurrently', async () => {
    for (let round = 0; round < 20; round++) {
      const header = one.header()
      const transact = {
        header,
        compare: [is5()],
        then: [{ increment: { key: keys[0]!, by: 1n } }, put(keys[1]!, `then ${round}`)],
        otherwise: [{ increment: { key: keys[0]!, by: -1n } }, put(keys[2]!, `else ${round}`)],
      }
      const responses = await waitFor(
        Promise.all([one.exchange({ transact }), other.exchange({ transact })]),
      )
      const reported = responses.map(({ error, transact: done }) =>
        error ? `error ${error.code}` : bytesOf(done!),
      )
      assert.equal(reported[0], reported[1], `round ${round}`)
      for (const key of keys.slice(0, 3)) {
        await waitFor(cluster.client(3).get(key.toString()), AT_ONCE_MS)
      }
    }
  })

  it('is rejected again, and leaves no locks', async () => {
    const transact = {
      then: [
        { increment: { key: keys[1]!, by: 1n } },
        { listAppend: { key: keys[0]!, elements: [{ int: 1n }] } },
      ],
    }
    const header = one.header()
    for (const client of [one, other]) {
      await assert.rejects(waitFor(client.ask({ transact: { ...transact, header } })), RingKvError)
    }
    await assertFree(keys[1]!)
  })

  it('gets the same conflicts again, for every key, with the context for a retry', async () => {
    for (const key of keys.slice(0, 3)) await waitFor(one.put(key.toString(), 'there'))
    const ifAbsent = (key: Buffer) => ({ put: { ...put(key, 'mine').put, ifAbsent: true } })
    const header = one.header()
    const transact = {
      header,
      then: [ifAbsent(keys[2]!), put(keys[3]!, 'fine'), ifAbsent(keys[1]!), put(keys[1]!, 'last')],
    }
    const first = (await waitFor(one.exchange({ transact }))).error!
    await waitFor(one.put(keys[1]!.toString(), 'newer'))
    const again = (await waitFor(other.exchange({ transact }))).error!
    assert.deepEqual(
      first.conflicts!.map(({ key }) => Buffer.from(key!).toString()),
      [keys[2]!.toString(), keys[1]!.toString()],
    )
    assert(first.conflicts!.every(({ newestContext }) => newestContext!.length > 0))
    assert.deepEqual(encodeMessage(wire.Error, again), encodeMessage(wire.Error, first))

    const single = { header: one.header(), ...ifAbsent(keys[0]!).put }
    const [rejected, repeated] = [
      await waitFor(one.exchange({ put: single })),
      await waitFor(other.exchange({ put: single })),
    ]
    assert(rejected.error!.conflicts![0]!.newestContext!.length > 0)
    assert.deepEqual(repeated.error, rejected.error)
  })

  it('gets the same conflicts again from every participant, including those that voted yes', async () => {
    for (const wrong of keys.slice(0, 3)) {
      await waitFor(one.put(wrong.toString(), 'no number'))
      const then = keys.slice(0, 3).map((key) => ({ increment: { key, by: 1n } }))
      const transact = { header: one.header(), then }
      const first = (await waitFor(one.exchange({ transact }))).error!
      assert.equal(first.name, 'TYPE_MISMATCH')
      for (let round = 0; round < 6; round++) {
        const client = round % 2 === 0 ? other : one
        assert.deepEqual((await waitFor(client.exchange({ transact }))).error, first)
      }
      await waitFor(one.ask({ delete: { header: one.header(), key: wrong } }))
    }
  })

  it('commits once if it is interactive', async () => {
    const header = one.header()
    const writes = [
      { increment: { key: keys[0]!, by: 1n } },
      { increment: { key: keys[1]!, by: 7n } },
    ]
    const first = await waitFor(one.ask({ commit: { header, writes } }))
    await waitFor(one.put(keys[1]!.toString(), 'newer'))
    const again = await waitFor(other.ask({ commit: { header, writes } }))
    assert.equal(responseOf(again), responseOf(first))
    assert.equal(first.transact!.results![1]!.written!.value!.int, 7n)
  })
})
