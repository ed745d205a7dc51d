/** TLS, credentials, permissions, audit and shared limits of the HTTP API, on a real node. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { Agent, request, type RequestOptions } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { TLSSocket } from 'node:tls'
import { ROUTES } from '../../src/server/services/http/routes.ts'
import { CertificateSandbox, DAY_MS } from '../security/support.ts'
import { eventually } from './harness/eventually.ts'
import { SecureCluster } from './harness/secure-cluster.ts'

const BASE = '/v1/keyspaces/default'
const PASSWORD = 'correct horse battery'
const CONNECTIONS_MAX = 16
const BODIES: Record<string, string> = {
  merge: '{"context":"AAAA","value":1}',
  transact: '{"then":[{"op":"get","key":"secret"}]}',
  resolve: `{"operation":"${'a'.repeat(32)}.1.1","keys":["secret"]}`,
  defineCollection: '{"prefix":"secret"}',
  patch: '[]',
  put: '1',
}

describe('the HTTP API of a secure cluster', () => {
  const directory = mkdtempSync(join(tmpdir(), 'ringkv-audit-'))
  const auditFile = join(directory, 'audit')
  let secure: SecureCluster
  let admin: RequestOptions

  before(async () => {
    const flags = ['--audit-file', auditFile, '--connections-per-address', String(CONNECTIONS_MAX)]
    secure = await SecureCluster.start({ nodes: 1, shards: 2, api: true, metrics: true, flags })
    admin = certificateIn(secure.certificates)
    await secure.kvctl(['role', 'add', 'notes'])
    await secure.kvctl(['role', 'grant', 'notes', 'read', 'write', '--prefix', 'note:'])
    await secure.kvctl(['user', 'add', 'bob', '--role', 'notes', '--password'], `${PASSWORD}\n`)
  })

  after(async () => {
    await secure.destroy()
    rmSync(directory, { recursive: true })
  })

  function certificateIn(sandbox: CertificateSandbox): RequestOptions {
    const { certificate, key } = sandbox.files('client-admin')
    return { cert: readFileSync(certificate), key: readFileSync(key) }
  }

  async function open(
    line: string,
    options: RequestOptions = {},
    body?: string,
  ): Promise<IncomingMessage> {
    const [method, path] = line.split(' ')
    const ca = readFileSync(secure.certificates.files('client-admin').ca)
    const target = { host: '127.0.0.1', port: secure.cluster.apiPorts[0], method, path }
    const [response] = await once(
      request({ ...target, ca, agent: false, ...options }).end(body),
      'response',
    )
    return response
  }

  async function send(...given: Parameters<typeof open>) {
    const response = await open(...given)
    return {
      status: response.statusCode,
      headers: response.headers,
      text: (await response.toArray()).join(''),
    }
  }

  const login = (user: string) =>
    send('POST /v1/login', {}, JSON.stringify({ user, password: PASSWORD }))
  const asBob = async () => ({
    authorization: `Bearer ${JSON.parse((await login('bob')).text).token}`,
  })

  it('accepts a certificate or a token, and no other credentials', async () => {
    assert.equal((await send(`PUT ${BASE}/keys/secret`, admin, 'hidden')).status, 200)
    assert.equal((await login('eve')).status, 401)
    const headers = await asBob()
    assert.equal((await send(`PUT ${BASE}/keys/note:1`, { headers }, 'mine')).status, 200)
    const foreign = new CertificateSandbox()
    await foreign.store().createAuthority('other', 3650 * DAY_MS)
    await foreign.store().create({ user: 'admin' }, DAY_MS)
    const untrusted = certificateIn(foreign)
    foreign.remove()
    for (const options of [
      untrusted,
      { headers: { authorization: 'Bearer x' } },
      { ...admin, auth: 'bob:x' },
    ]) {
      assert.equal((await send(`GET ${BASE}/keys/note:1`, options)).status, 401)
    }
    const origin = 'https://page.example'
    assert.equal(
      (await send(`GET ${BASE}/keys/note:1`, { ...admin, headers: { origin } })).status,
      403,
    )
    assert.equal(
      (await send(`GET ${BASE}/keys/note:1`, { headers: { ...headers, origin } })).text,
      'mine',
    )
    await assert.rejects(
      fetch(`http://127.0.0.1:${secure.cluster.apiPorts[0]!}${BASE}/keys/note:1`),
    )
  })

  it('refuses every route without credentials or without permission, and records that', async () => {
    const bob = await asBob()
    assert.deepEqual(
      ROUTES.filter(({ kind }) => !kind).map(({ name }) => name),
      ['login', 'openApi'],
    )
    const defined = await send(`PUT ${BASE}/collections/secret`, admin, BODIES['defineCollection'])
    assert.equal(defined.status, 200, defined.text)
    assert.match(readFileSync(auditFile, 'utf8'), /"subject":"admin".*"action":"DefineCollection"/)
    assert.equal(
      (await send(`GET ${BASE}/collections`, { headers: bob })).text,
      '{"collections":[]}',
    )
    for (const { method, path, name, body } of ROUTES.filter(({ kind }) => kind)) {
      const query = name === 'query' ? '?collection=secret&index=any' : ''
      const line = `${method} ${path.replace('{keyspace}', 'default').replace(/{\w+}/g, 'secret')}${query}`
      const type = { 'content-type': Object.keys(body ?? { 'text/plain': 0 })[0]! }
      const anonymous = await send(line, { headers: type }, BODIES[name])
      assert.deepEqual(
        [anonymous.status, anonymous.headers['www-authenticate']],
        [401, 'Bearer'],
        line,
      )
      const { status, text } = await send(line, { headers: { ...type, ...bob } }, BODIES[name])
      assert.equal(
        status,
        ['newOperation', 'listCollections'].includes(name) ? 200 : 403,
        `${line}: ${text}`,
      )
    }
    const guarded = { headers: { ...bob, 'if-match': 'W/"a"' } }
    assert.equal((await send(`PUT ${BASE}/keys/secret`, guarded, 'a')).status, 403)
    const unsent = { headers: { 'content-length': 1_000_000, expect: '100-continue' } }
    assert.equal((await send(`PUT ${BASE}/keys/secret`, unsent)).status, 401)
    assert.equal((await send(`GET ${BASE}/keys/secret`, admin)).text, 'hidden')
    const entries = readFileSync(auditFile, 'utf8')
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line))
    const recorded = entries.map(
      ({ subject, action, outcome }) => `${subject} ${action} ${outcome}`,
    )
    for (const entry of [
      'bob Login ok',
      'eve Login denied',
      ' kv.get denied',
      'bob kv.get denied',
    ]) {
      assert.ok(recorded.includes(entry), `${entry} is not in ${recorded.join()}`)
    }
    const metrics = await (
      await fetch(`http://127.0.0.1:${secure.cluster.metricsPorts[0]!}/metrics`)
    ).text()
    assert.match(metrics, /^ringkv_requests_total\{kind="scan",code="UNAUTHENTICATED"\} 1$/m)
    assert.match(metrics, /^ringkv_requests_total\{kind="scan",code="PERMISSION_DENIED"\} 1$/m)
    assert.match(metrics, /^ringkv_http_responses_total\{status="4xx"\} \d\d$/m)
  })

  it('ends a watch when its permission is taken away', async () => {
    const stream = await open(`GET ${BASE}/watch?prefix=note:`, { headers: await asBob() })
    const text = stream.toArray()
    await secure.kvctl(['role', 'revoke', 'notes', 'read', '--prefix', 'note:'])
    assert.match(
      (await text).join(''),
      /event: failure\ndata: .*(UNAUTHENTICATED|PERMISSION_DENIED).*\n\n$/,
    )
  })

  it('presents a renewed certificate without a restart', async () => {
    const serial = async () => {
      const response = await open('GET /v1/openapi.json')
      assert.ok(response.socket instanceof TLSSocket)
      const { serialNumber } = response.socket.getPeerCertificate()
      response.destroy()
      return serialNumber
    }
    const before = await serial()
    const { certificate, key } = secure.certificates.files('node-127.0.0.1')
    for (const file of [certificate, key]) rmSync(file)
    await secure.certificates.store().create({ hosts: ['127.0.0.1'] }, 365 * DAY_MS)
    secure.cluster.node(1).process!.signal('SIGHUP')
    await eventually('the new certificate is presented', async () => (await serial()) !== before)
  })

  it('counts its connections together with those of gRPC', async () => {
    await secure.cluster.connect()
    const agents = Array.from({ length: CONNECTIONS_MAX }, () => new Agent({ keepAlive: true }))
    const statuses = new Set()
    for (const agent of agents)
      statuses.add((await send(`GET ${BASE}/keys/secret`, { ...admin, agent })).status)
    for (const agent of agents) agent.destroy()
    assert.deepEqual(statuses, new Set([200, 429]))
  })
})
