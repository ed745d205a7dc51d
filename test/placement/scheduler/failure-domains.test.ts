/** The scheduler and the state machine under the failure-domain rule. */
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { nodeId, timestamp } from '../../../src/base/ids.ts'
import { RELEASE } from '../../../src/base/release.ts'
import { SeededRandom } from '../../../src/base/random.ts'
import { cancellationReason } from '../../../src/placement/scheduler/cancellation.ts'
import { blockedRepairs, sharedDomains } from '../../../src/placement/scheduler/domain-report.ts'
import { LoadPolicy } from '../../../src/placement/scheduler/load-policy.ts'
import { NOTHING_OBSERVED } from '../../../src/placement/scheduler/observations.ts'
import { PlacementScheduler } from '../../../src/placement/scheduler/placement-scheduler.ts'
import { ReplicaHosts } from '../../../src/placement/scheduler/replica-hosts.ts'
import type { Descriptor } from '../../../src/shard/descriptor.ts'
import { profile, registerCommand, send, type CommandOf } from '../sample-commands.ts'
import { Model, type ModelOptions } from './model.ts'
import { runs } from '../../properties.ts'

/** One node per word: `a` is on host a, and `x/a` on host a of zone x. */
function labelsOf(word: string): Record<string, string> {
  const [host, zone] = word.split('/').reverse() as [string, string?]
  return zone === undefined ? { host } : { zone, host }
}

function modelOf(words: string, options: Partial<ModelOptions> = {}): Model {
  const labels = words.split(' ').map(labelsOf)
  const base = { nodes: labels.length, zones: 0, shards: 6, replicas: 3, labels }
  return new Model({ ...base, ...options }, new SeededRandom(1))
}

function run(model: Model, seconds = 80, check: () => void = () => undefined): void {
  for (let second = 0; second < seconds; second++) {
    model.turn()
    check()
  }
}

const stop = (model: Model, ...nodes: number[]): void => {
  for (const node of nodes) model.setLiveness(nodeId(node), 'down')
}

function domainsOf({ machine }: Model, { replicas }: Descriptor, label = 'host'): string[] {
  const voters = replicas.filter(({ role }) => role === 'voter')
  return voters.map(({ node }) => machine.view.node(node)!.labels[label]!).sort()
}

/** The distinct sets of domains that shards are in, such as `abc`. */
const layouts = (model: Model, label = 'host'): string[] => [
  ...new Set(model.descriptors.map((each) => domainsOf(model, each, label).join(''))),
]

const waits = ({ decision }: Model): string[] => [
  ...new Set(decision!.waiting.map(({ code, detail }) => `${code} ${detail}`)),
]

function join(model: Model, word: string): void {
  const port = 7500 + model.machine.view.nodes().length
  const speaks = RELEASE.supported
  model.send(registerCommand(`disk-${port}`, { ...profile(port), labels: labelsOf(word), speaks }))
}

function setReplicas(model: Model, to: number, from = model.machine.cluster!.replicas) {
  return send(model.machine, { kind: 'set-replicas', at: timestamp(1), by: 'ada', from, to })
}

/** Moves the replica of shard 1 on host c to the free node of host a, which has nodes 1 and 2. */
function sharingMove(model: Model): CommandOf<'operator-add'> {
  const { shard, replicas } = model.descriptors[0]!
  const add = nodeId(replicas.some(({ node }) => node === 1) ? 2 : 1)
  const request = {
    kind: 'replace',
    add,
    remove: replicas.find(({ node }) => node === 4)!.replica,
  } as const
  return { kind: 'operator-add', at: timestamp(1), shard, request, reason: 'asked', timeoutMs: 0 }
}

const ALLOW = { kind: 'set-settings', changes: { allowSharedDomains: 1 } } as const

describe('the scheduler under the failure-domain rule', () => {
  it('waits while a host is down, and repairs as soon as another one joins', () => {
    const model = modelOf('a a b b c c')
    stop(model, 5, 6)
    run(model)
    assert.deepEqual([model.changes, waits(model)], [[], ['SHARED_DOMAIN host']])
    assert.equal(blockedRepairs(model.machine.view, 3).get('host')?.filter(Boolean).length, 6)
    join(model, 'd')
    run(model)
    assert.deepEqual(layouts(model), ['abd'])
  })

  it('waits while one of three zones is down, but repairs within two zones', () => {
    const three = modelOf('x/a x/b y/c y/d z/e')
    stop(three, 5)
    run(three)
    assert.deepEqual([three.changes, waits(three)], [[], ['SHARED_DOMAIN zone']])
    const two = modelOf('x/a x/b y/c y/d')
    stop(two, 4)
    run(two)
    assert.deepEqual(layouts(two), ['abc'])
  })

  it('repairs on a single host, and spreads the replicas when more hosts join', () => {
    const model = modelOf('a a a a')
    stop(model, 4)
    run(model)
    assert.deepEqual([waits(model), sharedDomains(model.machine.view, 3).size], [[], 0])
    join(model, 'b')
    run(model)
    assert.deepEqual(layouts(model), ['aab'])
    assert.equal(sharedDomains(model.machine.view, 3).get('host')?.length, 6)
    join(model, 'c')
    run(model)
    assert.deepEqual(layouts(model), ['abc'])
  })

  it('creates two replicas on two hosts, still drains a node, and adds a third if allowed', () => {
    const model = modelOf('a a b b')
    model.send({ kind: 'set-node-intent', node: nodeId(1), to: 'draining' })
    run(model)
    assert.deepEqual([layouts(model), waits(model)], [['ab'], ['SHARED_DOMAIN host']])
    assert.ok(
      model.descriptors.every(({ replicas }) => replicas.every(({ node }) => node !== 1)),
      'node 1 is empty',
    )
    model.send(ALLOW)
    run(model)
    assert.deepEqual(layouts(model), ['abb'])
  })

  it('still splits a shard that lacks a host for one of its replicas', () => {
    const model = modelOf('a a b b')
    const request = { kind: 'split', shard: model.descriptors[0]!.shard, token: 7 } as const
    model.send({ kind: 'task-add', at: timestamp(1), by: 'ada', request })
    const { machine } = model
    const input = { view: machine.view, replicas: 3, operators: [], tasks: machine.tasks() }
    const { commands } = new PlacementScheduler().schedule({
      ...input,
      observations: NOTHING_OBSERVED,
      now: timestamp(2),
    })
    assert.deepEqual(
      commands.map((each) => 'request' in each && each.request),
      [{ kind: 'split', token: 7 }],
    )
  })

  it('repairs one lost replica of a shard while another waits for its host', () => {
    const model = modelOf('a b b c d e e', { replicas: 5 })
    stop(model, 1, 3)
    run(model, 120, () => assert.deepEqual(layouts(model), ['abcde']))
    const nodes = model.descriptors.flatMap(({ replicas }) => replicas.map(({ node }) => node))
    assert.deepEqual([...new Set(nodes.filter((node) => !model.isLive(node)))], [1])
  })

  it('rebuilds a broken replica on the only node of its host', () => {
    const model = modelOf('a a b c')
    const { shard, replicas } = model.descriptors[0]!
    const { replica } = replicas.find(({ node }) => node === 4)!
    model.broken.set(shard, [replica])
    model.turn()
    assert.deepEqual(model.running[0]?.action, { kind: 'replace', add: 0, remove: replica })
  })

  it('cancels an operator that was started against the rule before the version rose', () => {
    const model = modelOf('a a b c', { version: 4 })
    model.send(sharingMove(model))
    const lives = model.machine.view.nodes().map(({ id }) => ({ node: id, boot: 0 }))
    model.send({ kind: 'set-cluster-version', to: 5, software: '0.5.0', held: true, lives })
    run(model, 60, () => assert.deepEqual(layouts(model), ['abc']))
    assert.match(model.machine.operators()[0]!.note, /would share a host/)
  })

  it('keeps the replica of a zone that is down when it lowers the replication factor', () => {
    const model = modelOf('x/a x/b y/c y/d z/e', { replicas: 5 })
    stop(model, 5)
    setReplicas(model, 3)
    run(model)
    model.setLiveness(nodeId(5), 'up')
    run(model, 120, () =>
      assert.ok(
        layouts(model, 'zone').every((zones) => zones.endsWith('z')),
        'zone z has a replica',
      ),
    )
    assert.deepEqual(layouts(model, 'zone'), ['xyz'])
  })

  it('cancels the removal of a replica when the replication factor is raised again', () => {
    const model = modelOf('a b c d e', { replicas: 5, shards: 1 })
    setReplicas(model, 3)
    const { shard, replicas } = model.descriptors[0]!
    const request = { kind: 'replace', add: 0, remove: replicas[4]!.replica } as const
    model.send({
      kind: 'operator-add',
      at: timestamp(1),
      shard,
      request,
      reason: 'domains',
      timeoutMs: 0,
    })
    setReplicas(model, 5)
    run(model, 10)
    assert.deepEqual(model.changes, [])
  })

  it('cancels the removal of a replica whose shard has no other voter left', () => {
    const model = modelOf('a b c', { shards: 1 })
    setReplicas(model, 1)
    const [descriptor] = model.descriptors as [Descriptor]
    const { shard, replicas } = descriptor
    const last = replicas[0]!
    const request = { kind: 'replace', add: 0, remove: last.replica } as const
    const at = timestamp(1)
    model.send({ kind: 'operator-add', at, shard, request, reason: 'asked', timeoutMs: 0 })
    const [operator] = model.machine.operators()
    const alone = { ...descriptor, replicas: [last] }
    const hosts = new ReplicaHosts(model.machine.view.nodes(), NOTHING_OBSERVED, 1)
    const reasons = [descriptor, alone].map((each) =>
      cancellationReason(operator!, each, hosts, 1, undefined),
    )
    assert.deepEqual(reasons, [undefined, 'no other voter is left'])
  })

  it('never shares a host, whatever fails and however the replication factor changes', async () => {
    const anyStep = fc.record({
      node: fc.integer({ min: 1, max: 9 }),
      replicas: fc.constantFrom(0, 0, 3, 5),
      seconds: fc.nat(20),
    })
    await fc.assert(
      fc.property(fc.array(anyStep, { maxLength: 8 }), (steps) => {
        const model = modelOf('x/a x/a x/b y/c y/c y/d z/e z/e z/f')
        const check = (): void => {
          for (const hosts of layouts(model)) assert.equal(new Set(hosts).size, hosts.length, hosts)
        }
        for (const { node, replicas, seconds } of steps) {
          if (replicas > 0) setReplicas(model, replicas)
          model.setLiveness(nodeId(node), model.isLive(nodeId(node)) ? 'down' : 'up')
          run(model, seconds, check)
        }
        for (const { id } of model.machine.view.nodes()) model.setLiveness(id, 'up')
        run(model, 120, check)
        const { replicas } = model.machine.cluster!
        assert.deepEqual([...new Set(layouts(model).map(({ length }) => length))], [replicas])
        assert.deepEqual(
          [...sharedDomains(model.machine.view, replicas).values()].flat().filter(Boolean),
          [],
        )
      }),
      runs(8),
    )
  })

  it('balances replicas and leaders over three hosts of 16 nodes, also after growing from one replica', () => {
    const words = Array.from({ length: 48 }, (_, at) => 'abc'[at >> 4]).join(' ')
    const model = modelOf(words, { shards: 192, replicas: 1 })
    setReplicas(model, 3)
    run(model, 200)
    assert.deepEqual([layouts(model), model.running], [['abc'], []])
    const { view } = model.machine
    const countsOf = (nodes: readonly number[]): number[] =>
      view.nodes().map(({ id }) => nodes.filter((node) => node === id).length)
    const held = countsOf(
      model.descriptors.flatMap(({ replicas }) => replicas.map(({ node }) => node)),
    )
    assert.ok(
      held.every((count) => count >= 11 && count <= 13),
      `replicas per node: ${held.join()}`,
    )
    // All leaders start on host a, as after a restart of the other two.
    const shards = new Map(
      model.descriptors.map(({ shard, replicas }) => {
        const leader = replicas.find(({ node }) => node <= 16)!.node
        return [shard, { leader, bytes: 1, load: 0, byteMiddle: undefined, loadMiddle: undefined }]
      }),
    )
    const observations = { ...NOTHING_OBSERVED, shards }
    const hosts = new ReplicaHosts(view.nodes(), observations, 3, undefined)
    for (let round = 0; round < 5; round++) {
      const moves = new LoadPolicy().round(
        { shards: view.shards, hosts, operators: [], observations },
        0,
      )
      for (const { shard, to } of moves) shards.get(shard)!.leader = to
    }
    const led = countsOf([...shards.values()].map(({ leader }) => leader))
    assert.ok(Math.max(...led) <= 5, `leaders per node: ${led.join()}`)
  })
})

describe('the placement state machine and cluster version 5', () => {
  it('rejects an operator that would share a host, unless sharing is allowed', () => {
    const model = modelOf('a a b c')
    assert.match(
      JSON.stringify(send(model.machine, sharingMove(model))),
      /too many replicas in one host/,
    )
    model.send(ALLOW)
    model.send(sharingMove(model))
  })

  it('applies entries as release 0.4.0 does until the version is raised', () => {
    const { machine, descriptors } = modelOf('a a b b', { version: 4 })
    assert.deepEqual([...new Set(descriptors.map(({ replicas }) => replicas.length))], [3])
    const message = 'there is no setting allowSharedDomains'
    assert.deepEqual(send(machine, ALLOW), { kind: 'error', error: 'INVALID_ARGUMENT', message })
    assert.doesNotMatch(machine.toSnapshot().toString(), /allowSharedDomains/)
  })

  it('changes the replication factor once per request, and only from the factor that was checked', () => {
    const model = modelOf('a b c d e')
    const first = setReplicas(model, 5, 3)
    assert.deepEqual(setReplicas(model, 5, 3), first)
    assert.match(JSON.stringify(setReplicas(model, 1, 3)), /CONFLICT.*changed to 5/)
    assert.deepEqual([model.machine.cluster?.replicas, model.machine.tasks().length], [5, 1])
  })
})
