/**
 * What a real node whose two peers are paused responds when a call's time is up. The client waits
 * for that without a limit. That the response precedes the caller's deadline is asserted on the
 * simulated clock, in test/cluster/requests/deadlines.test.ts.
 */
import { status, type ServiceError } from '@grpc/grpc-js'
import { KV_SERVICE } from '../../src/net/grpc/services.ts'
import { useCluster } from './harness/cluster.ts'
import { keysIn } from './harness/keys.ts'
import { RawClient, type RawSession } from './harness/raw-client.ts'
import { NO_TIMEOUT } from './harness/real-cluster.ts'
import {
  assertUnavailable,
  callEveryMethod,
  CHECKS,
  type CutOffNode,
} from './workloads/without-quorum.ts'

const TIMEOUT_MS = 2_000

describe('call deadlines at a node that cannot reach its peers', () => {
  const cluster = useCluster({
    flags: ['--request-timeout', `${TIMEOUT_MS}ms`],
    spreadLeaders: true,
  })
  let raw: RawClient
  let session: RawSession
  const client: CutOffNode['client'] = {
    call: (method, request, ms?: number) => raw.call(method, request, ms ?? Infinity),
    readStream: (method, request) => raw.readStream(method, request, Infinity),
    request: (body) => session.request({ ...body, timeoutMs: TIMEOUT_MS }),
  }

  beforeEach(() => {
    raw = new RawClient(cluster.current.node(1).listen)
    session = raw.session().hello()
  })
  afterEach(() => {
    session.close()
    raw.close()
  })

  async function cutOff(): Promise<CutOffNode> {
    const shards = await cluster.current.shardIds()
    const found = await Promise.all(
      shards.map((shard) => keysIn(cluster.current, shard, 'deadlines:', 1)),
    )
    const keys = found.flat().map((key) => Buffer.from(key))
    for (const key of keys)
      await raw.call(KV_SERVICE.Put, { key, value: { int: 1n } }, NO_TIMEOUT.timeoutMs)
    for (const other of [2, 3]) cluster.current.node(other).pause()
    return { client, keys, nowMicros: Date.now() * 1000 }
  }

  it('rejects every unary call with a code, and reports an unknown outcome with its id', async () => {
    // No outcome is unknown if the node misses its peers before the first write arrives.
    while ((await callEveryMethod(await cutOff())) === 0) await cluster.current.revive()
  })

  it('ends a watch at its gRPC deadline, with a code in the trailers', async () => {
    await cutOff()
    // Only a deadline ends a watch. gRPC itself reports one that passes while a process is stalled.
    const watch = (): Promise<unknown> =>
      raw.readStream(KV_SERVICE.Watch, {}, TIMEOUT_MS).catch((error: unknown) => {
        if ((error as ServiceError).code === status.DEADLINE_EXCEEDED) return watch()
        throw error
      })
    await assertUnavailable(watch())
  })

  for (const [title, check] of Object.entries(CHECKS)) it(title, async () => check(await cutOff()))
})
