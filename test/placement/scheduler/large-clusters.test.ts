import assert from 'node:assert/strict'
import { nodeId, shardId, timestamp, token } from '../../../src/base/ids.ts'
import { RELEASE } from '../../../src/base/release.ts'
import {
  brokenReplicas,
  NOTHING_OBSERVED,
  replicasWithoutRoom,
} from '../../../src/placement/scheduler/observations.ts'
import { PlacementScheduler } from '../../../src/placement/scheduler/placement-scheduler.ts'
import { noRoomText } from '../../../src/server/store/snapshot/disk-room.ts'
import { bootstrapCommand, machineAfter, profile, send } from '../sample-commands.ts'

const MIB = 2 ** 20
const GIB = 2 ** 30

/** Nodes on three hosts by default, with automatic balancing off. */
function cluster(count: number, initialShards: number, version = 9, hosts = 3) {
  const members = Array.from({ length: count }, (_, index) => {
    return {
      id: nodeId(index + 1),
      ...profile(7401 + index),
      labels: { host: `h${index % hosts}` },
    }
  })
  const lives = members.map(({ id }) => ({ node: id, boot: 0 }))
  return machineAfter([
    { ...bootstrapCommand, members, replicas: 3, initialShards, settings: { balance: 0 } },
    { kind: 'set-cluster-version', to: version, software: '0.9.0', held: true, lives },
    { kind: version < 9 ? 'create-initial-shards' : 'create-initial-copysets' },
  ])
}

function decide(machine, observed = {}, scheduler = new PlacementScheduler(), second = 1) {
  while (scheduler.plan());
  return scheduler.schedule({
    view: machine.view,
    replicas: 3,
    operators: machine.operators(),
    tasks: machine.tasks(),
    observations: { ...NOTHING_OBSERVED, ...observed },
    now: timestamp(second * 1e6),
  })
}

const sizes = (machine, bytes: number) =>
  new Map(
    [...machine.view.shards.descriptors()].map(({ shard, range }) => {
      return [shard, { leader: 0, bytes, load: 0, byteMiddle: token(Number(range.start) + 1) }]
    }),
  )
const disks = (free: Record<number, number>) =>
  new Map(Object.entries(free).map(([id, freeBytes]) => [Number(id), { disk: 'good', freeBytes }]))
const dies = (machine, node: number) =>
  send(machine, { kind: 'set-node-liveness', node: nodeId(node), from: 'up', to: 'down' })
const set = (machine, changes) => send(machine, { kind: 'set-settings', changes })
const targetsOf = ({ commands }) => commands.map(({ request }) => request.add)

describe('the split size', () => {
  const splits = (machine, bytes: number) =>
    decide(machine, { shards: sizes(machine, bytes) }).commands.length

  it('doubles with every four replicas per node, counting the splits of the same round', () => {
    assert.equal(splits(cluster(3, 12), 256 * MIB), 0)
    assert.equal(splits(cluster(3, 12), 257 * MIB), 4)
    assert.equal(splits(cluster(3, 24), 2 * GIB), 0)
    assert.equal(splits(cluster(3, 24), 5 * GIB), 8)
    assert.equal(splits(cluster(3, 384), 16 * GIB), 0)
    assert.ok(splits(cluster(3, 384), 17 * GIB) > 0)
  })

  it('counts the splits that are still running', () => {
    const machine = cluster(3, 12)
    for (const command of decide(machine, { shards: sizes(machine, 300 * MIB) }).commands) {
      assert.equal(send(machine, command).kind, 'operator')
    }
    assert.equal(splits(machine, 300 * MIB), 0)
  })

  it('has no settings in entries below cluster version 9', () => {
    const machine = cluster(3, 48, 8)
    for (const name of ['splitMinBytes', 'splitMaxBytes', 'loadSplitReplicas', 'scatterWidth']) {
      assert.equal(set(machine, { [name]: 1 }).message, `there is no setting ${name}`)
      assert.ok(!machine.toSnapshot().includes(name))
    }
  })

  it('rejects bounds that are out of order', () => {
    const machine = cluster(3, 12)
    assert.match(set(machine, { splitMaxBytes: 128 * MIB }).message, /change both together/)
    assert.equal(machine.view.settings.splitMaxBytes, 16 * GIB)
    assert.equal(set(machine, { splitMinBytes: 64 * MIB, splitMaxBytes: 64 * MIB }).kind, 'done')
  })
})

describe('the target of a repair', () => {
  it('has the space for the replica, besides those that it is receiving', () => {
    const machine = cluster(9, 36)
    dies(machine, 1)
    const observed = { shards: sizes(machine, 200 * MIB), nodes: disks({ 4: 0, 7: 300 * MIB }) }
    const first = decide(machine, observed)
    assert.deepEqual(targetsOf(first), [7])
    assert.ok(first.waiting.length > 0 && first.waiting.every(({ code }) => code === 'NO_SPACE'))
    send(machine, first.commands[0])
    assert.deepEqual(decide(machine, observed).commands, [])
  })

  for (const reason of ['repair', 'vacate']) {
    it(`changes when it has filled up, if another node has room (${reason})`, () => {
      const machine = cluster(9, 36)
      const drain = { kind: 'task-add', at: 1, by: 'ada', request: { kind: 'drain', node: 1 } }
      if (reason === 'repair') dies(machine, 1)
      else send(machine, drain)
      const shards = sizes(machine, 200 * MIB)
      const decideWith = (free) => decide(machine, { shards, nodes: disks(free) })
      const [first] = decideWith({ 4: 0, 7: 300 * MIB }).commands
      assert.deepEqual([first.reason, first.request.add], [reason, 7])
      send(machine, first)
      const { id } = machine.operators().at(-1)
      const advance = (step: number, result: string, note: string) => {
        const report = { step, result, note, progress: { done: 0, total: 0 } }
        send(machine, { kind: 'operator-advance', at: 1, operator: id, report })
      }
      const cancelsWith = (free) =>
        decideWith(free).commands.filter(({ kind }) => kind === 'operator-cancel')
      advance(0, 'finished', '')
      // The copy itself may have used the space.
      assert.deepEqual(cancelsWith({ 4: GIB, 7: 0 }), [])
      advance(1, 'working', noRoomText(200 * MIB, 0))
      assert.deepEqual(cancelsWith({ 4: 0, 7: 0 }), [])
      const [cancel] = cancelsWith({ 4: GIB, 7: 0 })
      assert.equal(cancel?.reason, 'node 7 has no room for the replica')
      send(machine, cancel)
      const [second] = decideWith({ 4: GIB, 7: 0 }).commands
      assert.deepEqual([second.shard, second.request.add], [first.shard, 4])
    })
  }

  /** A repair whose snapshot was refused on node 4, although that node reports enough space. */
  function refusedRepair() {
    const machine = cluster(9, 36)
    dies(machine, 1)
    const scheduler = new PlacementScheduler()
    // No other shard fits anywhere, or splits.
    const shards = sizes(machine, 1000 * GIB)
    for (const report of shards.values()) report.byteMiddle = undefined
    shards.get(shardId(1)).bytes = 200 * MIB
    const decideAt = (second: number, free: Record<number, number>) => {
      const result = decide(machine, { shards, nodes: disks(free) }, scheduler, second)
      for (const command of result.commands) send(machine, command)
      return result
    }
    assert.deepEqual(targetsOf(decideAt(1, { 4: 300 * MIB, 7: GIB })), [4])
    const operator = machine.operators().at(-1).id
    for (const report of [
      { step: 0, result: 'finished', note: '', progress: { done: 0, total: 0 } },
      {
        step: 1,
        result: 'working',
        note: noRoomText(200 * MIB, 0),
        progress: { done: 0, total: 0 },
      },
    ]) {
      send(machine, { kind: 'operator-advance', at: 1, operator, report })
    }
    return decideAt
  }

  for (const reported of [300 * MIB, GIB]) {
    it(`is not the node that was just refused, which reports ${reported / MIB} MiB`, () => {
      const decideAt = refusedRepair()
      const free = { 4: reported, 7: GIB }
      assert.equal(decideAt(2, free).commands[0]?.kind, 'operator-cancel')
      assert.deepEqual(targetsOf(decideAt(3, free)), [7])
    })
  }

  it('is a refused node again after three minutes, if no other has room', () => {
    const decideAt = refusedRepair()
    assert.deepEqual(decideAt(2, { 4: GIB, 7: 0 }).commands, [])
    assert.equal(decideAt(600, { 4: GIB, 7: GIB }).commands[0]?.kind, 'operator-cancel')
    const { commands, waiting } = decideAt(779, { 4: GIB, 7: 0 })
    assert.deepEqual([commands, waiting[0].shard, waiting[0].code], [[], 1, 'NO_SPACE'])
    assert.deepEqual(targetsOf(decideAt(780, { 4: GIB, 7: 0 })), [4])
  })

  it('is a peer of the other replicas while the scatter width is bounded', () => {
    const targets = (scatterWidth: number) => {
      const machine = cluster(24, 400)
      set(machine, { scatterWidth })
      dies(machine, 1)
      return targetsOf(decide(machine)).slice(0, 4)
    }
    assert.deepEqual(targets(0), [4, 7, 10, 13])
    // A repair does not wait for a peer that is already receiving two snapshots.
    assert.deepEqual(targets(6), [4, 4, 7, 7])
  })
})

describe('a lagging voter without room for its snapshot', () => {
  /** The voter is that of the first shard on node 1. Those on `divergent` nodes failed a check. */
  function decideWith(machine, free: Record<number, number>, bytes = 100 * MIB, divergent = []) {
    const { view } = machine
    const shard = shardId(1)
    const lagging = { kind: 'catching-up', shard, node: nodeId(1) }
    const alarms = [[nodeId(2), [lagging, ...divergent.map((node) => ({ shard, node }))]]]
    const report = { leader: 2, bytes, snapshotBytes: 2 * bytes, load: 0, byteMiddle: token(5) }
    return decide(machine, {
      shards: new Map([[shard, report]]),
      nodes: disks(free),
      broken: brokenReplicas(view, alarms),
      withoutRoom: replicasWithoutRoom(view, alarms),
    })
  }

  function requestsFor(machine, free: Record<number, number>, divergent = []) {
    const { commands } = decideWith(machine, free, 100 * MIB, divergent)
    const { replicas } = machine.view.shards.byShard(shardId(1))
    return commands
      .filter(({ shard }) => shard === 1)
      .map(({ request: { add, remove } }) => {
        return { add, from: replicas.find(({ replica }) => replica === remove).node }
      })
  }

  it('moves to a node that has room', () => {
    assert.deepEqual(requestsFor(cluster(9, 36), { 1: 0, 7: 0 }), [{ add: 4, from: 1 }])
  })

  it('is never removed without a replacement, whatever space its node reports', () => {
    for (const free of [0, 100 * MIB, 1000 * GIB]) {
      assert.deepEqual(requestsFor(cluster(3, 1), { 1: free }), [])
    }
  })

  it('does not hold up the repair of a divergent replica', () => {
    const free = { 1: 0, 4: 0, 7: 0, 9: 0 }
    assert.deepEqual(requestsFor(cluster(9, 36), free, [3]), [{ add: 6, from: 3 }])
  })

  it('keeps a divergent replica from being rebuilt in place, since writes need its vote', () => {
    assert.deepEqual(requestsFor(cluster(3, 1), { 1: 0 }, [3]), [])
  })

  it('does not hold up a requested move while it has no target', () => {
    const machine = cluster(9, 36)
    const request = { kind: 'move', plan: '', moves: [{ shard: 1, from: 3, to: 6 }] }
    send(machine, { kind: 'task-add', at: 1, by: 'ada', request })
    const result = decideWith(machine, { 1: 0, 4: 0, 7: 0 })
    assert.deepEqual(targetsOf(result), [6])
    assert.deepEqual(result.waiting, [
      { reason: 'repair', shard: 1, code: 'NO_SPACE', detail: '7' },
    ])
  })

  it('does not hold up a split while it has no target', () => {
    const { commands, waiting } = decideWith(cluster(3, 1), { 1: 0 }, GIB)
    assert.deepEqual([commands[0]?.request.kind, waiting[0].code], ['split', 'NO_TARGET'])
  })

  it('waits for its running replacement, whose copy has reserved the last space', () => {
    const machine = cluster(9, 36)
    const free = { 1: 0, 4: 200 * MIB, 7: 0 }
    send(machine, decideWith(machine, free).commands[0])
    const { commands, waiting } = decideWith(machine, free)
    assert.deepEqual([commands, waiting[0].code], [[], 'CATCHING_UP'])
  })

  it('does not hold up the drain of another replica', () => {
    const machine = cluster(9, 36)
    send(machine, { kind: 'task-add', at: 1, by: 'ada', request: { kind: 'drain', node: 3 } })
    assert.deepEqual(requestsFor(machine, { 1: 0, 4: 0, 7: 0, 9: 0 }), [{ add: 6, from: 3 }])
  })
})

describe('a requested move', () => {
  function requested(machine, plan: string) {
    const move = { shard: shardId(1), from: nodeId(1), to: nodeId(4) }
    const request = { kind: 'move', plan, moves: [move] }
    assert.equal(send(machine, { kind: 'task-add', at: 1, by: 'ada', request }).kind, 'task')
  }

  it('waits while the replica does not fit', () => {
    const machine = cluster(9, 36)
    requested(machine, '')
    const shards = sizes(machine, 200 * MIB)
    const { commands, waiting } = decide(machine, { shards, nodes: disks({ 4: 199 * MIB }) })
    assert.deepEqual(commands, [])
    assert.deepEqual(waiting, [{ reason: 'asked', shard: 1, code: 'NO_SPACE', detail: '4' }])
    assert.deepEqual(targetsOf(decide(machine, { shards, nodes: disks({ 4: 200 * MIB }) })), [4])
  })

  /** A cluster with an empty node, and the reasons of the operators that it starts at a time. */
  function unbalanced(plan: string) {
    const machine = cluster(9, 36)
    set(machine, { balance: 1 })
    const joining = { ...profile(7500), identity: 'n', node: 0, boot: { counter: 1, id: 'b' } }
    const speaks = RELEASE.supported
    assert.notEqual(
      send(machine, { kind: 'register-node', at: 1, speaks, ...joining }).kind,
      'error',
    )
    requested(machine, plan)
    const scheduler = new PlacementScheduler()
    const reasonsAt = (second: number, observed = {}) => {
      decide(machine, observed, scheduler, second)
      const { commands } = decide(machine, observed, scheduler, second)
      return [...new Set(commands.map(({ reason }) => reason))]
    }
    return { machine, reasonsAt }
  }

  it('suspends automatic balancing if it belongs to a plan', () => {
    assert.deepEqual(unbalanced('').reasonsAt(1), ['asked', 'balance'])
    assert.deepEqual(unbalanced('5ad8d0a3e6b0c1f2').reasonsAt(1), ['asked'])
  })

  it('lets balancing run while its plan has made no progress for ten minutes', () => {
    const { machine, reasonsAt } = unbalanced('5ad8d0a3e6b0c1f2')
    const full = { shards: sizes(machine, MIB), nodes: disks({ 4: 0 }) }
    assert.deepEqual([reasonsAt(1, full), reasonsAt(600, full)], [[], []])
    assert.deepEqual(reasonsAt(601, full), ['balance'])
    send(machine, decide(machine).commands[0])
    const report = { step: 0, result: 'working', note: '', progress: { done: 1, total: 2 } }
    const operator = machine.operators().at(-1).id
    send(machine, { kind: 'operator-advance', at: 1, operator, report })
    assert.deepEqual(reasonsAt(602), [])
  })
})

describe('a round in which a host is down and every repair is blocked', () => {
  const SHARDS = 3000

  function outage() {
    const machine = cluster(9, SHARDS)
    for (const node of [1, 4, 7]) dies(machine, node)
    return { machine, scheduler: new PlacementScheduler() }
  }

  it('examines one slice of the shards, and counts all of them as waiting', () => {
    const { machine, scheduler } = outage()
    const { shards } = machine.view
    const descriptorAt = shards.descriptorAt.bind(shards)
    const examined = new Set<number>()
    for (let round = 0; round < 6; round++) {
      const now = new Set<number>()
      shards.descriptorAt = (slot) => (now.add(slot), descriptorAt(slot))
      const result = decide(machine, {}, scheduler)
      assert.ok(now.size <= 1000 && result.isPartial)
      assert.deepEqual([result.commands, result.waitingCount('repair')], [[], SHARDS])
      assert.ok(result.waiting.every(({ code }) => code === 'SHARED_DOMAIN'))
      for (const slot of now) examined.add(slot)
    }
    assert.equal(examined.size, SHARDS)
  })

  it('examines a shard at once when it loses another replica', () => {
    const { machine, scheduler } = outage()
    for (let round = 0; round < 5; round++) decide(machine, {}, scheduler)
    // The blocked shards that were examined last have the longest wait for their turn.
    const { shards } = machine.view
    const descriptorAt = shards.descriptorAt.bind(shards)
    let examined = []
    shards.descriptorAt = (slot) => (examined.push(slot), descriptorAt(slot))
    decide(machine, {}, scheduler)
    const slot = examined.at(-1)
    const { shard, replicas } = descriptorAt(slot)
    const { replica } = replicas.find(({ node }) => node % 3 !== 1)
    examined = []
    decide(machine, { broken: new Map([[shard, [replica]]]) }, scheduler)
    assert.ok(examined.includes(slot))
  })

  it('starts repairs in the round after a node of that host returns', () => {
    const { machine, scheduler } = outage()
    for (let round = 0; round < 5; round++) decide(machine, {}, scheduler)
    send(machine, { kind: 'set-node-liveness', node: nodeId(4), from: 'down', to: 'up' })
    assert.deepEqual(targetsOf(decide(machine, {}, scheduler)), [4, 4])
  })
})

describe('a round with more shards to fix than it examines', () => {
  it('reaches the shards behind those that wait for a busy leader', () => {
    const machine = cluster(9, 6000)
    dies(machine, 1)
    const lost = [...machine.view.shards.descriptors()].filter(({ replicas }) => {
      return replicas.some(({ node }) => node === 1)
    })
    const shards = new Map(
      lost.map(({ shard }, index) => [shard, { leader: index < 1500 ? 2 : 3, bytes: 1, load: 0 }]),
    )
    const scheduler = new PlacementScheduler()
    for (let round = 0; round < 3; round++) {
      for (const command of decide(machine, { shards }, scheduler).commands) send(machine, command)
    }
    const senders = machine.operators().map(({ shard }) => shards.get(shard).leader)
    assert.deepEqual(senders, [2, 2, 3, 3])
  })

  it('starts a requested move of a shard whose turn has not come', () => {
    // With two hosts, every shard lacks a replica that no node may take.
    const machine = cluster(4, 3000, 9, 2)
    const { shard, replicas } = [...machine.view.shards.descriptors()].at(-1)
    const from: number = replicas[0].node
    const to = from > 2 ? from - 2 : from + 2
    const request = { kind: 'move', plan: '', moves: [{ shard, from, to }] }
    assert.equal(send(machine, { kind: 'task-add', at: 1, by: 'ada', request }).kind, 'task')
    const result = decide(machine)
    assert.ok(result.isPartial)
    assert.deepEqual(targetsOf(result), [to])
  })
})
