/** What RingKV assumes about the private parts of its dependencies. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { constants } from 'node:http2'
import { connect } from 'node:net'
import { Client, credentials, Metadata, status, type ServerDuplexStream } from '@grpc/grpc-js'
import * as internals from '../../../src/net/grpc/grpc-internals.ts'
import { KV_SERVICE } from '../../../src/net/grpc/services.ts'
import { listen, newServer, until } from '../support.ts'

const asIs = (bytes: Buffer): Buffer => bytes
const jsonOf = (path: string) => JSON.parse(readFileSync(path, 'utf8'))

describe('the private parts of dependencies', () => {
  it('belong to exactly the versions that are tested', () => {
    for (const name of ['@grpc/grpc-js', 'protobufjs', 'rocksdb-native']) {
      const { version } = jsonOf(`node_modules/${name}/package.json`)
      assert.equal(jsonOf('package.json').dependencies[name], version, name)
    }
  })

  it('give access to the lookup, the socket and both ends of the stream of a call', async () => {
    const server = newServer()
    const seen: string[] = []
    let served: ServerDuplexStream<Buffer, Buffer> | undefined
    server.addService(
      { Session: KV_SERVICE.Session },
      { Session: (call: never) => (served = call) },
    )
    const port = (await listen(server)).split(':')[1]!
    internals.interceptStreams(server, (_stream, headers, serve) => {
      seen.push(headers[':path']!)
      serve()
    })
    const options = {
      'grpc.use_local_subchannel_pool': 1,
      'grpc.service_config_disable_resolution': 1,
    }
    const client = new Client(`localhost:${port}`, credentials.createInsecure(), options)
    internals.interceptLookups(client, (name) => (seen.push(name), Promise.resolve(['127.0.0.1'])))
    internals.replaceTcpConnect(client, async (target) => {
      const socket = connect(target)
      await once(socket, 'connect')
      seen.push('socket')
      return socket
    })
    try {
      const call = client.makeBidiStreamRequest(KV_SERVICE.Session.path, asIs, asIs)
      await until(() => served !== undefined)
      assert.deepEqual(seen, ['localhost', 'socket', KV_SERVICE.Session.path])
      const ofServer = internals.serverLayersOf(served!)!
      assert.deepEqual([ofServer.isDrained(), ofServer.isWaiting()], [false, false])
      served!.resume().sendMetadata(new Metadata())
      await once(call.resume(), 'metadata')
      for (const layers of [ofServer, internals.clientLayersOf(call)!]) {
        await until(() => layers.isDrained() && layers.isWaiting())
        assert(layers.bytesMax > 0 && layers.stream.id === 1)
      }
      internals.cutOff(internals.streamOf(served!))
      const [{ code }] = await once(call, 'error')
      assert.equal(code, status.RESOURCE_EXHAUSTED)
      assert.equal(ofServer.stream.rstCode, constants.NGHTTP2_ENHANCE_YOUR_CALM)
    } finally {
      client.close()
      server.forceShutdown()
    }
  })

  it('tell secure credentials from insecure ones', () => {
    const both = [credentials.createSsl(), credentials.createInsecure()]
    assert.deepEqual(both.map(internals.isSecure), [true, false])
  })
})
