import assert from 'node:assert/strict'
import sinon from 'sinon'
import { nodeId, replicaId, segment } from '../../../../src/base/ids.ts'
import { Meters } from '../../../../src/metrics/meters.ts'
import { Pacer } from '../../../../src/server/flow/scheduling/pacer.ts'
import { CatchUps } from '../../../../src/server/store/snapshot/catch-ups.ts'
import type { SnapshotSenderOptions } from '../../../../src/server/store/snapshot/sender.ts'
import { SnapshotSender } from '../../../../src/server/store/snapshot/sender.ts'
import { metaKey, type KeyBounds } from '../../../../src/shard/rows/keys.ts'
import { decodeChunk, replicaRanges } from '../../../../src/shard/snapshot.ts'
import { decodeMeta } from '../../../../src/shard/state/meta-row.ts'
import { MemoryStore } from '../../../storage/memory/memory-engine.ts'
import { WriteBatch } from '../../../../src/storage/write-batch.ts'
import { NodeTime, RigTime } from '../../../cluster/rig/rig-time.ts'
import { SHARD, TestReplica } from '../../../shard/replica.ts'

const FOLLOWER = replicaId(2)

/**
 * A sender that has offered a snapshot to a follower, and the results that it reports to the Raft
 * core.
 */
async function offering({ bytesPerSecond = 0, values = [1] } = {}) {
  const { engine: rows, machine } = new TestReplica()
  const engine = new MemoryStore().open()
  const meta = rows.get(metaKey(SHARD))!
  const [{ gte }] = replicaRanges(decodeMeta(meta)) as [KeyBounds]
  const batch = new WriteBatch().put(metaKey(SHARD), meta)
  for (const [i, bytes] of values.entries())
    batch.put(Buffer.concat([gte, Buffer.from(String(i).padStart(8))]), Buffer.alloc(bytes))
  await engine.write(batch)
  const time = new RigTime()
  const clock = new NodeTime(time)
  const reports: boolean[] = []
  const node = {
    isLeader: true,
    term: 1,
    lastIndex: 100,
    progress: new Map([[FOLLOWER, { state: 'snapshot', match: 0 }]]),
    reportSnapshot: (_: unknown, complete: boolean) => reports.push(complete),
  }
  const driver = {
    pump: { caughtUp: () => Promise.resolve() },
    replica: () => ({ raft: node }),
    touch: () => undefined,
  }
  const follower = { replica: FOLLOWER, node: nodeId(2), role: 'voter' }
  const descriptor = { replicas: [...machine.descriptor.replicas, follower] }
  const replica = { machine, nodeOf: () => follower.node, descriptor }
  const sender = new SnapshotSender({
    self: nodeId(1),
    engine,
    clock,
    scheduler: clock,
    concurrentMax: 1,
    peers: { isLive: () => true },
    pacer: new Pacer({ clock, scheduler: clock }, { level: 'idle' }, bytesPerSecond),
    shareMin: () => 0,
    catchUps: new CatchUps(clock, () => node as never),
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
  return { sender, node, reports, passSeconds, machine }
}

const request = { shard: SHARD, replica: FOLLOWER, resume: undefined }

/** A sender whose snapshot has 2 MiB, and a follower without room that asks every 15 seconds. */
async function refusing() {
  const offer = await offering()
  const { sender, machine, passSeconds } = offer
  sinon.stub(machine, 'usage').returns([{ keys: 0, bytes: 2 ** 21, historyBytes: 0 }] as never)
  const refuseFor = async (seconds: number): Promise<void> => {
    for (let passed = 0; passed < seconds; passed += 15) {
      sender.offered(SHARD, FOLLOWER)
      await assert.rejects(sender.send({ ...request, roomBytes: 0 }), { code: 'DISK_FULL' })
      await passSeconds(15)
    }
  }
  return { ...offer, refuseFor }
}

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

  it('is not sent once the follower has acknowledged an earlier one', async () => {
    const { sender, node } = await offering()
    node.progress.get(FOLLOWER)!.state = 'replicate'
    await assert.rejects(sender.send(request), { code: 'NOT_LEADER' })
  })

  it('is refused, and holds nothing, while it exceeds the room of the follower', async () => {
    const { sender, machine } = await offering()
    sinon
      .stub(machine, 'usage')
      .returns([{ keys: 0, bytes: 2 ** 21, historyBytes: 2 ** 20 }] as never)
    const refused = sender.send({ ...request, roomBytes: 3 * 2 ** 20 - 1 })
    await assert.rejects(refused, { code: 'DISK_FULL' })
    assert.match(sender.refusalOf(SHARD, FOLLOWER), /needs 3 MiB, .* room for 2 MiB/)
    assert.deepEqual([sender.hasCatchUp(SHARD), sender.oldestTransferMs], [false, Infinity])
    await sender.send({ ...request, roomBytes: 3 * 2 ** 20 })
    assert.equal(sender.refusalOf(SHARD, FOLLOWER), '')
  })

  it('raises an alarm after five minutes of refusals, until the follower has room', async () => {
    const { sender, refuseFor } = await refusing()
    await refuseFor(285)
    assert.deepEqual(sender.alarms(), [])
    await refuseFor(15)
    const alarms = sender.alarms().map(({ kind, shard, node }) => [kind, shard, node])
    assert.deepEqual(alarms, [['catching-up', SHARD, 2]])
    sender.offered(SHARD, FOLLOWER)
    await sender.send(request)
    assert.deepEqual(sender.alarms(), [])
  })

  it('raises no alarm for a follower that has stopped asking', async () => {
    const { sender, refuseFor, passSeconds } = await refusing()
    await refuseFor(300)
    await passSeconds(16)
    assert.deepEqual(sender.alarms(), [])
  })

  it('needs five more minutes of refusals for an alarm after a gap', async () => {
    const { sender, refuseFor, passSeconds } = await refusing()
    await refuseFor(30)
    await passSeconds(300)
    await refuseFor(285)
    assert.deepEqual(sender.alarms(), [])
    await refuseFor(15)
    assert.equal(sender.alarms().length, 1)
  })

  it('keeps its alarm while all slots are in use', async () => {
    const { sender, node, refuseFor } = await refusing()
    await refuseFor(300)
    const learner = replicaId(3)
    node.progress.set(learner, { state: 'snapshot', match: 0 })
    sender.offered(SHARD, learner)
    const { chunks } = await sender.send({ ...request, replica: learner })
    await chunks[Symbol.asyncIterator]().next()
    await refuseFor(45)
    assert.equal(sender.alarms().length, 1)
  })

  it('sends keepalives and does not time out while one chunk takes minutes', async () => {
    const { sender, reports, passSeconds } = await offering({
      bytesPerSecond: 100,
      values: [12_000],
    })
    const { chunks } = await sender.send(request)
    const sizes: number[] = []
    const read = async () => {
      for await (const { length } of chunks) sizes.push(length)
    }
    void read()
    for (let second = 0; second < 100; second++) {
      const before = sizes.length
      await passSeconds(1)
      assert(sizes.length > before)
    }
    assert.deepEqual([reports, Math.max(...sizes)], [[], 0])
    await passSeconds(25)
    assert.deepEqual([reports, sizes.filter((size) => size > 0).length], [[true], 1])
  })

  it('resumes at any chunk with the same chunks, whatever the sizes of its rows', async () => {
    const values = [...Array(600).fill(1), ...Array(9).fill(400_000), ...Array(600).fill(10)]
    const { sender } = await offering({ values })
    const keysFrom = async (resume?: { index: number; chunks: number }, count = Infinity) => {
      sender.offered(SHARD, FOLLOWER)
      const { header, chunks } = await sender.send({ ...request, resume })
      assert.equal(header.firstChunk, resume?.chunks ?? 0)
      const keys: string[][] = []
      for await (const chunk of chunks) {
        const rows = decodeChunk(Buffer.from(chunk), segment(1))
        if (keys.push(rows.map(({ key }) => key.toString('hex'))) === count) break
      }
      return { index: header.index, keys }
    }
    const { index, keys: whole } = await keysFrom()
    assert.deepEqual([new Set(whole.flat()).size, whole.flat().length], [1209, 1209])
    for (let chunks = 1; chunks < whole.length; chunks++) {
      await keysFrom(undefined, chunks + 1)
      assert.deepEqual((await keysFrom({ index, chunks })).keys, whole.slice(chunks))
    }
  })

  it('keeps its catch-up until the follower has the log, or has stalled for a minute', async () => {
    for (const catchesUp of [true, false]) {
      const { sender, node, passSeconds } = await offering()
      for await (const chunk of (await sender.send(request)).chunks) assert(chunk.length > 0)
      const progress = node.progress.get(FOLLOWER)!
      for (let step = 0; step < 4; step++) {
        progress.match += 10
        await passSeconds(50)
        assert(sender.hasCatchUp(SHARD))
      }
      if (catchesUp) progress.match = node.lastIndex
      await passSeconds(catchesUp ? 1 : 12)
      assert(!sender.hasCatchUp(SHARD))
    }
  })
})
