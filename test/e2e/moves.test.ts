/** Moves replicas between real processes with kvctl, and checks that the data is preserved. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { FATAL_EXIT_CODES } from '../../src/base/errors.ts'
import { Child } from './harness/child.ts'
import { Cluster } from './harness/cluster.ts'
import { eventually } from './harness/eventually.ts'
import { freePorts } from './harness/ports.ts'
import { kvctlProgram, kvdProgram } from './harness/program.ts'

/** A signal that arrives before its handler is installed would kill the process. */
const REPORT_HANDLER = `process.on('newListener', (event) => {
  if (event === 'SIGINT') setImmediate(console.log, 'handles SIGINT')
})`

describe('shards that move to a newly joined node', function () {
  this.timeout(240_000)
  let cluster: Cluster
  let joinedNode: Child

  before(async () => {
    cluster = await Cluster.start({ shards: 2 })
    await json('config', 'set', 'balance=0')
    const [port] = await freePorts(1)
    const place = ['--listen', `127.0.0.1:${port}`, '--data', join(cluster.directory, 'joined')]
    const flags = [...place, '--join', cluster.endpoints.join(','), '--insecure']
    joinedNode = new Child(kvdProgram(), flags)
    await eventually('the node is up', async () => {
      const nodes = (await json('node', 'list')) as { id: number; liveness: string }[]
      return nodes.some(({ id, liveness }) => id === 4 && liveness === 'up')
    })
  })

  after(async () => {
    joinedNode.signal('SIGKILL')
    await joinedNode.exited
    await cluster.destroy()
  })

  async function json(...words: string[]): Promise<unknown> {
    const { exit, stdout, stderr } = await cluster.kvctl([...words, '-o', 'json'])
    assert.equal(exit.code, 0, stderr)
    return JSON.parse(stdout)
  }

  async function holders(shard: number): Promise<number[]> {
    const { replicas } = (await json('shard', 'show', `${shard}`)) as {
      replicas: { node: number }[]
    }
    return replicas.map(({ node }) => node).sort()
  }

  it('keep all data, and move back when the node is removed, after which it exits', async () => {
    const kv = await cluster.connect({ timeoutMs: 20_000 })
    for (let i = 0; i < 50; i++) await kv.put(`before-${i}`, i)
    const [shard = 0] = await cluster.shardIds()
    const move = ['shard', 'move', `${shard}`, '--from', '3', '--to', '4']

    const planned = (await json(...move, '--plan')) as { task?: number; moves: unknown[] }
    assert.deepEqual([planned.task, planned.moves.length], [undefined, 1])

    // The copy cannot finish while the node is paused, which leaves time to interrupt the wait.
    joinedNode.signal('SIGSTOP')
    const { task } = (await json(...move)) as { task: number }
    const args = ['task', 'wait', `${task}`, '--endpoints', cluster.endpoints.join(',')]
    const NODE_OPTIONS = `--import=data:text/javascript,${encodeURIComponent(REPORT_HANDLER)}`
    const waiting = new Child(kvctlProgram(), args, { environment: { NODE_OPTIONS } })
    await waiting.waitForOutput('handles SIGINT')
    await eventually('the task is waiting', async () => {
      const shown = (await json('task', 'show', `${task}`)) as { waiting: unknown[] }
      return shown.waiting.length > 0
    })
    waiting.signal('SIGINT')
    assert.equal((await waiting.exit()).code, 130)
    assert.match(
      waiting.stderr,
      new RegExp(`the cluster goes on with task ${task}.*; to wait, run "kvctl ${args.join(' ')}"`),
    )
    joinedNode.signal('SIGCONT')

    await json('task', 'wait', `${task}`)
    assert.deepEqual(await holders(shard), [1, 2, 4])
    const late = (await json(...move)) as { nothing: string }
    assert.match(late.nothing, /node 4 already has a replica of shard \d/)
    const leader = ['shard', 'transfer-leader', `${shard}`, '--to', '4']
    assert.equal(((await json(...leader)) as { to: number }).to, 4)
    for (let i = 0; i < 50; i++) assert.equal((await kv.get(`before-${i}`))?.value, BigInt(i))

    const unsafe = await cluster.kvctl(['node', 'safe-to-remove', '1', '2'])
    assert.equal(unsafe.exit.code, 4, unsafe.stdout)
    await json('node', 'remove', '4', '--wait')
    assert.equal((await joinedNode.exit()).code, FATAL_EXIT_CODES['node-removed'])
    assert.match(joinedNode.stderr, /"level":30,.*"node":4,.*exiting because it was removed/)
    assert.doesNotMatch(joinedNode.stderr, /"level":[56]0|"stack"/)
    assert.deepEqual(await holders(shard), [1, 2, 3])
    const gone = (await json('node', 'remove', '4')) as { nothing: string }
    assert.equal(gone.nothing, 'node 4 has already been removed')
    for (let i = 0; i < 50; i++) assert.equal((await kv.get(`before-${i}`))?.value, BigInt(i))
    await kv.close()
  })
})
