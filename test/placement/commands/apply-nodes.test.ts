import assert from 'node:assert/strict'
import type { ErrorCode } from '../../../src/base/errors.ts'
import { nodeId, timestamp } from '../../../src/base/ids.ts'
import type { PlacementReply } from '../../../src/placement/commands/command.ts'
import type { PlacementMachine } from '../../../src/placement/machine.ts'
import type { NodeIntent, NodeLiveness, NodeRecord } from '../../../src/placement/state/nodes.ts'
import {
  bootstrapCommand,
  machineAfter,
  profile,
  registerCommand,
  send,
  started,
} from '../sample-commands.ts'

function nodeOf(reply: PlacementReply): NodeRecord {
  assert.ok(reply.kind === 'node', JSON.stringify(reply))
  return reply.node
}

const errorOf = (reply: PlacementReply): ErrorCode | undefined =>
  reply.kind === 'error' ? reply.error : undefined

const setLiveness = (
  machine: PlacementMachine,
  node: number,
  from: NodeLiveness,
  to: NodeLiveness,
) => send(machine, { kind: 'set-node-liveness', node: nodeId(node), from, to })

const want = (machine: PlacementMachine, node: number, to: NodeIntent) =>
  send(machine, { kind: 'set-node-intent', node: nodeId(node), to })

describe('registration', () => {
  it('gives a new node the next id above the initial members', () => {
    const machine = started()
    const node = nodeOf(send(machine, registerCommand('fresh')))
    assert.deepEqual(node, {
      id: 4,
      identity: 'fresh',
      ...profile(7500),
      liveness: 'up',
      intent: 'member',
      boot: { counter: 1, id: 'b1' },
      registeredAt: 3_000,
    })
    const next = nodeOf(send(machine, registerCommand('other', profile(7501))))
    assert.equal(next.id, 5)
  })

  it('returns the same id when repeated, and creates a version only if something changed', () => {
    const machine = started()
    send(machine, registerCommand('fresh'))
    const { version } = machine
    const again = registerCommand('fresh', { at: timestamp(9_000), node: nodeId(4) })
    assert.equal(nodeOf(send(machine, again)).registeredAt, 3_000)
    assert.equal(machine.version, version)
    const moved = nodeOf(send(machine, { ...again, ...profile(7600, 'zone-9') }))
    assert.deepEqual([moved.id, moved.labels], [4, { zone: 'zone-9' }])
    assert.notEqual(machine.version, version)
  })

  it('is rejected for a copy or an older state of a data directory', () => {
    const machine = started()
    const start = (counter: number, id: string) =>
      errorOf(send(machine, registerCommand('fresh', { boot: { counter, id } })))
    assert.equal(start(5, 'a'), undefined)
    assert.equal(start(5, 'a'), undefined, 'sent twice')
    assert.equal(start(5, 'b'), 'CONFLICT')
    assert.equal(start(4, 'c'), 'CONFLICT')
    assert.equal(start(6, 'b'), undefined)
    assert.equal(start(5, 'a'), 'CONFLICT')
  })

  it('ignores the order of labels', () => {
    const machine = started()
    const labels = { zone: 'a', host: 'h' }
    send(machine, registerCommand('fresh', { labels }))
    const { version } = machine
    send(machine, registerCommand('fresh', { labels: { host: 'h', zone: 'a' } }))
    assert.equal(machine.version, version)
  })

  it('binds an initial member to its data directory, once', () => {
    const machine = started()
    const own = { node: nodeId(2), ...profile(7402, 'zone-2') }
    assert.equal(nodeOf(send(machine, registerCommand('disk-2', own))).identity, 'disk-2')
    assert.equal(nodeOf(send(machine, registerCommand('disk-2', own))).id, 2)
    assert.equal(errorOf(send(machine, registerCommand('disk-9', own))), 'ALREADY_EXISTS')
    const claim = registerCommand('disk-2', { ...own, node: nodeId(3) })
    assert.equal(errorOf(send(machine, claim)), 'ALREADY_EXISTS')
  })

  it('with an unknown id is rejected', () => {
    const reply = send(started(), registerCommand('fresh', { node: nodeId(77) }))
    assert.equal(errorOf(reply), 'NOT_FOUND')
  })

  it('of a removed node is always rejected', () => {
    const machine = started()
    send(machine, registerCommand('fresh'))
    want(machine, 4, 'removed')
    assert.equal(errorOf(send(machine, registerCommand('fresh'))), 'PERMISSION_DENIED')
  })

  it('at the address of another node is accepted, because nodes may swap addresses', () => {
    const machine = started()
    const own = { node: nodeId(2), ...profile(7402, 'zone-2') }
    send(machine, registerCommand('disk-2', own))
    const moved = { node: nodeId(3), ...profile(7402, 'zone-3') }
    assert.equal(nodeOf(send(machine, registerCommand('disk-3', moved))).id, 3)
  })

  const wrong: readonly (readonly [string, object])[] = [
    ['no identity', { identity: '' }],
    ['an address without a port', { addresses: { rpc: 'host', http: '' } }],
    ['no address', { addresses: null }],
    ['an HTTP address without a port', { addresses: { rpc: 'h:1', http: 'h' } }],
    ['a label that is not a string', { labels: { zone: 3 } }],
    ['labels in a list', { labels: ['zone'] }],
    [
      'too many labels',
      { labels: Object.fromEntries(Array.from({ length: 65 }, (_, i) => [i, 'x'])) },
    ],
    ['an out-of-range capacity', { capacity: 1e6 }],
    ['no version', { version: undefined }],
  ]
  for (const [what, changes] of wrong) {
    it(`with ${what} is rejected`, () => {
      const machine = started()
      const reply = send(machine, { ...registerCommand('fresh'), ...changes })
      assert.equal(errorOf(reply), 'INVALID_ARGUMENT')
      assert.equal(machine.view.nodes().length, 3)
    })
  }

  it('accepts IPv6 addresses', () => {
    const addresses = { rpc: '[::1]:7400', http: '[fe80::1]:80' }
    assert.equal(nodeOf(send(started(), registerCommand('fresh', { addresses }))).id, 4)
  })
})

describe('liveness of nodes in the registry', () => {
  it('changes as requested, and the reply contains the node', () => {
    const machine = started()
    assert.equal(nodeOf(setLiveness(machine, 1, 'up', 'suspect')).liveness, 'suspect')
    assert.equal(nodeOf(setLiveness(machine, 1, 'suspect', 'down')).liveness, 'down')
    assert.equal(nodeOf(setLiveness(machine, 1, 'down', 'up')).liveness, 'up')
  })

  it('does not change if the expected current value does not match', () => {
    const machine = started()
    setLiveness(machine, 1, 'up', 'suspect')
    assert.equal(errorOf(setLiveness(machine, 1, 'up', 'down')), 'CONFLICT')
    assert.equal(machine.view.node(nodeId(1))?.liveness, 'suspect')
  })

  it('that already has the requested value does not create a new version', () => {
    const machine = started()
    const { version } = machine
    assert.equal(nodeOf(setLiveness(machine, 1, 'down', 'up')).liveness, 'up')
    assert.equal(machine.version, version)
  })

  it('of unknown nodes cannot be set', () => {
    assert.equal(errorOf(setLiveness(started(), 9, 'up', 'down')), 'NOT_FOUND')
  })
})

describe('node intent', () => {
  it('is independent of liveness', () => {
    const machine = started()
    want(machine, 1, 'draining')
    const { liveness, intent } = nodeOf(setLiveness(machine, 1, 'up', 'down'))
    assert.deepEqual([liveness, intent], ['down', 'draining'])
    assert.equal(nodeOf(want(machine, 1, 'member')).liveness, 'down')
  })

  it('can be set to removed only once no replica is left', () => {
    const machine = started()
    const reply = want(machine, 1, 'removed')
    assert.equal(errorOf(reply), 'CONFLICT')
    assert.ok(reply.kind === 'error')
    assert.match(
      reply.message,
      /the placement group, shard 1, shard 2, shard 3, shard 4 and 4 more/,
    )
    const empty = machineAfter([bootstrapCommand, registerCommand('d')])
    assert.equal(errorOf(want(empty, 1, 'removed')), 'CONFLICT', 'it has a placement replica')
    assert.equal(nodeOf(want(empty, 4, 'removed')).intent, 'removed')
    assert.equal(errorOf(want(empty, 4, 'member')), 'CONFLICT')
    assert.equal(errorOf(setLiveness(empty, 4, 'up', 'down')), 'CONFLICT')
  })
})
