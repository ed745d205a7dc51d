import assert from 'node:assert/strict'
import { nodeId, replicaId } from '../../../src/base/ids.ts'
import { Meters } from '../../../src/metrics/meters.ts'
import type { SnapshotSenderOptions } from '../../../src/server/snapshot/sender.ts'
import { SnapshotSender } from '../../../src/server/snapshot/sender.ts'
import { metaKey, type KeyBounds } from '../../../src/shard/rows/keys.ts'
import { replicaRanges } from '../../../src/shard/snapshot.ts'
import { decodeMeta } from '../../../src/shard/state/meta-row.ts'
import { MemoryStore } from '../../storage/memory/memory-engine.ts'
import { WriteBatch } from '../../../src/storage/write-batch.ts'
import { NodeTime, RigTime } from '../../cluster/rig/rig-time.ts'
import { SHARD, TestReplica } from '../../shard/replica.ts'

const FOLLOWER = replicaId(2)

/**
 * A sender that has offered a snapshot to a follower, and the results that it reports to the Raft
 * core.
 */
async function offering() {
  const { engine: rows, machine } = new TestReplica()
  const engine = new MemoryStore().open()
  const meta = rows.get(metaKey(SHARD))!
  const [{ gte }] = replicaRanges(decodeMeta(meta)) as [KeyBounds]
  await engine.write(new WriteBatch().put(metaKey(SHARD), meta).put(gte, Buffer.of(1)))
  const time = new RigTime()
  const clock = new NodeTime(time)
  const reports: boolean[] = []
  const node = {
    isLeader: true,
    term: 1,
    reportSnapshot: (_: unknown, complete: boolean) => reports.push(complete),
  }
  const driver = {
    pump: { caughtUp: () => Promise.resolve() },
    replica: () => ({ raft: node }),
    touch: () => undefined,
    takeSlowness: () => 1,
  }
  const replica = { machine, nodeOf: () => nodeId(2), descriptor: machine.descriptor }
  const sender = new SnapshotSender({
    ...{ self: nodeId(1), engine, clock, scheduler: clock, concurrentMax: 1, bytesPerSecond: 0 },
    peers: { isLive: () => true },
    lateMs: () => 0,
    meters: new Meters(),
    firstIndexOf: () => 1,
    driver: driver as unknown as SnapshotSenderOptions['driver'],
    replica: () => replica as unknown as ReturnType<SnapshotSenderOptions['replica']>,
  })
  sender.offered(SHARD, FOLLOWER)
  const passSeconds = async (seconds: number): Promise<void> => {
    for (let second = 0; second < seconds; second++) {
      await time.pass(1000)
      sender.tick()
    }
  }
  return { sender, node, reports, passSeconds }
}

const request = { shard: SHARD, replica: FOLLOWER, resume: undefined }

describe('a snapshot that was offered', () => {
  it('is offered again if the response to the follower’s request was lost', async () => {
    const { sender, reports, passSeconds } = await offering()
    await sender.send(request)
    await passSeconds(9)
    assert.deepEqual(reports, [])
    await passSeconds(3)
    assert.deepEqual(reports, [false])
  })

  it('frees its slot when the stream is closed before the first chunk', async () => {
    const { sender, reports } = await offering()
    const { chunks } = await sender.send(request)
    await chunks[Symbol.asyncIterator]().return?.()
    assert.deepEqual(reports, [false])
  })

  it('frees its slot and ends its stream when the term ends', async () => {
    const { sender, node } = await offering()
    const { chunks } = await sender.send(request)
    node.term++
    sender.offered(SHARD, FOLLOWER)
    await sender.send(request)
    await assert.rejects(chunks[Symbol.asyncIterator]().next(), { code: 'NOT_LEADER' })
  })

  it('is not sent by a node that no longer leads', async () => {
    const { sender, node } = await offering()
    node.isLeader = false
    await assert.rejects(sender.send(request), { code: 'NOT_LEADER' })
  })

  it('does not read a closed engine snapshot for a follower that resumes after a long pause', async () => {
    const { sender, passSeconds } = await offering()
    const iterator = (await sender.send(request)).chunks[Symbol.asyncIterator]()
    await iterator.next()
    await passSeconds(100)
    await assert.rejects(iterator.next(), { code: 'NOT_LEADER' })
  })

  it('allows one minute per chunk once the follower has started reading', async () => {
    const { sender, reports, passSeconds } = await offering()
    const { chunks } = await sender.send(request)
    const iterator = chunks[Symbol.asyncIterator]()
    await iterator.next()
    await passSeconds(59)
    assert.deepEqual(reports, [])
    await passSeconds(3)
    assert.deepEqual(reports, [false])
  })
})
