/** The change from the index format of release 0.10.0 to the current one. */
import assert from 'node:assert/strict'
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
})
