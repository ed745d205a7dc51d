/** Rolling restarts against an in-memory cluster that checks the safety invariants. */
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { RingKvError } from '../../src/base/errors.ts'
import { ProgressFile, supersede } from '../../src/deploy/rolling/progress.ts'
import { World } from './rolling-world.ts'

const versionsIn = ({ nodes }: World): string => nodes.map(({ version }) => version).join('')

const STARTING = new RingKvError(
  'NO_QUORUM',
  'this node is starting and has not loaded the users yet',
)

describe('a rolling restart', () => {
  it('restarts hosts one at a time, the placement leader last, and restores their leaders', async () => {
    const world = new World()
    const before = world.leaders
    assert.equal(await world.begin(), true)
    assert.deepEqual(world.restarted, ['b:1', 'c:1', 'a:1'])
    assert.deepEqual(world.leaders, before)
    assert.deepEqual(world.saved!.left, [])
    world.assertHealthy()
  })

  it('does not start while another node is down or a task is running', async () => {
    const world = new World()
    world.node('c:1').state = 'starting'
    world.tasks = ['4: drain node 2']
    const ended = await world.begin({ left: ['a:1'] })
    assert.match(String(ended), /a:1: not safe to stop: node 3 \(c:1\) is suspect/)
    assert.match(
      String(ended),
      /shards with fewer than 3 live replicas: 1, 2, 3, 4, 5 and 1 more; running task 4/,
    )
    assert.deepEqual(world.restarted, [])
    assert.equal(world.node('a:1').evictions, false)
  })

  it('does not start if a shard needs all of its replicas for a quorum', async () => {
    const world = new World()
    for (const shard of world.shards) Object.assign(shard, { voters: [1, 2], leader: 1 })
    assert.match(String(await world.begin()), /b:1 .*shards that would lose their quorum: 1, 2, 3/)
    assert.deepEqual(world.restarted, [])
  })

  it('stops no node if another one fails while the leaders are transferred', async () => {
    const world = new World([2, 2, 2])
    world.onEviction = () => void (world.node('c:2').state = 'stopped')
    assert.match(String(await world.begin()), /not safe to stop: node 6 \(c:2\) is suspect/)
    assert.deepEqual(world.restarted, [])
  })

  it('starts nodes that are already down first', async () => {
    const world = new World([2, 2, 2])
    world.node('c:2').state = 'stopped'
    world.node('a:1').state = 'crashed'
    assert.equal(await world.begin(), true)
    assert.deepEqual(world.restarted.slice(0, 2).sort(), ['a:1', 'c:2'])
    world.assertHealthy()
  })

  for (const restartDelayMs of [3_000, 0]) {
    it(`aborts at once at a node that systemd restarts after ${restartDelayMs} ms, and resumes there`, async () => {
      const world = new World([2, 2, 2])
      world.restartDelayMs = restartDelayMs
      world.broken.add('b:2')
      const startMs = world.time.monotonicMs()
      const ended = await world.begin({ version: '2' })
      assert.match(
        String(ended),
        /b \(ports 1, 2\) \(4 more not restarted\): b:2 failed: kvd: the disk is full \(exit code 69\)$/,
      )
      assert.ok(world.time.monotonicMs() - startMs < 5_000, 'it does not wait for the timeout')
      assert.equal(versionsIn(world), '112211')
      assert.equal(world.node('b:2').evictions, false)
      world.broken.clear()
      assert.equal(await world.resume(), true)
      assert.deepEqual(world.restarted, ['b:1 b:2', 'b:2', 'c:1 c:2', 'a:1 a:2'])
      assert.equal(versionsIn(world), '222222')
      world.assertHealthy()
    })
  }

  it('rolls a host back in one step after the new version breaks one of its nodes', async () => {
    const world = new World([2, 2, 2])
    const before = world.leaders
    world.broken.add('b:2')
    await world.begin({ version: '2' })
    world.broken.clear()
    const back = { command: 'upgrade 1', since: 'later', version: '1', left: ['b:1', 'b:2'] }
    assert.equal(await world.run(supersede(back, world.saved)), true)
    assert.deepEqual(world.restarted, ['b:1 b:2', 'b:1 b:2'])
    assert.equal(versionsIn(world), '111111')
    assert.deepEqual(world.leaders, before)
    world.assertHealthy()
  })

  it('ends the leader eviction if the host becomes unreachable before its nodes stop', async () => {
    const world = new World()
    world.onEviction = () => void world.gone.add('b:1')
    assert.match(String(await world.begin()), /b:1 \(2 more not restarted\): no route to host/)
    world.assertHealthy()
    world.onEviction = () => undefined
    world.gone.clear()
    assert.equal(await world.resume(), true)
    world.assertHealthy()
  })

  it('ends the leader eviction when the command is interrupted', async () => {
    const world = new World([2, 2, 2])
    world.isInterrupted = () => world.node('b:1').evictions
    assert.match(String(await world.begin()), /b \(ports 1, 2\) .*: interrupted/)
    world.assertHealthy()
    assert.deepEqual(world.restarted, [])
    world.isInterrupted = () => false
    assert.equal(await world.resume(), true)
  })

  it('waits if a node that is starting answers any request for the view', async () => {
    for (let first = 1, views = 1; first <= views; first++) {
      const world = new World()
      views = 0
      world.viewError = () => ([first, first + 1].includes(++views) ? STARTING : undefined)
      assert.equal(await world.begin({ left: ['b:1'] }), true, `from request ${first}`)
      assert.deepEqual(world.restarted, ['b:1'])
      world.assertHealthy()
    }
  })

  it('says once that it waits for a starting node, and gives up after two minutes', async () => {
    const world = new World()
    const startMs = world.time.monotonicMs()
    world.viewError = () => STARTING
    assert.equal(await world.begin(), STARTING)
    assert.equal(Math.round((world.time.monotonicMs() - startMs) / 60_000), 2)
    assert.deepEqual(world.printed, [`waiting for the cluster: ${STARTING.message}`])
    assert.deepEqual(world.restarted, [])
  })

  it('does not wait after a permanent error or an interruption', async () => {
    const world = new World()
    const startMs = world.time.monotonicMs()
    world.viewError = () => new RingKvError('PERMISSION_DENIED', 'denied')
    assert.match(String(await world.begin()), /denied/)
    world.viewError = () => STARTING
    world.isInterrupted = () => true
    assert.match(String(await world.resume()), /interrupted/)
    assert.ok(world.time.monotonicMs() - startMs < 1000)
  })

  it("resumes after the administrator's machine crashes at any step", async () => {
    let interruptions = 0
    for (let steps = 0; ; steps++) {
      const world = new World([2, 2, 1])
      const before = world.leaders
      world.steps = steps
      const ended = await world.begin({ version: '2' })
      if (ended === true) break
      interruptions++
      world.steps = Infinity
      assert.equal(await world.resume(), true, `died after ${steps} steps`)
      assert.equal(versionsIn(world), '22222')
      assert.deepEqual(world.leaders, before, `died after ${steps} steps`)
      world.assertHealthy()
    }
    assert.ok(interruptions > 30, `only ${interruptions} interruptions`)
  })

  for (const isRestarted of [false, true]) {
    it(`resumes an upgrade that release 0.4.0 left ${isRestarted ? 'after' : 'before'} a restart`, async () => {
      const world = new World([3, 3, 3])
      const folder = mkdtempSync(join(tmpdir(), 'rolling-'))
      const file = new ProgressFile(join(folder, 'cluster.yaml'))
      const left = world.nodes.map(({ address }) => address).slice(3)
      const begun = { node: 'b:2', led: [1], isRestarted }
      const stored = { command: 'upgrade 2', version: '2', since: 'then', left, begun }
      writeFileSync(file.path, JSON.stringify(stored))
      const progress = file.read()!
      rmSync(folder, { recursive: true })
      world.node('b:2').evictions = true
      world.shards[0]!.leader = 2
      assert.equal(await world.run(progress), true)
      const rest = ['b:1 b:3', 'c:1 c:2 c:3']
      assert.deepEqual(world.restarted, isRestarted ? rest : ['b:2', ...rest])
      assert.equal(world.shards[0]!.leader, world.node('b:2').id)
      world.assertHealthy()
    })
  }
})

describe('the steps of a rolling restart', () => {
  const explanations = ({ printed }: World) => printed.filter((line) => line.includes('several'))

  it('are three for three hosts with 16 nodes each', async () => {
    const world = new World([16, 16, 16])
    const before = world.leaders
    assert.equal(await world.begin({ version: '2' }), true)
    assert.deepEqual(
      world.printed.filter((line) => line.includes('healthy')),
      ['b', 'c', 'a'].map((host, index) => {
        return `${host} (16 nodes): restarted and healthy (${index + 1} of 3)`
      }),
    )
    assert.equal(versionsIn(world), '2'.repeat(48))
    assert.deepEqual(world.leaders, before)
    assert.deepEqual(explanations(world), [])
  })

  it('are single nodes if three share one machine, with the reason', async () => {
    const world = new World([3])
    assert.equal(await world.begin(), true)
    assert.deepEqual(world.restarted, ['a:2', 'a:3', 'a:1'])
    assert.equal(explanations(world).length, 1)
    assert.match(explanations(world)[0]!, /^a: .*shards that would lose their quorum: 1, 2, 3/)
  })

  it('separate only the two nodes of a host that share a shard', async () => {
    const world = new World([3, 3, 3])
    Object.assign(world.shards[4]!, { voters: [4, 5, 7], leader: 4 })
    assert.equal(await world.begin(), true)
    assert.deepEqual(world.restarted, ['b:1 b:3', 'b:2', 'c:1 c:2 c:3', 'a:1 a:2 a:3'])
    assert.match(explanations(world).join(), /^b: .*\(shards that would lose their quorum: 5\)$/)
  })

  it('separate two members of the placement group on one host', async () => {
    const world = new World([2, 2, 2])
    world.placement.voters = [1, 3, 4]
    assert.equal(await world.begin(), true)
    assert.deepEqual(world.restarted.slice(0, 2), ['b:1', 'b:2'])
    assert.match(explanations(world).join(), /\(the placement group would lose its quorum\)$/)
  })

  it('leave a majority of all nodes running', async () => {
    const world = new World([1, 4, 1])
    assert.equal(await world.begin(), true)
    assert.deepEqual(world.restarted, ['b:1 b:2', 'b:3 b:4', 'c:1', 'a:1'])
    assert.match(explanations(world).join(), /\(no majority of the nodes would be left\)$/)
  })

  it('are whole hosts for five replicas on three hosts', async () => {
    const world = new World([2, 2, 2])
    for (const shard of world.shards) Object.assign(shard, { voters: [1, 2, 3, 4, 5], leader: 3 })
    assert.equal(await world.begin(), true)
    assert.deepEqual(world.restarted, ['b:1 b:2', 'c:1 c:2', 'a:1 a:2'])
  })

  it('move the placement leader off a host that leads no shard', async () => {
    const world = new World([2, 2, 2])
    for (const shard of world.shards) shard.leader = shard.voters[1]!
    assert.equal(await world.begin({ left: ['a:1', 'a:2'] }), true)
    assert.equal(world.placement.leader, world.node('b:1').id)
  })
})
