import assert from 'node:assert/strict'
import { SeededRandom } from '../../src/base/random.ts'
import {
  ReservationTable,
  type ReservationMode,
  type ReservationRequest,
} from '../../src/txn/reservations.ts'

const LEASE_MS = 1000
const HOLD_MS_MAX = 5000
const MODES: Readonly<Record<string, ReservationMode>> = { r: 'read', w: 'write', u: 'update' }

/** Owners are numbers, which are also their ages. A claim is a key and a mode, such as `au`. */
class Table {
  nowMs = 0
  readonly table: ReservationTable<ReservationRequest>

  constructor(limits = {}) {
    const nowMs = () => this.nowMs
    const options = { leaseMs: LEASE_MS, waitersMax: 100, bytesMax: 1e6, nowMs, ...limits }
    this.table = new ReservationTable(options)
  }

  ask(age: number, claims: string, terms: Partial<ReservationRequest> = {}): string[] {
    const state = this.table.request({
      owner: `${age}`,
      age,
      isOrdered: true,
      isLast: true,
      bytes: 10,
      untilMs: Infinity,
      claims: claims.split(' ').map(([name, mode]) => ({ name: name!, mode: MODES[mode!]! })),
      ...terms,
    })
    return state === 'full' ? ['full'] : this.results()
  }

  askLater(age: number, claims: string): string[] {
    return this.ask(age, claims, { isOrdered: false })
  }

  release(age: number): string[] {
    this.table.release(`${age}`)
    return this.results()
  }

  at(nowMs: number): string[] {
    this.nowMs = nowMs
    this.table.expire(HOLD_MS_MAX)
    return this.results()
  }

  results(): string[] {
    const next = this.table.takeResult()
    return next === undefined ? [] : [`${next.request.owner} ${next.verdict}`, ...this.results()]
  }
}

describe('a long queue of reservations', () => {
  const ages = (from: number, to: number) => Array.from({ length: to - from }, (_, i) => from + i)
  const timedOut = (from: number, to: number) => ages(from, to).map((age) => `${age} timed-out`)

  /** Owner 0 holds the key, and 200 wait. They arrive youngest first. */
  function queued(): Table {
    const t = new Table({ waitersMax: 400 })
    t.ask(0, 'au')
    for (const age of ages(1, 201).reverse()) t.ask(age, 'au', { untilMs: 400, deadlineMs: 3000 })
    return t
  }

  it('keeps the requests behind the first 128 until their deadline', () => {
    const t = queued()
    assert.deepEqual(t.at(400).reverse(), timedOut(1, 129))
    assert.deepEqual(t.release(0), ['129 granted'])
    for (const nowMs of [1200, 2100, 2999]) {
      assert.deepEqual(t.at(nowMs), [])
      t.table.renew('129')
    }
    assert.deepEqual(t.at(3000).reverse(), timedOut(130, 201))
  })

  it('is not handed to one parked request after the other if their client is gone', () => {
    const t = queued()
    t.at(400)
    assert.deepEqual(t.at(LEASE_MS), ['129 granted'])
    assert.deepEqual(t.at(2 * LEASE_MS), timedOut(130, 201))
    assert.equal(t.table.isEmpty, true)
  })

  it('leaves half of the places to short queues and older requests', () => {
    const t = queued()
    assert.deepEqual(t.ask(201, 'au', { deadlineMs: 3000 }), ['201 queue-full'])
    assert.deepEqual(t.ask(0.5, 'au', { deadlineMs: 3000 }), [])
    assert.deepEqual(t.ask(202, 'bu', { deadlineMs: 3000 }), ['202 granted'])
    assert.deepEqual(t.ask(203, 'bu', { deadlineMs: 3000 }), [])
  })
})

describe('the reservation table', () => {
  it('hands a key to the oldest transaction, whenever it arrived', () => {
    const t = new Table()
    assert.deepEqual(t.ask(5, 'au'), ['5 granted'])
    for (const age of [7, 2, 9]) assert.deepEqual(t.ask(age, 'au'), [])
    assert.deepEqual(t.release(5), ['2 granted'])
    assert.deepEqual(t.release(2), ['7 granted'])
    assert.deepEqual(t.release(7), ['9 granted'])
    t.release(9)
    assert.equal(t.table.isEmpty, true)
    assert.deepEqual([...t.table.names()], [])
  })

  it('lets readers share a key, and blind writers, but nobody pass an older waiter', () => {
    for (const [shared, other] of ['rw', 'wr', 'ru', 'wu']) {
      const t = new Table()
      assert.deepEqual([...t.ask(1, `a${shared}`), ...t.ask(2, `a${shared}`)].length, 2)
      assert.deepEqual(t.ask(3, `a${other}`), [])
      assert.deepEqual([...t.ask(4, `a${shared}`), ...t.ask(5, `a${shared}`)], [])
      assert.deepEqual(t.release(1), [])
      assert.deepEqual(t.release(2), ['3 granted'])
      assert.deepEqual(t.release(3), ['4 granted', '5 granted'])
    }
  })

  it('admits all waiters that can share a key at once', () => {
    const t = new Table()
    for (const [age, mode] of ['u', 'w', 'u', 'w', 'r'].entries()) t.ask(age, `a${mode}`)
    assert.deepEqual(t.release(0), ['1 granted', '3 granted'])
    assert.deepEqual([...t.ask(5, 'aw'), ...t.release(1), ...t.release(3)], ['2 granted'])
  })

  it('does not count the wait for a later key toward the maximum', () => {
    const t = new Table()
    t.ask(1, 'bu')
    t.ask(2, 'au bu')
    assert.deepEqual(t.at(HOLD_MS_MAX - 1), ['2 granted'])
    t.at(HOLD_MS_MAX)
    assert.equal(t.table.isHolder('2'), true)
  })

  it('keeps the earlier keys of a request while it waits for a later one', () => {
    const t = new Table()
    t.ask(1, 'bu')
    assert.deepEqual([...t.ask(2, 'au bu'), ...t.ask(3, 'au')], [])
    assert.deepEqual(t.release(1), ['2 granted'])
    assert.deepEqual(t.release(2), ['3 granted'])
  })

  it('grants a duplicate of a request together with the original', () => {
    const t = new Table()
    t.ask(1, 'au')
    assert.deepEqual([...t.ask(2, 'au'), ...t.ask(2, 'au')], [])
    assert.deepEqual(t.release(1), ['2 granted', '2 granted'])
    assert.deepEqual(t.ask(2, 'au'), ['2 granted'])
  })

  it('lets an unordered request wait only for younger transactions', () => {
    const t = new Table()
    t.ask(1, 'au')
    t.ask(2, 'bu')
    assert.deepEqual(t.askLater(1, 'bu'), [])
    assert.deepEqual(t.askLater(2, 'au'), ['2 died'])
    assert.deepEqual(t.release(2), ['1 granted'])
  })

  it('does not let it wait for a younger one that is still acquiring keys in order', () => {
    for (const isOtherShard of [false, true]) {
      const t = new Table()
      t.ask(1, 'bu')
      if (isOtherShard) t.ask(2, 'au', { isLast: false })
      else t.ask(2, 'au bu')
      assert.deepEqual(t.askLater(1, 'au'), ['1 died'])
    }
  })

  it('upgrades a shared key only if no older transaction waits for it', () => {
    const t = new Table()
    t.ask(2, 'ar')
    t.ask(3, 'ar')
    assert.deepEqual(t.askLater(2, 'au'), [])
    assert.deepEqual(t.ask(1, 'au'), ['2 died'])
    assert.deepEqual(t.askLater(2, 'au'), ['2 died'])
    t.release(1)
    t.release(3)
    assert.deepEqual(t.askLater(2, 'au'), ['2 granted'])
    assert.deepEqual(t.ask(4, 'ar'), [])
  })

  it('ends a reservation with its lease, or at the maximum despite renewals', () => {
    const t = new Table()
    t.ask(1, 'au')
    t.ask(2, 'au')
    t.ask(3, 'au')
    assert.deepEqual(t.at(LEASE_MS - 1), [])
    assert.deepEqual(t.at(LEASE_MS), ['2 granted'])
    assert.equal(t.table.renew('1'), false)
    for (let ms = 500; ms < HOLD_MS_MAX; ms += 500) {
      assert.deepEqual(t.at(LEASE_MS + ms), [])
      if (ms % 1000 === 0) assert.deepEqual(t.ask(2, 'au'), ['2 granted'])
      else assert.equal(t.table.renew('2'), true)
    }
    assert.deepEqual(t.at(LEASE_MS + HOLD_MS_MAX), ['3 granted'])
  })

  it('ends a wait at its time, and keeps what was acquired for a lease', () => {
    const t = new Table()
    t.ask(1, 'bu')
    t.ask(2, 'au bu', { untilMs: 400 })
    assert.deepEqual(t.at(400), ['2 timed-out'])
    assert.equal(t.table.isHolder('2'), true)
    t.at(LEASE_MS)
    assert.equal(t.table.isEmpty, true)
  })

  it('bounds its waiters and its bytes, and frees both', () => {
    for (const limits of [{ waitersMax: 2 }, { bytesMax: 225 }]) {
      const t = new Table(limits)
      for (const round of [0, 10]) {
        const results = [1, 2, 3, 4].map((age) => t.ask(round + age, 'au'))
        assert.deepEqual(results, [[`${round + 1} granted`], [], [], ['full']])
        assert.equal(t.table.clear().length, 2)
      }
    }
  })

  it('never deadlocks across shards, and never grants conflicting modes', () => {
    for (let seed = 1; seed <= 1500; seed++) runTransactions(new SeededRandom(seed), seed)
  })
})

interface Step {
  readonly shard: number
  readonly claims: string
  readonly terms: Partial<ReservationRequest>
}

/** An ordered set of keys over two shards, followed by unordered requests. */
function drawSteps(random: SeededRandom): Step[] {
  const claim = (key: string) => `${key}${'rwuu'[random.integer(0, 3)]}`
  const known = [0, 1]
    .map((shard) => {
      const keys = ['a', 'b'].filter(() => random.float() < 0.4)
      return { shard, claims: keys.map(claim).join(' ') }
    })
    .filter(({ claims }) => claims !== '')
  const later = Array.from({ length: random.integer(0, 2) }, () => ({
    shard: random.integer(0, 1),
    claims: `${'ab'[random.integer(0, 1)]}u`,
    terms: { isOrdered: false },
  }))
  const ordered = known.map((step, i) => ({ ...step, terms: { isLast: i === known.length - 1 } }))
  return [...ordered, ...later]
}

/** Runs transactions in a random interleaving, without time, until each has finished or died. */
function runTransactions(random: SeededRandom, seed: number): void {
  const shards = [new Table(), new Table()]
  const open = new Map([1, 2, 3, 4, 5].map((age) => [age, drawSteps(random)]))
  const waiting = new Map<number, Step>()
  const granted: { age: number; key: string; mode: string }[] = []
  const accept = (results: string[]) => {
    for (const [owner, verdict] of results.map((result) => result.split(' '))) {
      const age = Number(owner)
      const { shard, claims } = waiting.get(age)!
      waiting.delete(age)
      if (verdict === 'died') open.set(age, [])
      else for (const [name, mode] of claims.split(' ')) hold(age, `${shard}${name}`, mode!)
    }
  }
  const hold = (age: number, key: string, mode: string) => {
    const others = granted.filter(
      (each) => each.key === key && each.age !== age && open.has(each.age),
    )
    const isShared = others.every((other) => other.mode === mode && mode !== 'u')
    assert(isShared, `seed ${seed}: ${age} got ${key} in a conflicting mode`)
    granted.push({ age, key, mode })
  }
  while (open.size > 0) {
    const ready = [...open.keys()].filter((age) => !waiting.has(age))
    assert(ready.length > 0, `seed ${seed}: deadlock`)
    const age = ready[random.integer(0, ready.length - 1)]!
    const step = open.get(age)!.shift()
    if (step === undefined) {
      open.delete(age)
      for (const shard of shards) accept(shard.release(age))
    } else {
      waiting.set(age, step)
      accept(shards[step.shard]!.ask(age, step.claims, step.terms))
    }
  }
  for (const { table } of shards) assert.deepEqual([...table.names()], [])
}
