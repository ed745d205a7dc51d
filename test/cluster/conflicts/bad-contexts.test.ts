/**
 * Malformed or forged contexts and ids, sent through a gateway: each gets a specific error
 * and changes nothing.
 */
import assert from 'node:assert/strict'
import type { ErrorCode } from '../../../src/base/errors.ts'
import { keyOfText, keyspaceId, timestamp } from '../../../src/base/ids.ts'
import { SeededRandom } from '../../../src/base/random.ts'
import type { Client } from '../../../src/client/api/client.ts'
import type { PutOptions } from '../../../src/client/api/options/options.ts'
import { createKeyspace, dropKeyspace } from '../../../src/server/services/admin/keyspaces.ts'
import { encodeContext, peekContext } from '../../../src/versions/context.ts'
import type { Context, UnknownCause } from '../../../src/versions/version.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

const KEY = 'witness'
const KEYSPACE = keyspaceId(1)

let cluster: RigCluster
let sdk: RigSdk
let client: Client
/** The context of the key's current version. */
let context: Uint8Array
let version: number

const waitFor = <Result>(promise: Promise<Result>): Promise<Result> => cluster.waitFor(promise)

async function assertUnchanged(): Promise<void> {
  const entry = await waitFor(client.get(KEY))
  assert.deepEqual([entry?.value, entry?.timestamp], ['there', version])
}

async function rejected(options: PutOptions, cause: UnknownCause): Promise<void> {
  const [conflict] = await sdk.conflictsOf(client.put(KEY, 'forged', options))
  assert.deepEqual(
    [conflict?.relation, conflict?.reason, conflict?.detail],
    ['UNKNOWN', 'UNKNOWN_CONTEXT', { kind: 'unknown', cause }],
  )
  assert.deepEqual(conflict?.newestContext, context, 'with the context to go on from')
}

async function invalid(options: PutOptions, code: ErrorCode, message: RegExp): Promise<void> {
  const error = await sdk.errorOf(client.put(KEY, 'forged', options))
  assert.equal(error.code, code, error.message)
  assert.match(error.message, message)
}

/** A context that the cluster never issued, with a valid checksum. */
function forged(change: (context: Context) => Context): Uint8Array {
  return encodeContext(KEYSPACE, keyOfText(KEY), change(peekContext(context)!))
}

describe('bad contexts and ids', () => {
  before(async () => {
    cluster = await RigCluster.started({ nodes: 1, seed: 21 })
    sdk = new RigSdk(cluster)
    client = await sdk.connect('mallory')
    await waitFor(client.put(KEY, 'there'))
    const entry = await waitFor(client.get(KEY))
    context = entry!.context
    version = entry!.timestamp
  })

  afterEach(assertUnchanged)

  it('a truncated, extended or corrupted context is malformed', async () => {
    const random = new SeededRandom(8)
    await rejected({ context: context.subarray(0, -1) }, 'MALFORMED')
    await rejected({ context: Uint8Array.of(...context, 0) }, 'MALFORMED')
    await rejected({ context: Uint8Array.of(7) }, 'MALFORMED')
    for (let i = 0; i < 60; i++) {
      const damaged = Uint8Array.from(context)
      const at = random.integer(0, damaged.length - 1)
      damaged[at] = damaged[at]! ^ (1 << random.integer(0, 7))
      await rejected({ context: damaged }, 'MALFORMED')
    }
    for (let i = 0; i < 60; i++) {
      const noise = Uint8Array.from({ length: random.integer(1, 80) }, () => random.integer(0, 255))
      await rejected({ context: noise }, 'MALFORMED')
    }
  })

  it('a context of another key or another keyspace is malformed', async () => {
    await waitFor(client.put('other', 'x'))
    const other = (await waitFor(client.get('other')))!.context
    await rejected({ context: other }, 'MALFORMED')
    const elsewhere = encodeContext(keyspaceId(2), keyOfText(KEY), peekContext(context)!)
    await rejected({ context: elsewhere, onConflict: 'lww' }, 'MALFORMED')
  })

  it('a context from another cluster, or from before a restore, gets a distinct error', async () => {
    const foreign = forged((seen) => ({ ...seen, incarnation: 'another' }))
    await rejected({ context: foreign, onConflict: 'lww' }, 'OTHER_INCARNATION')
  })

  it('a context with nonexistent events is never merged, however far in the future', async () => {
    for (const counter of [version + 1, version * 2, Number.MAX_SAFE_INTEGER]) {
      const clock = { actors: ['ghost'], counters: [counter], dropped: 0 }
      await rejected({ context: forged((seen) => ({ ...seen, clock })) }, 'AHEAD')
      const at = timestamp(counter)
      await rejected({ context: forged((seen) => ({ ...seen, timestamp: at })) }, 'AHEAD')
    }
    const clock = { actors: [], counters: [], dropped: Number.MAX_SAFE_INTEGER }
    await rejected({ context: forged((seen) => ({ ...seen, clock })), onConflict: 'lww' }, 'AHEAD')
    // A write based on the current version is unaffected.
    const { outcome } = await waitFor(client.put('untouched', 'x', { onConflict: 'abort' }))
    assert.equal(outcome, 'APPLIED')
  })

  it('an empty context is an error, not an overwrite', async () => {
    await invalid({ context: new Uint8Array(0) }, 'INVALID_ARGUMENT', /context is empty/)
  })

  it('future and negative timestamps are rejected', async () => {
    const later = cluster.node(1).time.wallMicros() + 3_600_000_000
    const error = await sdk.errorOf(client.get(KEY, { at: later }))
    assert.equal(error.code, 'CLOCK_AHEAD')
    for (const at of [-1, 0.5, Number.NaN, 2 ** 60]) {
      assert.equal((await sdk.errorOf(client.get(KEY, { at }))).code, 'INVALID_ARGUMENT', `${at}`)
    }
    for (const expiry of [-1, 0.5, 2 ** 60]) {
      await invalid({ expiry }, 'INVALID_ARGUMENT', /expiry/)
    }
  })

  it('an unknown policy is rejected', async () => {
    const rig = cluster.client(1)
    const put = { header: rig.header(), key: Buffer.from(KEY), value: { string: 'forged' } }

    const unknown = Object.assign(put, { onConflict: 9 })
    await assert.rejects(waitFor(rig.ask({ put: unknown })), {
      code: 'INVALID_ARGUMENT',
    })
  })

  it('an operation id reused with different content is refused, and a retry still gets its response', async () => {
    const rig = cluster.client(1)
    const header = rig.header()
    const first = await waitFor(rig.put('once', 'first', header))
    const put = { header, key: Buffer.from('once'), value: { string: 'second' } }
    await assert.rejects(waitFor(rig.ask({ put })), { code: 'INVALID_ARGUMENT' })
    assert.equal(await waitFor(rig.put('once', 'first', header)), first)
    assert.equal(await waitFor(rig.get('once')), 'first')
    const other = { header, key: Buffer.from('once'), by: 5n }
    await assert.rejects(waitFor(rig.ask({ increment: other })), { code: 'INVALID_ARGUMENT' })
    assert.equal(await waitFor(rig.get('once')), 'first')
  })

  it('a context from a dropped keyspace is rejected, even if the name is reused', async () => {
    const { node } = cluster.node(1)
    const make = () => createKeyspace(node, new wire.CreateKeyspaceRequest({ name: 'notes' }))
    await waitFor(make())
    const keyspace = 'notes'
    await waitFor(client.put(KEY, 'note', { keyspace }))
    const old = (await waitFor(client.get(KEY, { keyspace })))!.context
    await waitFor(dropKeyspace(node, new wire.DropKeyspaceRequest({ name: 'notes' })))
    const write = (): Promise<unknown> => client.put(KEY, 'late', { keyspace, context: old })
    assert.equal((await sdk.errorOf(write())).code, 'KEYSPACE_UNKNOWN')
    await waitFor(make())
    const [conflict] = await sdk.conflictsOf(write())
    assert.deepEqual(conflict?.detail, { kind: 'unknown', cause: 'MALFORMED' })
    assert.equal(await waitFor(client.get(KEY, { keyspace })), undefined)
  })
})
