/** The membership changes that are chosen for the placement group, given the node registry. */
import assert from 'node:assert/strict'
import { nodeId, replicaId, timestamp } from '../../../src/base/ids.ts'
import { FIRST_VERSION } from '../../../src/base/release.ts'
import { groupChange, type GroupView } from '../../../src/placement/scheduler/group-checker.ts'
import { initialGroup } from '../../../src/placement/state/initial-group.ts'
import type { NodeRecord } from '../../../src/placement/state/nodes.ts'
import { DEFAULT_SETTINGS } from '../../../src/placement/state/settings.ts'
import { profile } from '../sample-commands.ts'

type Changes = Partial<Pick<NodeRecord, 'liveness' | 'intent' | 'labels'>>

/** Nodes 1, 2, …, each in its own zone. */
function nodesOf(count: number, changes: Readonly<Record<number, Changes>> = {}): NodeRecord[] {
  return Array.from({ length: count }, (_, at) => ({
    ...profile(7401 + at, `zone-${at}`),
    id: nodeId(at + 1),
    identity: `${at}`,
    liveness: 'up',
    intent: 'member',
    boot: { counter: 1, id: 'b' },
    registeredAt: timestamp(1),
    ...changes[at + 1],
  }))
}

function viewOf(placement: GroupView['placement'], nodes: readonly NodeRecord[]): GroupView {
  const clusterVersion = { ...FIRST_VERSION, number: 5 }
  return { placement, nodes: () => nodes, settings: DEFAULT_SETTINGS, clusterVersion }
}

/** Formats the next change as `reason: +node −replica`, or the reason it is blocked. */
function changeOf(
  members: readonly number[],
  nodes: readonly NodeRecord[],
  departing: readonly number[] = [],
): string | undefined {
  const group = initialGroup('c', members.map(nodeId))
  const change = groupChange(viewOf(group, nodes), 3, departing.map(nodeId))
  if (change === undefined) return undefined
  return 'code' in change
    ? `${change.reason}: ${change.code}${change.detail && ` ${change.detail}`}`
    : `${change.reason}: +${change.request.add} −${change.request.remove}`
}

describe('the placement group', () => {
  const down = { liveness: 'down' } as const
  const draining = { intent: 'draining' } as const
  const removed = { intent: 'removed' } as const

  it('is unchanged while it is healthy', () => {
    assert.equal(changeOf([1, 2, 3], nodesOf(3)), undefined)
    assert.equal(changeOf([1, 2, 3], nodesOf(4)), undefined)
    assert.equal(changeOf([1, 2, 3, 4, 5], nodesOf(9)), undefined)
    assert.equal(changeOf([1], nodesOf(2)), undefined)
    assert.equal(changeOf([1, 2, 3], nodesOf(4, { 2: { liveness: 'suspect' } })), undefined)
  })

  it('replaces a member that is lost or leaving', () => {
    assert.equal(changeOf([1, 2, 3], nodesOf(4, { 2: down })), 'repair: +4 −2')
    assert.equal(changeOf([1, 2, 3], nodesOf(4, { 2: removed })), 'repair: +4 −2')
    assert.equal(changeOf([1, 2, 3], nodesOf(4, { 3: draining })), 'vacate: +4 −3')
    assert.equal(changeOf([1, 2, 3], nodesOf(4, { 1: draining, 3: down })), 'repair: +4 −3')
  })

  it('without a spare node, waits for a member that is down but not for a removed one', () => {
    assert.equal(changeOf([1, 2, 3], nodesOf(3, { 2: down })), 'repair: NO_TARGET')
    assert.equal(changeOf([1, 2, 3], nodesOf(3, { 2: removed })), 'repair: +0 −2')
    assert.equal(changeOf([1, 3], nodesOf(3, { 2: removed })), undefined)
  })

  it('without a spare node, keeps a drained member until it is being removed', () => {
    assert.equal(changeOf([1, 2, 3], nodesOf(3, { 2: draining })), 'vacate: NO_TARGET')
    assert.equal(changeOf([1, 2, 3], nodesOf(3, { 2: draining }), [2]), 'repair: +0 −2')
    assert.equal(changeOf([1, 2], nodesOf(2, { 2: draining }), [2]), 'repair: +0 −2')
    const alsoDown = nodesOf(3, { 1: down, 2: draining })
    assert.equal(changeOf([1, 2, 3], alsoDown, [2]), 'repair: NO_TARGET')
  })

  it('drops a member that is being removed, even if a node that is down could replace it', () => {
    const nodes = nodesOf(6, { 5: draining, 6: down })
    assert.equal(changeOf([1, 2, 3, 4, 5], nodes), 'vacate: NO_TARGET')
    assert.equal(changeOf([1, 2, 3, 4, 5], nodes, [5]), 'repair: +0 −5')
  })

  it('does not change without a quorum, or before its last change is finalized', () => {
    assert.equal(changeOf([1, 2, 3], nodesOf(5, { 2: down, 3: down })), 'repair: NO_QUORUM')
    const group = initialGroup('c', [nodeId(1), nodeId(2), nodeId(3)])
    const nodes = nodesOf(4, { 2: down })
    assert.equal(groupChange(viewOf({ ...group, settled: false }, nodes), 3), undefined)
  })

  it('grows to three voters, and to five if there are five failure domains', () => {
    assert.equal(changeOf([1], nodesOf(3)), 'repair: +2 −0')
    assert.equal(changeOf([1, 2], nodesOf(3)), 'repair: +3 −0')
    assert.equal(changeOf([1, 2, 3], nodesOf(5)), 'repair: +4 −0')
    const sameZone = { labels: { zone: 'zone-1' } }
    assert.equal(changeOf([1, 2, 3], nodesOf(5, { 5: sameZone })), undefined)
    assert.equal(changeOf([1, 2, 3, 4, 5], nodesOf(5, { 5: sameZone })), 'domains: +0 −5')
  })

  it('spreads over three hosts of 16 nodes, and waits while one of them is down', () => {
    const onHosts = (downFrom: number) =>
      nodesOf(48).map((node, at): NodeRecord => {
        return { ...node, labels: { host: `h${at >> 4}` }, liveness: at < downFrom ? 'up' : 'down' }
      })
    assert.equal(changeOf([1, 2, 3, 4, 5], onHosts(48)), 'domains: +0 −5')
    assert.equal(changeOf([1, 2, 3], onHosts(48)), 'domains: +17 −3')
    assert.equal(changeOf([1, 2, 17], onHosts(48)), 'domains: +33 −2')
    assert.equal(changeOf([1, 17, 33], onHosts(48)), undefined)
    assert.equal(changeOf([1, 17, 33], onHosts(32)), 'repair: SHARED_DOMAIN host')
  })

  it('may share a host if there are only two', () => {
    const nodes = nodesOf(4, { 3: down }).map((node, at) => ({
      ...node,
      labels: { host: `h${at % 2}` },
    }))
    assert.equal(changeOf([1, 2, 3], nodes), 'repair: +4 −3')
  })

  it('prefers an unused failure domain for a new member', () => {
    const nodes = nodesOf(5, { 3: down, 4: { labels: { zone: 'zone-0' } } })
    const change = groupChange(viewOf(initialGroup('c', [1, 2, 3].map(nodeId)), nodes), 3)
    assert(change !== undefined && 'request' in change)
    assert.deepEqual(change.request, { kind: 'replace', add: 5, remove: replicaId(3) })
  })
})
