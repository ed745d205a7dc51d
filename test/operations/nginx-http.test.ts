/** Runs the nginx configuration of docs/reference/http.md in front of a secure cluster. */
import assert from 'node:assert/strict'
import { spawn, spawnSync, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { createServer, request, type Server } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { RingKv } from '../../src/client/index.ts'
import { nodeFiles, userFiles } from '../../src/local-cluster/dev-certificates.ts'
import { Child } from '../e2e/harness/child.ts'
import { eventually } from '../e2e/harness/eventually.ts'
import { freeBasePort, freePorts } from '../e2e/harness/ports.ts'
import { kvctlProgram } from '../e2e/harness/program.ts'

const BASE = '/v1/keyspaces/default'
const HOST = '127.0.0.1'
const PASSWORD = 'correct horse battery'
type Headers = Record<string, string>

describe('the nginx configuration of the HTTP reference', () => {
  const directory = mkdtempSync(join(tmpdir(), 'ringkv-nginx-'))
  const files = nodeFiles(join(directory, 'data'))
  const proxies: ChildProcess[] = []
  const relays: Server[] = []
  let dev: Child | undefined
  let apiPorts: number[]
  let grpcPort: number
  let proxy: number
  let credentials: Headers = {}

  before(async function () {
    if (spawnSync('nginx', ['-v']).status !== 0) this.skip()
    const basePort = await freeBasePort()
    const kvctl = (...args: string[]) => new Child(kvctlProgram(), args, { cwd: directory })
    dev = kvctl('dev', '--secure', '--no-console', '--nodes', '2', '--base-port', `${basePort}`)
    await dev.waitForOutput('ctrl-C', 120_000)
    const user = kvctl('user', 'add', 'ada', '--role', 'root', '--password')
    user.endInput(`${PASSWORD}\n`)
    assert.equal((await user.exit()).code, 0, user.stderr)
    grpcPort = basePort + 1
    apiPorts = [basePort + 201, basePort + 202]
    proxy = await startNginx(apiPorts)
    const login = JSON.stringify({ user: 'ada', password: PASSWORD })
    const { token } = JSON.parse((await send(proxy, 'POST /v1/login', login)).body)
    credentials = { authorization: `Bearer ${token}` }
  })

  after(async () => {
    await Promise.all(proxies.filter((nginx) => nginx.kill()).map((nginx) => once(nginx, 'exit')))
    for (const relay of relays) relay.close().closeAllConnections()
    dev?.signal('SIGINT')
    await dev?.exited
    rmSync(directory, { recursive: true, force: true })
  })

  async function startNginx(upstreams: readonly number[]): Promise<number> {
    const port = (await freePorts(1))[0]!
    const page = readFileSync(new URL('../../docs/reference/http.md', import.meta.url), 'utf8')
    let shown = /```nginx\n([^`]+)```/.exec(page)![1]!
    for (const [example, actual] of Object.entries({
      'db1:7600': `${HOST}:${upstreams[0]}`,
      'db2:7600': `${HOST}:${upstreams[1]}`,
      'listen 443': `listen ${HOST}:${port}`,
      '/etc/nginx/kv.crt': files.certificate,
      '/etc/nginx/kv.key': files.key,
      '/etc/ringkv/ca.crt': files.ca,
      'db.example.com': 'localhost',
    })) {
      assert.ok(shown.includes(example), example)
      shown = shown.replace(example, actual)
    }
    const modules = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']
    writeFileSync(
      join(directory, `${port}.conf`),
      `daemon off; master_process off; pid ${port}.pid; error_log stderr; events {}
      http { access_log off; ${modules.map((it) => `${it}_temp_path temp;`).join(' ')} ${shown} }`,
    )
    const args = ['-e', 'stderr', '-p', directory, '-c', `${port}.conf`]
    proxies.push(spawn('nginx', args, { stdio: 'ignore' }))
    await eventually('nginx serves', async () => {
      const response = await send(port, 'GET /v1/openapi.json').catch(() => undefined)
      return response?.status === 200
    })
    return port
  }

  async function open(port: number, line: string, body?: string, own: Headers = {}) {
    const [method, target = ''] = line.split(' ')
    const path = target.startsWith('/v1') ? target : BASE + target
    const headers = { ...credentials, ...own }
    const options = { host: HOST, port, method, path, headers, ca: readFileSync(files.ca) }
    const sent = request({ ...options, agent: false }).end(body)
    return ((await once(sent, 'response')) as [IncomingMessage])[0]
  }

  async function send(...given: Parameters<typeof open>) {
    const response = await open(...given)
    return { status: response.statusCode, body: await text(response) }
  }

  /** An nginx in front of both nodes, where the first response to a request is lost. */
  async function lossyProxy(): Promise<{ port: number; attempts: string[] }> {
    const attempts: string[] = []
    const identity = { cert: readFileSync(files.certificate), key: readFileSync(files.key) }
    const ports = await freePorts(2)
    for (const [index, port] of ports.entries()) {
      const pass = async (incoming, outgoing) => {
        const line = `${incoming.method} ${incoming.url}`
        const headers = incoming.headers as Headers
        const { status, body } = await send(apiPorts[index]!, line, await text(incoming), headers)
        if (incoming.url!.startsWith(BASE) && attempts.push(line) === 1) outgoing.destroy()
        else outgoing.writeHead(status!).end(body)
      }
      const relay = createServer(identity, (incoming, outgoing) => void pass(incoming, outgoing))
      relays.push(relay)
      await once(relay.listen(port, HOST), 'listening')
    }
    return { port: await startNginx(ports), attempts }
  }

  it('passes on only the credentials of the caller', async () => {
    const anonymous = await send(proxy, 'GET /keys/a', undefined, { authorization: '' })
    assert.equal(anonymous.status, 401)
  })

  it('keeps keys with slashes, dots and escapes, and of the greatest length', async () => {
    const paths = ['k%2Fb', 'k/../c', 'k%2F..%2Fd', 'k//e', 'k/./f/', 'k%252F', 'k%7Ba%7D%23%3F']
    paths.push(`k${'%C3%A9'.repeat(2000)}`)
    const inQuery = ['k%00', `k${'/..'.repeat(9)}`]
    for (const target of [...paths.map((it) => `/${it}`), ...inQuery.map((it) => `?key=${it}`)]) {
      assert.equal((await send(proxy, `PUT /keys${target}`, 'v')).status, 200, target)
      assert.equal((await send(proxy, `GET /keys${target}`)).body, 'v', target)
    }
    const { rows } = JSON.parse((await send(proxy, 'GET /scan?prefix=k')).body)
    const expected = [...paths, ...inQuery].map(decodeURIComponent).sort()
    assert.deepEqual(
      rows.map(({ key }: { key: string }) => key),
      expected,
    )
    for (const key of inQuery) assert.equal((await send(proxy, `GET /keys/${key}`)).status, 400)
  })

  it('passes the largest body, and large responses', async () => {
    const value = 'x'.repeat(700_000)
    const then = ['big1', 'big2', 'big3'].map((key) => ({ op: 'put', key, value }))
    const body = JSON.stringify({ then }).padEnd(16 << 20)
    assert.equal((await send(proxy, 'POST /txn', body)).status, 200)
    assert.ok((await send(proxy, 'GET /keys/big3')).body === value)
  })

  it('passes the context of a key that has a full clock of the longest names', async () => {
    const tls = userFiles(join(directory, 'data'))
    for (let device = 0; device < 64; device++) {
      const actor = `${device}`.padEnd(64, '-')
      const kv = await RingKv.connect([`${HOST}:${grpcPort}`], { tls, actor })
      try {
        const session = kv.offlineSession()
        await session.fetch(kv, ['board'])
        session.mergePatch('board', { [device]: 'done' })
        await session.commit(kv)
      } finally {
        await kv.close()
      }
    }
    const response = (await open(proxy, 'GET /keys/board')).resume()
    const context = String(response.headers['ringkv-context'])
    assert.deepEqual([response.statusCode, context.length > 5000], [200, true])
    const written = await send(proxy, 'PUT /keys/board', 'v', { 'if-match': `"${context}"` })
    assert.equal(written.status, 200)
  })

  it('delivers each event of a watch while the stream is open', async () => {
    const stream = await open(proxy, 'GET /watch?key=watched')
    let received = ''
    stream.setEncoding('utf8').on('data', (chunk: string) => (received += chunk))
    await eventually('the watch starts', () => received.includes('event: progress'))
    for (const value of ['Zoë', 'Åsa']) {
      await send(proxy, 'PUT /keys/watched', value)
      await eventually('the change arrives', () => received.includes(`"value":"${value}"`))
    }
    stream.destroy()
  })

  it('does not repeat a write without an operation id', async () => {
    for (const [line, body, status] of [
      ['PUT /keys/once', 'v', 200],
      ['DELETE /keys/once', undefined, 404],
    ] as const) {
      const { port, attempts } = await lossyProxy()
      assert.deepEqual([(await send(port, line, body)).status, attempts.length], [502, 1])
      assert.equal((await send(proxy, 'GET /keys/once')).status, status)
    }
  })

  it('repeats a write with an operation id, which takes effect once, and a read', async () => {
    const { operation } = JSON.parse((await send(proxy, 'POST /v1/operations')).body)
    const add = JSON.stringify({ then: [{ op: 'increment', key: 'count', by: 1 }] })
    const writing = await lossyProxy()
    const written = await send(writing.port, 'POST /txn', add, { 'ringkv-operation': operation })
    assert.deepEqual([written.status, writing.attempts.length], [200, 2])
    const reading = await lossyProxy()
    const read = await send(reading.port, 'GET /keys/count')
    assert.deepEqual([read.body, reading.attempts.length], ['1', 2])
  })
})
