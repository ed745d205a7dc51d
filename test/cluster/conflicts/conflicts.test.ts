/** Conflicts in a cluster: the details that the client receives, and the shard's conflict log. */
import assert from 'node:assert/strict'
import { SeededRandom } from '../../../src/base/random.ts'
import type { RingKvError } from '../../../src/base/errors.ts'
import type { Client } from '../../../src/client/api/client.ts'
import { describeConflict, type Conflict } from '../../../src/client/wire/conflicts.ts'
import { isConflict } from '../../../src/client/wire/errors.ts'
import type { ValueInput } from '../../../src/client/wire/values.ts'
import { ClientFactory } from '../../sim/world.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'

let cluster: RigCluster
let clients: ClientFactory

async function start(nodes: number): Promise<void> {
  cluster = await RigCluster.started({ nodes, seed: 5 })
  clients = new ClientFactory(cluster, new SeededRandom(3))
}

const waitFor = <Value>(promise: Promise<Value>): Promise<Value> => cluster.waitFor(promise)
const connect = async (actor: string): Promise<Client> =>
  (await waitFor(clients.create(actor))).client

async function conflictsOf(promise: Promise<unknown>): Promise<readonly Conflict[]> {
  const error = await waitFor(
    promise.then(
      () => assert.fail('the write was not rejected'),
      (thrown: unknown) => thrown as RingKvError,
    ),
  )
  assert(isConflict(error), error.message)
  return error.details.conflicts
}

/** Writes `base`, reads its context, and writes `theirs` over it. */
async function stale(
  client: Client,
  key: string,
  base: ValueInput,
  theirs: ValueInput,
): Promise<Uint8Array> {
  await waitFor(client.put(key, base))
  const read = await waitFor(client.get(key))
  await waitFor(client.put(key, theirs))
  return read!.context
}

describe('a conflict', () => {
  it('is reported with both sides, their clocks, the reason and the context for a retry', async () => {
    await start(3)
    const [ada, bob] = [await connect('ada'), await connect('bob')]
    const context = await stale(ada, 'doc', ['milk', 'eggs'], ['milk', 'six eggs'])
    const edit = ['milk', 'no eggs']
    const [conflict, ...others] = await conflictsOf(bob.put('doc', edit, { context }))
    assert.equal(others.length, 0)
    assert(conflict !== undefined)
    const { relation, reason, detail, base, theirs, mine } = conflict
    assert.deepEqual([relation, reason], ['STALE', 'OVERLAPPING_EDITS'])
    assert.deepEqual(detail, { kind: 'overlap', start: 1, end: 2 })
    assert.deepEqual(
      [base?.value, theirs?.value, mine.value],
      [['milk', 'eggs'], ['milk', 'six eggs'], edit],
    )
    assert.deepEqual([base?.author, theirs?.author, mine.author], ['ada', 'ada', 'bob'])
    assert.deepEqual(Object.values(theirs!.clock), [theirs!.timestamp])
    assert.deepEqual([conflict.keyspace, conflict.key], ['default', 'doc'])
    assert.match(describeConflict(conflict), /- "eggs"\n +\+ "no eggs"\n/)
    const written = await waitFor(bob.put('doc', edit, { context: conflict.newestContext }))
    assert.equal(written.outcome, 'APPLIED')
  })

  it('stays in the conflict log after a crash of the leader and then of all nodes', async () => {
    await start(3)
    const client = await connect('ada')
    const context = await stale(client, 'n', 10n, 15n)
    const [rejected] = await conflictsOf(client.put('n', 11n, { context, onConflict: 'abort' }))
    const merged = await waitFor(client.put('n', 12n, { context, merge: { '': 'counter' } }))
    const expected = [
      ['MERGED', 'auto', 12n, 17n, merged.timestamp],
      [undefined, 'abort', 11n, undefined, rejected!.mine.timestamp],
    ]
    const reported = async (): Promise<unknown[]> => {
      const { conflicts, since } = await waitFor(client.conflicts('n'))
      assert.equal(since, conflicts.at(-1)?.at)
      return conflicts.map(({ outcome, policy, mine, merged: result, at }) => {
        return [outcome, policy, mine.value, result?.value, at]
      })
    }
    assert.deepEqual(await reported(), expected)
    cluster.crash(cluster.leader(cluster.running[0]!.shardOf('n')).node.id)
    await cluster.ready()
    assert.deepEqual(await reported(), expected)
    for (const { id } of cluster.running) cluster.crash(id)
    for (const { id } of cluster.all) await cluster.start(id)
    await cluster.ready()
    assert.deepEqual(await reported(), expected)
    assert.deepEqual((await waitFor(client.conflicts('another'))).conflicts, [])
  })

  it('is explained again when the write is resent after a lost response', async () => {
    await start(1)
    const client = await connect('ada')
    const context = await stale(client, 'doc', 'a', 'b')
    const rig = cluster.client(1)
    const put = { key: Buffer.from('doc'), value: { string: 'c' }, context }
    const header = rig.header()
    const first = await waitFor(rig.exchange({ put: { ...put, header } }))
    const again = await waitFor(
      rig.exchange({ put: { ...put, header: { ...header, resent: true } } }),
    )
    assert.equal(first.error?.name, 'CONFLICT')
    assert.equal(again.error?.message, first.error.message)
    const reported = [first, again].map(({ error }) => error!.conflicts![0]!)
    assert.deepEqual(reported[1]!.mine, reported[0]!.mine)
    assert.deepEqual(reported[1]!.theirs, reported[0]!.theirs)
    assert.equal((await waitFor(client.conflicts('doc'))).conflicts.length, 1)
  })

  it('in a cross-shard transaction is reported for every key, and nothing is written', async () => {
    await start(3)
    const client = await connect('ada')
    const keys = [...keysOfShards(cluster).values()]
    const puts = []
    for (const key of keys) {
      const context = await stale(client, key, `base of ${key}`, `theirs of ${key}`)
      puts.push({ op: 'put', key, value: `mine of ${key}`, context } as const)
    }
    const [fine, ...clashing] = puts
    const latest = (await waitFor(client.get(fine!.key)))!.context
    const conflicts = await conflictsOf(
      client.transactOnce({ then: [{ ...fine!, context: latest }, ...clashing] }),
    )
    assert.deepEqual(conflicts.map(({ key }) => key).sort(), clashing.map(({ key }) => key).sort())
    for (const { key, mine, theirs } of conflicts) {
      assert.deepEqual([mine.value, theirs?.value], [`mine of ${key}`, `theirs of ${key}`])
    }
    for (const key of keys) {
      assert.equal((await waitFor(client.get(key)))?.value, `theirs of ${key}`)
    }
    cluster.assertHealthy()
  })

  it('has each value whole, or fails where it is used', async () => {
    await start(1)
    const client = await connect('ada')
    const SHAPES = {
      text: (text: string) => text,
      bytes: (text: string) => new Uint8Array(Buffer.from(text)),
      list: (text: string) => [text.slice(0, 9), text.slice(9)],
      document: (text: string) => ({ text }),
    }
    let withheld = 0
    const check = (read: () => unknown, preview: unknown, whole: unknown): void => {
      if (preview === undefined) assert.deepEqual(read(), whole)
      else assert.throws(read, { code: 'ANSWER_TOO_LARGE' })
      if (preview !== undefined) withheld++
    }
    for (const [name, shape] of Object.entries(SHAPES)) {
      for (const size of [100, 300, 4096, 4097, 10_000]) {
        const key = `${name} ${size}`
        const texts = { base: 'b'.repeat(size), theirs: 't'.repeat(size), mine: 'm'.repeat(size) }
        const context = await stale(client, key, shape(texts.base), shape(texts.theirs))
        const [rejected] = await conflictsOf(client.put(key, shape(texts.mine), { context }))
        const [logged] = (await waitFor(client.conflicts(key))).conflicts
        for (const conflict of [rejected!, logged!]) {
          assert.match(describeConflict(conflict) + JSON.stringify(conflict), /ttt|116/)
          for (const side of ['base', 'theirs', 'mine'] as const) {
            check(() => conflict[side]!.value, conflict[side]!.preview, shape(texts[side]))
            for (const field of conflict.fields ?? [])
              check(() => field[side], field.preview?.[side], texts[side])
            if (size < 4000) assert.equal(conflict[side]!.preview, undefined)
          }
        }
      }
    }
    assert(withheld >= 60, `only ${withheld} values were too large`)
  })

  it('that was truncated can be fetched in full by its timestamp', async () => {
    await start(3)
    const client = await connect('ada')
    const long = (letter: string): string => letter.repeat(10_000)
    const context = await stale(client, 'doc', long('b'), long('t'))
    const [short] = await conflictsOf(client.put('doc', long('m'), { context }))
    assert.deepEqual(
      [short!.base, short!.theirs, short!.mine].map((side) => [side!.preview, side!.truncated]),
      ['b', 't', 'm'].map((letter) => [letter.repeat(4096), true]),
    )
    const { conflicts } = await waitFor(client.conflicts('doc', { at: short!.mine.timestamp }))
    const [whole] = conflicts
    assert.deepEqual(
      [whole!.base, whole!.theirs, whole!.mine].map((side) => [side!.value, side!.truncated]),
      ['b', 't', 'm'].map((letter) => [long(letter), false]),
    )
  })
})
