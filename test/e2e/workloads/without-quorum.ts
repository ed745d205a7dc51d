/**
 * Every kind of gRPC call, for a real or simulated node whose two peers are paused. The node must
 * return its own error, with a code and an operation id.
 */
import assert from 'node:assert/strict'
import { RingKvError, type ErrorCode } from '../../../src/base/errors.ts'
import { ADMIN_SERVICE, KV_SERVICE, type Method } from '../../../src/net/grpc/services.ts'
import { errorOf, type RawClient, type RawSession } from '../harness/raw-client.ts'

/** An operation id outlives the test. */
const ID_LIFE_MICROS = 300_000_000
const UNAVAILABLE: readonly ErrorCode[] = ['NO_QUORUM', 'DEADLINE']
const WRITE_FAILURES: readonly ErrorCode[] = ['OUTCOME_UNKNOWN', ...UNAVAILABLE]

export interface CutOffNode {
  readonly client: Pick<RawClient, 'call'> &
    Pick<RawSession, 'request'> & {
      readStream<Request, Response>(
        method: Method<Request, Response>,
        request: object,
      ): Promise<unknown>
    }
  /** One key per shard, so that transactions span shards and the node leads some of them. */
  readonly keys: readonly Buffer[]
  readonly nowMicros: number
}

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

function calls(
  key: Buffer,
  keys: readonly Buffer[],
): readonly [string, { path: string }, object, readonly ErrorCode[]][] {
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

export async function assertUnavailable(call: Promise<unknown>): Promise<void> {
  const { code } = await rejectionOf(call)
  assert(UNAVAILABLE.includes(code), code)
}

/** Checks the errors of the unary methods. Returns how many of them report an unknown outcome. */
export async function callEveryMethod({ client, keys }: CutOffNode): Promise<number> {
  let unknown = 0
  const checks = keys.slice(0, 3).flatMap((key) =>
    calls(key, keys).map(([name, method, request, expected]) => async () => {
      const error = await rejectionIfAny(client.call(method as typeof KV_SERVICE.Put, request))
      if (error === undefined && expected === UNAVAILABLE) return
      assert(error, `${name}: succeeded unexpectedly`)
      assert(expected.includes(error.code), `${name}: ${error.code} ${error.message}`)
      if (error.code !== 'OUTCOME_UNKNOWN') return
      unknown++
      const { operation } = error.details as { operation?: { sequence?: number } }
      assert((operation?.sequence ?? 0) > 0, `${name}: without the id to resolve`)
    }),
  )
  // One call at a time arrives, because a busy node would shed a burst.
  let turn: Promise<unknown> = Promise.resolve()
  await Promise.all(
    checks.map((check) => {
      const checked = turn.then(check)
      turn = turn.then(() => client.call(KV_SERVICE.Begin, {}))
      return checked
    }),
  )
  return unknown
}

/** Tests by title. Each starts just after the peers were paused. */
export const CHECKS: Readonly<Record<string, (node: CutOffNode) => Promise<void>>> = {
  'reports an id that the client chose, and responds to a request to resolve it': async ({
    client,
    keys,
    nowMicros,
  }) => {
    const id = {
      client: Buffer.alloc(16, 9),
      sequence: 77,
      expiry: nowMicros + ID_LIFE_MICROS,
    }
    const write = { header: { id }, key: keys[0]!, value: { int: 3n } }
    const error = await rejectionOf(client.call(KV_SERVICE.Put, write))
    if (error.code === 'OUTCOME_UNKNOWN') {
      const { operation } = error.details as { operation?: { sequence?: number } }
      assert.equal(operation?.sequence, 77)
    }
    const resolve = { id, keys: keys.map((key) => ({ key })) }
    const { code } = await rejectionOf(client.call(KV_SERVICE.Resolve, resolve))
    assert.equal(code, 'OUTCOME_UNKNOWN')
  },

  'reports a separate error for every put of a batch, with its id': async ({ client, keys }) => {
    const puts = keys.map((key) => ({ key, value: { int: 4n } }))
    const { results } = await client.call(KV_SERVICE.BatchPut, { puts })
    assert.equal(results.length, puts.length)
    for (const { error } of results) {
      assert(error, 'written without a quorum')
      if (error.name === 'OUTCOME_UNKNOWN') assert((error.id?.sequence ?? 0) > 0)
      else assert(UNAVAILABLE.includes(error.name as ErrorCode), String(error.name))
    }
  },

  'ends a scan with a code in the trailers': async ({ client }) => {
    await assertUnavailable(client.readStream(KV_SERVICE.Scan, {}))
  },

  'responds to session requests': async ({ client, keys, nowMicros }) => {
    const header = { id: { sequence: 1, expiry: nowMicros + ID_LIFE_MICROS } }
    const key = keys[0]!
    const responses = await Promise.all([
      client.request({ put: { header, key, value: { int: 5n } } }),
      client.request({ get: { key } }),
      client.request({ scan: {} }),
      client.request({ watch: { watch: 1 } }),
    ])
    // A watch may start while shards are unavailable, and reports the ranges that have not
    // responded.
    for (const response of responses) {
      if (!response.watch && !response.get)
        assert(WRITE_FAILURES.includes(errorOf(response)!), errorOf(response))
    }
  },

  'responds to admin calls that need the placement group, with a code for a pending change':
    async ({ client }) => {
      const reads = await Promise.allSettled([
        client.call(ADMIN_SERVICE.Status, {}),
        client.call(ADMIN_SERVICE.ListShards, {}),
        client.call(ADMIN_SERVICE.ListKeyspaces, {}),
      ])
      for (const read of reads) {
        if (read.status === 'rejected')
          assert(read.reason instanceof RingKvError, String(read.reason))
      }
      const name = 'deadlines'
      const { code } = await rejectionOf(client.call(ADMIN_SERVICE.CreateKeyspace, { name }))
      assert(['OUTCOME_UNKNOWN', 'NO_QUORUM'].includes(code), code)
    },

  'keeps serving after calls with very short deadlines': async ({ client, keys }) => {
    for (const timeoutMs of [1, 5, 25]) {
      const pending = keys.map((key) =>
        client.call(KV_SERVICE.Put, { key, value: { int: 6n } }, timeoutMs).catch(() => undefined),
      )
      await Promise.all(pending)
    }
    const { timestamp } = await client.call(KV_SERVICE.Begin, {})
    assert(timestamp > 0)
  },
}
