/** How a shard leader handles commands and reads, in a Raft group of three real replicas. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { operationKey, type OperationId } from '../../../../src/base/ids.ts'
import type {
  CommandCall,
  CommandOutcome,
  ReadCall,
  ReadOutcome,
} from '../../../../src/server/common/calls/calls.ts'
import type { KvReplica } from '../../../../src/server/store/replica/kv-replica.ts'
import { encodeCommand } from '../../../../src/shard/entries/command-codec.ts'
import type { Command } from '../../../../src/shard/messages/command.ts'
import type { Read } from '../../../../src/shard/messages/request.ts'
import { keyOfText, timestamp } from '../../../../src/base/ids.ts'
import {
  abort,
  commit,
  KEYSPACE,
  operationId,
  prepare,
  put,
  SECOND,
  prepareTimestampOf,
  T0,
  write,
} from '../../../shard/replica.ts'
import { RigCluster } from '../../../cluster/rig/rig-cluster.ts'
import type { RigNode } from '../../../cluster/rig/rig-node.ts'

const EXPIRY = T0 + 300 * SECOND

type OpenCommand = Omit<CommandCall, 'onOutcome'> & {
  readonly onOutcome: sinon.SinonSpy<[CommandOutcome], unknown>
}

type OpenRead = Omit<ReadCall, 'onReadOutcome'> & {
  readonly onReadOutcome: sinon.SinonSpy<[ReadOutcome], unknown>
}

function id(sequence: number): OperationId {
  return operationId(sequence, EXPIRY)
}

function putOf(sequence: number, key: string, value = `${sequence}`): Command {
  return write(id(sequence), put(key, value))
}

function summary({ onOutcome }: OpenCommand): string {
  if (!onOutcome.called) return 'open'
  sinon.assert.calledOnce(onOutcome)
  const [outcome] = onOutcome.firstCall.args
  if (outcome.kind === 'rejected') {
    return `${outcome.code}${outcome.maybeLogged ? ', perhaps logged' : ''}`
  }
  const { reply } = outcome
  return reply.kind === 'participant' ? reply.response.kind : reply.kind
}

describe('a replica of a shard', () => {
  let cluster: RigCluster
  let node: RigNode
  let leader: KvReplica

  async function startCluster(settings: Record<string, unknown> = {}): Promise<void> {
    cluster = await RigCluster.started({ nodes: 3, settings: { initialShards: 1, ...settings } })
    ;({ node, replica: leader } = cluster.leader(cluster.shards[0]!))
  }

  beforeEach(() => startCluster())

  afterEach(() => cluster.assertHealthy())

  function others(): RigNode[] {
    return cluster.running.filter((other) => other !== node)
  }

  function callOf(command: Command, deadlineMs = Infinity): OpenCommand {
    return {
      command,
      bytes: encodeCommand(command),
      mustLog: false,
      rangeEpoch: 1,
      mapVersion: undefined,
      deadlineMs,
      onOutcome: sinon.fake<[CommandOutcome], unknown>(),
    }
  }

  function submit(command: Command, deadlineMs?: number, replica = leader): OpenCommand {
    const call = callOf(command, deadlineMs)
    replica.submit(call)
    return call
  }

  function read(replica = leader, fields: Partial<Read> = {}): OpenRead {
    const get = { kind: 'get', keyspace: KEYSPACE, keys: [keyOfText('k')], at: timestamp(0) }
    const call = {
      read: { ...get, ...fields } as Read,
      rangeEpoch: 1,
      mapVersion: undefined,
      deadlineMs: Infinity,
      onReadOutcome: sinon.fake<[ReadOutcome], unknown>(),
    }
    replica.read(call)
    return call
  }

  function valueOf({ onReadOutcome }: OpenRead): unknown {
    sinon.assert.calledOnce(onReadOutcome)
    const [outcome] = onReadOutcome.firstCall.args
    if (outcome.kind === 'rejected') return outcome.code
    assert(outcome.reply.kind === 'rows')
    return outcome.reply.rows[0]?.value?.value
  }

  async function done(call: OpenCommand): Promise<string> {
    await cluster.time.until(() => call.onOutcome.called, operationKey(id(0)))
    return summary(call)
  }

  /** Waits until the other replicas have a serving leader. */
  async function otherLeader(): Promise<KvReplica> {
    const replicas = () => others().map((other) => other.node.store.replica(leader.shard)!)
    await cluster.time.until(() => replicas().some(({ serving }) => serving), 'another leader')
    return replicas().find(({ serving }) => serving)!
  }

  it('returns a leader hint if it is not the leader', () => {
    for (const other of others()) {
      const call = submit(putOf(1, 'k'), Infinity, other.node.store.replica(leader.shard))
      assert.equal(summary(call), 'NOT_LEADER')
      const [outcome] = call.onOutcome.firstCall.args
      assert.equal(outcome.kind === 'rejected' ? outcome.leader : outcome.kind, node.id)
    }
  })

  it('rejects a request with a stale range epoch', () => {
    const call = { ...callOf(putOf(1, 'k')), rangeEpoch: 2 }
    leader.submit(call)
    assert.equal(summary(call), 'STALE_EPOCH')
  })

  it('responds to a write only after a majority has it', async () => {
    cluster.network.tap = ({ from, envelopes }) =>
      from !== node.id && envelopes.some(({ message: { type } }) => type === 'MsgAppResp')
        ? 'hold'
        : 'pass'
    const call = submit(putOf(1, 'k'))
    await cluster.time.pass(200)
    assert.equal(summary(call), 'open')
    cluster.network.tap = () => 'pass'
    cluster.network.release()
    assert.equal(await done(call), 'written')
  })

  it('sends no votes or acknowledgments before they are durable on its disk', async () => {
    const [slow, gone] = others()
    cluster.crash(gone!.id)
    slow!.diskLatencyMs = (operation) => (operation === 'write' ? 300 : 0.2)
    const promised: string[] = []
    cluster.network.tap = ({ from, envelopes }) => {
      for (const { shard, message } of envelopes) {
        // The placement group may still acknowledge what it wrote before the disk became slow.
        if (from !== slow!.id || shard !== leader.shard) continue
        if (message.type === 'MsgAppResp') promised.push(message.type)
      }
      return 'pass'
    }
    const call = submit(putOf(1, 'k'))
    await cluster.time.pass(250)
    assert.deepEqual(promised, [])
    assert.equal(summary(call), 'open')
    assert.equal(await done(call), 'written')
    await cluster.start(gone!.id)
  })

  describe('that loses its leadership', () => {
    it('rejects every pending command once, as possibly logged if it was proposed', async () => {
      cluster.network.isolate(node.id)
      const calls = [1, 2, 3].map((sequence) => submit(putOf(sequence, 'k')))
      await otherLeader()
      await cluster.time.pass(3_000)
      assert.deepEqual(
        calls.map((call) => summary(call).startsWith('NOT_LEADER')),
        [true, true, true],
      )
      assert.equal(summary(calls[0]!), 'NOT_LEADER, perhaps logged')
      cluster.network.heal()
      await cluster.time.pass(3_000)
      for (const { onOutcome } of calls) sinon.assert.calledOnce(onOutcome)
    })

    it('redirects lock waiters to the next leader as never logged', async () => {
      submit(prepare(id(1), [put('k', 'held')]))
      await cluster.time.pass(50)
      const waiting = submit(putOf(2, 'k'))
      const reading = read()
      await cluster.time.pass(50)
      cluster.network.isolate(node.id)
      await otherLeader()
      await cluster.time.pass(2_000)
      assert.equal(summary(waiting), 'NOT_LEADER')
      assert.equal(valueOf(reading), 'NOT_LEADER')
      cluster.network.heal()
    })

    it('serves no stale read after a process pause', async () => {
      await done(submit(putOf(1, 'k', 'old')))
      node.time.pause()
      const next = await otherLeader()
      assert.equal(await done(submit(putOf(2, 'k', 'new'), Infinity, next)), 'written')
      // The old leader resumes, still believes that it leads, and gets a read before any Raft
      // message.
      const stale = read()
      node.time.resume()
      await cluster.time.until(() => stale.onReadOutcome.called, 'a response')
      assert.equal(valueOf(stale), 'NOT_LEADER')
    })
  })

  it('writes above its predecessor’s read-timestamp bound after an election, whatever its own clock reads', async () => {
    for (const { time } of cluster.all) time.wallOffsetMicros = -3600 * SECOND
    // Once all nodes agree on the time, timestamps advance by single microseconds.
    await cluster.time.pass(5_000)
    assert.equal(await done(submit(putOf(1, 'k', 'first'))), 'written')
    const readBoundBefore = leader.machine.readBound
    cluster.network.isolate(node.id)
    const next = await otherLeader()
    const call = submit(putOf(2, 'k', 'second'), Infinity, next)
    assert.equal(await done(call), 'written')
    const [outcome] = call.onOutcome.firstCall.args
    assert(outcome.kind === 'reply' && outcome.reply.kind === 'written')
    assert(outcome.reply.result.timestamp > readBoundBefore)
    cluster.network.heal()
  })

  it('serves reads with ReadIndex rounds when clocks are not trusted', async () => {
    await startCluster({ reads: 'read-index' })
    await done(submit(putOf(1, 'k', 'value')))
    cluster.network.tap = ({ heartbeats = [] }) =>
      heartbeats.some(({ heartbeatResponses }) => heartbeatResponses.shards.length > 0)
        ? 'hold'
        : 'pass'
    const call = read()
    await cluster.time.pass(50)
    sinon.assert.notCalled(call.onReadOutcome)
    cluster.network.tap = () => 'pass'
    cluster.network.release()
    await cluster.time.until(() => call.onReadOutcome.called, 'a response')
    assert.equal(valueOf(call), 'value')
  })

  it('reports overdue prepares even while cluster time stands still after a clock was ahead (seed 322)', async () => {
    for (const { time } of cluster.all) time.wallOffsetMicros = 60 * SECOND
    await cluster.time.pass(1_000)
    assert.equal(await done(submit(putOf(1, 'k'))), 'written')
    for (const { time } of cluster.all) time.wallOffsetMicros = 0
    await cluster.time.pass(1_000)
    const held = submit(prepare(id(2), [put('k', 'held')]))
    assert.equal(await done(held), 'prepared')
    assert(!leader.machine.locks.isEmpty)
    await cluster.time.until(() => leader.machine.locks.isEmpty, 'the end of the lock', 10_000)
  })

  it('responds to a duplicate write immediately, even if its key is locked by then', async () => {
    assert.equal(await done(submit(putOf(1, 'k'))), 'written')
    assert.equal(await done(submit(prepare(id(2), [put('k', 'held')]))), 'prepared')
    const repeated = [submit(putOf(1, 'k'))]
    const waiting = submit(putOf(3, 'k'))
    repeated.push(submit(putOf(1, 'k')))
    await cluster.time.pass(100)
    assert.deepEqual(repeated.map(summary), ['recorded', 'recorded'])
    assert.equal(summary(waiting), 'open')
  })

  describe('given a forget', () => {
    const forget = (sequence: number) => submit({ kind: 'forget', ids: [id(sequence)] })

    it('adds it to the next entry, and does not count it as backlog until then', async () => {
      const { lastIndex } = leader.raft
      const forgets = [forget(1), forget(2)]
      await cluster.time.pass(400)
      assert.equal(node.node.store.commitBacklog.length, 0)
      assert.equal(await done(submit(putOf(3, 'k'))), 'written')
      assert.deepEqual(forgets.map(summary), ['done', 'done'])
      assert.equal(leader.raft.lastIndex, lastIndex + 1)
    })

    it('logs it after half a second, even if it was hibernating and more keep arriving', async () => {
      await startCluster({ raftHibernateAfter: '100ms' })
      await cluster.time.until(() => node.node.driver.awakeCount === 1, 'sleep', 120_000)
      const first = forget(1)
      await cluster.time.pass(450)
      const second = forget(2)
      assert.equal(summary(first), 'open')
      await cluster.time.pass(150)
      assert.deepEqual([first, second].map(summary), ['done', 'done'])
    })

    it('rejects it when it hands over its leadership, so that the gateway sends it on', async () => {
      const call = forget(1)
      leader.raft.transferLeader(others()[0]!.node.store.replica(leader.shard)!.id)
      assert.equal(await done(call), 'NOT_LEADER')
    })
  })

  describe('with a locked key', () => {
    let preparedAt: number

    beforeEach(async () => {
      const held = submit(prepare(id(1), [put('k', 'held')], { age: T0 + 5 }))
      assert.equal(await done(held), 'prepared')
      const [outcome] = held.onOutcome.firstCall.args
      assert(outcome.kind === 'reply')
      preparedAt = prepareTimestampOf(outcome.reply)
    })

    it('blocks only the writers and readers of that key, and resumes them in order', async () => {
      const order: string[] = []
      const calls = [2, 3, 4].map((sequence) => {
        const call = callOf(putOf(sequence, 'k'))
        const { onOutcome } = call
        leader.submit({
          ...call,
          onOutcome: (outcome) => {
            order.push(`${sequence}`)
            onOutcome(outcome)
          },
        })
        return call
      })
      const reading = read()
      const free = submit(putOf(9, 'free'))
      assert.equal(await done(free), 'written')
      assert.deepEqual(calls.map(summary), ['open', 'open', 'open'])
      submit(commit(id(1), preparedAt))
      await cluster.time.pass(100)
      assert.deepEqual(calls.map(summary), ['written', 'written', 'written'])
      assert.deepEqual(order, ['2', '3', '4'])
      // The writers follow the commit within the same entry.
      assert.equal(valueOf(reading), '4')
      const after = read()
      await cluster.time.pass(1)
      assert.equal(valueOf(after), '4')
    })

    it('proposes a younger transaction right behind the commit of an older one', async () => {
      const end = submit(commit(id(1), preparedAt))
      const younger = submit(prepare(id(2), [put('k', 'mine')], { age: T0 + 6 }))
      assert.equal(summary(younger), 'open')
      assert.equal(await done(younger), 'prepared')
      assert.equal(summary(end), 'done')
    })

    it('piggybacks the commit on the next command, or proposes it at the next tick', async () => {
      const { lastIndex } = leader.raft
      const end = submit(commit(id(1), preparedAt))
      await cluster.time.pass(1)
      assert.equal(leader.raft.lastIndex, lastIndex)
      assert.equal(await done(submit(putOf(2, 'free'))), 'written')
      assert.equal(summary(end), 'done')
      assert.equal(leader.raft.lastIndex, lastIndex + 1)
    })

    it('responds to a duplicate commit immediately, since the shard may hibernate', async () => {
      assert.equal(await done(submit(commit(id(1), preparedAt))), 'done')
      assert.equal(await done(submit({ kind: 'forget', ids: [id(1)] })), 'done')
      await cluster.time.until(() => node.node.driver.awakeCount === 1, 'sleep', 120_000)
      const sinceMs = cluster.time.nowMs
      assert.equal(await done(submit(commit(id(1), preparedAt))), 'done')
      assert(cluster.time.nowMs - sinceMs < 1_000)
    })

    it('proposes the commit immediately if a read is waiting for it', async () => {
      const { lastIndex } = leader.raft
      submit(commit(id(1), preparedAt))
      const reading = read()
      await cluster.time.pass(0)
      assert.equal(leader.raft.lastIndex, lastIndex + 1)
      await cluster.time.until(() => reading.onReadOutcome.called, 'a response')
      assert.equal(valueOf(reading), 'held')
    })

    it('accounts for the locks of a prepare before it is applied', async () => {
      const first = submit(prepare(id(2), [put('free', 'mine')], { age: T0 + 6 }))
      const younger = submit(prepare(id(3), [put('free', 'mine')], { age: T0 + 7 }))
      assert.equal(summary(younger), 'RETRY')
      const waiting = submit(putOf(4, 'free'))
      assert.equal(await done(first), 'prepared')
      assert.equal(summary(waiting), 'open')
      submit(abort(id(2)))
      assert.equal(await done(waiting), 'written')
    })

    it('responds to a duplicate prepare without making it wait for itself', async () => {
      const again = submit(prepare(id(1), [put('k', 'held')], { age: T0 + 5 }))
      assert.equal(await done(again), 'prepared')
    })

    it('resumes the waiters when the transaction aborts', async () => {
      const waiting = submit(putOf(2, 'k'))
      submit(abort(id(1)))
      assert.equal(await done(waiting), 'written')
    })

    it('rejects a younger transaction that would wait for an older one', () => {
      const younger = submit(prepare(id(2), [put('k', 'mine')], { age: T0 + 6 }))
      assert.equal(summary(younger), 'RETRY')
    })

    it('lets an older transaction wait and acquire the lock next', async () => {
      const older = submit(prepare(id(2), [put('k', 'mine')], { age: T0 + 4 }))
      const behind = submit(putOf(3, 'k'))
      await cluster.time.pass(100)
      assert.equal(summary(older), 'open')
      submit(commit(id(1), preparedAt))
      assert.equal(await done(older), 'prepared')
      assert.equal(summary(behind), 'open')
      submit(abort(id(2)))
      assert.equal(await done(behind), 'written')
    })

    it('fails a waiter with DEADLINE and no effect when its deadline passes', async () => {
      const call = submit(putOf(2, 'k'), node.time.monotonicMs() + 200)
      await cluster.time.pass(190)
      assert.equal(summary(call), 'open')
      await cluster.time.pass(100)
      assert.equal(summary(call), 'DEADLINE')
      submit(commit(id(1), preparedAt))
      await cluster.time.pass(100)
      sinon.assert.calledOnce(call.onOutcome)
    })

    it('keeps the lock on the next leader until the sweep recovers the abandoned transaction', async () => {
      cluster.crash(node.id)
      const next = await otherLeader()
      assert(!next.machine.locks.isEmpty)
      const waiting = submit(putOf(2, 'k'), Infinity, next)
      assert.equal(await done(waiting), 'written')
      assert(next.machine.locks.isEmpty)
      await cluster.start(node.id)
    })

    it('serves reads below the prepare timestamp without waiting', async () => {
      const call = read(leader, { at: timestamp(preparedAt - 1) })
      await cluster.time.pass(300)
      sinon.assert.calledOnce(call.onReadOutcome)
      const at = read(leader, { at: timestamp(preparedAt) })
      await cluster.time.pass(300)
      sinon.assert.notCalled(at.onReadOutcome)
    })
  })
})
