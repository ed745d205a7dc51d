/** `kvctl query --watch` on three real nodes, as a user who may only read the collection. */
import assert from 'node:assert/strict'
import { eventually } from './harness/eventually.ts'
import { SecureCluster } from './harness/secure-cluster.ts'

const READER = { RINGKV_USER: 'ada', RINGKV_PASSWORD: 'correct horse battery' }

describe('kvctl query --watch', function () {
  this.timeout(180_000)
  let secure: SecureCluster
  before(async () => (secure = await SecureCluster.start({ nodes: 3 })))
  after(() => secure.destroy())

  it('prints each result across the loss of a node, until the index is dropped', async () => {
    const { cluster } = secure
    const kv = await cluster.connect()
    await secure.kvctl(['role', 'add', 'reader'])
    await secure.kvctl(['role', 'grant', 'reader', 'read', '--prefix', 'doc:'])
    await secure.kvctl(
      ['user', 'add', 'ada', '--role', 'reader', '--password'],
      `${READER.RINGKV_PASSWORD}\n`,
    )
    const docs = await kv.defineCollection('docs', { prefix: 'doc:', indexes: { byN: ['/n'] } })
    await docs.put('a', { n: 1 })

    const line = ['query', 'docs', 'byN', '--reverse', '--limit', '1', '--watch', '--timeout=1m']
    const table = secure.spawn(line, READER)
    const data = secure.spawn([...line, '-o', 'json'], READER)
    for (const child of [table, data]) await child.waitForOutput('doc:a')
    await cluster.nodes[0]!.kill()
    await docs.put('b', { n: 2 }, { timeoutMs: 60_000 })
    for (const child of [table, data]) await child.waitForOutput('doc:b')
    // Node 1 may have led placement, and a busy machine delays the election.
    await eventually('placement has a running leader', async () => {
      const statuses = cluster.nodes.slice(1).map(({ admin }) => admin.call('Status'))
      return (await Promise.all(statuses)).every(({ placementLeader }) => placementLeader > 1)
    })
    await kv.dropIndex('docs', 'byN', { timeoutMs: 60_000 })
    for (const child of [table, data]) assert.equal((await child.exit()).code, 3, child.stderr)

    assert.match(table.stdout, /1 added, 0 changed, 1 removed\n[^]*doc:b\W+2/)
    const { rows, added, removed } = JSON.parse(data.stdout.split('\n')[1]!)
    assert.deepEqual([rows[0].value, added, removed], [{ json: { n: 2 } }, ['doc:b'], ['doc:a']])
  })
})
