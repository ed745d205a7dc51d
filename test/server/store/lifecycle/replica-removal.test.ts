/** Tests when a replica that was removed from its shard may be destroyed. */
import assert from 'node:assert/strict'
import { nodeId, replicaId, shardId } from '../../../../src/base/ids.ts'
import { mayDestroy } from '../../../../src/server/store/lifecycle/replica-removal.ts'
import type { Descriptor } from '../../../../src/shard/descriptor.ts'

const place = (id: number) => ({ replica: replicaId(id), node: nodeId(id), role: 'voter' }) as const

const ON_MAP: Descriptor = {
  shard: shardId(1),
  range: { start: 0, end: 1000 },
  epoch: { config: 5, range: 2 },
  replicas: [place(2), place(3), place(4)],
  incarnation: 'one',
  nextReplica: 5,
  settled: true,
}

const HERE = { id: replicaId(1), descriptor: { ...ON_MAP, epoch: { config: 3, range: 2 } } }

describe('a replica that was removed from its shard', () => {
  it('may be destroyed when the map shows a finalized membership without it', () => {
    assert.ok(mayDestroy(HERE, ON_MAP))
  })

  const notYet: readonly (readonly [string, Partial<Descriptor>])[] = [
    ['an earlier membership may still elect a leader', { settled: false }],
    ['it is a member', { replicas: [place(1), place(2), place(3)] }],
    ['it has applied a later membership than the map has', { epoch: { config: 2, range: 2 } }],
    ['it has applied a split that the map does not have', { epoch: { config: 5, range: 1 } }],
    ['the map shows another incarnation of the shard', { incarnation: 'two' }],
  ]
  for (const [why, changes] of notYet) {
    it(`is retained while ${why}`, () => assert.ok(!mayDestroy(HERE, { ...ON_MAP, ...changes })))
  }
})
