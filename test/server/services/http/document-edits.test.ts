/** Contexts as text, and patches of existing documents. */
import assert from 'node:assert/strict'
import { contextFromText, contextToText } from '../../../../src/client/index.ts'
import { RigSdk } from '../../../cluster/rig/rig-sdk.ts'
import { assertProblem, useApi } from './api-rig.ts'

describe('a context as text', () => {
  const rigs = useApi()

  it('is the same in the SDK and over HTTP, and never passes as another if damaged', async () => {
    const api = rigs.current
    const run = <Result>(promise: Promise<Result>) => api.cluster.waitFor(promise)
    const sdk = new RigSdk(api.cluster)
    const kv = await sdk.connect('ada')
    assert.ok(contextFromText(contextToText((await run(kv.read('doc'))).context)))
    const context = (await run(kv.put('doc', { a: 1 }))).context!
    const text = (await api.ok('GET /keys/doc')).headers['ringkv-context'] as string
    assert.equal(contextToText(context), text)
    assert.deepEqual(contextFromText(text), context)
    const truncated = Array.from(text, (_, length) => text.slice(0, length))
    for (const damaged of [...truncated, `${text}AAAA`, ` ${text}`, 'undefined', null as never])
      assert.throws(() => contextFromText(damaged), { code: 'INVALID_ARGUMENT' })
    for (const other of [new Uint8Array(0), undefined as never, text as never])
      assert.throws(() => contextToText(other), { code: 'INVALID_ARGUMENT' })
    const altered = contextFromText(contextToText(context.with(8, context[8]! ^ 1)))
    const [conflict] = await sdk.conflictsOf(kv.put('doc', {}, { context: altered }))
    assert.equal(conflict!.reason, 'UNKNOWN_CONTEXT')
  })
})

describe('a patch with ifExists over HTTP', () => {
  const rigs = useApi()

  it('gets 404 and creates nothing if the key has no value', async () => {
    const api = rigs.current
    const type = { 'content-type': 'application/merge-patch+json' }
    const patch = () => api.send('PATCH /keys/gone?ifExists=true', { a: 1 }, type)
    const then = [{ op: 'mergePatch', key: 'gone', patch: { b: 2 }, ifExists: true }]
    assertProblem(await patch(), 404, 'NOT_FOUND')
    assertProblem(await api.send('POST /txn', { then }), 404, 'NOT_FOUND')
    assertProblem(await api.send('GET /keys/gone'), 404, 'NOT_FOUND')
    await api.ok('PUT /keys/gone', {})
    assert.equal((await patch()).status, 200)
    await api.ok('POST /txn', { then })
    assert.deepEqual((await api.ok('GET /keys/gone')).json, { a: 1, b: 2 })
  })
})
