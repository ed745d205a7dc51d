import assert from 'node:assert/strict'
import sinon from 'sinon'
import { defineCommand, isAccepted } from '../../../cluster/rig/query-model.ts'
import { delayReads, loseSnapshots } from '../../../cluster/rig/slow-reads.ts'
import { assertProblem, useApi, type Answer, type ApiRig } from './api-rig.ts'

const QUERY = 'GET /query?collection=files&index=byRank'
/** Three of these fill a response of the gateway. */
const text = 't'.repeat(400_000)

describe('the snapshot of a page over HTTP', () => {
  const rigs = useApi()
  let api: ApiRig
  let writtenAt: number

  const put = async (id: number | string, value: object): Promise<number> =>
    (await api.ok(`PUT /keys/file:%7Ba%7D${id}`, value)).json.timestamp
  const ranksOf = ({ json }: Answer): string =>
    json.rows.map((row: { value: { json: { rank: number } } }) => row.value.json.rank).join('')

  beforeEach(async () => {
    api = rigs.current
    const collection = { keyspace: 'default', name: 'files', prefix: 'file:' }
    const definition = defineCommand(collection, { byRank: ['/rank'] })
    assert(await api.waitFor(isAccepted(api.cluster.node(1), definition)))
    for (const rank of [1, 2, 3, 4]) writtenAt = await put(rank, { rank, text })
  })
  afterEach(() => sinon.restore())

  for (const line of [QUERY, `${QUERY}&partition=a`, 'GET /scan?collection=files']) {
    it(`is the same in all responses of the gateway: ${line}`, async () => {
      const delayed = delayReads(api.cluster.time, 1000, ({ query, queryPartition, scan }) =>
        Boolean((query ?? queryPartition ?? scan)?.cursor?.length),
      )
      const reading = api.ok(line)
      await api.until(() => delayed.length > 0)
      await put(4, { rank: 0 })
      assert.equal(ranksOf(await reading), '1234')
    })
  }

  it('ends the page with a cursor if it is lost', async () => {
    loseSnapshots(({ query }) => query?.sameSnapshot === true)
    const first = await api.ok(QUERY)
    const rest = await api.ok(`${QUERY}&cursor=${first.json.cursor}`)
    assert.deepEqual([ranksOf(first), ranksOf(rest), rest.json.cursor], ['123', '4', null])
  })

  it('is that of `at` on every page', async () => {
    const first = await api.ok(`${QUERY}&limit=1`)
    await put(3, { rank: 0 })
    const { cursor, readAt } = first.json
    const rest = await api.ok(`${QUERY}&cursor=${cursor}&at=${readAt}`)
    assert.deepEqual([ranksOf(rest), rest.json.readAt], ['234', readAt])
  })

  it('has only the keys that had a value at `existingAt`, and is still full', async () => {
    await put(3, { rank: 7 })
    for (const id of ['x', 'y', 'z']) await put(id, { rank: 5 })
    const page = await api.ok(`${QUERY}&gte=4&limit=2&existingAt=${writtenAt}`)
    assert.equal(ranksOf(page), '47')
    loseSnapshots(({ body }) => body === 'batchGet')
    assertProblem(await api.send(`${QUERY}&gte=5&existingAt=${writtenAt}`), 410, 'SNAPSHOT_TOO_OLD')
  })

  it('looks up earlier values that do not fit one response together', async () => {
    const ids = Array.from({ length: 22 }, (_, at) => `large-${at}`)
    for (const id of ids) writtenAt = await put(id, { text: text + text })
    for (const id of ids) await put(id, { rank: 9 })
    const lookups = delayReads(api.cluster.time, 0, ({ body }) => body === 'batchGet')
    assert.equal(ranksOf(await api.ok(`${QUERY}&gte=9&existingAt=${writtenAt}`)), '9'.repeat(22))
    assert(lookups.length > 1)
  })
})
