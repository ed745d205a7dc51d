/** The routes that define, read and drop collections. */
import assert from 'node:assert/strict'
import { useApi } from './api-rig.ts'

describe('collections over HTTP', () => {
  const rigs = useApi()

  it('are defined, read and dropped, and their rules apply to a merge', async () => {
    const api = rigs.current
    // In other bodies, a member named `value` is user data.
    const definition = { prefix: 'é:', merge: { '/n': 'counter' }, indexes: { value: ['/n'] } }
    assert.equal((await api.send('PUT /collections/issues', definition)).status, 200)
    await api.cluster.time.pass(2_000)
    const expected = {
      ...definition,
      name: 'issues',
      indexes: { value: { fields: ['/n'], progress: 1 } },
    }
    assert.deepEqual((await api.send('PUT /collections/issues', {})).json, expected)
    assert.deepEqual((await api.send('GET /collections/issues')).json, expected)
    assert.deepEqual((await api.send('GET /collections')).json, { collections: [expected] })
    const { context } = (await api.send('PUT /keys/%C3%A9:1', { n: 0 })).json
    await api.send('PUT /keys/%C3%A9:1', { n: 10 })
    await api.send('POST /merge/%C3%A9:1', { context, value: { n: 1 } })
    assert.deepEqual((await api.send('GET /keys/%C3%A9:1')).json, { n: 11 })
    assert.equal((await api.send('DELETE /collections/issues/indexes/value')).status, 200)
    assert.deepEqual((await api.send('GET /collections/issues')).json.indexes, {})
    assert.equal((await api.send('DELETE /collections/issues')).status, 200)
    assert.deepEqual((await api.send('GET /collections')).json, { collections: [] })
  })

  it('refuse bad requests, and change nothing', async () => {
    const api = rigs.current
    const { json: defined } = await api.send('PUT /collections/notes', { prefix: 'note:' })
    for (const [line, body, status] of [
      ['PUT /collections/notes', { prefix: 'other:' }, 409],
      ['PUT /collections/notes', { index: {} }, 400],
      ['PUT /collections/notes', { indexes: { a: '/a' } }, 400],
      ['PUT /collections/notes', { indexes: { a: ['a'] } }, 400],
      ['PUT /collections/new', {}, 400],
      ['PUT /collections/a%20b', { prefix: 'a' }, 400],
      ['PUT /v1/keyspaces/none/collections/a', { prefix: 'a' }, 404],
      ['GET /collections/none', undefined, 404],
      ['DELETE /collections/none', undefined, 404],
      ['DELETE /collections/notes/indexes/none', undefined, 404],
      ['DELETE /collections/notes/indexes/', undefined, 400],
    ] as const) {
      const answer = await api.send(line, body)
      assert.equal(answer.status, status, `${line}: ${answer.text}`)
    }
    assert.deepEqual((await api.send('GET /collections')).json, { collections: [defined] })
  })
})
