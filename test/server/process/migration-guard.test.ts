/** The question that a node asks its peers before it opens a directory of an old cluster. */
import assert from 'node:assert/strict'
import { credentials, Server, ServerCredentials, type ServerWritableStream } from '@grpc/grpc-js'
import { promisify } from 'node:util'
import { systemClock } from '../../../src/base/clock.ts'
import { OLDEST_SERVED } from '../../../src/base/release.ts'
import { refuseOlderCluster } from '../../../src/migrations/guard.ts'
import { INTERNAL_SERVICE } from '../../../src/net/grpc/services.ts'
import type { wire } from '../../../src/net/wire/protobuf.ts'

type Update = wire.MapUpdate.$Properties

const OLD = OLDEST_SERVED - 1
const REFUSED = { kind: 'version-refused', message: /finalize with 0.17, or stop all/ }

/** The map of an older release; `number` is undefined at version 1. */
function mapAt(number: number | undefined, descriptors: readonly object[] = [{}]): Update {
  const delta = { descriptors, clusterVersion: number && { number } }
  return { version: 9, delta: Buffer.from(JSON.stringify({ version: 3, delta })) }
}

describe('the guard against a rolling upgrade of an old cluster', () => {
  const servers: Server[] = []
  afterEach(() => servers.splice(0).forEach((server) => server.forceShutdown()))

  /** A peer that sends this update, or accepts the call and hangs. */
  async function peerWith(update: Update | 'hangs' | 'down'): Promise<string> {
    const server = new Server()
    servers.push(server)
    const WatchMap = (call: ServerWritableStream<unknown, Update>): void => {
      if (typeof update === 'object') call.write(update)
    }
    server.addService({ WatchMap: INTERNAL_SERVICE.WatchMap }, { WatchMap })
    const bind = promisify(server.bindAsync.bind(server))
    const port = await bind('127.0.0.1:0', ServerCredentials.createInsecure())
    if (update === 'down') server.forceShutdown()
    return `127.0.0.1:${port}`
  }

  async function ask(...peers: readonly (Update | 'hangs' | 'down')[]): Promise<void> {
    const dialOptions = { clock: systemClock, credentials: credentials.createInsecure() }
    await refuseOlderCluster(await Promise.all(peers.map(peerWith)), 'cluster', dialOptions)
  }

  it('refuses if one peer serves an older version', async () => {
    const waiting = { ...mapAt(OLD), oldestServed: OLDEST_SERVED }
    await assert.rejects(ask('down', waiting, mapAt(OLD)), REFUSED)
    await assert.rejects(ask(mapAt(undefined)), REFUSED)
  })

  it('accepts peers that wait for the migration themselves', async () => {
    await ask({ ...mapAt(OLD), oldestServed: OLDEST_SERVED })
  })

  it('accepts a stale map if another peer knows a served version', async () => {
    await ask(mapAt(OLD), mapAt(OLDEST_SERVED))
  })

  it('accepts peers that are starting or bootstrapping', async () => {
    await ask({}, mapAt(undefined, []))
  })

  it('gives up on a peer that hangs, and still heeds the others', async () => {
    await Promise.all([ask('hangs', 'down'), assert.rejects(ask('hangs', mapAt(OLD)), REFUSED)])
  })
})
