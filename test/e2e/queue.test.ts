/** `kvctl queue` with real processes. */
import assert from 'node:assert/strict'
import { RingKv, WorkQueue } from '../../src/client/index.ts'
import { Child } from './harness/child.ts'
import { useCluster } from './harness/cluster.ts'
import { kvctlProgram } from './harness/program.ts'

describe('kvctl queue', () => {
  const cluster = useCluster({ nodes: 1 })

  async function kvctl(...args: string[]) {
    const endpoints = ['--endpoints', cluster.current.endpoints.join()]
    const child = new Child(kvctlProgram(), [...endpoints, 'queue', ...args])
    return { code: (await child.exit()).code, out: child.stdout, errors: child.stderr }
  }
  const data = async (...args: string[]) =>
    JSON.parse((await kvctl(...args, '-o', 'json')).out) as Record<string, unknown>[]

  it('shows the backlog, and lists, retries and removes jobs', async () => {
    const kv = await RingKv.connect(cluster.current.endpoints)
    try {
      const queue = new WorkQueue<unknown>(kv, 'mail {out}')
      for (const id of ['a', 'b', 'c', 'd']) {
        await queue.enqueue({ to: id }, { id })
        await (await queue.receive({ waitMs: Infinity }))!.fail('no \x1b[1mroute', { retry: false })
      }
      const dueAt = new Date(Date.now() + 86_400_000)
      await queue.enqueue(null, { id: 'later', dueAt })
      await new WorkQueue(kv, 'other').enqueue(1)
      await kv.put('queue#{not a queue', 'x')

      const name = 'mail {out}'
      const [mail, ...others] = await data('list')
      const firstDueAt = dueAt.toISOString()
      assert.deepEqual(mail, { name, waiting: 1, due: 0, active: 0, dead: 4, firstDueAt })
      assert.deepEqual(
        others.map((other) => other['name']),
        ['other'],
      )
      const table = await kvctl('jobs', name, '--state', 'dead', '--limit', '2')
      assert.match(table.out, /"to": ?"b".*no \S+route/)
      assert(!table.out.includes('\x1b') && !table.out.includes('"c"'))
      assert.match(table.errors, /more jobs/)
      assert.deepEqual((await data('jobs', name))[0]!['dueAt'], firstDueAt)

      const partly = await kvctl('retry', name, 'a', 'x', '-o', 'json')
      const result = { queue: name, retried: ['a'], missing: ['x'] }
      assert.deepEqual([partly.code, JSON.parse(partly.out)], [3, result])
      assert.equal((await kvctl('discard', name, 'b')).out, 'discarded 1 job\n')
      assert.equal((await kvctl('cancel', name, 'later')).code, 0)
      assert.equal((await kvctl('retry', name)).code, 2)
      assert.equal((await kvctl('list', 'misspelled')).code, 3)
      assert.equal((await kvctl('retry', name, '--all', '-o', 'name')).out, 'c\nd\n')
      assert.deepEqual(await queue.count(), { waiting: 3, active: 0, dead: 0 })
    } finally {
      await kv.close()
    }
  })
})
