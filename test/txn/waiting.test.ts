import assert from 'node:assert/strict'
import { DEFAULT_KEYSPACE, keyOfText, timestamp } from '../../src/base/ids.ts'
import { Waiter, WaitQueues, type WaitHolder } from '../../src/txn/waiting.ts'

const LIMITS = { waitersMax: 100, bytesMax: 10_000 }

/** `name` is the id. `age` is a prepare's age; undefined means a single-entry command. */
function waiter(name: string, age?: number, bytes = 1, deadlineMs = 1_000): Waiter<string> {
  return new Waiter(name, name, age === undefined ? undefined : timestamp(age), bytes, deadlineMs)
}

function holder(id: string, age: number): WaitHolder {
  return { id, age: timestamp(age) }
}

class Lines {
  readonly queues = new WaitQueues<string>(LIMITS)

  wait(who: Waiter<string>, key: string, behind: WaitHolder): string {
    return this.queues.wait(who, DEFAULT_KEYSPACE, keyOfText(key), behind)
  }

  lineHolder(key: string): string | undefined {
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
    const lines = new Lines()
    for (const name of ['a', 'b', 'c']) assert.equal(lines.wait(waiter(name), 'k', H), 'waiting')
    assert.deepEqual(lines.ready(), [])
    assert.deepEqual(lines.release('h'), ['a', 'b', 'c'])
    assert.deepEqual([lines.queues.size, lines.queues.bytes], [0, 0])
    assert.deepEqual(lines.release('h'), [])
  })

  it('stops after the first prepare, which the rest then waits for', () => {
    const lines = new Lines()
    lines.wait(waiter('a'), 'k', H)
    lines.wait(waiter('p', 50), 'k', H)
    lines.wait(waiter('b'), 'k', H)
    lines.wait(waiter('q', 40), 'k', H)
    assert.deepEqual(lines.release('h'), ['a', 'p'])
    assert.equal(lines.lineHolder('k'), 'p')
    assert.deepEqual(lines.release('p'), ['b', 'q'])
    assert.equal(lines.lineHolder('k'), undefined)
  })

  it('releases a duplicate prepare with the first copy, so that it does not wait for itself', () => {
    const lines = new Lines()
    const again = new Waiter('p again', 'p', timestamp(50), 1, 1_000)
    lines.wait(waiter('p', 50), 'k', H)
    lines.wait(again, 'k', H)
    lines.wait(waiter('b'), 'k', H)
    assert.deepEqual(lines.release('h'), ['p', 'p again'])
    assert.deepEqual(lines.release('p'), ['b'])
    assert.equal(lines.queues.size, 0)
  })

  it("advances only the finished holder's queues, in arrival order across queues", () => {
    const lines = new Lines()
    lines.wait(waiter('a'), 'k2', H)
    lines.wait(waiter('b'), 'k1', H)
    lines.wait(waiter('c'), 'k3', holder('other', 1))
    lines.wait(waiter('d'), 'k2', H)
    assert.deepEqual(lines.release('h'), ['a', 'b', 'd'])
    assert.equal(lines.queues.size, 1)
  })

  it('returns a command to its old position', () => {
    const lines = new Lines()
    const [a, p] = [waiter('a'), waiter('p', 50)]
    lines.wait(a, 'k', H)
    lines.wait(p, 'k', H)
    lines.wait(waiter('b'), 'k', H)
    lines.release('h')
    assert.equal(lines.wait(p, 'k', holder('h2', 90)), 'waiting')
    assert.equal(lines.wait(a, 'k', holder('h2', 90)), 'waiting')
    assert.deepEqual(lines.release('h2'), ['a', 'p'])
    assert.deepEqual(lines.release('p'), ['b'])
  })

  it('restores the old position even if the queue was empty in the meantime', () => {
    const lines = new Lines()
    const a = waiter('a')
    lines.wait(a, 'k', H)
    lines.release('h')
    lines.wait(waiter('b'), 'k', holder('h2', 90))
    lines.wait(a, 'k', holder('h2', 90))
    assert.deepEqual(lines.release('h2'), ['a', 'b'])
  })

  it('advances a queue whose prepare proceeded but then waits elsewhere', () => {
    const lines = new Lines()
    const p = waiter('p', 50)
    lines.wait(p, 'k1', H)
    lines.wait(waiter('b'), 'k1', H)
    assert.deepEqual(lines.release('h'), ['p'])
    assert.equal(lines.wait(p, 'k2', holder('h2', 90)), 'waiting')
    assert.deepEqual(lines.ready(), ['b'])
  })

  it('throws for a command that is already queued', () => {
    const lines = new Lines()
    const a = waiter('a')
    lines.wait(a, 'k1', H)
    assert.throws(() => lines.wait(a, 'k2', H), /is already queued/)
  })

  describe('wait-die', () => {
    it('kills a prepare that is younger than the holder, and queues one that is older', () => {
      const lines = new Lines()
      assert.equal(lines.wait(waiter('young', 101), 'k', H), 'dies')
      assert.equal(lines.lineHolder('k'), undefined)
      assert.equal(lines.wait(waiter('old', 99), 'k', H), 'waiting')
    })

    it('checks all prepares ahead in the queue, not only the holder', () => {
      const lines = new Lines()
      lines.wait(waiter('p', 50), 'k', H)
      lines.wait(waiter('a'), 'k', H)
      assert.equal(lines.wait(waiter('q', 60), 'k', H), 'dies')
      assert.equal(lines.wait(waiter('r', 40), 'k', H), 'waiting')
    })

    it('breaks ties between equal ages by id', () => {
      const lines = new Lines()
      assert.equal(lines.wait(waiter('a', 100), 'k', H), 'waiting')
      assert.equal(lines.wait(waiter('z', 100), 'k', H), 'dies')
    })

    it('never kills a single-entry command, nor a prepare because of one', () => {
      const lines = new Lines()
      assert.equal(lines.wait(waiter('a'), 'k', holder('ancient', 1)), 'waiting')
      assert.equal(lines.wait(waiter('p', 99), 'k', H), 'waiting')
      assert.deepEqual(lines.dead(), [])
    })

    it('rechecks the queue when its holder changes', () => {
      const lines = new Lines()
      lines.wait(waiter('p', 50), 'k', H)
      lines.wait(waiter('a'), 'k', H)
      lines.wait(waiter('q', 20), 'k', H)
      lines.wait(waiter('b'), 'k', holder('elder', 30))
      assert.deepEqual(lines.dead(), ['p'])
      assert.deepEqual(lines.release('h'), [])
      assert.deepEqual(lines.release('elder'), ['a', 'q'])
      assert.deepEqual(lines.release('q'), ['b'])
    })

    it('rechecks the prepares behind one that returns to its old position', () => {
      const lines = new Lines()
      const p = waiter('p', 50)
      lines.wait(p, 'k', H)
      lines.release('h')
      lines.wait(waiter('q', 60), 'k', holder('h2', 90))
      assert.equal(lines.wait(p, 'k', holder('h2', 90)), 'waiting')
      assert.deepEqual(lines.dead(), ['q'])
    })

    it('tracks the oldest prepare ahead when others leave the queue', () => {
      const lines = new Lines()
      const [p, q] = [waiter('p', 50), waiter('q', 40)]
      lines.wait(p, 'k', H)
      lines.wait(waiter('a'), 'k', H)
      lines.wait(q, 'k', H)
      lines.queues.cancel(q)
      assert.equal(lines.wait(waiter('r', 55), 'k', H), 'dies')
      assert.equal(lines.wait(waiter('s', 45), 'k', H), 'waiting')
    })
  })

  describe('bounds', () => {
    it('rejects new commands beyond the count limit', () => {
      const lines = new Lines()
      for (let i = 0; i < LIMITS.waitersMax; i++) lines.wait(waiter(`w${i}`), `k${i % 7}`, H)
      assert.equal(lines.wait(waiter('more'), 'k', H), 'overloaded')
      assert.equal(lines.lineHolder('k'), undefined)
      assert.equal(lines.queues.size, LIMITS.waitersMax)
    })

    it('rejects new commands beyond the byte limit, but not a returning one', () => {
      const lines = new Lines()
      const a = waiter('a', undefined, 6_000)
      lines.wait(a, 'k', H)
      assert.equal(lines.wait(waiter('b', undefined, 5_000), 'k', H), 'overloaded')
      lines.release('h')
      assert.equal(lines.wait(waiter('c', undefined, 6_000), 'k', holder('h2', 90)), 'waiting')
      assert.equal(lines.wait(a, 'k', holder('h2', 90)), 'waiting')
      assert.equal(lines.queues.bytes, 12_000)
    })

    it('returns the commands whose deadline has passed, and none early', () => {
      const lines = new Lines()
      lines.wait(waiter('late', undefined, 1, 500), 'k1', H)
      lines.wait(waiter('a', undefined, 1, 700), 'k1', H)
      lines.wait(waiter('later', undefined, 1, 500), 'k2', H)
      assert.equal(lines.queues.wakeAtMs, 500)
      assert.deepEqual(lines.queues.expire(499), [])
      assert.deepEqual(
        lines.queues.expire(500).map(({ command }) => command),
        ['late', 'later'],
      )
      assert.equal(lines.queues.wakeAtMs, 700)
      assert.deepEqual(lines.release('h'), ['a'])
    })

    it('returns all commands when the replica loses leadership', () => {
      const lines = new Lines()
      lines.wait(waiter('a'), 'k1', H)
      lines.wait(waiter('b'), 'k2', holder('h2', 1))
      lines.wait(waiter('c'), 'k1', H)
      lines.queues.release('h2')
      assert.deepEqual(
        lines.queues.drain().map(({ command }) => command),
        ['a', 'b', 'c'],
      )
      assert.equal(lines.queues.size, 0)
      assert.equal(lines.lineHolder('k1'), undefined)
      assert.deepEqual(lines.ready(), [])
    })
  })
})
