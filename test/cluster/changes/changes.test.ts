/** Paged reads of changes from a shard leader's history, during concurrent writes. */
import assert from 'node:assert/strict'
import {
  DEFAULT_KEYSPACE,
  timestamp,
  TOKEN_END,
  type Key,
  type ShardId,
  type Timestamp,
} from '../../../src/base/ids.ts'
import type { ReadOutcome } from '../../../src/server/common/calls/calls.ts'
import { GatewayWatches } from '../../../src/server/gateway/watch/watches.ts'
import type { GatewayContext } from '../../../src/server/gateway/shared/context.ts'
import type { KvReplica } from '../../../src/server/store/replica/kv-replica.ts'
import type { ReadReply } from '../../../src/shard/messages/request.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { FixedPool } from '../../../src/server/flow/memory/pool.ts'

type Changes = Extract<ReadReply, { kind: 'changes' }>

describe('changes of a shard', () => {
  let cluster: RigCluster
  let shard: ShardId
  let leader: KvReplica

  beforeEach(async () => {
    cluster = await RigCluster.started({ nodes: 3, settings: { initialShards: 1 } })
    ;[shard] = cluster.shards as [ShardId]
    // Let leadership move to the preferred nodes.
    await cluster.time.pass(5_000)
    leader = cluster.leader(shard).replica
  })

  afterEach(() => cluster.assertHealthy())

  const write = (key: string, value: string): Promise<number> =>
    cluster.waitFor(cluster.client(1).put(key, value))

  async function ask(
    at: number,
    received: number,
    maxBytes: number,
    watcher = 'w',
    rangeEpoch = 1,
  ): Promise<ReadOutcome> {
    const read = {
      kind: 'changes' as const,
      keyspace: DEFAULT_KEYSPACE,
      range: { start: 0, end: TOKEN_END },
      start: '' as Key,
      end: '' as Key,
      at: timestamp(at),
      watcher,
      received,
      maxBytes,
    }
    return cluster.waitFor(
      new Promise((resolve) => {
        leader.read({
          read,
          rangeEpoch,
          mapVersion: undefined,
          deadlineMs: Infinity,
          onReadOutcome: resolve,
        })
      }),
    )
  }

  async function changes(at: number, received: number, maxBytes: number): Promise<Changes> {
    const outcome = await ask(at, received, maxBytes)
    assert(outcome.kind === 'read' && outcome.reply.kind === 'changes', JSON.stringify(outcome))
    return outcome.reply
  }

  const shown = ({ rows }: Changes): string[] =>
    rows.map(({ key, value }) => `${key}=${value!.value as string}`)

  for (const where of ['memory', 'the engine']) {
    it(`are paged from ${where}, each once and in order per key`, async () => {
      const from = await write('start', '0')
      const written: string[] = []
      for (let i = 0; i < 12; i++) {
        for (const key of ['a', 'b', 'c']) {
          if (key === 'c' && i > 0) continue
          await write(key, `${i}`)
          written.push(`${key}=${i}`)
        }
      }
      if (where === 'the engine') {
        await cluster.waitFor(cluster.leader(shard).node.node.driver.pump.checkpoint())
        await cluster.time.pass(1_000)
      }
      const found: string[] = []
      let reply = await changes(from, 0, 300)
      for (let pages = 0; found.length < written.length; pages++) {
        assert.ok(pages < written.length)
        found.push(...shown(reply))
        if (found.length < written.length) reply = await changes(reply.readAt, reply.sent, 300)
      }
      assert.deepEqual([...found].sort(), [...written].sort())
      for (const key of ['a', 'b', 'c']) {
        const own = (all: string[]): string[] => all.filter((each) => each.startsWith(key))
        assert.deepEqual(own(found), own(written))
      }
    })
  }

  it('written during the search are delivered once and in order', async () => {
    const from = await write('start', '0')
    const keys = ['a', 'b', 'c', 'd', 'e', 'f']
    for (const key of keys) await write(key, 'old')
    const found: string[] = []
    let reply = await changes(from, 0, 1)
    let round = 0
    while (round < 20) {
      found.push(...shown(reply))
      if (round < 6) for (const key of keys) await write(key, `${round}`)
      round++
      if (found.length >= keys.length * 7) break
      reply = await changes(reply.readAt, reply.sent, round < 6 ? 1 : 10_000)
    }
    for (const key of keys) {
      const own = found.filter((each) => each.startsWith(key))
      assert.deepEqual(
        own,
        ['old', '0', '1', '2', '3', '4', '5'].map((value) => `${key}=${value}`),
      )
    }
  })

  it('stay in order, and are resolved, while writes overflow the buffer during every page', async () => {
    const from = await write('start', '0')
    const { node } = cluster.leader(shard)
    const written = [await write('count', '0')]
    await cluster.waitFor(node.node.driver.pump.checkpoint())
    node.engineLatencyMs = () => 20
    node.node.pools.changes.limitTo(0)
    let isWriting = true
    const writer = async (): Promise<void> => {
      while (isWriting) {
        written.push(await cluster.client(1).put('count', `${written.length}`))
        await new Promise<void>((resolve) => node.time.after(5, resolve))
      }
    }
    const writing = writer()
    const seen = new Set<number>()
    let reply = { readAt: from, sent: 0 }
    for (let pages = 0; pages < 6; pages++) {
      const next = await changes(reply.readAt, reply.sent, 1 << 16)
      for (const row of next.rows) seen.add(row.timestamp)
      reply = next
    }
    isWriting = false
    await cluster.waitFor(writing)
    assert.deepEqual([...seen], written.slice(0, seen.size))
    assert.ok(seen.size > 6, `${seen.size} versions`)
    assert.equal(reply.readAt, [...seen].at(-1))
  })

  it('are searched again after a lost response', async () => {
    const from = await write('start', '0')
    await write('a', '1')
    const first = await changes(from, 0, 1_000)
    const again = await changes(from, 0, 1_000)
    assert.deepEqual(shown(again), shown(first))
    await write('a', '2')
    assert.deepEqual(shown(await changes(again.readAt, again.sent, 1_000)), ['a=2'])
  })

  it('are resolved only up to the applied state', async () => {
    await write('a', '1')
    const begun = await changes(0, 0, 1_000)
    assert.equal(begun.readAt, leader.machine.lastTimestamp)
    assert.equal(begun.end, TOKEN_END)
    const at: Timestamp = begun.readAt
    const pending = changes(at, begun.sent, 1_000)
    const { rows, readAt } = await pending.then((reply) => reply)
    assert.deepEqual(rows, [])
    assert.equal(readAt, at, 'nothing was written meanwhile')
  })

  it('are rejected by a follower, and for another range', async () => {
    const follower = cluster.running.find(({ node }) => node.store.replica(shard) !== leader)!
    const was = leader
    leader = follower.node.store.replica(shard)!
    const outcome = await ask(0, 0, 1_000)
    assert(outcome.kind === 'rejected' && outcome.code === 'NOT_LEADER')
    leader = was
    const stale = await ask(0, 0, 1_000, 'w', 9)
    assert(stale.kind === 'rejected' && stale.code === 'STALE_EPOCH')
  })

  it('are buffered for no more watches of a gateway than the limit allows', async () => {
    const { gateway } = cluster.running[0]!.node.requests as unknown as {
      gateway: { context: GatewayContext; watches: GatewayWatches }
    }
    const watches = new GatewayWatches(gateway.context, new FixedPool(5_000))
    gateway.watches = watches
    const client = cluster.client(cluster.running[0]!.id)
    const open = (watch: number) => cluster.waitFor(client.ask({ watch: { watch } }))
    await open(1)
    await open(2)
    await assert.rejects(open(3), { code: 'OVERLOADED' })
    assert.equal(watches.count, 2)
    watches.forget(client)
    await open(3)
    assert.equal(watches.count, 1)
    watches.close()
    assert.equal(watches.count, 0)
  })
})
