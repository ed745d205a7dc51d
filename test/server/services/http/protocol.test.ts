import assert from 'node:assert/strict'
import { ROUTES } from '../../../../src/server/services/http/routes.ts'
import { BASE, useApi, type ApiRig } from './api-rig.ts'

describe('the HTTP API, as the RFCs require,', () => {
  const rigs = useApi()
  let api: ApiRig
  beforeEach(() => (api = rigs.current))

  async function responseTo(text: string): Promise<string> {
    const raw = await api.connect()
    raw.socket.write(text)
    await api.until(() => raw.isClosed)
    return raw.received
  }

  it('serves HEAD wherever it serves GET, and says so in Allow', async () => {
    await api.ok('PUT /keys/k', 'a')
    await api.ok('PUT /collections/c', { prefix: 'c:', indexes: { i: ['/a'] } })
    // The nodes build the index, so that the collection's description no longer changes.
    await api.cluster.time.pass(5_000)
    for (const route of ROUTES.filter(({ method }) => method === 'GET')) {
      const filled = route.path
        .replace('{keyspace}', 'default')
        .replace('{key}', 'k')
        .replace('{collection}', 'c')
      const path = /\/(query|count)$/.test(filled) ? `${filled}?collection=c&index=i` : filled
      const { headers } = await api.ok(`HEAD ${path}`)
      assert.ok(headers['content-type']!.split(';')[0]! in route.response, path)
      const length = route.name === 'watch' ? undefined : (await api.ok(`GET ${path}`)).bytes.length
      assert.equal(headers['content-length'], length?.toString(), path)
      assert.match((await api.send(`OPTIONS ${path}`)).headers.allow!, /^GET, HEAD/)
    }
    assert.equal((await api.send('HEAD /watch?token=AAAA')).status, 400)
    assert.equal((await api.send('HEAD /txn')).status, 405)
  })

  it('sends no interim response to an HTTP/1.0 client', async () => {
    const request = `PUT ${BASE}/keys/old HTTP/1.0\r\nExpect: 100-continue\r\nContent-Length: 2`
    assert.match(await responseTo(`${request}\r\n\r\nhi`), /^HTTP\/1.1 200 /)
  })

  it('lists the patch formats in every 415 of a PATCH', async () => {
    const type = 'application/merge-patch+json'
    for (const headers of [
      {},
      { 'content-type': 'application/json' },
      { 'content-type': 'json' },
      { 'content-type': `${type}; charset=latin1` },
    ]) {
      const answer = await api.send('PATCH /keys/k', '{}', headers)
      assert.deepEqual(
        [answer.status, answer.headers['accept-patch']],
        [415, `application/json-patch+json, ${type}`],
      )
    }
  })

  it('accepts a target with a scheme and a host', async () => {
    await api.ok('PUT /keys/a%2Fb', 'found')
    const request = `GET http://localhost${BASE}/keys/a%2Fb?timeoutMs=60000 HTTP/1.0\r\n\r\n`
    assert.match(await responseTo(request), /\r\n\r\nfound$/)
  })

  it('says why it cannot parse a request', async () => {
    for (const target of ['/scan?prefix=café', '/keys/café', '/keys/a b', '/scan?prefix=\t']) {
      const response = await responseTo(`GET ${BASE}${target} HTTP/1.1\r\nHost: localhost\r\n\r\n`)
      assert.match(response, /^HTTP\/1.1 400 .*percent-encode/s, target)
    }
    assert.match(await responseTo('GET / HTTP/1.1\r\na b: c\r\n\r\n'), /HTTP\/1.1: .*header/)
  })
})
