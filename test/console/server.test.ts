/** The console's HTTP server, on a real loopback socket. */
import assert from 'node:assert/strict'
import { request } from 'node:http'
import { RingKvError } from '../../src/base/errors.ts'
import { serve, type ConsoleServer } from '../../src/console/server/http/console-server.ts'
import { integerParameter } from '../../src/console/server/http/parameters.ts'

/** The status, the body and the headers. */
type Response = { status: number | undefined; body: string } & Record<string, unknown>

describe('console server', () => {
  let server: ConsoleServer
  let port = 0
  let root = ''
  let calls = 0
  let pageLoads = 0
  const site = {
    assets: new Map([['', { type: 'text/html', body: 'the page' }]]),
    onPageLoad: () => pageLoads++,
    handlers: {
      secret: () => Promise.resolve({ data: `secret ${++calls}` }),
      number: (query) => Promise.resolve({ data: integerParameter(query, 'n', 1, 9) }),
      down: () => Promise.reject(new RingKvError('NO_QUORUM', `\x1b${'x'.repeat(1 << 20)}`)),
    },
  }

  before(async () => {
    server = await serve(site, 0)
    port = Number(new URL(server.url).port)
    root = new URL(server.url).pathname
  })
  after(() => server.close())

  function send(path: string, headers = {}, method = 'GET') {
    return new Promise<Response>((resolve, reject) => {
      const sent = request({ host: '127.0.0.1', port, path, headers, method }, (response) => {
        let body = ''
        response.on('data', (chunk) => (body += String(chunk)))
        response.on('end', () =>
          resolve({ status: response.statusCode, ...response.headers, body }),
        )
      })
      sent.on('error', reject).end()
    })
  }

  async function assertRejected(status: number, reason: RegExp, ...args: Parameters<typeof send>) {
    const before = calls
    const response = await send(...args)
    assert.equal(response.status, status, JSON.stringify(args))
    assert.match(response.body, reason)
    assert.equal(JSON.stringify(response).includes(root.slice(1, -1)), false, 'reveals the token')
    assert.equal(calls, before)
  }

  it('has a loopback address with a new 128-bit token at each start', async () => {
    assert.match(server.url, /^http:\/\/127\.0\.0\.1:\d+\/[0-9a-f]{32}\/$/)
    const other = await serve(site, 0)
    await other.close()
    assert.notEqual(new URL(other.url).pathname, root)
  })

  it('reports a load of the page, but no other or rejected request', async () => {
    const before = pageLoads
    await send(`${root}api/secret`)
    await assertRejected(403, /./, root, { host: 'example.com' })
    assert.equal(pageLoads, before)
    await send(root)
    assert.equal(pageLoads, before + 1)
  })

  it('serves the page and the API under both loopback names', async () => {
    for (const host of [`127.0.0.1:${port}`, `localhost:${port}`]) {
      assert.equal((await send(root, { host })).body, 'the page')
      const { body } = await send(`${root}api/secret`, { host, origin: `http://${host}` })
      assert.equal(JSON.parse(body).data, `secret ${calls}`)
    }
    assert.equal((await send(root.slice(0, -1))).location, root)
  })

  it('rejects every request without the exact token', async () => {
    const token = root.slice(1, -1)
    const wrong = [token.slice(1), `${token}0`, '0'.repeat(32), `x/${token}`, `/${token}`, '%ff']
    const paths = [
      '/',
      '/api/secret',
      `/?token=${token}`,
      ...wrong.map((it) => `/${it}/api/secret`),
    ]
    for (const path of paths) await assertRejected(403, /token is missing or wrong/, path)
  })

  it('rejects a foreign Host, even with the token', async () => {
    const names = ['example.test', '127.0.0.1.example.test', 'localhost.example.test']
    for (const host of [...names.map((name) => `${name}:${port}`), '127.0.0.1', 'localhost:1']) {
      await assertRejected(403, /Host header/, `${root}api/secret`, { host })
    }
  })

  it('rejects a foreign Origin, even with the token', async () => {
    const origins = [
      'http://example.test',
      'null',
      'http://127.0.0.1:1',
      `https://127.0.0.1:${port}`,
    ]
    for (const origin of origins) {
      await assertRejected(403, /other origins/, `${root}api/secret`, { origin })
    }
  })

  it('rejects every method that could write', async () => {
    for (const method of ['POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS']) {
      await assertRejected(405, /read-only/, `${root}api/secret`, {}, method)
    }
  })

  it('serves nothing but its own files and routes', async () => {
    for (const path of [
      '../package.json',
      '%2e%2e/package.json',
      'api/constructor',
      'api/',
      'secret',
    ]) {
      await assertRejected(404, /no such page/, root + path)
    }
  })

  it('sends a policy that allows no inline code, framing or other origin', async () => {
    for (const path of [root, `${root}api/secret`, '/']) {
      const response = await send(path)
      const policy = String(response['content-security-policy'])
      assert.match(policy, /^default-src 'none'; script-src 'self';.*frame-ancestors 'none'/)
      assert.doesNotMatch(policy, /unsafe|\*|http|data:/)
      assert.equal(response['referrer-policy'], 'no-referrer')
      assert.equal(response['cache-control'], 'no-store')
      assert.equal(response['access-control-allow-origin'], undefined)
    }
  })

  it('reports a bad parameter as INVALID_ARGUMENT', async () => {
    for (const query of ['', '?n=', '?n=0', '?n=10', '?n=1.5', '?n=0x2', '?n=%ff']) {
      const { body } = await send(`${root}api/number${query}`)
      assert.equal(JSON.parse(body).failure.code, 'INVALID_ARGUMENT', query)
    }
  })

  it('reports an error of the cluster with a short, printable message', async () => {
    const { failure } = JSON.parse((await send(`${root}api/down`)).body)
    assert.equal(failure.code, 'NO_QUORUM')
    assert.match(failure.message, /^\\x1bx{999}…$/)
  })
})
