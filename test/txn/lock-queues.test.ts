import assert from 'node:assert/strict'
import { DEFAULT_KEYSPACE, keyOfText, timestamp } from '../../src/base/ids.ts'
import { LockWaiter, LockQueues, type WaitHolder } from '../../src/txn/lock-queues.ts'

const LIMITS = { waitersMax: 100, bytesMax: 10_000 }

/** `name` is the id. `age` is a prepare's age; undefined means a single-entry command. */
function waiter(name: string, age?: number, bytes = 1, deadlineMs = 1_000): LockWaiter<string> {
  return new LockWaiter(
    name,
    name,
    age === undefined ? undefined : timestamp(age),
    bytes,
    deadlineMs,
  )
}

function holder(id: string, age: number): WaitHolder {
  return { id, age: timestamp(age) }
}

class Queues {
  readonly queues = new LockQueues<string>(LIMITS)

  wait(who: LockWaiter<string>, key: string, behind: WaitHolder): string {
    return this.queues.wait(who, DEFAULT_KEYSPACE, keyOfText(key), behind)
  }

  queueHolder(key: string): string | undefined {
    return this.queues.queueHolder(DEFAULT_KEYSPACE, keyOfText(key))?.id
  }

  release(id: string): string[] {
    this.queues.release(id)
    return this.ready()
  }

  ready(): string[] {
    return this.queues.takeReady().map(({ command }) => command)
  }

  dead(): string[] {
    return this.queues.takeDead().map(({ command }) => command)
  }
}

describe('lock wait queues', () => {
  const H = holder('h', 100)

  it('releases single-entry commands together, in arrival order', () => {
    const queues = new Queues()
    for (const name of ['a', 'b', 'c']) assert.equal(queues.wait(waiter(name), 'k', H), 'waiting')
    assert.deepEqual(queues.ready(), [])
    assert.deepEqual(queues.release('h'), ['a', 'b', 'c'])
    assert.deepEqual([queues.queues.size, queues.queues.bytes], [0, 0])
    assert.deepEqual(queues.release('h'), [])
  })

  it('stops after the first prepare, which the rest then waits for', () => {
    const queues = new Queues()
    queues.wait(waiter('a'), 'k', H)
    queues.wait(waiter('p', 50), 'k', H)
    queues.wait(waiter('b'), 'k', H)
    queues.wait(waiter('q', 40), 'k', H)
    assert.deepEqual(queues.release('h'), ['a', 'p'])
    assert.equal(queues.queueHolder('k'), 'p')
    assert.deepEqual(queues.release('p'), ['b', 'q'])
    assert.equal(queues.queueHolder('k'), undefined)
  })

  it('releases a duplicate prepare with the first copy, so that it does not wait for itself', () => {
    const queues = new Queues()
    const again = new LockWaiter('p again', 'p', timestamp(50), 1, 1_000)
    queues.wait(waiter('p', 50), 'k', H)
    queues.wait(again, 'k', H)
    queues.wait(waiter('b'), 'k', H)
    assert.deepEqual(queues.release('h'), ['p', 'p again'])
    assert.deepEqual(queues.release('p'), ['b'])
    assert.equal(queues.queues.size, 0)
  })

  it("advances only the finished holder's queues, in arrival order across queues", () => {
    const queues = new Queues()
    queues.wait(waiter('a'), 'k2', H)
    queues.wait(waiter('b'), 'k1', H)
    queues.wait(waiter('c'), 'k3', holder('other', 1))
    queues.wait(waiter('d'), 'k2', H)
    assert.deepEqual(queues.release('h'), ['a', 'b', 'd'])
    assert.equal(queues.queues.size, 1)
  })

  it('returns a command to its old position', () => {
    const queues = new Queues()
    const [a, p] = [waiter('a'), waiter('p', 50)]
    queues.wait(a, 'k', H)
    queues.wait(p, 'k', H)
    queues.wait(waiter('b'), 'k', H)
    queues.release('h')
    assert.equal(queues.wait(p, 'k', holder('h2', 90)), 'waiting')
    assert.equal(queues.wait(a, 'k', holder('h2', 90)), 'waiting')
    assert.deepEqual(queues.release('h2'), ['a', 'p'])
    assert.deepEqual(queues.release('p'), ['b'])
  })

  it('restores the old position even if the queue was empty in the meantime', () => {
    const queues = new Queues()
    const a = waiter('a')
    queues.wait(a, 'k', H)
    queues.release('h')
    queues.wait(waiter('b'), 'k', holder('h2', 90))
    queues.wait(a, 'k', holder('h2', 90))
    assert.deepEqual(queues.release('h2'), ['a', 'b'])
  })

  it('advances a queue whose prepare proceeded but then waits elsewhere', () => {
    const queues = new Queues()
    const p = waiter('p', 50)
    queues.wait(p, 'k1', H)
    queues.wait(waiter('b'), 'k1', H)
    assert.deepEqual(queues.release('h'), ['p'])
    assert.equal(queues.wait(p, 'k2', holder('h2', 90)), 'waiting')
    assert.deepEqual(queues.ready(), ['b'])
  })

  it('throws for a command that is already queued', () => {
    const queues = new Queues()
    const a = waiter('a')
    queues.wait(a, 'k1', H)
    assert.throws(() => queues.wait(a, 'k2', H), /is already queued/)
  })

  describe('wait-die', () => {
    it('kills a prepare that is younger than the holder, and queues one that is older', () => {
      const queues = new Queues()
      assert.equal(queues.wait(waiter('young', 101), 'k', H), 'dies')
      assert.equal(queues.queueHolder('k'), undefined)
      assert.equal(queues.wait(waiter('old', 99), 'k', H), 'waiting')
    })

    it('checks all prepares ahead in the queue, not only the holder', () => {
      const queues = new Queues()
      queues.wait(waiter('p', 50), 'k', H)
      queues.wait(waiter('a'), 'k', H)
      assert.equal(queues.wait(waiter('q', 60), 'k', H), 'dies')
      assert.equal(queues.wait(waiter('r', 40), 'k', H), 'waiting')
    })

    it('breaks ties between equal ages by id', () => {
      const queues = new Queues()
      assert.equal(queues.wait(waiter('a', 100), 'k', H), 'waiting')
      assert.equal(queues.wait(waiter('z', 100), 'k', H), 'dies')
    })

    it('never kills a single-entry command, nor a prepare because of one', () => {
      const queues = new Queues()
      assert.equal(queues.wait(waiter('a'), 'k', holder('ancient', 1)), 'waiting')
      assert.equal(queues.wait(waiter('p', 99), 'k', H), 'waiting')
      assert.deepEqual(queues.dead(), [])
    })

    it('rechecks the queue when its holder changes', () => {
      const queues = new Queues()
      queues.wait(waiter('p', 50), 'k', H)
      queues.wait(waiter('a'), 'k', H)
      queues.wait(waiter('q', 20), 'k', H)
      queues.wait(waiter('b'), 'k', holder('elder', 30))
      assert.deepEqual(queues.dead(), ['p'])
      assert.deepEqual(queues.release('h'), [])
      assert.deepEqual(queues.release('elder'), ['a', 'q'])
      assert.deepEqual(queues.release('q'), ['b'])
    })

    it('rechecks the prepares behind one that returns to its old position', () => {
      const queues = new Queues()
      const p = waiter('p', 50)
      queues.wait(p, 'k', H)
      queues.release('h')
      queues.wait(waiter('q', 60), 'k', holder('h2', 90))
      assert.equal(queues.wait(p, 'k', holder('h2', 90)), 'waiting')
      assert.deepEqual(queues.dead(), ['q'])
    })

    it('tracks the oldest prepare ahead when others leave the queue', () => {
      const queues = new Queues()
      const [p, q] = [waiter('p', 50), waiter('q', 40)]
      queues.wait(p, 'k', H)
      queues.wait(waiter('a'), 'k', H)
      queues.wait(q, 'k', H)
      queues.queues.cancel(q)
      assert.equal(queues.wait(waiter('r', 55), 'k', H), 'dies')
      assert.equal(queues.wait(waiter('s', 45), 'k', H), 'waiting')
    })
  })

  describe('bounds', () => {
    it('rejects new commands beyond the count limit', () => {
      const queues = new Queues()
      for (let i = 0; i < LIMITS.waitersMax; i++) queues.wait(waiter(`w${i}`), `k${i % 7}`, H)
      assert.equal(queues.wait(waiter('more'), 'k', H), 'overloaded')
      assert.equal(queues.queueHolder('k'), undefined)
      assert.equal(queues.queues.size, LIMITS.waitersMax)
    })

    it('rejects new commands beyond the byte limit, but not a returning one', () => {
      const queues = new Queues()
      const a = waiter('a', undefined, 6_000)
      queues.wait(a, 'k', H)
      assert.equal(queues.wait(waiter('b', undefined, 5_000), 'k', H), 'overloaded')
      queues.release('h')
      assert.equal(queues.wait(waiter('c', undefined, 6_000), 'k', holder('h2', 90)), 'waiting')
      assert.equal(queues.wait(a, 'k', holder('h2', 90)), 'waiting')
      assert.equal(queues.queues.bytes, 12_000)
    })

    it('returns the commands whose deadline has passed, and none early', () => {
      const queues = new Queues()
      queues.wait(waiter('late', undefined, 1, 500), 'k1', H)
      queues.wait(waiter('a', undefined, 1, 700), 'k1', H)
      queues.wait(waiter('later', undefined, 1, 500), 'k2', H)
      assert.deepEqual(queues.queues.expire(499), [])
      assert.deepEqual(
        queues.queues.expire(500).map(({ command }) => command),
        ['late', 'later'],
      )
      assert.deepEqual(queues.queues.expire(699), [])
      assert.deepEqual(queues.release('h'), ['a'])
    })

    it('returns all commands when the replica loses leadership', () => {
      const queues = new Queues()
      queues.wait(waiter('a'), 'k1', H)
      queues.wait(waiter('b'), 'k2', holder('h2', 1))
      queues.wait(waiter('c'), 'k1', H)
      queues.queues.release('h2')
      assert.deepEqual(
        queues.queues.drain().map(({ command }) => command),
        ['a', 'b', 'c'],
      )
      assert.equal(queues.queues.size, 0)
      assert.equal(queues.queueHolder('k1'), undefined)
      assert.deepEqual(queues.ready(), [])
    })
  })
})
