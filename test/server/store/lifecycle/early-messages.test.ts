import assert from 'node:assert/strict'
import { replicaId, shardId } from '../../../../src/base/ids.ts'
import type { RaftEnvelope } from '../../../../src/net/peer/transport.ts'
import { message } from '../../../../src/raft/index.ts'
import { EarlyMessages } from '../../../../src/server/store/lifecycle/early-messages.ts'
import { FakeTime } from '../../../client/fake-time.ts'

const CHILD = shardId(9)
const OWN = replicaId(4)

const vote = (term: number, shard = CHILD, to = OWN): RaftEnvelope => ({
  shard,
  message: message('MsgVote', { term, from: replicaId(5), to }),
})

describe('messages for a replica that does not exist yet', () => {
  let time: FakeTime
  let early: EarlyMessages

  beforeEach(() => {
    time = new FakeTime()
    early = new EarlyMessages(time)
  })

  const terms = (shard = CHILD): number[] => early.take(shard, OWN).map(({ term }) => term)

  it('are returned once, in order, when it is created', () => {
    early.add(vote(1))
    early.add(vote(2))
    assert.deepEqual(terms(), [1, 2])
    assert.deepEqual(terms(), [])
  })

  it('are not returned to another replica of the shard', () => {
    early.add(vote(1, CHILD, replicaId(3)))
    early.add(vote(2))
    assert.deepEqual(terms(), [2])
  })

  it('are limited to the latest few, and expire', async () => {
    for (let term = 1; term <= 100; term++) early.add(vote(term))
    assert.deepEqual(terms(), [93, 94, 95, 96, 97, 98, 99, 100])
    early.add(vote(1))
    await time.pass(2_000)
    early.add(vote(2))
    assert.deepEqual(terms(), [2])
  })

  it('are dropped if large, because the replica may never be created', () => {
    const entries = [{ index: 1, term: 1, type: 'normal' as const, data: new Uint8Array(10_000) }]
    early.add({ shard: CHILD, message: message('MsgApp', { term: 1, to: OWN, entries }) })
    early.add(vote(2))
    assert.deepEqual(terms(), [2])
  })

  it('are buffered for a bounded number of shards, evicting expired ones', async () => {
    for (let id = 1; id <= 1_000; id++) early.add(vote(1, shardId(id)))
    assert.deepEqual(terms(shardId(1)), [1])
    assert.deepEqual(terms(shardId(1_000)), [])
    await time.pass(2_000)
    early.add(vote(7, shardId(1_000)))
    early.add(vote(7, shardId(1_001)))
    assert.deepEqual(terms(shardId(1_001)), [7])
  })
})
