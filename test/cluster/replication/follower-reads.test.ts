/**
 * Follower reads: when a follower may serve a read from its closed timestamp, and when it must not.
 */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import {
  DEFAULT_KEYSPACE,
  keyOfText,
  timestamp,
  type ShardId,
  type Timestamp,
} from '../../../src/base/ids.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import type { KvReplica } from '../../../src/server/store/replica/kv-replica.ts'
import { encodeCommand } from '../../../src/shard/entries/command-codec.ts'
import type { Command } from '../../../src/shard/messages/command.ts'
import type { CommandReply } from '../../../src/shard/messages/request.ts'
import { operationId, prepare, put, SECOND, T0 } from '../../shard/replica.ts'
import type { RigClient } from '../rig/rig-client.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import type { RigNode } from '../rig/rig-node.ts'

const { CONSISTENCY_SNAPSHOT, CONSISTENCY_STALE } = wire.Consistency
/** Three peer heartbeats, which are 100 ms apart. */
const HEARTBEATS_MS = 300

describe('follower reads', () => {
  let cluster: RigCluster
  let shard: ShardId
  let key: string
  let leader: { readonly node: RigNode; readonly replica: KvReplica }
  let follower: RigNode
  let forwards: number

  async function start(settings: Record<string, unknown> = {}): Promise<void> {
    cluster = await RigCluster.started({ nodes: 3, settings: { initialShards: 2, ...settings } })
    ;[[shard, key]] = [...keysOfShards(cluster)] as [[ShardId, string]]
    leader = cluster.leader(shard)
    follower = cluster.running.find((node) => node !== leader.node)!
    forwards = 0
    cluster.network.tap = ({ kind, request }) => {
      if (kind === 'forward' && request?.read !== undefined) forwards++
      return 'pass'
    }
  }

  beforeEach(() => start())

  afterEach(() => cluster.assertHealthy())

  const replicaOf = (node: RigNode): KvReplica => node.node.store.replica(shard)!

  async function ask(
    client: RigClient,
    fields: wire.GetRequest.$Properties,
  ): Promise<{ value: string | undefined; readAt: number }> {
    const { get } = await cluster.waitFor(
      client.ask({ get: { key: Buffer.from(key), ...fields }, timeoutMs: 3_000 }),
    )
    return { value: get!.row?.value?.string ?? undefined, readAt: get!.readAt ?? 0 }
  }

  const stale = (client: RigClient, fields: wire.GetRequest.$Properties = {}) =>
    ask(client, { consistency: CONSISTENCY_STALE, ...fields })

  it('serve sufficiently stale reads without contacting the leader', async () => {
    const at = await cluster.waitFor(cluster.client(leader.node.id).put(key, 'one'))
    await cluster.time.pass(HEARTBEATS_MS)
    const { value, readAt } = await stale(cluster.client(follower.id))
    assert.equal(value, 'one')
    assert.ok(readAt >= at)
    assert.equal(forwards, 0)
    assert.equal(follower.node.stats.closedLagMs(), 0)
  })

  it('continue while the shard has no leader', async () => {
    await cluster.waitFor(cluster.client(follower.id).put(key, 'one'))
    await cluster.time.pass(HEARTBEATS_MS)
    cluster.network.isolate(follower.id)
    await cluster.time.pass(5_000)
    assert.equal((await stale(cluster.client(follower.id))).value, 'one')
    cluster.network.heal()
  })

  it('fall back to the leader if the follower exceeds the accepted staleness', async () => {
    await cluster.waitFor(cluster.client(follower.id).put(key, 'one'))
    await cluster.time.pass(3_000)
    const before = cluster.running[0]!.time.wallMicros()
    const { value, readAt } = await stale(cluster.client(follower.id), { maxStalenessMs: 1_000 })
    assert.equal(value, 'one')
    assert.ok(readAt >= before - SECOND)
    assert.equal(forwards, 1, 'the shard was hibernating')
    await cluster.time.pass(HEARTBEATS_MS)
    await stale(cluster.client(follower.id), { maxStalenessMs: 1_000 })
    assert.equal(forwards, 1, 'that read advanced the closed timestamp')
  })

  it('respect the minimum timestamp of the client', async () => {
    await cluster.waitFor(cluster.client(follower.id).put(key, 'one'))
    await cluster.time.pass(HEARTBEATS_MS)
    const at = await cluster.waitFor(cluster.client(leader.node.id).put(key, 'two'))
    assert.equal((await stale(cluster.client(follower.id), { floor: at })).value, 'two')
  })

  it('at a timestamp return the same on every replica', async () => {
    const at = await cluster.waitFor(cluster.client(follower.id).put(key, 'one'))
    await cluster.waitFor(cluster.client(follower.id).put(key, 'two'))
    await cluster.time.pass(HEARTBEATS_MS)
    for (const node of cluster.running) {
      const response = await ask(cluster.client(node.id), { consistency: CONSISTENCY_SNAPSHOT, at })
      assert.deepEqual(response, { value: 'one', readAt: at })
    }
    assert.equal(forwards, 0)
    const now = await ask(cluster.client(follower.id), { consistency: CONSISTENCY_SNAPSHOT })
    assert.equal(now.value, 'two')
  })

  it('are rejected above the closed timestamp, and unless the reader allows them', async () => {
    await cluster.waitFor(cluster.client(follower.id).put(key, 'one'))
    await cluster.time.pass(HEARTBEATS_MS)
    const replica = replicaOf(follower)
    const outcomeOf = (at: number, anyReplica: boolean): Promise<string> =>
      new Promise((resolve) => {
        replica.read({
          read: {
            kind: 'get',
            keyspace: DEFAULT_KEYSPACE,
            keys: [keyOfText(key)],
            at: timestamp(at),
            anyReplica,
          },
          rangeEpoch: 1,
          deadlineMs: Infinity,
          onReadOutcome: (outcome) =>
            resolve(outcome.kind === 'read' ? outcome.reply.kind : outcome.code),
        })
      })
    const { closedUpTo } = replica
    assert.equal(await outcomeOf(closedUpTo, true), 'rows')
    assert.equal(await outcomeOf(closedUpTo + 1, true), 'NOT_LEADER')
    assert.equal(await outcomeOf(closedUpTo, false), 'NOT_LEADER')
    assert.equal(await outcomeOf(0, true), 'NOT_LEADER')
  })

  it('scan one consistent cut over all shards', async () => {
    const keys = [...keysOfShards(cluster, 'scan').values()]
    for (const each of keys) await cluster.waitFor(cluster.client(follower.id).put(each, each))
    await cluster.time.pass(HEARTBEATS_MS)
    const { scan } = await cluster.waitFor(
      cluster.client(follower.id).ask({
        scan: { prefix: Buffer.from('scan'), consistency: CONSISTENCY_STALE, maxStalenessMs: 500 },
      }),
    )
    assert.equal(scan!.rows?.length, keys.length)
  })

  it('reject a stale read with an explicit timestamp', async () => {
    await assert.rejects(stale(cluster.client(1), { at: 5 }), { code: 'INVALID_ARGUMENT' })
  })

  describe('while a transaction is prepared', () => {
    const id = operationId(77, T0 + 300 * SECOND)
    let preparedAt: Timestamp

    function submit(command: Command): Promise<CommandReply> {
      return new Promise((resolve) => {
        leader.replica.submit({
          command,
          bytes: encodeCommand(command),
          mustLog: false,
          rangeEpoch: 1,
          deadlineMs: Infinity,
          onOutcome: (outcome) => {
            assert(outcome.kind === 'reply')
            resolve(outcome.reply)
          },
        })
      })
    }

    beforeEach(async () => {
      await cluster.waitFor(cluster.client(follower.id).put(key, 'old'))
      const reply = await cluster.waitFor(submit(prepare(id, [put(key, 'new')])))
      assert(reply.kind === 'participant' && reply.response.kind === 'prepared')
      preparedAt = reply.response.prepareTimestamp
      await cluster.time.pass(HEARTBEATS_MS)
      assert.ok(replicaOf(follower).closedUpTo >= preparedAt)
    })

    function readAt(at: number): { value: string | undefined; readonly done: Promise<unknown> } {
      const read = { value: undefined as string | undefined }
      const get = { key: Buffer.from(key), consistency: CONSISTENCY_SNAPSHOT, at }
      const done = cluster
        .client(follower.id)
        .ask({ get })
        .then((response) => (read.value = response.get!.row!.value!.string!))
      return Object.assign(read, { done })
    }

    it('wait for its outcome if it was prepared at or below their timestamp', async () => {
      const before = readAt(preparedAt - 1)
      const at = readAt(preparedAt)
      await cluster.time.pass(200)
      assert.equal(before.value, 'old')
      assert.equal(at.value, undefined, 'the outcome is open')
      await cluster.waitFor(submit({ kind: 'commit', id, at: preparedAt }))
      await cluster.waitFor(at.done)
      assert.equal(at.value, 'new')
      assert.equal(forwards, 0)
    })

    it('go to the leader when the outcome does not reach the follower', async () => {
      cluster.network.tap = ({ kind, to }) =>
        kind === 'raft' && to === follower.id ? 'drop' : 'pass'
      await cluster.waitFor(submit({ kind: 'commit', id, at: preparedAt }))
      const at = readAt(preparedAt)
      await cluster.waitFor(at.done)
      assert.equal(at.value, 'new')
      assert.ok(replicaOf(follower).machine.locks.size > 0)
    })
  })

  it('never see a closed timestamp at which a later leader writes', async () => {
    for (let round = 0; round < 6; round++) {
      const { node } = cluster.leader(shard)
      const other = cluster.running.find((each) => each !== node)!
      await cluster.waitFor(cluster.client(other.id).put(key, `${round}`))
      await cluster.time.pass(HEARTBEATS_MS)
      const closed = Math.max(...cluster.running.map((each) => replicaOf(each).closedUpTo))
      cluster.crash(node.id)
      await cluster.ready()
      const timestamp = await cluster.waitFor(cluster.client(other.id).put(key, `${round} again`))
      assert.ok(timestamp > closed, `${timestamp} was closed at ${closed}`)
      await cluster.start(node.id)
      await cluster.ready()
    }
  })

  it('never have writes below their timestamp, even if the clock of the leader steps back', async () => {
    await cluster.waitFor(cluster.client(follower.id).put(key, 'one'))
    await cluster.time.pass(50)
    const { time, clock } = leader.node.node.peers
    const closed = leader.replica.closeTimestamp()
    // Write before it receives a clock from other nodes, which know the closed timestamp.
    const fallen = sinon.stub(time, 'wallMicros').returns(closed - SECOND)
    const timestamp = clock.now()
    fallen.restore()
    assert.ok(timestamp > closed, `${timestamp} was closed at ${closed}`)
  })

  it('are never closed beyond the applied read-timestamp bound', async () => {
    await cluster.waitFor(cluster.client(follower.id).put(key, 'one'))
    await cluster.time.pass(500)
    const { replica } = cluster.leader(shard)
    const closed = replica.closeTimestamp()
    assert.equal(closed, replica.machine.readBound, 'nothing was written since')
    assert.ok(closed < leader.node.node.clock.peek())
  })
})
