/** A real node with a low limit on open files, and more connections than that. */
import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { connect, type Socket } from 'node:net'
import { RingKvError } from '../../src/base/errors.ts'
import { KV_SERVICE } from '../../src/net/grpc/services.ts'
import type { Child } from './harness/child.ts'
import { eventually } from './harness/eventually.ts'
import { LoneNode } from './harness/lone-node.ts'
import { freePorts } from './harness/ports.ts'
import { RawClient } from './harness/raw-client.ts'

const LIMIT = 192
const HEALTH_CHECK = '/grpc.health.v1.Health/Check'
const TIMEOUT_MS = 30_000

describe('a node with a low limit on open files', () => {
  let node: LoneNode
  let child: Child
  const clients: RawClient[] = []
  const sockets: Socket[] = []

  before(async () => {
    node = await LoneNode.prepare()
    child = node.start(`ulimit -n ${LIMIT}`, ['--log-file-size', '256KiB'])
    await node.ready()
  })

  after(async () => {
    for (const client of clients) client.close()
    for (const socket of sockets) socket.destroy()
    await node.destroy()
  })

  function newClient(): RawClient {
    clients.push(new RawClient(node.address))
    return clients.at(-1)!
  }

  const get = (client: RawClient) =>
    client.call(KV_SERVICE.Get, { key: Buffer.from('k') }, TIMEOUT_MS)

  /** Writes enough data for the Raft log to need new files. */
  async function write(client: RawClient): Promise<void> {
    const put = { key: Buffer.from('big'), value: { bytes: Buffer.alloc(100_000) } }
    for (let count = 0; count < 10; count++) await client.call(KV_SERVICE.Put, put, TIMEOUT_MS)
  }

  it('waits for a free descriptor when a log file cannot be opened', async function () {
    if (spawnSync('prlimit', ['--version']).status !== 0) this.skip()
    const setLimit = (limit: number) =>
      execFileSync('prlimit', ['--pid', String(child.pid), `--nofile=${limit}:${LIMIT}`])
    const client = newClient()
    await get(client)
    setLimit(3)
    const written = write(client)
    await child.waitForOutput('EMFILE')
    setLimit(LIMIT)
    await written
  })

  it('rejects excess clients, and still serves writers, probes, administrators and peers', async () => {
    const writer = newClient()
    await get(writer)
    let rejection: unknown
    while (rejection === undefined) {
      assert(clients.length < LIMIT)
      rejection = await get(newClient()).then(
        () => undefined,
        (error: unknown) => error,
      )
    }
    assert(rejection instanceof RingKvError, rejection as Error)
    assert.equal(rejection.code, 'OVERLOADED')

    // Open idle connections on both ports.
    let closed = 0
    for (const port of [Number(node.address.split(':')[1]), node.httpPort]) {
      for (let count = 0; count < LIMIT; count++) {
        const socket = connect(port, '127.0.0.1').on('error', () => undefined)
        sockets.push(socket.on('close', () => closed++).resume())
      }
    }
    await eventually('most of them are closed', () => closed >= 2 * LIMIT - 32)

    await write(writer)
    assert.equal(await node.http('/livez'), 'ok\n')
    await newClient().callBytes(HEALTH_CHECK, Buffer.alloc(0), TIMEOUT_MS)
    await node.waitForProblem('open-files')
    assert((await node.metric('ringkv_connections_rejected_total')) > LIMIT)

    const listen = `127.0.0.1:${(await freePorts(1))[0]!}`
    const peer = node.spawn(['--listen', listen, '--data', 'second', '--join', node.address])
    await peer.waitForOutput('"msg":"node started"')
    const throughPeer = new RawClient(listen)
    clients.push(throughPeer)
    await eventually('the new node serves', () => get(throughPeer), 60_000)

    writer.close()
    await eventually('a new client takes the free slot', () => get(newClient()))
  })

  it('does not start below the minimum limit, and reports it', async () => {
    const starved = node.start(`ulimit -n ${LIMIT - 1}`)
    assert.equal((await starved.exit()).code, 64)
    assert.match(starved.stderr, /^kvd: the limit on open files is 191/)
  })
})
