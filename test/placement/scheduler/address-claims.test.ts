import assert from 'node:assert/strict'
import { nodeId, timestamp } from '../../../src/base/ids.ts'
import { AddressClaims } from '../../../src/placement/scheduler/address-claims.ts'
import type { NodeRecord } from '../../../src/placement/state/nodes.ts'
import { profile } from '../sample-commands.ts'

const [ONE, TWO, THREE] = [nodeId(1), nodeId(2), nodeId(3)]
const at = (port: number): string => profile(port).addresses.rpc

function registered(id: number, port: number): NodeRecord {
  const registeredAt = timestamp(1)
  return {
    ...profile(port),
    id: nodeId(id),
    identity: `disk-${id}`,
    liveness: 'up',
    intent: 'member',
    boot: { counter: 1, id: 'b1' },
    registeredAt,
  }
}

const REGISTRY = [registered(1, 7401), registered(2, 7402), registered(3, 7403)]

describe('the address of a node', () => {
  it('is free if no other node is registered at it', () => {
    const claims = new AddressClaims()
    claims.record(ONE, at(7500), 1_000)
    assert.equal(claims.holder(ONE, REGISTRY), undefined)
  })

  it('is rejected, naming the other node, while that node keeps reporting it', () => {
    const claims = new AddressClaims()
    claims.record(TWO, at(7402), 500)
    claims.record(ONE, at(7402), 1_000)
    assert.deepEqual(claims.holder(ONE, REGISTRY), { node: TWO, isConfirmed: false })
    claims.record(TWO, at(7402), 1_500)
    claims.record(ONE, at(7402), 2_000)
    assert.deepEqual(claims.holder(ONE, REGISTRY), { node: TWO, isConfirmed: true })
  })

  it('is free once both nodes that swapped addresses have reported', () => {
    const claims = new AddressClaims()
    claims.record(ONE, at(7402), 1_000)
    assert.deepEqual(claims.holder(ONE, REGISTRY), { node: TWO, isConfirmed: false })
    claims.record(TWO, at(7401), 1_100)
    assert.equal(claims.holder(TWO, REGISTRY), undefined)
    assert.equal(claims.holder(ONE, REGISTRY), undefined)
  })

  it('with two registered nodes conflicts with the one that still reports it', () => {
    const claims = new AddressClaims()
    claims.record(ONE, at(7402), 1_000)
    claims.record(THREE, at(7402), 1_100)
    const both = [registered(2, 7402), registered(3, 7402)]
    assert.deepEqual(claims.holder(ONE, both), { node: THREE, isConfirmed: true })
  })
})
