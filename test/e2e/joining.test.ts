/** Tests real processes that join a cluster, restart without flags, or are rejected. */
import assert from 'node:assert/strict'
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { AdminClient } from '../../src/client/api/admin/admin-client.ts'
import { RingKv } from '../../src/client/index.ts'
import { FATAL_EXIT_CODES, type FatalKind } from '../../src/base/errors.ts'
import { Child, killAll } from './harness/child.ts'
import { Cluster } from './harness/cluster.ts'
import { eventually } from './harness/eventually.ts'
import { freePorts } from './harness/ports.ts'
import { kvdProgram } from './harness/program.ts'

describe('a joining node', () => {
  let cluster: Cluster
  let listen: string
  let other: string
  const children: Child[] = []

  before(async () => {
    cluster = await Cluster.start({ shards: 2 })
    const [first, second] = await freePorts(2)
    listen = `127.0.0.1:${first}`
    other = `127.0.0.1:${second}`
  })

  after(async () => {
    await killAll(children)
    await cluster.destroy()
  })

  function kvd(address: string, data: string, ...flags: string[]): Child {
    const place = ['--listen', address, '--data', join(cluster.directory, data), '--insecure']
    const child = new Child(kvdProgram(), [...place, ...flags])
    children.push(child)
    return child
  }

  async function serves(address: string): Promise<number> {
    const admin = new AdminClient([address], { timeoutMs: 2_000 })
    const kv = await eventually(
      `a node responds at ${address}`,
      () => RingKv.connect([address]),
      30_000,
    )
    try {
      await kv.put('who', address)
      assert.equal((await kv.get('who'))?.value, address)
      return (await admin.call('Status')).nodeId
    } finally {
      admin.close()
      await kv.close()
    }
  }

  async function assertStartFails(child: Child, kind: FatalKind): Promise<void> {
    const { code } = await child.exit()
    assert.equal(code, FATAL_EXIT_CODES[kind], child.stderr)
    const lines = child.stderr.split('\n').filter((line) => line.startsWith('kvd: '))
    assert.equal(lines.length, 1, child.stderr)
  }

  it('serves, and restarts from its data directory alone at another address', async () => {
    const child = kvd(listen, 'joined', '--join', cluster.endpoints.join(','))
    assert.equal(await serves(listen), 4)
    child.signal('SIGTERM')
    assert.deepEqual(await child.exited, { code: 0, signal: null })
    const again = kvd(other, 'joined')
    assert.equal(await serves(other), 4)
    again.signal('SIGTERM')
    await again.exited
  })

  it('is rejected and not registered if it is unreachable at its advertised address', async () => {
    const [own, unused] = await freePorts(2)
    const flags = ['--join', cluster.endpoints[0]!, '--advertise', `127.0.0.1:${unused}`]
    const child = kvd(`127.0.0.1:${own}`, 'unreachable', ...flags)
    const admin = new AdminClient(cluster.endpoints, { timeoutMs: 5_000 })
    try {
      await child.waitForOutput(
        `cannot reach the joining node at its advertised address 127.0.0.1:${unused}`,
      )
      const addresses = (await admin.list('nodes')).map(({ address }) => address)
      assert(!addresses.includes(`127.0.0.1:${unused}`))
      // A client that connects before the node has joined gets a retryable error.
      await assert.rejects(RingKv.connect([`127.0.0.1:${own}`], { timeoutMs: 500 }), {
        code: 'NO_QUORUM',
      })
    } finally {
      admin.close()
      child.signal('SIGTERM')
      await child.exited
    }
  })

  it('exits if it runs on a copy of the data directory of a running node', async () => {
    cpSync(join(cluster.directory, 'joined'), join(cluster.directory, 'copy'), { recursive: true })
    const original = kvd(listen, 'joined')
    assert.equal(await serves(listen), 4)
    await assertStartFails(kvd(other, 'copy'), 'data-directory-copied')
    assert(original.running)
    original.signal('SIGTERM')
    await original.exited
  })

  it('does not start if it expects another cluster, or is given none', async () => {
    const flags = ['--join', cluster.endpoints[0]!, '--cluster-id', 'another']
    await assertStartFails(kvd(other, 'foreign', ...flags), 'cluster-foreign')
    await assertStartFails(kvd(other, 'nothing'), 'bad-configuration')
  })

  it('says what to check while no member responds, and stops immediately on SIGTERM', async () => {
    const child = kvd(other, 'waiting', '--join', listen)
    await child.waitForOutput('waiting to join the cluster: no response; check that')
    await child.waitForOutput('gRPC port of a running node')
    child.signal('SIGTERM')
    assert.deepEqual(await child.exited, { code: 0, signal: null })
  })
})
