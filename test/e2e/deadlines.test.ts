/**
 * Calls a node whose two peers are paused, with every kind of call and directly over gRPC. The node
 * must return its own error, with a code and an operation id, before gRPC's "deadline exceeded".
 */
import assert from 'node:assert/strict'
import { RingKvError, type ErrorCode } from '../../src/base/errors.ts'
import { ADMIN_SERVICE, KV_SERVICE } from '../../src/net/grpc/services.ts'
import { useCluster } from './harness/cluster.ts'
import { keysIn } from './harness/keys.ts'
import { errorOf, RawClient, type RawSession } from './harness/raw-client.ts'

/** The deadline of every call. It gives a response margin of 250 ms, which a busy machine needs. */
const TIMEOUT_MS = 5_000
const UNAVAILABLE: readonly ErrorCode[] = ['NO_QUORUM', 'DEADLINE']
const WRITE_FAILURES: readonly ErrorCode[] = ['OUTCOME_UNKNOWN', ...UNAVAILABLE]

describe('call deadlines at a node that cannot reach its peers', () => {
  const cluster = useCluster()
  let client: RawClient
  let session: RawSession
  let keys: Buffer[]
  let sequence = 0

  beforeEach(async () => {
    client = new RawClient(cluster.current.node(1).listen)
    session = client.session().hello()
    // One key per shard, so that transactions span shards and this node leads some of them.
    const shards = await cluster.current.shardIds()
    const found = await Promise.all(
      shards.map((shard) => keysIn(cluster.current, shard, 'deadlines:', 1)),
    )
    keys = found.flat().map((key) => Buffer.from(key))
    for (const key of keys) await client.call(KV_SERVICE.Put, { key, value: { int: 1n } })
    for (const other of [2, 3]) cluster.current.node(other).pause()
  })
  afterEach(() => {
    session.close()
    client.close()
  })

  async function rejectionOf(call: Promise<unknown>): Promise<RingKvError> {
    try {
      await call
    } catch (error) {
      assert(error instanceof RingKvError, `no coded error: ${String(error)}`)
      return error
    }
    throw new Error('the call succeeded unexpectedly')
  }

  /**
   * A read may succeed while the leader's lease lasts. Otherwise it must fail with an error code.
   */
  async function rejectionIfAny(call: Promise<unknown>): Promise<RingKvError | undefined> {
    const [outcome] = await Promise.allSettled([call])
    return outcome.status === 'fulfilled' ? undefined : rejectionOf(call)
  }

  const calls = (
    key: Buffer,
  ): readonly [string, { path: string }, object, readonly ErrorCode[]][] => {
    const value = { int: 2n }
    const increments = keys.map((one) => ({ increment: { key: one, by: 1n } }))
    const gets = keys.map((one) => ({ get: { key: one } }))
    return [
      ['Put', KV_SERVICE.Put, { key, value }, WRITE_FAILURES],
      ['Delete', KV_SERVICE.Delete, { key }, WRITE_FAILURES],
      ['Increment', KV_SERVICE.Increment, { key, by: 1n }, WRITE_FAILURES],
      ['ListAppend', KV_SERVICE.ListAppend, { key, elements: [value] }, WRITE_FAILURES],
      ['ListPrepend', KV_SERVICE.ListPrepend, { key, elements: [value] }, WRITE_FAILURES],
      ['ListRemove', KV_SERVICE.ListRemove, { key, elements: [value] }, WRITE_FAILURES],
      ['ListPop', KV_SERVICE.ListPop, { key }, WRITE_FAILURES],
      ['Patch', KV_SERVICE.Patch, { key, mergePatch: '{}' }, WRITE_FAILURES],
      ['DeleteRange', KV_SERVICE.DeleteRange, { partitionOf: key }, WRITE_FAILURES],
      ['Transact', KV_SERVICE.Transact, { then: [{ put: { key, value } }] }, WRITE_FAILURES],
      ['Transact over all shards', KV_SERVICE.Transact, { then: increments }, WRITE_FAILURES],
      ['Transact that reads all shards', KV_SERVICE.Transact, { then: gets }, WRITE_FAILURES],
      ['Commit', KV_SERVICE.Commit, { writes: increments }, WRITE_FAILURES],
      ['Get', KV_SERVICE.Get, { key }, UNAVAILABLE],
      ['BatchGet', KV_SERVICE.BatchGet, { keys }, UNAVAILABLE],
      ['ScanPage', KV_SERVICE.ScanPage, {}, UNAVAILABLE],
      ['Conflicts', KV_SERVICE.Conflicts, { key }, UNAVAILABLE],
      ['History', KV_SERVICE.History, { key }, UNAVAILABLE],
    ]
  }

  it('rejects every unary call with a code, and reports an unknown outcome with its id', async () => {
    let unknown = 0
    const checks = keys.slice(0, 3).flatMap((key) =>
      calls(key).map(([name, method, request, expected]) => async () => {
        const error = await rejectionIfAny(
          client.call(method as typeof KV_SERVICE.Put, request, TIMEOUT_MS),
        )
        if (error === undefined && expected === UNAVAILABLE) return
        assert(error, `${name}: succeeded unexpectedly`)
        assert(expected.includes(error.code), `${name}: ${error.code} ${error.message}`)
        if (error.code !== 'OUTCOME_UNKNOWN') return
        unknown++
        const { operation } = error.details as { operation?: { sequence?: number } }
        assert((operation?.sequence ?? 0) > 0, `${name}: without the id to resolve`)
      }),
    )
    // The node counts a deadline from the call's arrival, so a burst would use up the margin.
    let turn: Promise<unknown> = Promise.resolve()
    await Promise.all(
      checks.map((check) => {
        const checked = turn.then(check)
        turn = turn.then(() => client.call(KV_SERVICE.Begin, {}, TIMEOUT_MS))
        return checked
      }),
    )
    assert(unknown > 0, 'no write had reached a log')
  })

  it('reports an id that the client chose, and responds to a request to resolve it', async () => {
    const id = {
      client: Buffer.alloc(16, 9),
      sequence: 77,
      expiry: Date.now() * 1000 + 60_000_000,
    }
    const write = { header: { id }, key: keys[0]!, value: { int: 3n } }
    const error = await rejectionOf(client.call(KV_SERVICE.Put, write, TIMEOUT_MS))
    if (error.code === 'OUTCOME_UNKNOWN') {
      const { operation } = error.details as { operation?: { sequence?: number } }
      assert.equal(operation?.sequence, 77)
    }
    const resolve = { id, keys: keys.map((key) => ({ key })) }
    const { code } = await rejectionOf(client.call(KV_SERVICE.Resolve, resolve, TIMEOUT_MS))
    assert.equal(code, 'OUTCOME_UNKNOWN')
  })

  it('reports a separate error for every put of a batch, with its id', async () => {
    const puts = keys.map((key) => ({ key, value: { int: 4n } }))
    const { results } = await client.call(KV_SERVICE.BatchPut, { puts }, TIMEOUT_MS)
    assert.equal(results.length, puts.length)
    for (const { error } of results) {
      assert(error, 'written without a quorum')
      if (error.name === 'OUTCOME_UNKNOWN') assert((error.id?.sequence ?? 0) > 0)
      else assert(UNAVAILABLE.includes(error.name as ErrorCode), String(error.name))
    }
  })

  it('ends streams with a code in the trailers', async () => {
    const scan = await rejectionOf(client.readStream(KV_SERVICE.Scan, {}, TIMEOUT_MS))
    assert(UNAVAILABLE.includes(scan.code), scan.code)
    const watch = await rejectionOf(client.readStream(KV_SERVICE.Watch, {}, TIMEOUT_MS))
    assert(UNAVAILABLE.includes(watch.code), watch.code)
  })

  it('responds to session requests before their deadline', async () => {
    const timeoutMs = TIMEOUT_MS
    const header = () => ({
      id: { sequence: ++sequence, expiry: Date.now() * 1000 + 60_000_000 },
    })
    const key = keys[0]!
    const began = performance.now()
    const responses = await Promise.all([
      session.request({ timeoutMs, put: { header: header(), key, value: { int: 5n } } }),
      session.request({ timeoutMs, get: { key } }),
      session.request({ timeoutMs, scan: {} }),
      session.request({ timeoutMs, watch: { watch: 1 } }),
    ])
    assert(performance.now() - began < timeoutMs, 'too late')
    // A watch may start while shards are unavailable, and reports the ranges that have not
    // responded.
    for (const response of responses) {
      if (!response.watch && !response.get)
        assert(WRITE_FAILURES.includes(errorOf(response)!), errorOf(response))
    }
  })

  it('responds to admin calls that need the placement group, with a code for a pending change', async () => {
    const reads = await Promise.allSettled([
      client.call(ADMIN_SERVICE.Status, {}, TIMEOUT_MS),
      client.call(ADMIN_SERVICE.ListShards, {}, TIMEOUT_MS),
      client.call(ADMIN_SERVICE.ListKeyspaces, {}, TIMEOUT_MS),
    ])
    for (const read of reads) {
      if (read.status === 'rejected')
        assert(read.reason instanceof RingKvError, String(read.reason))
    }
    const name = `deadlines-${process.pid}`
    const { code } = await rejectionOf(
      client.call(ADMIN_SERVICE.CreateKeyspace, { name }, TIMEOUT_MS),
    )
    assert(['OUTCOME_UNKNOWN', 'NO_QUORUM'].includes(code), code)
  })

  it('keeps serving after calls with very short deadlines', async () => {
    for (const timeoutMs of [1, 5, 25]) {
      const pending = keys.map((key) =>
        client.call(KV_SERVICE.Put, { key, value: { int: 6n } }, timeoutMs).catch(() => undefined),
      )
      await Promise.all(pending)
    }
    const { timestamp } = await client.call(KV_SERVICE.Begin, {}, TIMEOUT_MS)
    assert(timestamp > 0)
  })
})
