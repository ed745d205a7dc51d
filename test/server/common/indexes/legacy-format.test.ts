/** The change from the index format of release 0.10.0 to the current one. */
import assert from 'node:assert/strict'
import { isDeepStrictEqual } from 'node:util'
import sinon from 'sinon'
import { RELEASE } from '../../../../src/base/release.ts'
import { FIELD_INDEX_STATES } from '../../../../src/shard/rows/keys.ts'
import { OrderedData } from '../../../cluster/rig/ordered-data.ts'
import { defineCommand, isAccepted } from '../../../cluster/rig/query-model.ts'
import type { RigNode } from '../../../cluster/rig/rig-node.ts'
import { releaseAt } from '../../../cluster/rig/releases.ts'
import {
  assertPlaces,
  findPlaces,
  PLACE_INDEXES,
  placeKeys,
  writePlaces,
} from '../../../formats/places.ts'

const COLLECTION = { keyspace: 'default', name: 'places', prefix: 'place:' }
const PAST_GRACE_MS = 12 * 60_000

function indexesOn({ node }: RigNode) {
  return [...node.store.replicas()][0]!.environment.keyIndex.fields.all()
}

describe('indexes in the legacy format', () => {
  it('serve until every node has rebuilt them, and their cursors are never misread', async () => {
    const diskReserve = 2 ** 26
    const settings = { diskReserve, replicas: 1, initialShards: 2 }
    const data = await OrderedData.started({ nodes: 2, release: releaseAt(10), settings })
    const { cluster, kv } = data
    const slow = cluster.node(2)
    const page = async (filter: object, cursor?: string) => {
      const found = await data.run(kv.query('places', 'byHeight', { ...filter, limit: 50, cursor }))
      return { keys: found.rows.map(({ key }) => key), cursor: found.cursor }
    }
    await data.run(isAccepted(cluster.node(1), defineCommand(COLLECTION, PLACE_INDEXES)))
    await data.run(writePlaces(kv))
    // Other values, so that neither node walks the collection.
    await data.put(placeKeys(3000, 5500))
    await cluster.time.pass(5000)
    const legacyOrder = await data.run(findPlaces(kv, 'byHeight', { lt: -100 }))
    assert.deepEqual(legacyOrder.toSorted(), placeKeys(0, 950).sort())
    assert.notDeepEqual(legacyOrder, placeKeys(0, 950))
    const [negative, positive] = [await page({ lt: -100 }), await page({ gte: 0 })]

    for (const id of [1, 2]) await cluster.install(id, RELEASE)
    await cluster.time.until(() => slow.node.cluster.view.clusterVersion.number > 10, 'the version')
    await cluster.time.pass(5000)
    await data.run(assertPlaces(kv))
    const converted = await page({ gte: 0 }, positive.cursor)

    slow.leaveFree(1.45 * diskReserve)
    await cluster.time.pass(5000)
    for (const index of indexesOn(slow)) if (!index.definition.isLegacy) index.rebuild()
    await cluster.time.pass(PAST_GRACE_MS)
    assert.deepEqual((await page({ lt: -100 })).keys, negative.keys)
    assert.deepEqual((await page({ gte: 0 }, converted.cursor)).keys, placeKeys(1150, 1200))
    assert.equal(await data.run(kv.count('places', 'byHeight', { equals: [-2] })), 1)

    slow.capacityBytes = Infinity
    await cluster.time.until(() => indexesOn(slow).every(({ build }) => !build), 'the build')
    assert.deepEqual((await page({ lt: -100 })).keys, placeKeys(0, 50))
    assert.deepEqual((await page({ lt: -100 }, negative.cursor)).keys, legacyOrder.slice(50, 100))

    await cluster.time.pass(PAST_GRACE_MS)
    for (const { directory } of cluster.running)
      assert.equal((await data.run(directory.engine.iterate(FIELD_INDEX_STATES))).length, 3)
    assert.deepEqual((await page({ gte: 0 }, positive.cursor)).keys, placeKeys(1100, 1150))
    await assert.rejects(page({ lt: -100 }, negative.cursor), /start again without a cursor/)
    await data.run(assertPlaces(kv))
  })

  it('give way to the current order in live queries, which poll with one query', async () => {
    const diskReserve = 2 ** 26
    const data = await OrderedData.started({
      nodes: 1,
      release: releaseAt(10),
      settings: { diskReserve, initialShards: 1 },
    })
    const { cluster, kv } = data
    const node = cluster.node(1)
    await data.run(isAccepted(node, defineCommand(COLLECTION, PLACE_INDEXES)))
    await data.run(writePlaces(kv))
    await data.put(placeKeys(3000, 5500))
    await cluster.time.pass(5000)
    const places = await data.run(kv.collection('places'))
    const shown: string[][] = []
    const follow = async (at: number) => {
      for await (const { rows } of places.watchQuery('byHeight', { lt: -100, gt: -2000, limit: 5 }))
        shown[at] = rows.map(({ key }) => key)
    }
    const isRight = (at: number) => isDeepStrictEqual(shown[at], placeKeys(0, 5))
    const invoke = sinon.spy(kv.core, 'invoke')
    const queriesIn = async (ms: number) => {
      invoke.resetHistory()
      await cluster.time.pass(ms)
      return invoke.args.filter(([{ request }]) => request.query).length
    }
    const following = Promise.allSettled([0, 1, 2, 3].map(follow))
    await cluster.time.pass(1000)
    assert.equal(await queriesIn(10_000), 2)
    assert(shown.length === 4 && ![0, 1, 2, 3].some(isRight))

    await cluster.install(1, RELEASE)
    await cluster.time.until(() => node.node.cluster.view.clusterVersion.number > 10, 'the version')
    await cluster.time.pass(8000)
    assert([0, 1, 2, 3].every(isRight))
    assert.equal(await queriesIn(10_000), 0)

    // The cluster version does not tell the order: a node that is still building serves the old.
    node.leaveFree(1.45 * diskReserve)
    await cluster.time.pass(5000)
    for (const index of indexesOn(node)) if (!index.definition.isLegacy) index.rebuild()
    const late = follow(4).catch(() => undefined)
    await cluster.time.pass(12_000)
    assert(shown[4] !== undefined && !isRight(4))
    node.capacityBytes = Infinity
    await cluster.time.until(() => isRight(4), 'the current order')
    await data.run(Promise.all([kv.close(), following, late]))
  })
})
