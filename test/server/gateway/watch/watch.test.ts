/** Watches in a cluster: delivery guarantees under node failures. */
import assert from 'node:assert/strict'
import { DEFAULT_KEYSPACE, timestamp, type ShardId } from '../../../../src/base/ids.ts'
import { encodeCommand } from '../../../../src/shard/entries/command-codec.ts'
import type { Command } from '../../../../src/shard/messages/command.ts'
import type { CommandReply } from '../../../../src/shard/messages/request.ts'
import { operationId, prepare, put, SECOND, T0 } from '../../../shard/replica.ts'
import { keysOfShards, RigCluster } from '../../../cluster/rig/rig-cluster.ts'
import { Watching } from '../../../cluster/rig/watching.ts'

const bytes = (text: string): Buffer => Buffer.from(text)

describe('a watch', () => {
  let cluster: RigCluster
  let shard: ShardId
  let key: string

  beforeEach(async () => {
    cluster = await RigCluster.started({
      nodes: 3,
      spreadLeaders: true,
      settings: { initialShards: 2 },
    })
    ;[[shard, key]] = [...keysOfShards(cluster)] as [[ShardId, string]]
  })

  afterEach(() => cluster.assertHealthy())

  function write(value: string, at = key, node = cluster.running[0]!.id): Promise<number> {
    return cluster.waitFor(cluster.client(node).put(at, value))
  }

  async function remove(at = key): Promise<void> {
    const client = cluster.client(cluster.running[0]!.id)
    await cluster.waitFor(client.ask({ delete: { header: client.header(), key: bytes(at) } }))
  }

  const watching = (fields: object = {}, node = 1): Watching =>
    new Watching(cluster, node, { key: bytes(key), ...fields })

  function submit(command: Command): Promise<CommandReply> {
    return new Promise((resolve) => {
      cluster.leader(shard).replica.submit({
        command,
        bytes: encodeCommand(command),
        mustLog: false,
        rangeEpoch: 1,
        mapVersion: undefined,
        deadlineMs: Infinity,
        onOutcome: (outcome) => {
          assert(outcome.kind === 'reply')
          resolve(outcome.reply)
        },
      })
    })
  }

  it('delivers every new version of its keys in order', async () => {
    await write('before')
    const watch = await watching().established()
    const at = await write('one')
    await remove()
    await write('two')
    await watch.until(3)
    assert.deepEqual(watch.values, ['one', undefined, 'two'])
    assert.equal(watch.events[0]!.timestamp, at)
    assert.equal(watch.events[0]!.key, key)
  })

  it('covers a prefix over all shards, and nothing else', async () => {
    const keys = [...keysOfShards(cluster, 'some').values()]
    const watch = await watching({ key: undefined, prefix: bytes('some') }, 2).established()
    for (const each of keys) await write(each, each)
    await write('other')
    await watch.until(keys.length)
    await cluster.time.pass(2_000)
    assert.deepEqual([...watch.values].sort(), [...keys].sort())
  })

  it('resumes from a token with the missed events, and then with live ones', async () => {
    const first = await watching().established()
    await write('one')
    await first.until(1)
    await cluster.time.pass(2_000)
    first.stop()
    await write('two')
    await write('three')
    await remove()
    const second = watching({ token: first.token }, 3)
    await second.until(3)
    await write('four')
    await second.until(4)
    assert.deepEqual(second.values, ['two', 'three', undefined, 'four'])
  })

  it('starts after a timestamp', async () => {
    await write('one')
    const at = await write('two')
    await write('three')
    const watch = watching({ from: at })
    await watch.until(1)
    await write('four')
    await watch.until(2)
    assert.deepEqual(watch.values, ['three', 'four'])
  })

  it('misses nothing across repeated leader crashes', async () => {
    const gateway = (): number => cluster.running.find((n) => n !== cluster.leader(shard).node)!.id
    const watch = await watching({}, gateway()).established()
    const written: string[] = []
    for (let round = 0; round < 4; round++) {
      for (const part of ['a', 'b']) {
        await write(`${round}${part}`)
        written.push(`${round}${part}`)
      }
      const { node } = cluster.leader(shard)
      cluster.crash(node.id)
      await cluster.ready()
      await write(`${round}c`)
      written.push(`${round}c`)
      await cluster.start(node.id)
      await cluster.ready()
    }
    await cluster.time.until(() => watch.values.at(-1) === '3c', 'the last value')
    assert.deepEqual([...new Set(watch.values)], written)
  })

  it('misses nothing when its gateway dies', async () => {
    const { node } = cluster.leader(shard)
    const gateway = cluster.running.find((other) => other !== node)!
    const watch = await watching({}, gateway.id).established()
    await write('one', key, node.id)
    await watch.until(1)
    cluster.crash(gateway.id)
    await write('two', key, node.id)
    await cluster.time.until(() => watch.values.includes('two'), 'the second value')
    assert.deepEqual([...new Set(watch.values)], ['one', 'two'])
  })

  it('resolves no timestamp at or above an open prepare, and delivers its later commit', async () => {
    const watch = await watching().established()
    const id = operationId(77, T0 + 300 * SECOND)
    const reply = await cluster.waitFor(submit(prepare(id, [put(key, 'prepared')])))
    assert(reply.kind === 'participant' && reply.response.kind === 'prepared')
    const { prepareTimestamp } = reply.response
    const later = [...Array(20).keys()].map((i) => `${key}-${i}`)
    const near = later.find((each) => cluster.running[0]!.shardOf(each) === shard)!
    const at = await write('neighbour', near)
    assert.ok(at > prepareTimestamp)
    await cluster.time.pass(1_500)
    assert.ok(
      watch.resolved < prepareTimestamp,
      `${watch.resolved} is resolved, ${prepareTimestamp} is prepared`,
    )
    await cluster.waitFor(submit({ kind: 'commit', id, at: prepareTimestamp }))
    await watch.until(1)
    assert.deepEqual(watch.values, ['prepared'])
    assert.equal(watch.events[0]!.timestamp, prepareTimestamp)
    await cluster.time.pass(1_500)
    assert.ok(watch.resolved >= at)
  })

  it('is rejected below the GC point, with advice', async () => {
    const first = await watching().established()
    await write('one')
    await first.until(1)
    first.stop()
    const point = timestamp(await write('two'))
    await write('three')
    await cluster.waitFor(submit({ kind: 'collect', keyspace: DEFAULT_KEYSPACE, point }))
    const second = watching({ token: first.token })
    await cluster.time.until(() => second.error !== undefined, 'the rejection')
    assert.equal(second.error!.code, 'SNAPSHOT_TOO_OLD')
    assert.match(second.error!.message, /scan/)
  })

  it('of a client that stops reading falls back to history, and catches up without a gap', async () => {
    const watch = await watching().established()
    await write('first')
    await watch.until(1)
    watch.paused = true
    await cluster.time.pass(2_000)
    const written = ['first']
    const large = 'x'.repeat(30_000)
    for (let i = 0; i < 60; i++) {
      const value = `${i}:${large}`
      await write(value)
      written.push(value)
    }
    watch.goOn()
    await cluster.time.until(() => watch.values.at(-1) === written.at(-1), 'the last value')
    assert.deepEqual([...new Set(watch.values)], written)
  })

  it('lets its shard hibernate, and still advances', async () => {
    const watch = await watching().established()
    await cluster.time.pass(5_000)
    const { replica, node } = cluster.leader(shard)
    const applied = replica.appliedIndex
    const awake = (): number => node.node.driver.awakeCount
    await cluster.time.pass(20_000)
    assert.equal(replica.appliedIndex, applied, 'nothing is logged')
    assert.ok(awake() <= 1, 'only placement is awake')
    const { resolved } = watch
    await cluster.time.pass(40_000)
    assert.ok(watch.resolved > resolved + 20 * SECOND)
    assert.ok(replica.appliedIndex <= applied + 3)
    assert.ok(watch.responses < 30)
    await write('woken')
    await watch.until(1)
  })

  it('is removed when its client is gone, and adds no cost to apply afterwards', async () => {
    const watch = await watching().established()
    const { replica } = cluster.leader(shard)
    assert.ok(replica.machine.internals.watcher !== undefined)
    watch.stop()
    await cluster.time.pass(80_000)
    assert.equal(replica.machine.internals.watcher, undefined)
    await write('nobody')
  })

  it('leaves no request in flight to delay a shutdown when its client is gone', async () => {
    const client = cluster.client(1)
    const { gateway } = cluster.node(1).node.requests
    const first = await cluster.waitFor(client.ask({ watch: { watch: 1 } }))
    const parked = client.exchange({ watch: { watch: 1, token: first.watch!.token ?? null } })
    gateway.closed(client)
    assert.equal((await cluster.waitFor(parked)).error?.name, 'SHUTTING_DOWN')
  })

  it('rejects a token of another cluster with WRONG_CLUSTER', async () => {
    const other = await RigCluster.started({ nodes: 1, settings: { clusterId: 'other' } })
    const { token } = await new Watching(other, 1, { key: bytes(key) }).established()
    const watch = watching({ token })
    await cluster.time.until(() => watch.error !== undefined, 'a rejection')
    assert.equal(watch.error!.code, 'WRONG_CLUSTER')
  })

  it('rejects a token for other keys, and a malformed one', async () => {
    const first = await watching().established()
    first.stop()
    for (const fields of [
      { key: undefined, token: first.token },
      { token: Buffer.from('rubbish') },
      { prefix: bytes('p') },
      { from: 4e15 },
    ]) {
      const watch = watching(fields)
      await cluster.time.until(() => watch.error !== undefined, 'a rejection')
      assert.match(watch.error!.code, /INVALID_ARGUMENT|CLOCK_AHEAD/)
    }
  })
})
