/** Rolling restarts against an in-memory cluster that checks the safety invariants. */
import assert from 'node:assert/strict'
import type { Cluster, ClusterView, Member } from '../../src/deploy/rolling/cluster.ts'
import { supersede, type Progress } from '../../src/deploy/rolling/progress.ts'
import { roll, type RollOptions, type UnitState } from '../../src/deploy/rolling/roll.ts'
import { FakeTime } from '../client/fake-time.ts'

const SHARDS = [1, 2, 3, 4, 5, 6]
const NODES = [1, 2, 3]
const ALL = ['n1', 'n2', 'n3']
const BOOT_MS = 2_000
const CATCH_UP_MS = 3_000

interface Unit {
  state: UnitState
  /** The time from which the node has all entries. */
  caughtUpMs: number
  version: string
  evictions: boolean
}

/** Simulates a crash of the administrator's machine: no further action takes effect. */
class Crash extends Error {}

class World {
  readonly time = new FakeTime()
  readonly units = new Map<string, Unit>()
  readonly leaders = new Map(SHARDS.map((shard) => [shard, (shard % 3) + 1]))
  /** The restarted nodes, in order. */
  readonly restarted: string[] = []
  placementLeader = 1
  voters = NODES
  tasks: string[] = []
  /** Nodes that crash right after they start. */
  readonly broken = new Set<string>()
  /** Hosts that do not respond. */
  readonly gone = new Set<string>()
  saved: Progress | undefined
  printed: string[] = []
  /** Whether the administrator has pressed Ctrl-C. */
  isInterrupted = (): boolean => false
  /** The number of actions until the administrator's machine crashes. */
  steps = Infinity

  constructor() {
    for (const address of ALL) {
      this.units.set(address, { state: 'ready', caughtUpMs: 0, version: '1', evictions: false })
    }
  }

  /** Runs the rolling restart until it succeeds or fails. */
  async run(progress: Progress): Promise<unknown> {
    const stopped = ALL.filter((address) => this.units.get(address)!.state === 'stopped')
    let ended: unknown
    const running = roll(this.options, progress, new Set(stopped)).then(
      () => (ended = true),
      (error: unknown) => (ended = error),
    )
    while (ended === undefined) await this.time.pass(250)
    await running
    return ended
  }

  begin(more: Partial<Progress> = {}): Promise<unknown> {
    this.saved = { command: 'rolling-restart', since: 'now', left: ALL, ...more }
    return this.run(this.saved)
  }

  resume(): Promise<unknown> {
    return this.run(this.saved!)
  }

  private step(): void {
    if (this.steps-- <= 0) throw new Crash()
  }

  private lead(): void {
    for (const [shard, leader] of this.leaders) {
      if (this.mayLead(leader)) continue
      this.leaders.set(shard, NODES.find((id) => this.mayLead(id)) ?? 0)
    }
  }

  private mayLead(id: number): boolean {
    const unit = this.units.get(`n${id}`)
    return unit?.state === 'ready' && !unit.evictions
  }

  private readonly cluster: Cluster = {
    view: () => this.acting(() => this.view),
    evictLeaders: (node, forMs) =>
      this.acting(() => {
        this.units.get(`n${node}`)!.evictions = forMs > 0
        this.lead()
      }),
    transferLeader: (node, shard) =>
      this.acting(() => {
        assert(this.mayLead(node))
        this.leaders.set(shard, node)
      }),
    applied: ({ address }) =>
      this.acting(() => {
        const { state, caughtUpMs } = this.units.get(address)!
        if (state !== 'ready') throw new Error('no response')
        const index = this.time.monotonicMs() >= caughtUpMs ? 100 : 7
        return new Map(SHARDS.map((shard) => [shard, index]))
      }),
  }

  private acting<Result>(act: () => Result): Promise<Result> {
    return Promise.resolve().then(() => {
      this.step()
      return act()
    })
  }

  private get view(): ClusterView {
    const members = NODES.map((id): Member => {
      const leaders = [...this.leaders.values()].filter((leader) => leader === id).length
      const liveness = this.units.get(`n${id}`)!.state === 'ready' ? 'up' : 'suspect'
      return { id, address: `n${id}`, liveness, leaders }
    })
    const shards = [...this.leaders].map(([id, leader]) => ({ id, leader, voters: this.voters }))
    const { placementLeader, tasks, voters } = this
    return { members, shards, replicasWanted: voters.length, placementLeader, tasks }
  }

  private restart(address: string, version: string | undefined): void {
    const unit = this.units.get(address)!
    const id = Number(address.slice(1))
    if (unit.state !== 'stopped') {
      for (const other of ALL.filter((each) => each !== address)) {
        const { state, caughtUpMs } = this.units.get(other)!
        assert.equal(state, 'ready', `${address} stops while ${other} is down`)
        assert(this.time.monotonicMs() >= caughtUpMs, `${address} stops while ${other} is behind`)
      }
      assert(![...this.leaders.values()].includes(id), `${address} stops while it leads`)
    }
    this.restarted.push(address)
    unit.version = version ?? unit.version
    unit.state = 'running'
    unit.caughtUpMs = this.time.monotonicMs() + CATCH_UP_MS
    this.time.after(BOOT_MS, () => (unit.state = this.broken.has(address) ? 'stopped' : 'ready'))
  }

  private get options(): RollOptions {
    const onHost = <Result>(address: string, act: () => Result): Promise<Result> =>
      this.acting(() => {
        if (this.gone.has(address)) throw new Error('no route to host')
        return act()
      })
    return {
      cluster: this.cluster,
      time: this.time,
      recoveryTimeoutMs: 30_000,
      restart: (address, version) => onHost(address, () => this.restart(address, version)),
      unitState: (address) => onHost(address, () => this.units.get(address)!.state),
      logTail: (address) => onHost(address, () => 'the disk is full'),
      save: (progress) => {
        this.step()
        this.saved = progress
      },
      notify: (line) => this.printed.push(line),
      throwIfAborted: () => {
        if (this.isInterrupted()) throw new Error('interrupted')
      },
    }
  }

  assertHealthy(): void {
    for (const [address, { state, evictions }] of this.units) {
      assert.equal(state, 'ready', address)
      assert(!evictions, `${address} still evicts leaders`)
    }
    assert.deepEqual(new Set(this.leaders.values()), new Set(NODES), 'all lead again')
  }
}

describe('a rolling restart', () => {
  it('restarts nodes one at a time, the placement leader last, and restores their leaders', async () => {
    const world = new World()
    const before = new Map(world.leaders)
    assert.equal(await world.begin(), true)
    assert.deepEqual(world.restarted, ['n2', 'n3', 'n1'])
    assert.deepEqual(world.leaders, before)
    assert.deepEqual(world.saved!.left, [])
    world.assertHealthy()
  })

  it('does not start while another node is down or a task is running', async () => {
    const world = new World()
    world.units.get('n3')!.state = 'running'
    world.tasks = ['4: drain node 2']
    const ended = await world.begin({ left: ['n1'] })
    assert.match(String(ended), /n1: not safe to stop: node 3 \(n3\) is suspect/)
    assert.match(
      String(ended),
      /shards with fewer than 3 live replicas: 1, 2, 3, 4, 5 and 1 more; running task 4/,
    )
    assert.deepEqual(world.restarted, [])
    assert(!world.units.get('n1')!.evictions)
  })

  it('does not start if a shard needs all of its replicas for a quorum', async () => {
    const world = new World()
    world.voters = [1, 2]
    assert.match(String(await world.begin()), /n2 .*shards that would lose their quorum: 1, 2, 3/)
    assert.deepEqual(world.restarted, [])
  })

  it('starts an already stopped node first', async () => {
    const world = new World()
    world.units.get('n3')!.state = 'stopped'
    assert.equal(await world.begin(), true)
    assert.deepEqual(world.restarted, ['n3', 'n2', 'n1'])
    world.assertHealthy()
  })

  it('aborts at a node that does not recover, and resumes there once it is fixed', async () => {
    const world = new World()
    world.broken.add('n3')
    const ended = await world.begin({ version: '2' })
    assert.match(
      String(ended),
      /n3 \(1 more not restarted\): the node failed to start; .*:\n.*full/,
    )
    assert.deepEqual(world.restarted, ['n2', 'n3'])
    assert.equal(world.units.get('n1')!.version, '1')
    assert(!world.units.get('n3')!.evictions)
    world.broken.clear()
    assert.equal(await world.resume(), true)
    assert.deepEqual(world.restarted, ['n2', 'n3', 'n3', 'n1'])
    assert.deepEqual(
      [...world.units.values()].map(({ version }) => version),
      ['2', '2', '2'],
    )
    world.assertHealthy()
  })

  it('rolls back to the previous version after the new one breaks a node', async () => {
    const world = new World()
    world.broken.add('n2')
    await world.begin({ version: '2' })
    world.broken.clear()
    const back = { command: 'upgrade 1', since: 'later', version: '1', left: ['n2'] }
    assert.equal(await world.run(supersede(back, world.saved)), true)
    assert.equal(world.units.get('n2')!.version, '1')
    world.assertHealthy()
  })

  it('ends the leader eviction if the host becomes unreachable before the node stops', async () => {
    const world = new World()
    world.gone.add('n2')
    const ended = await world.begin()
    assert.match(String(ended), /n2 \(2 more not restarted\): no route to host/)
    world.assertHealthy()
    world.gone.clear()
    assert.equal(await world.resume(), true)
    world.assertHealthy()
  })

  it('ends the leader eviction when the command is interrupted', async () => {
    const world = new World()
    world.isInterrupted = () => world.units.get('n2')!.evictions
    assert.match(String(await world.begin()), /n2 .*: interrupted/)
    world.assertHealthy()
    assert.deepEqual(world.restarted, [])
    world.isInterrupted = () => false
    assert.equal(await world.resume(), true)
  })

  it("resumes after the administrator's machine crashes at any step", async () => {
    let interruptions = 0
    for (let steps = 0; ; steps++) {
      const world = new World()
      world.steps = steps
      const ended = await world.begin({ version: '2' })
      if (ended === true) break
      interruptions++
      world.steps = Infinity
      await world.time.pass(10_000)
      assert.equal(await world.resume(), true, `died after ${steps} steps`)
      for (const [address, { version }] of world.units) assert.equal(version, '2', address)
      world.assertHealthy()
    }
    assert(interruptions > 30)
  })
})
