import assert from 'node:assert/strict'
import { identityOf } from '../../src/deploy/cluster/status.ts'
import { readHostState } from '../../src/deploy/plan/host-state.ts'
import { encoded, topologyOf } from './support.ts'

const [HOST] = topologyOf(['a', 'b', 'c']).hosts
const ADVICE = 'the data of node 1 is missing; if it is lost, run "ringkv-deploy replace a"'

/** @param disk the id in the data directory @param intents the members at the node's address */
function statusOf(disk: number | 'empty' | 'unreachable', intents: Record<number, string>) {
  const identity = disk === 'empty' ? '-' : encoded(JSON.stringify({ nodeId: disk }))
  const state = readHostState(`identity 7400 ${identity}`, HOST!).nodes.get(7400)
  const members = Object.entries(intents).map(([id, intent]) => {
    return { id: Number(id), intent, address: 'a:7400' }
  })
  const all = [...members, { id: 9, intent: 'member', address: 'b:7400' }]
  const known = disk === 'unreachable' ? undefined : state
  const { member, problem } = identityOf(HOST!.nodes[0]!, known, all)
  return [member?.id, problem]
}

describe('the status of a deployed node', () => {
  it('is that of the member whose data it has', () => {
    assert.deepEqual(statusOf(1, { 1: 'member' }), [1, undefined])
    assert.deepEqual(statusOf(1, { 1: 'removed' }), [1, undefined])
  })

  it('reports a wiped disk until the former member is removed', () => {
    assert.deepEqual(statusOf('empty', { 1: 'member' }), [1, ADVICE])
    assert.deepEqual(statusOf(4, { 1: 'member', 4: 'member' }), [4, ADVICE])
    assert.deepEqual(statusOf(4, { 1: 'removed', 4: 'member' }), [4, undefined])
  })

  it('has no member after scale-in', () => {
    assert.deepEqual(statusOf('empty', { 1: 'removed' }), [undefined, undefined])
  })

  it('is that of the newest member if the host does not respond', () => {
    assert.deepEqual(statusOf('unreachable', { 1: 'member', 4: 'member' }), [4, undefined])
  })
})
