/** Runs examples/lock.ts, the recipe of docs/guide/locks.md, against a simulated cluster. */
import assert from 'node:assert/strict'
import {
  acquire,
  Fenced,
  putFenced,
  release,
  renew,
  runDemo,
  type Lease,
} from '../../examples/lock.ts'
import type { Client } from '../../src/client/api/client.ts'
import { RigCluster } from './rig/rig-cluster.ts'
import { RigSdk } from './rig/rig-sdk.ts'

describe('the lock recipe', () => {
  let cluster: RigCluster
  let first: Client
  let second: Client

  const waitFor = <Result>(promise: Promise<Result>): Promise<Result> => cluster.waitFor(promise)
  const take = (kv: Client, holder: string): Promise<Lease | undefined> =>
    waitFor(acquire(kv, 'lock:job', 5_000, holder))

  beforeEach(async () => {
    cluster = await RigCluster.started({ nodes: 3, seed: 21 })
    const sdk = new RigSdk(cluster)
    first = await sdk.connect('first')
    second = await sdk.connect('second')
  })

  afterEach(() => cluster.assertHealthy())

  it('rejects the late writes of a paused holder, in RingKV and in an external resource', async () => {
    const said: string[] = []
    const pause = (ms: number) =>
      new Promise<void>((resolve) => void cluster.time.after(ms, resolve))
    const printer = await waitFor(runDemo(first, second, pause, (line) => said.push(line)))
    assert.deepEqual(printer.accepted, ['first', 'second'])
    assert.equal(said.filter((line) => line.startsWith('first   is rejected')).length, 2)
    assert.equal(said.at(-1), '        the report was written by the second')
  })

  it('has one holder at a time, and gives later holders greater tokens', async () => {
    const one = await take(first, 'a')
    assert.equal(await take(second, 'b'), undefined)
    await waitFor(release(first, one!))
    const two = await take(second, 'b')
    assert(two!.token > one!.token)
    await waitFor(release(first, one!))
    assert.equal(await take(first, 'a'), undefined, 'a late release freed another holder’s lock')
  })

  it('stays held while it is renewed, with a new token each time, and expires otherwise', async () => {
    let lease = (await take(first, 'a'))!
    for (let round = 0; round < 4; round++) {
      await cluster.time.pass(3_000)
      const renewed = await waitFor(renew(first, lease, 5_000))
      assert(renewed.token > lease.token)
      lease = renewed
    }
    assert.equal(await take(second, 'b'), undefined)
    await cluster.time.pass(6_000)
    assert.notEqual(await take(second, 'b'), undefined)
    await assert.rejects(waitFor(renew(first, lease, 5_000)), Fenced)
  })

  it('rejects fenced writes after its expiry, even if no other client acquired it', async () => {
    const lease = (await take(first, 'a'))!
    await waitFor(putFenced(first, lease, 'job', 'in time'))
    await cluster.time.pass(6_000)
    await assert.rejects(waitFor(putFenced(first, lease, 'job', 'late')), Fenced)
    assert.equal((await waitFor(second.get('job')))?.value, 'in time')
  })

  it('stays held when the leader of its shard crashes', async () => {
    const lease = (await take(first, 'a'))!
    const { id } = cluster.leader(cluster.node(1).shardOf('lock:job')).node
    cluster.crash(id)
    assert.equal(await waitFor(acquire(second, 'lock:job', 60_000, 'b')), undefined)
    await waitFor(putFenced(second, lease, 'job', 'written with the token'))
    await cluster.start(id)
  })
})
