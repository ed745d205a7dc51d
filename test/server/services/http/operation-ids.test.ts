/** What an operation id of the HTTP API says about its write. */
import assert from 'node:assert/strict'
import { RigAdmin } from '../../../cluster/rig/rig-admin.ts'
import { assertProblem, useApi, type ApiRig } from './api-rig.ts'

const PATCH = { 'content-type': 'application/merge-patch+json' }

describe('an operation id in the HTTP API', () => {
  const rigs = useApi()
  let api: ApiRig
  beforeEach(() => (api = rigs.current))

  const newId = async (): Promise<string> => (await api.ok('POST /v1/operations')).json.operation
  const resolve = async (operation: string, key: string) =>
    (await api.ok('POST /resolve', { operation, keys: [key] })).json
  const tagAfterPut = async (path: string) =>
    `"${String((await api.ok(`PUT ${path}`, { n: 0 })).headers['ringkv-context'])}"`

  it('resolves as aborted after 412, and as committed if the precondition held', async () => {
    const [outdated, ofDeleted] = [await tagAfterPut('/keys/seat'), await tagAfterPut('/keys/gone')]
    await api.ok('DELETE /keys/gone')
    for (const method of ['PUT', 'PATCH', 'DELETE']) {
      const current = await tagAfterPut('/keys/seat')
      const cases = [
        ['seat', { 'if-match': outdated }],
        ['seat', { 'if-match': 'W/"weak"' }],
        ['seat', { 'if-match': ofDeleted }],
        ['seat', { 'if-none-match': '*' }],
        ['gone', { 'if-match': ofDeleted }],
        ['gone', { 'if-match': '*' }],
        ['seat', { 'if-match': current }],
      ] as const
      for (const [i, [key, precondition]] of cases.entries()) {
        const id = await newId()
        const headers = {
          'ringkv-operation': id,
          ...precondition,
          ...(method === 'PATCH' && PATCH),
        }
        const body = method === 'DELETE' ? undefined : { n: 1 }
        const { status } = await api.send(`${method} /keys/${key}`, body, headers)
        const { outcome } = await resolve(id, key)
        const isLast = i === cases.length - 1
        assert.equal(status === 200, isLast, `${method} ${i}: ${status}`)
        assert.equal(outcome, isLast ? 'committed' : 'aborted', `${method} ${i}`)
      }
    }
  })

  it('resolves with the branch of a transaction whose else branch wrote', async () => {
    const id = await newId()
    const put = [{ op: 'put', key: 'k', value: 'v' }]
    const body = { if: [{ key: 'k', exists: true }], then: put, else: put }
    const { timestamp } = (await api.ok('POST /txn', body, { 'ringkv-operation': id })).json
    assert.deepEqual(await resolve(id, 'k'), { outcome: 'committed', timestamp, succeeded: false })
  })

  it('is refused for another write, also one that differs only in its precondition', async () => {
    const id = { 'ringkv-operation': await newId() }
    const patch = (tag: string) =>
      api.send('PATCH /keys/k', { n: 1 }, { ...id, ...PATCH, 'if-match': tag })
    const first = await patch(await tagAfterPut('/keys/k'))
    assert.equal(first.status, 200)
    assertProblem(await patch(await tagAfterPut('/keys/k')), 400, 'INVALID_ARGUMENT')
    assertProblem(await api.send('PUT /keys/k', 'v', id), 400, 'INVALID_ARGUMENT')
    assertProblem(await api.send('DELETE /keys/k', undefined, id), 400, 'INVALID_ARGUMENT')
  })

  it('deduplicates a conditional patch after its keyspace was replaced', async () => {
    const admin = new RigAdmin(api.cluster)
    const path = '/v1/keyspaces/shop/keys/k'
    await api.waitFor(admin.call('CreateKeyspace', { name: 'shop' }))
    const headers = {
      ...PATCH,
      'ringkv-operation': await newId(),
      'if-match': await tagAfterPut(path),
    }
    const first = await api.ok(`PATCH ${path}`, { n: 1 }, headers)
    await api.waitFor(admin.call('RenameKeyspace', { name: 'shop', newName: 'old' }))
    await api.waitFor(admin.call('CreateKeyspace', { name: 'shop' }))
    const again = await api.ok(`PATCH ${path}`, { n: 1 }, headers)
    assert.equal(again.json.timestamp, first.json.timestamp)
  })
})
