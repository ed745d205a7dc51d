import assert from 'node:assert/strict'
import { WORK_CLASSES, type WorkClass } from '../../../../src/flow/work-class.ts'
import { FairQueue } from '../../../../src/flow/fair-queue.ts'
import { REQUEST_COST } from '../../../../src/server/flow/scheduling/work-costs.ts'
import { ManualLoop } from './support.ts'

describe('the scheduler of a node', () => {
  let loop: ManualLoop
  let ran: { workClass: WorkClass; turn: number; id: number }[]

  beforeEach(() => {
    loop = new ManualLoop()
    ran = []
  })

  function submit(workClass: WorkClass, count: number, connections = 1, cost = REQUEST_COST): void {
    for (let id = 0; id < count; id++)
      loop.work.run(workClass, id % connections, cost, () => {
        ran.push({ workClass, turn: loop.turns, id })
      })
  }

  /** How much of the class has run in each turn that had any. */
  function perTurn(workClass: WorkClass): number[] {
    const counts = new Map<number, number>()
    for (const each of ran)
      if (each.workClass === workClass) counts.set(each.turn, (counts.get(each.turn) ?? 0) + 1)
    return [...counts.values()]
  }

  for (const connections of [1, 200]) {
    it(`bounds the reads of a turn for the node, with ${connections} connections`, async () => {
      submit('read', 200, connections)
      await loop.turn(20)
      assert.deepEqual(perTurn('read'), [64, 64, 64, 8])
      assert(loop.isIdle)
    })
  }

  it('shortens the turns beside writes, but not those of the writes', async () => {
    loop.work.writeArrived()
    submit('read', 100)
    submit('write', 200)
    await loop.turn(20)
    assert.deepEqual(perTurn('read'), [16, 16, 16, 16, 16, 16, 4])
    assert.deepEqual(perTurn('write'), [64, 64, 64, 8])
  })

  it('lengthens the turns again five seconds after the last write', async () => {
    loop.work.writeArrived()
    await loop.turn()
    for (const [waitMs, hasWrites] of [
      [4000, true],
      [1000, false],
    ] as const) {
      loop.turns += waitMs
      submit('read', 1)
      await loop.turn()
      assert.equal(loop.work.hasWrites, hasWrites)
    }
  })

  it('shortens the turns of a follower, which only applies writes', async () => {
    loop.meters.apply.work += 256
    submit('read', 100)
    await loop.turn(20)
    assert.deepEqual(perTurn('read'), [64, 16, 16, 4])
  })

  it('admits a write at once, however much other work waits', () => {
    for (const workClass of WORK_CLASSES.slice(1)) submit(workClass, 1000)
    submit('write', 1)
    assert.deepEqual(ran.at(-1), { workClass: 'write', turn: 0, id: 0 })
  })

  it('lets the output of Raft leave before waiting work runs', async () => {
    submit('page', 2, 1, 20_000)
    await loop.turn()
    loop.work.raftRan()
    await loop.turn()
    assert.equal(ran.length, 1)
    await loop.turn()
    assert.equal(ran.length, 2)
  })

  it('skips no turn that was long', async () => {
    submit('read', 200)
    for (let turn = 0; turn < 3; turn++) {
      loop.turns += 50
      loop.work.raftRan()
      await loop.turn()
    }
    assert.equal(ran.length, 200)
  })

  it('gives every class a share, in the order of the classes, while Raft runs in every turn', async () => {
    loop.work.writeArrived()
    for (const workClass of WORK_CLASSES.toReversed()) submit(workClass, 10, 1, 20_000)
    ran = []
    for (let turn = 0; turn < 6; turn++) {
      loop.work.raftRan()
      await loop.turn()
    }
    const order = ran.map(({ workClass }) => workClass)
    assert.deepEqual(order, [...WORK_CLASSES, ...WORK_CLASSES])
  })

  it('keeps the order of a connection, also for work that arrives while some waits', async () => {
    submit('read', 70)
    await loop.turn(2)
    submit('read', 100)
    await loop.turn(10)
    const ids = (count: number) => Array.from({ length: count }, (_, id) => id)
    assert.deepEqual(
      ran.map(({ id }) => id),
      [...ids(70), ...ids(100)],
    )
  })

  it('measures the wait of each class', async () => {
    submit('background', 3, 1, 20_000)
    await loop.turn(5)
    const { schedulerWaits: waits, schedulerWaitSeconds: seconds } = loop.meters
    assert.deepEqual([waits.background, seconds.background, waits.read], [2, 0.002 + 0.004, 0])
  })
})

describe('a fair queue', () => {
  /** The share of each connection, if every caller queues again as soon as it is served. */
  function sharesOf(callers: Record<string, number>): Record<string, number> {
    const queue = new FairQueue<{ name: string }>()
    for (const [name, count] of Object.entries(callers))
      for (let i = 0; i < count; i++) queue.add(name, { name })
    const shares: Record<string, number> = {}
    for (let i = 0; i < 1000; i++) {
      const { name } = queue.shift()!
      shares[name] = (shares[name] ?? 0) + 1 / 1000
      queue.add(name, { name })
    }
    return shares
  }

  it('does not let a connection with many callers starve one with a single caller', () => {
    assert(sharesOf({ many: 5000, single: 1 })['single']! > 0.24)
  })

  it('does not let many connections starve one with many callers', () => {
    const singles = Object.fromEntries(Array.from({ length: 50 }, (_, i) => [i, 1]))
    assert(sharesOf({ ...singles, many: 50 })['many']! > 0.25)
  })

  it('does not make a connection with many callers wait for the earlier burst of another', () => {
    const queue = new FairQueue<string>()
    for (let i = 0; i < 8; i++) queue.add('early', `early ${i}`)
    for (let i = 0; i < 8; i++) queue.add(i, `single ${i}`)
    for (let i = 0; i < 8; i++) queue.add('late', `late ${i}`)
    const served = Array.from({ length: 5 }, () => queue.shift())
    assert.deepEqual(served, ['early 0', 'single 0', 'late 0', 'single 1', 'early 1'])
  })

  it('forgets a deleted item, and its connection with the last one', () => {
    const queue = new FairQueue<number>()
    queue.add(undefined, 1)
    queue.add('b', 2)
    queue.delete(1)
    queue.delete(1)
    assert.deepEqual([queue.has(undefined), queue.shift(), queue.shift()], [false, 2, undefined])
  })
})
