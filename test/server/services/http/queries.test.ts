import assert from 'node:assert/strict'
import { defineCommand, isAccepted } from '../../../cluster/rig/query-model.ts'
import { assertProblem, BASE, useApi, type ApiRig } from './api-rig.ts'

const MINE = 'collection=issues&index=mine'
const ADA = `${MINE}&equals=${encodeURIComponent('["ádá"]')}`

describe('queries and counts over HTTP', () => {
  const rigs = useApi()
  let api: ApiRig

  beforeEach(async () => {
    api = rigs.current
    const collection = { keyspace: 'default', name: 'issues', prefix: 'issue:' }
    const definition = defineCommand(collection, { mine: ['/owner', '/rank'] })
    assert(await api.waitFor(isAccepted(api.cluster.node(1), definition)))
    for (const [id, rank] of [3, 'a "b', 1, 2].entries())
      await api.ok(`PUT /keys/issue:${id}`, { owner: id === 3 ? 'bob' : 'ádá', rank })
  })

  async function idsOf(parameters: string): Promise<string> {
    const { rows } = (await api.ok(`GET /query?${parameters}`)).json as { rows: { key: string }[] }
    return rows.map(({ key }) => key.at(-1)).join('')
  }

  it('take JSON values, and page in both directions', async () => {
    assert.equal(await idsOf(MINE), '3201')
    assert.equal(await idsOf(`${ADA}&reverse=true`), '102')
    assert.equal(await idsOf(`${ADA}&gt=1&lte=3.0`), '0')
    assert.equal(await idsOf(`${ADA}&gte=1`), '20')
    assert.equal(await idsOf(`${ADA}&startsWith=a+%22`), '1')
    const { rows, cursor } = (await api.ok(`GET /query?${ADA}&limit=1`)).json
    assert.deepEqual(rows[0].value, { json: { owner: 'ádá', rank: 1 } })
    const rest = (await api.ok(`GET /query?${ADA}&keysOnly=true&cursor=${cursor}`)).json
    assert.deepEqual([rest.rows.length, rest.rows[0].value, rest.cursor], [2, undefined, null])
  })

  it('count by an index or a prefix', async () => {
    const counts = { [ADA]: 3, [`${ADA}&limit=2`]: 2, 'prefix=issue:': 4, 'prefix=no': 0 }
    for (const [parameters, count] of Object.entries(counts))
      assert.equal((await api.ok(`GET /count?${parameters}`)).json.count, count, parameters)
  })

  it('list, count and watch a collection by its name alone', async () => {
    await api.ok('PUT /keys/another', {})
    assert.equal((await api.ok('GET /count?collection=issues')).json.count, 4)
    const { rows, cursor } = (await api.ok('GET /scan?collection=issues&limit=3')).json
    const rest = (await api.ok(`GET /scan?collection=issues&cursor=${cursor}`)).json
    assert.deepEqual([rows[0].key, rest.rows.length], ['issue:0', 1])
    const raw = await api.connect()
    raw.socket.write(`GET ${BASE}/watch?collection=issues&initial=true HTTP/1.0\r\n\r\n`)
    await api.until(() => raw.received.includes('event: synced'))
    assert.equal(raw.received.match(/event: put/g)?.length, 4)
    for (const route of ['scan', 'count', 'watch']) {
      assertProblem(await api.send(`GET /${route}?collection=no`), 404, 'NOT_FOUND', /issues/)
      const both = await api.send(`GET /${route}?collection=issues&prefix=a`)
      assertProblem(both, 400, 'INVALID_ARGUMENT', /own prefix/)
    }
    assert.equal((await api.send('GET /count?collection=issues&gt=1')).status, 400)
  })

  it('select one partition by its tag', async () => {
    for (const key of ['{é}5', '{é}6', '{b}7'])
      await api.ok(`PUT /keys/issue:${encodeURIComponent(key)}`, { owner: key })
    const partition = `partition=${encodeURIComponent('é')}`
    assert.equal(await idsOf(`${MINE}&${partition}&reverse=true`), '65')
    for (const selection of [MINE, 'collection=issues', 'prefix=issue:'])
      assert.equal((await api.ok(`GET /count?${selection}&${partition}`)).json.count, 2)
    assert.equal((await api.ok(`GET /scan?collection=issues&${partition}`)).json.rows.length, 2)
    const raw = await api.connect()
    raw.socket.write(
      `GET ${BASE}/watch?collection=issues&partition=b&initial=true HTTP/1.0\r\n\r\n`,
    )
    await api.until(() => raw.received.includes('event: synced'))
    assert.equal(raw.received.match(/event: put/g)?.length, 1)
  })

  it('read an empty partition, although another spelling of it has keys', async () => {
    await api.ok(`PUT /keys/issue:${encodeURIComponent('{A$20B}#1')}`, { owner: 'ada' })
    for (const route of [`query?${MINE}`, `count?${MINE}`, 'count?prefix=is', 'scan?prefix=is']) {
      const found = async (name: string) => {
        const { json } = await api.ok(`GET /${route}&partition=${name}`)
        return json.count ?? json.rows.length
      }
      assert.deepEqual([await found('A$20B'), await found('A%20B')], [1, 0], route)
    }
    const raw = await api.connect()
    raw.socket.write(
      `GET ${BASE}/watch?collection=issues&partition=A%20B&initial=true HTTP/1.0\r\n\r\n`,
    )
    await api.until(() => raw.received.includes('event: synced'))
    assert.doesNotMatch(raw.received, /event: put/)
  })

  it('reject bad parameters', async () => {
    const cases = {
      [`query?${MINE}&equals=ada`]: /must be a JSON array/,
      [`query?${MINE}&equals=[ada]`]: /string in double quotes/,
      [`query?${MINE}&gt=2026-01-01`]: /gt must be JSON text/,
      [`query?${MINE}&gt=1&gte=1`]: /gt or gte/,
      [`query?${MINE}&cursor=AAAA`]: /cursor is damaged/,
      [`query?${MINE}&at=1798430400000000&minTimestamp=1798430400000000`]: /not both/,
      'query?collection=issues': /index in the query is required/,
      [`query?${MINE}&partition=%7Bb%7D`]: /text inside a tag/,
      'scan?partition=b&partitionOf=b': /not both/,
      'count?equals=[]': /name a collection/,
      [`count?${MINE}&prefix=issue:`]: /not by both/,
    }
    for (const [line, text] of Object.entries(cases))
      assertProblem(await api.send(`GET /${line}`), 400, 'INVALID_ARGUMENT', text)
    assertProblem(await api.send('GET /count?collection=issues&index=x'), 404, 'NOT_FOUND', /mine/)
  })
})
