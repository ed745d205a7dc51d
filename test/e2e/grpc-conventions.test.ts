/** Sends what the gRPC libraries of other languages send, over plain HTTP/2. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect } from 'node:http2'
import { Metadata } from '@grpc/grpc-js'
import { credentialsOf } from '../../src/net/grpc/caller.ts'
import { encodeMessage, wire } from '../../src/net/wire/protobuf.ts'
import { useCluster } from './harness/cluster.ts'

describe('conventions of other gRPC libraries', () => {
  const cluster = useCluster({ nodes: 1 })

  for (const timeout of ['2073600S', '2592000S', '99999999M', '2562048H']) {
    it(`serves a put with the deadline ${timeout}`, async () => {
      const session = connect(`http://${cluster.current.node(1).listen}`)
      const stream = session.request({
        ':method': 'POST',
        ':path': '/ringkv.v1.Kv/Put',
        te: 'trailers',
        'content-type': 'application/grpc',
        'grpc-timeout': timeout,
      })
      const put = { key: Buffer.from(timeout), value: { string: 'v' } }
      const message = encodeMessage(wire.PutRequest, put)
      stream.resume().end(Buffer.concat([Buffer.of(0, 0, 0, 0, message.length), message]))
      await once(stream, 'close')
      session.close()
      assert.equal(await (await cluster.current.connect()).getString(timeout), 'v')
    })
  }

  it('accepts the bearer scheme in any letter case', () => {
    for (const scheme of ['Bearer', 'bearer', 'BEARER']) {
      const metadata = new Metadata()
      metadata.set('authorization', `${scheme} ToKen`)
      assert.equal(credentialsOf({ metadata }).token, 'ToKen')
    }
  })
})
