import assert from 'node:assert/strict'
import { credentials, Metadata, status, type ServiceError } from '@grpc/grpc-js'
import { RingKv } from '../../src/client/index.ts'
import { dial } from '../../src/net/grpc/channel.ts'
import { KV_SERVICE } from '../../src/net/grpc/services.ts'
import { wire } from '../../src/net/wire/protobuf.ts'
import { useCluster } from './harness/cluster.ts'

describe('the cluster id of real nodes', () => {
  const cluster = useCluster({ nodes: 1 })

  it('is reported to the SDK, which rejects any other', async () => {
    const { endpoints, clusterId } = cluster.current
    const kv = await RingKv.connect(endpoints)
    assert.equal(kv.clusterId, clusterId)
    await kv.close()
    await assert.rejects(RingKv.connect(endpoints, { clusterId: 'other' }), {
      code: 'WRONG_CLUSTER',
    })
  })

  it('is checked for a plain gRPC call that names one', async () => {
    const client = dial(cluster.current.endpoints[0]!, credentials.createInsecure(), 1 << 20)
    const { path, requestSerialize, responseDeserialize } = KV_SERVICE.Get
    const request = new wire.GetRequest({ key: Buffer.from('identity') })
    const get = (clusterId: string): Promise<ServiceError | null> => {
      const metadata = new Metadata()
      metadata.set('ringkv-cluster-id', clusterId)
      return new Promise((done) => {
        client.makeUnaryRequest(
          path,
          requestSerialize,
          responseDeserialize,
          request,
          metadata,
          done,
        )
      })
    }
    try {
      assert.equal((await get('other'))?.code, status.FAILED_PRECONDITION)
      assert.equal(await get(cluster.current.clusterId), null)
    } finally {
      client.destroy()
    }
  })
})
