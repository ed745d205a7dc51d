/**
 * The real HTTP server, on a loopback port, in front of a simulated cluster. Simulated time passes
 * while a test waits.
 */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { Agent, request, type IncomingHttpHeaders } from 'node:http'
import { connect } from 'node:net'
import { setTimeout as pause } from 'node:timers/promises'
import { systemClock, systemScheduler } from '../../../../src/base/clock.ts'
import { adminService } from '../../../../src/server/services/admin/admin-service.ts'
import { localAdmin } from '../../../../src/server/services/admin/local-call.ts'
import { FIXED_TIMEOUTS, type ApiOptions } from '../../../../src/server/services/http/options.ts'
import { problem } from '../../../../src/server/services/http/response-schemas.ts'
import { startApi, type ApiServer } from '../../../../src/server/services/http/server.ts'
import { RigCluster } from '../../../cluster/rig/rig-cluster.ts'
import { RecordingLog } from '../../../net/support.ts'
import { testConnections, testIntake } from '../intake/support.ts'

export const BASE = '/v1/keyspaces/default'

export interface Answer {
  readonly status: number
  readonly headers: IncomingHttpHeaders
  readonly bytes: Buffer
  readonly text: string
  // oxlint-disable-next-line typescript/no-explicit-any
  readonly json: any
}

export class ApiRig {
  readonly recorded = new RecordingLog()
  readonly options: ApiOptions
  readonly cluster: RigCluster
  private server: ApiServer | undefined
  private readonly agent = new Agent({ keepAlive: true })

  constructor(cluster: RigCluster, overrides: Partial<ApiOptions> = {}) {
    const { node } = cluster.node(1)
    const { gateway, access, meters } = node.requests
    const time = { clock: systemClock, scheduler: systemScheduler }
    this.cluster = cluster
    this.options = {
      ...time,
      gateway,
      access,
      meters,
      cluster: node.cluster,
      clusterId: node.config.clusterId,
      admin: localAdmin(adminService(node, time)),
      followTls: undefined,
      ownNames: ['node.example'],
      clockReading: () => node.peers.clockReading,
      timeouts: { ...FIXED_TIMEOUTS, requestMs: 120_000, slowReaderMs: 120_000 },
      log: this.recorded.log,
      intake: testIntake({ meters, log: this.recorded.log }),
      connections: testConnections(),
      ...overrides,
    }
  }

  get port(): number {
    return this.server!.port
  }

  async start(): Promise<this> {
    this.server = await startApi('127.0.0.1:0', this.options)
    return this
  }

  /** Checks that no request has failed internally, and that all memory has been returned. */
  async close(): Promise<void> {
    const { intake } = this.options
    this.agent.destroy()
    await this.server!.close()
    await this.until(
      () =>
        intake.openRequests === 0 && Object.values(intake.pools).every((it) => it.usedBytes === 0),
    )
    assert.deepEqual(this.recorded.events, [])
  }

  async until(condition: () => boolean): Promise<void> {
    const endMs = performance.now() + 60_000
    while (!condition()) {
      assert.ok(performance.now() < endMs, 'the condition did not come true')
      await pause(1)
      await this.cluster.time.pass(5)
    }
  }

  async waitFor<Value>(promise: Promise<Value>): Promise<Value> {
    let isOver = false
    const end = () => (isOver = true)
    promise.then(end, end)
    await this.until(() => isOver)
    return promise
  }

  /** @param line such as `GET /keys/a`; a path outside the default keyspace starts with `/v1` */
  send(
    line: string,
    body?: string | Buffer | object,
    headers: Record<string, string> = {},
  ): Promise<Answer> {
    const [method, given = ''] = line.split(' ')
    const path = given.startsWith('/v1') ? given : BASE + given
    const isJson = typeof body === 'object' && !Buffer.isBuffer(body)
    const bytes =
      body === undefined ? undefined : Buffer.from(isJson ? JSON.stringify(body) : (body as string))
    const all = {
      ...(isJson && { 'content-type': 'application/json' }),
      ...(bytes && !('transfer-encoding' in headers) && { 'content-length': bytes.length }),
      ...headers,
    }
    const answer = new Promise<Answer>((resolve, reject) => {
      const options = {
        host: '127.0.0.1',
        port: this.port,
        method,
        path,
        headers: all,
        agent: this.agent,
      }
      request(options, (response) => {
        response.toArray().then((chunks) => {
          const bytes = Buffer.concat(chunks)
          const text = bytes.toString()
          const { statusCode, headers } = response
          resolve({
            status: statusCode!,
            headers,
            bytes,
            text,
            get json() {
              return JSON.parse(text)
            },
          })
        }, reject)
      })
        .on('error', reject)
        .end(bytes)
    })
    return this.waitFor(answer)
  }

  /** Like `send`, but the status must be 200. */
  async ok(...request: Parameters<ApiRig['send']>): Promise<Answer> {
    const answer = await this.send(...request)
    assert.equal(answer.status, 200, `${request[0]}: ${answer.text}`)
    return answer
  }

  /** A connection on which the test writes bytes itself. */
  async connect() {
    const socket = connect(this.port, '127.0.0.1')
    const raw = { socket, received: '', isClosed: false }
    socket.setEncoding('latin1').on('data', (text: string) => (raw.received += text))
    socket.on('error', () => undefined).on('close', () => (raw.isClosed = true))
    await once(socket, 'connect')
    return raw
  }
}

/**
 * One simulated cluster of three nodes for the enclosing `describe`, and a server for each test.
 */
export function useApi() {
  let cluster: RigCluster
  const rigs: ApiRig[] = []
  const another = async (overrides?: Partial<ApiOptions>) => {
    const rig = await new ApiRig(cluster, overrides).start()
    rigs.push(rig)
    return rig
  }
  before(async () => {
    cluster = await RigCluster.started({ nodes: 3, settings: { initialShards: 4 } })
  })
  beforeEach(() => another())
  afterEach(async () => {
    for (const rig of rigs.splice(0)) await rig.close()
  })
  return {
    another,
    get current() {
      return rigs[0]!
    },
  }
}

export function assertProblem(answer: Answer, status: number, code: string, detail = /./): void {
  assert.equal(answer.status, status, answer.text)
  assert.equal(answer.headers['content-type']?.split(';')[0], 'application/problem+json')
  const body = problem.parse(answer.json)
  assert.deepEqual([body.status, body.code], [status, code], answer.text)
  assert.match(body.detail, detail)
}
