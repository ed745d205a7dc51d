/** Tests when the commit index is persisted, and why a restarted replica needs it. */
import assert from 'node:assert/strict'
import { replicaId } from '../../src/base/ids.ts'
import { LogWrites, message, APPEND_THREAD, type Message } from '../../src/raft/index.ts'
import { SimReplica } from './sim-replica.ts'
import { conf, entry, testConfig, TICK_MS } from './test-replica.ts'

const NO_BYTES = Buffer.alloc(0)
const NOBODY = replicaId(0)

/** Creates a storage append message, with or without a hard state. */
function work(fields: Partial<Message>): Message {
  return message('MsgStorageAppend', { from: replicaId(1), to: APPEND_THREAD, ...fields })
}

describe('raft log writes', () => {
  const stored = { term: 2, vote: NOBODY, commit: 5 }

  it('are skipped for a commit index alone, which is written with the next entries', () => {
    const writes = new LogWrites(stored, 5)
    assert.equal(writes.take(work({ term: 2, commit: 6 })), 'none')
    const entries = [entry(2, 7)]
    assert.deepEqual(writes.take(work({ entries })), { term: 2, vote: NOBODY, commit: 6 })
  })

  it('do not repeat a hard state that is already stored', () => {
    const writes = new LogWrites(stored, 5)
    assert.equal(writes.take(work({ entries: [entry(2, 7)] })), 'entries-alone')
    assert.equal(writes.take(work({})), 'none')
  })

  it('happen for a new term or vote, with the newest commit index', () => {
    const writes = new LogWrites(stored, 5)
    writes.take(work({ term: 2, commit: 6 }))
    const vote = replicaId(3)
    assert.deepEqual(writes.take(work({ term: 2, vote, commit: 6 })), { term: 2, vote, commit: 6 })
    assert.equal(writes.take(work({ term: 2, vote, commit: 7 })), 'none')
  })

  it('always include the hard state with a snapshot', () => {
    const writes = new LogWrites(stored, 5)
    const snapshot = { index: 5, term: 2, confState: conf({ voters: [1] }), data: NO_BYTES }
    assert.deepEqual(writes.take(work({ snapshot })), stored)
  })

  it('store the initial commit index that was derived from the applied index', () => {
    const writes = new LogWrites(stored, 8)
    assert.deepEqual(writes.take(work({ entries: [entry(2, 9)] })), { ...stored, commit: 8 })
  })
})

/**
 * Replicas 1, 2 and 3 are voters and 4 is a learner. State machines are never flushed, as between
 * two checkpoints.
 */
class UnflushedGroup {
  nowMs = 0
  readonly replicas: readonly SimReplica[]
  /** Messages that the network loses. */
  lost: (message: Message) => boolean = () => false

  constructor() {
    const confState = conf({ voters: [1, 2, 3], learners: [4] })
    const origin = { index: 1, term: 1, confState, data: NO_BYTES }
    const observer = { stored: () => undefined, applied: () => undefined, read: () => undefined }
    this.replicas = [1, 2, 3, 4].map((id) => new SimReplica(replicaId(id), origin, observer))
    for (const { id } of this.replicas) this.start(id, false)
  }

  replica(id: number): SimReplica {
    return this.replicas[id - 1]!
  }

  node(id: number) {
    return this.replica(id).node!
  }

  start(id: number, ranBefore: boolean): void {
    this.replica(id).crash()
    const config = { asyncStorageWrites: true, preVote: true, checkQuorum: true }
    this.replica(id).start(testConfig(id, { ...config, voteAfterStartWait: ranBefore }))
  }

  tick(count: number, ...ids: number[]): void {
    for (let i = 0; i < count; i++) {
      this.nowMs += TICK_MS
      for (const id of ids) this.node(id).tick(this.nowMs)
      this.run()
    }
  }

  /** Runs until all replicas are idle. */
  run(): void {
    for (let hasWork = true; hasWork;) {
      hasWork = false
      for (const replica of this.replicas) {
        for (;;) {
          const sent = [...replica.drain(), ...replica.processAppend(this.nowMs)]
          replica.processApply(this.nowMs)
          for (const each of sent) if (!this.lost(each)) this.deliver(each)
          if (sent.length === 0 && !replica.node!.hasReady() && !replica.isBusy) break
          hasWork = true
        }
      }
    }
  }

  private deliver(each: Message): void {
    this.node(each.to).step(each, this.nowMs)
  }
}

describe('a raft replica that restarts before its state machine was flushed', () => {
  it('does not elect under a membership older than its log when 3 is replaced by 4', () => {
    const group = new UnflushedGroup()
    group.node(1).campaign(group.nowMs)
    group.run()
    assert.ok(group.node(1).isLeader)
    const between = (a: readonly number[], b: readonly number[]) => (sent: Message) =>
      (a.includes(sent.from) && b.includes(sent.to)) ||
      (b.includes(sent.from) && a.includes(sent.to))
    const fromChanges = (id: number) => (sent: Message) =>
      sent.to === id && sent.entries.some(({ type }) => type !== 'normal')
    // Replica 3 receives nothing, and 4 nothing about the change. Replica 2 learns only from a
    // heartbeat that the joint entry is committed.
    const aside = (sent: Message): boolean =>
      (sent.from === 1 && sent.to === 3) || fromChanges(4)(sent)
    let leaveIsLost = true
    group.lost = (sent) =>
      aside(sent) ||
      (leaveIsLost && fromChanges(2)(sent) && sent.entries.some(({ data }) => data.length === 0))
    const swap = [
      { kind: 'remove', id: replicaId(3) },
      { kind: 'add-voter', id: replicaId(4) },
    ] as const
    group.node(1).proposeConfChange({ transition: 'auto', changes: swap, context: NO_BYTES })
    group.run()
    group.tick(1, 1)
    leaveIsLost = false
    group.tick(3, 1)
    assert.deepEqual(group.node(1).confState.voters, [1, 2, 4])
    assert.deepEqual(group.node(1).confState.votersOutgoing, [])

    // 1 and 4 commit a write, which 2 does not get.
    group.lost = between([2, 3], [1, 4])
    const written = group.node(1).propose(Buffer.from('x'))
    assert.ok(typeof written === 'object')
    group.run()
    group.tick(3, 1)
    assert.ok(group.node(1).commit >= written.index)

    group.start(2, true)
    group.tick(80, 2, 3)
    // Replicas 2 and 3 are no longer a majority, so they cannot overwrite that entry.
    assert.equal(group.replica(2).storage.term(written.index), 'unavailable')
    assert.equal(group.node(2).term, written.term)
  })
})
