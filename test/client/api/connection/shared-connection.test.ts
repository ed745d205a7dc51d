import assert from 'node:assert/strict'
import { once } from 'node:events'
import { setImmediate } from 'node:timers/promises'
import { RingKv } from '../../../../src/client/index.ts'
import { useGrpcNodes, useLogin } from '../../grpc-node.ts'

describe("a client's calls of the Admin service", () => {
  const { start, closing } = useGrpcNodes()
  const { secure, login } = useLogin()

  async function connected() {
    const node = await start('one', secure)
    node.accepts = ({ token }) => token === node.token
    const kv = closing(await RingKv.connect([node.address], login))
    return { node, kv, connections: node.connections }
  }

  it('use its connection and its token', async () => {
    const { node, kv, connections } = await connected()
    await Promise.all([kv.collection('a'), kv.getCollection('a')])
    await kv.collection('a')
    assert.deepEqual(node.executed, ['Login', ...Array<string>(3).fill('ShowCollection')])
    assert.equal(node.connections, connections)
  })

  it('log in again if the token was revoked', async () => {
    const { node, kv } = await connected()
    node.token = 'second'
    await kv.collection('a')
    node.token = undefined
    const awaitsCall = async () => (await kv.collection('a')).name
    await assert.rejects(awaitsCall(), { code: 'UNAUTHENTICATED', stack: /awaitsCall/ })
  })

  it('leave the connection open when they are aborted, and end with the client', async () => {
    const { node, kv, connections } = await connected()
    node.hangs.add('ShowCollection')
    const stop = new AbortController()
    const [aborted, closed] = [kv.collection('a', { signal: stop.signal }), kv.collection('a')]
    while (node.executed.length < 3) await setImmediate()
    stop.abort()
    await assert.rejects(aborted, { name: 'AbortError' })
    await kv.put('a', 1)
    assert.equal(node.connections, connections)
    const ended = [...node.sockets].map((socket) => once(socket, 'close'))
    await kv.close()
    await assert.rejects(closed, { code: 'SHUTTING_DOWN' })
    await Promise.allSettled(ended)
  })
})
