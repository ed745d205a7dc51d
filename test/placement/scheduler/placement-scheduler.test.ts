import assert from 'node:assert/strict'
import type { NodeId } from '../../../src/base/ids.ts'
import { nodeId, replicaId, shardId, timestamp, token } from '../../../src/base/ids.ts'
import { PlacementScheduler } from '../../../src/placement/scheduler/placement-scheduler.ts'
import type { Observations, ShardReport } from '../../../src/placement/scheduler/observations.ts'
import { NOTHING_OBSERVED } from '../../../src/placement/scheduler/observations.ts'
import { planDifference, planId } from '../../../src/placement/scheduler/plan-id.ts'
import { drainProblems, removalProblems } from '../../../src/placement/scheduler/removal.ts'
import type { Waiting } from '../../../src/placement/scheduler/waiting.ts'
import type { PlacementMachine } from '../../../src/placement/machine.ts'
import {
  bootstrapCommand,
  machineAfter,
  profile,
  registerCommand,
  send,
} from '../sample-commands.ts'

const HEALTHY = { disk: 'good', shouldNotLead: false } as const

/** Nodes 1 … `count`, each in its own zone, with eight shards. */
function cluster(count: number, replicas = 3): PlacementMachine {
  const members = Array.from({ length: count }, (_, index) => ({
    id: nodeId(index + 1),
    ...profile(7401 + index, `z${index + 1}`),
  }))
  return machineAfter([
    { ...bootstrapCommand, members, replicas, settings: { balance: 0 } },
    { kind: 'create-initial-shards' },
  ])
}

const dies = (machine: PlacementMachine, node: number) =>
  send(machine, { kind: 'set-node-liveness', node: nodeId(node), from: 'up', to: 'down' })

function decide(
  machine: PlacementMachine,
  second = 1,
  observed: Partial<Observations> = {},
  scheduler = new PlacementScheduler(),
  replicas = machine.cluster!.replicas,
) {
  const decision = scheduler.schedule({
    view: machine.view,
    replicas,
    operators: machine.operators(),
    observations: { ...NOTHING_OBSERVED, ...observed },
    tasks: machine.tasks(),
    now: timestamp(second * 1_000_000),
  })
  const adds = decision.commands.filter((command) => command.kind === 'operator-add')
  return { ...decision, adds, codes: [...new Set(decision.waiting.map(waitingText))] }
}

const reportOf = (changes: Partial<ShardReport>): ShardReport => ({
  leader: nodeId(1),
  bytes: 1,
  load: 1,
  byteMiddle: undefined,
  loadMiddle: undefined,
  ...changes,
})

const allHealthy = (count: number) =>
  new Map(Array.from({ length: count }, (_, index) => [nodeId(index + 1), HEALTHY] as const))

const holdersOf = (machine: PlacementMachine, node: number) =>
  [...machine.view.shards.descriptors()].filter(({ replicas }) =>
    replicas.some((place) => place.node === nodeId(node)),
  ).length

/** Formats a blocked entry, such as `NO_TARGET(zone=a)`. */
function waitingText({ code, detail }: Waiting): string {
  return detail === '' ? code : `${code}(${detail})`
}

describe('the placement scheduler', () => {
  it('proposes nothing in a healthy cluster', () => {
    const { commands, waiting } = decide(cluster(4))
    assert.deepEqual([commands, waiting], [[], []])
  })

  it("repairs a dead node's replicas, with at most two incoming snapshots per node", () => {
    const machine = cluster(5)
    dies(machine, 5)
    const { adds, codes } = decide(machine)
    const into = new Map<NodeId, number>()
    for (const { request, reason } of adds) {
      assert.ok(request.kind === 'replace' && request.add !== 0 && reason === 'repair')
      into.set(request.add, (into.get(request.add) ?? 0) + 1)
    }
    assert.ok(adds.length > 0 && Math.max(...into.values()) <= 2)
    assert.deepEqual(codes, adds.length === holdersOf(machine, 5) ? [] : ['THROTTLED'])
  })

  it('reports NO_TARGET if no node can accept a replica', () => {
    const machine = cluster(3)
    dies(machine, 3)
    assert.deepEqual(decide(machine).codes, ['NO_TARGET'])
    assert.deepEqual(decide(machine).commands, [])
  })

  it('names the failure domain whose only free node is full', () => {
    const machine = cluster(4)
    send(machine, { kind: 'set-node-intent', node: nodeId(3), to: 'draining' })
    const nodes = new Map([[nodeId(4), { disk: 'full', shouldNotLead: false } as const]])
    const { codes } = decide(machine, 1, { nodes })
    assert.ok(codes.includes('NO_TARGET(zone=z4)'), codes.join(' '))
  })

  it('does not change a shard without a quorum', () => {
    const machine = cluster(5)
    for (const node of [3, 4, 5]) dies(machine, node)
    assert.ok(decide(machine).codes.includes('NO_QUORUM'))
  })

  it('backs off exponentially after failures, without delaying other shards', () => {
    const machine = cluster(4)
    dies(machine, 4)
    const scheduler = new PlacementScheduler()
    const [first] = decide(machine, 1, {}, scheduler).adds
    const { shard } = first!
    const tries = [1, 5, 6, 7, 15, 16].map((second) => {
      if (second === 1 || second === 6) scheduler.rejected(first!, timestamp(second * 1e6), 'no')
      return decide(machine, second, {}, scheduler).adds.some((add) => add.shard === shard)
    })
    assert.deepEqual(tries, [false, false, false, false, false, true])
  })

  it('repairs a shard immediately even if a less urgent operator on it just failed', () => {
    const machine = cluster(4)
    const shard = [...machine.view.shards.descriptors()].find(({ replicas }) =>
      replicas.some(({ node }) => node === nodeId(4)),
    )!.shard
    const shards = new Map([[shard, reportOf({ bytes: 2 ** 30, byteMiddle: token(1) })]])
    const scheduler = new PlacementScheduler()
    for (const second of [1, 10, 30]) {
      const [split] = decide(machine, second, { shards }, scheduler).adds
      scheduler.rejected(split!, timestamp(second * 1e6), 'no')
    }
    dies(machine, 4)
    const waiting = decide(machine, 31, {}, scheduler).waiting.filter((one) => one.shard === shard)
    assert.ok(waiting.every(({ code }) => code !== 'FAILED'))
  })

  it('cancels a repair when the node returns', () => {
    const machine = cluster(4)
    dies(machine, 4)
    for (const command of decide(machine).adds) send(machine, command)
    const id = nodeId(4)
    send(machine, { kind: 'set-node-liveness', node: id, from: 'down', to: 'up' })
    // A new leader does not know yet why the repair started: the replica may be broken.
    assert.deepEqual(decide(machine, 2).commands, [])
    const { commands } = decide(machine, 2, { nodes: allHealthy(4) })
    assert.ok(commands.length > 0)
    assert.ok(commands.every(({ kind }) => kind === 'operator-cancel'))
  })

  it('cancels adding a replica when the shard loses another, and replaces that one first', () => {
    const machine = cluster(6)
    const toFive = (second: number) => decide(machine, second, {}, new PlacementScheduler(), 5)
    const growth = toFive(1).adds[0]!
    send(machine, growth)
    const [lost] = machine.view.shards.byShard(growth.shard)!.replicas
    dies(machine, lost!.node)
    const cancels = toFive(2).commands.filter(({ kind }) => kind === 'operator-cancel')
    assert.equal(cancels.length, 1)
    send(machine, cancels[0]!)
    const next = toFive(3).adds.find(({ shard }) => shard === growth.shard)?.request
    assert.equal(next?.kind === 'replace' && next.remove, lost!.replica)
  })

  it('cancels a less urgent operator that occupies the only available node', () => {
    const machine = cluster(4)
    const descriptor = machine.view.shards.byShard(shardId(1))!
    const [lost, leaving] = descriptor.replicas
    const free = [1, 2, 3, 4].find((id) => descriptor.replicas.every(({ node }) => node !== id))!
    send(machine, { kind: 'set-node-intent', node: leaving!.node, to: 'draining' })
    for (const command of decide(machine).adds) send(machine, command)
    const { epoch, nextReplica, replicas } = descriptor
    const added = { replica: replicaId(nextReplica), node: nodeId(free), role: 'learner' } as const
    const next = { epoch: { ...epoch, config: epoch.config + 1 }, nextReplica: nextReplica + 1 }
    const changed = { ...descriptor, ...next, replicas: [...replicas, added] }
    send(machine, { kind: 'update-descriptor', descriptors: [changed] })
    dies(machine, lost!.node)
    const ofShard = machine.operators().find(({ shard }) => shard === 1)!
    const { commands } = decide(machine, 2)
    const cancelled = commands.filter((command) => command.kind === 'operator-cancel')
    assert.ok(cancelled.some((command) => command.operator === ofShard.id))
    for (const command of cancelled) send(machine, command)
    // The shard's leader removes the orphaned learner.
    const after = { ...changed, epoch: { ...epoch, config: epoch.config + 2 }, replicas }
    send(machine, { kind: 'update-descriptor', descriptors: [after] })
    const repair = decide(machine, 3).adds.find(({ shard }) => shard === 1)
    assert.deepEqual(repair?.request, { kind: 'replace', add: free, remove: lost!.replica })
  })

  it('does not wait for the report of a node that was removed', () => {
    const machine = cluster(4)
    send(machine, { ...registerCommand('gone'), ...profile(7405, 'z5') })
    send(machine, { kind: 'set-node-intent', node: nodeId(5), to: 'removed' })
    dies(machine, 4)
    for (const command of decide(machine).adds) send(machine, command)
    send(machine, { kind: 'set-node-liveness', node: nodeId(4), from: 'down', to: 'up' })
    const { commands } = decide(machine, 2, { nodes: allHealthy(4) })
    assert.ok(commands.length > 0, 'the repair is cancelled')
  })

  it('repairs other shards when some lose their quorum during their repair', () => {
    const machine = cluster(5)
    dies(machine, 5)
    for (const command of decide(machine).adds) send(machine, command)
    dies(machine, 4)
    for (let second = 2; second < 5; second++) {
      for (const command of decide(machine, second).commands) send(machine, command)
    }
    const dead = [4, 5].map(nodeId)
    const stuck = machine.operators().filter(({ shard, state }) => {
      const { replicas } = machine.view.shards.byShard(shard)!
      return state === 'running' && dead.every((id) => replicas.some(({ node }) => node === id))
    })
    // Those operators would occupy the snapshot slots of their target nodes indefinitely.
    assert.deepEqual(stuck, [])
  })

  it('suspends repairs during maintenance, unless one more failure would lose the quorum', () => {
    const maintenance = [{ labels: { zone: 'z6' }, until: timestamp(60_000_000) }]
    const machine = cluster(6, 5)
    dies(machine, 6)
    assert.deepEqual(decide(machine, 1, { maintenance }).codes, ['PAUSED(maintenance)'])
    assert.deepEqual(decide(machine, 1, { maintenance }).adds, [])
    assert.ok(decide(machine, 61, { maintenance }).adds.length > 0)
    // A node that is being drained is not expected to return.
    const intent = { kind: 'set-node-intent', node: nodeId(6) } as const
    send(machine, { ...intent, to: 'draining' })
    assert.ok(decide(machine, 1, { maintenance }).adds.length > 0)
    send(machine, { ...intent, to: 'member' })
    dies(machine, 5)
    assert.ok(decide(machine, 1, { maintenance }).adds.length > 0)
  })

  it('replaces a replica that has a log and no state', () => {
    const machine = cluster(4)
    const descriptor = machine.view.shards.byShard(shardId(1))!
    const { replica } = descriptor.replicas[1]!
    const { adds } = decide(machine, 1, { broken: new Map([[shardId(1), [replica]]]) })
    assert.equal(adds.length, 1)
    assert.ok(adds[0]?.request.kind === 'replace' && adds[0].request.remove === replica)
  })

  it('waits for leadership to move before it replaces a broken replica', () => {
    const machine = cluster(4)
    const shard = shardId(1)
    const [first, second] = machine.view.shards.byShard(shard)!.replicas
    const broken = new Map([[shard, [first!.replica]]])
    const ledBy = (leader: NodeId) => {
      return decide(machine, 1, { broken, shards: new Map([[shard, reportOf({ leader })]]) })
    }
    assert.match(ledBy(first!.node).codes.join(), /^PAUSED/)
    assert.equal(ledBy(second!.node).adds.length, 1)
  })

  it('replaces a dead replica before a broken one, which still votes', () => {
    const machine = cluster(5)
    const shard = shardId(1)
    const [first, second, third] = machine.view.shards.byShard(shard)!.replicas
    dies(machine, third!.node)
    const broken = new Map([[shard, [second!.replica]]])
    const ledBy = (leader: NodeId) => {
      const { adds, waiting } = decide(machine, 1, {
        broken,
        shards: new Map([[shard, reportOf({ leader })]]),
      })
      const request = adds.find((add) => add.shard === shard)?.request
      const waits = waiting.find((each) => each.shard === shard)?.code
      return request?.kind === 'replace' ? request.remove : waits
    }
    assert.equal(ledBy(first!.node), third!.replica)
    assert.equal(ledBy(second!.node), 'PAUSED', 'the new replica would copy the broken state')
  })

  it('removes a broken replica while a dead one waits for its node', () => {
    const machine = cluster(5, 5)
    const shard = shardId(1)
    const { replicas } = machine.view.shards.byShard(shard)!
    dies(machine, replicas[0]!.node)
    const broken = new Map([[shard, [replicas[4]!.replica]]])
    const add = decide(machine, 1, { broken }).adds.find((each) => each.shard === shard)!
    assert.deepEqual(add.request, { kind: 'replace', add: 0, remove: replicas[4]!.replica })
    assert.equal(send(machine, add).kind, 'operator')
  })

  it('removes a broken replica if no other node can accept a new one', () => {
    const machine = cluster(3)
    const shard = shardId(1)
    const [, second] = machine.view.shards.byShard(shard)!.replicas
    const [add] = decide(machine, 1, { broken: new Map([[shard, [second!.replica]]]) }).adds
    assert.deepEqual(add?.request, { kind: 'replace', add: 0, remove: second!.replica })
    assert.equal(send(machine, add).kind, 'operator')
  })

  it('splits shards that are too large, unless one token has all their data', () => {
    const machine = cluster(3)
    const middle = token(30)
    const shards = new Map([
      [shardId(1), reportOf({ bytes: 2 ** 30, byteMiddle: middle })],
      [shardId(2), reportOf({ bytes: 2 ** 30 })],
    ])
    const scheduler = new PlacementScheduler()
    const first = decide(machine, 1, { shards }, scheduler)
    assert.deepEqual(
      first.adds.map(({ request }) => request),
      [{ kind: 'split', token: 30 }],
    )
    assert.deepEqual(first.codes, ['HOT_TOKEN'])
  })

  it('replans rebalancing if the last plan makes no progress', () => {
    const machine = cluster(3)
    send(machine, { kind: 'set-settings', changes: { balance: 1 } })
    send(machine, registerCommand('fresh', profile(7404, 'z4')))
    const scheduler = new PlacementScheduler()
    const plansAt: number[] = []
    for (let second = 1; second < 1300; second += 10) {
      // Every attempt fails.
      for (const add of decide(machine, second, {}, scheduler).adds) {
        scheduler.rejected(add, timestamp(second * 1e6), 'no')
      }
      if (scheduler.plan()) plansAt.push(second)
      while (scheduler.plan());
    }
    assert.equal(plansAt.length, 3, plansAt.join(' '))
  })

  it('executes the moves and splits that administrators requested', () => {
    const machine = cluster(4)
    const shard = shardId(1)
    const { replicas } = machine.view.shards.byShard(shard)!
    const to = [1, 2, 3, 4].map(nodeId).find((id) => replicas.every(({ node }) => node !== id))!
    const request = { kind: 'move', plan: '', moves: [{ shard, from: replicas[0]!.node, to }] }
    send(machine, { kind: 'task-add', at: timestamp(1), by: 'ada', request: request as never })
    const [add] = decide(machine).adds
    assert.deepEqual([add?.reason, add?.shard], ['asked', shard])
  })
})

describe('removal preflight', () => {
  const input = (machine: PlacementMachine) => ({
    view: machine.view,
    replicas: 3,
    observations: NOTHING_OBSERVED,
  })

  it('lists the shards that would lose their quorum', () => {
    const machine = cluster(3)
    assert.deepEqual(removalProblems([nodeId(1)], input(machine)), [])
    const problems = removalProblems([nodeId(1), nodeId(2)], input(machine))
    // Eight shards, and the placement group.
    assert.equal(problems.length, 9)
    assert.equal(problems[0]?.code, 'NO_QUORUM')
    dies(machine, 3)
    assert.equal(removalProblems([nodeId(1)], input(machine)).length, 9)
  })

  it('needs a quorum of each voter set while a replica is being replaced', () => {
    const machine = cluster(4)
    const [first] = machine.view.shards.descriptors()
    const replicas = (['voter', 'voter', 'outgoing', 'incoming'] as const).map((role, at) => {
      return { replica: replicaId(at + 1), node: nodeId(at + 1), role }
    })
    const epoch = { ...first!.epoch, config: first!.epoch.config + 1 }
    assert.ok(machine.view.shards.upsert({ ...first!, replicas, epoch }))
    const stops = (...nodes: number[]): boolean =>
      removalProblems(nodes.map(nodeId), input(machine)).some(({ shard }) => shard === first!.shard)
    assert.deepEqual([stops(1), stops(3), stops(4), stops(3, 4)], [false, false, false, false])
    assert.deepEqual([stops(1, 2), stops(1, 3), stops(1, 4)], [true, true, true])
  })

  it('lists the shards whose replicas have no destination', () => {
    assert.deepEqual(drainProblems([nodeId(4)], input(cluster(4))), [])
    const [problem] = drainProblems([nodeId(3)], input(cluster(3)))
    assert.deepEqual([problem?.code, problem?.domain], ['NO_TARGET', 'zone=z3'])
  })
})

describe('a plan id', () => {
  const move = (shard: number) => ({ shard: shardId(shard), from: nodeId(1), to: nodeId(2) })

  it('is equal only for the same moves', () => {
    assert.equal(planId([move(1), move(2)]), planId([move(2), move(1)]))
    assert.notEqual(planId([move(1)]), planId([move(2)]))
    const difference = planDifference([move(1), move(2)], [move(2), move(3)])
    assert.deepEqual(difference, { gone: [move(1)], added: [move(3)] })
  })
})
