/** Tests the rules by which nodes agree on cluster time, without a running cluster. */
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { nodeId, type NodeId } from '../../../../src/base/ids.ts'
import { ClusterClock } from '../../../../src/server/common/peers/cluster-clock.ts'
import { runs } from '../../../properties.ts'

const BOUND = 500_000
const SECOND = 1_000_000
const HOUR = 3600 * SECOND
const WALL_START = 1_700_000_000 * SECOND
const HEARTBEAT_MS = 100
const PATIENCE_MS = 3_500

interface Machine {
  readonly id: NodeId
  /** The offset of the machine's wall clock. */
  offMicros: number
  clock: ClusterClock
  /** The start of the current process run, which is the origin of its monotonic clock. */
  readonly startedMs: number
}

/** Machines that exchange heartbeats over a network with delays. */
class Machines {
  nowMs = 5_000
  readonly up = new Map<number, Machine>()
  readonly size: number
  changes = 0
  /** The one-way delay of a heartbeat. */
  delayMs: (from: number, to: number) => number = () => 1
  private readonly flights: { readonly atMs: number; readonly land: () => void }[] = []

  constructor(size: number) {
    this.size = size
  }

  start(id: number, offMicros = 0): Machine {
    const startedMs = this.nowMs
    const ids = Array.from({ length: this.size }, (_, i) => nodeId(i + 1))
    const machine: Machine = {
      id: nodeId(id),
      offMicros,
      startedMs,
      clock: new ClusterClock({
        clock: {
          // Each process has a different origin for its monotonic clock.
          monotonicMs: () => this.nowMs - startedMs + id,
          wallMicros: () => this.trueMicros + machine.offMicros,
        },
        self: nodeId(id),
        others: () => ids.filter((other) => other !== id),
        maxOffsetMicros: () => BOUND,
        shiftMicros: () => 0,
        ownClockAfterMs: () => Infinity,
        changed: () => this.changes++,
      }),
    }
    this.up.set(id, machine)
    machine.clock.update()
    return machine
  }

  stop(id: number): void {
    this.up.delete(id)
  }

  get trueMicros(): number {
    return WALL_START + Math.round(this.nowMs * 1000)
  }

  /** The error of this machine's cluster time; NaN if it does not know the time. */
  off(id: number): number {
    const { clock } = this.up.get(id)!
    return clock.known ? clock.wallMicros() - this.trueMicros : NaN
  }

  pass(ms: number): void {
    for (const endMs = this.nowMs + ms; this.nowMs < endMs;) {
      this.nowMs++
      for (const flight of [...this.flights]) {
        if (flight.atMs > this.nowMs) continue
        this.flights.splice(this.flights.indexOf(flight), 1)
        flight.land()
      }
      if (this.nowMs % HEARTBEAT_MS === 0) this.heartbeat()
    }
  }

  private heartbeat(): void {
    for (const { id, clock } of this.up.values()) {
      clock.update()
      for (let to = 1; to <= this.size; to++) {
        if (to === id) continue
        const sample = clock.sampleFor(nodeId(to))
        const atMs = this.nowMs + this.delayMs(id, to)
        this.flights.push({ atMs, land: () => this.up.get(to)?.clock.receiveSample(id, sample) })
      }
    }
  }
}

function started(offs: readonly number[]): Machines {
  const machines = new Machines(offs.length)
  offs.forEach((off, i) => machines.start(i + 1, off))
  machines.pass(1_000)
  return machines
}

const near = (off: number, expected = 0): void =>
  assert.ok(Math.abs(off - expected) <= BOUND + 5_000, `${off} off, not ${expected}`)

describe('cluster time', () => {
  it('is unknown to a starting node until it has compared its clock with a majority', () => {
    const machines = new Machines(3)
    machines.start(1, HOUR)
    machines.pass(1_000)
    assert.equal(machines.up.get(1)!.clock.wallMicros(), 0)
    machines.start(2)
    machines.pass(1_000)
    assert.ok(!machines.up.get(2)!.clock.known, 'two clocks that differ prove nothing')
    machines.start(3)
    machines.pass(1_000)
    for (const id of [1, 2, 3]) near(machines.off(id))
    assert.equal(Math.round(machines.up.get(1)!.clock.aheadOf(nodeId(1))! / SECOND), 3600)
  })

  it('follows the wall clock in a single-node cluster, including its jumps', () => {
    const machines = started([0])
    machines.up.get(1)!.offMicros = HOUR
    machines.pass(200)
    near(machines.off(1), HOUR)
    assert.ok(!machines.up.get(1)!.clock.isSkewed)
  })

  for (const jump of [HOUR, -HOUR, 30 * 24 * HOUR]) {
    it(`does not jump, even for one reading, when one clock jumps by ${jump / SECOND} s`, () => {
      const machines = started([0, 0, 0])
      machines.pass(50)
      machines.up.get(2)!.offMicros = jump
      near(machines.off(2))
      for (let i = 0; i < 50; i++) {
        machines.pass(7)
        for (const id of [1, 2, 3]) near(machines.off(id))
      }
      assert.deepEqual([...machines.up.get(2)!.clock.skewedNodes()], [2])
      assert.deepEqual([...machines.up.get(1)!.clock.skewedNodes()], [2])
      assert.ok(Math.abs(machines.up.get(1)!.clock.aheadOf(nodeId(2))! - jump) < 5_000)
      machines.up.get(2)!.offMicros = 0
      machines.pass(1_000)
      assert.equal(machines.up.get(1)!.clock.skewedNodes().size, 0)
      assert.equal(machines.up.get(2)!.clock.skewedNodes().size, 0)
    })
  }

  it('advances by the monotonic clock without a majority, whatever the wall clock does', () => {
    const machines = started([0, 0, 0])
    machines.stop(1)
    machines.stop(3)
    machines.pass(20_000)
    machines.up.get(2)!.offMicros = HOUR
    machines.pass(20_000)
    near(machines.off(2))
    assert.ok(machines.up.get(2)!.clock.isSkewed)
  })

  it('is adopted by a starting node from a peer that has seen a majority, if there is none now', () => {
    const machines = started([0, 0, 0])
    machines.stop(1)
    machines.stop(3)
    machines.pass(15_000)
    machines.start(3, HOUR)
    machines.pass(1_000)
    near(machines.off(3))
    near(machines.off(2))
    assert.ok(
      !machines.up.get(3)!.clock.confirmed,
      'an adopted time is not confirmed to other nodes',
    )
  })

  it('is the earliest clock, after a wait, in a cluster that starts without a majority', () => {
    const machines = new Machines(3)
    machines.start(1, HOUR)
    machines.start(2, 0)
    machines.pass(1_000)
    assert.ok(Number.isNaN(machines.off(1)) && Number.isNaN(machines.off(2)))
    machines.pass(PATIENCE_MS)
    near(machines.off(1))
    near(machines.off(2))
    machines.start(3, HOUR)
    machines.pass(1_000)
    for (const id of [1, 2, 3]) near(machines.off(id), HOUR)
  })

  it('is never guessed by a node that reaches no peer', () => {
    const machines = new Machines(3)
    machines.start(1, HOUR)
    machines.pass(60_000)
    assert.ok(Number.isNaN(machines.off(1)))
    machines.start(2)
    machines.pass(1_000)
    near(machines.off(1))
  })

  it('does not jump from a guess when the node with the earliest clock fails', () => {
    const machines = new Machines(5)
    machines.start(1, HOUR)
    machines.start(2)
    machines.start(3, 2 * HOUR)
    machines.pass(5_000)
    machines.stop(2)
    machines.pass(60_000)
    for (const id of [1, 3]) near(machines.off(id))
  })

  it('follows the majority, even after most clocks have jumped', () => {
    const machines = started([0, 0, 0])
    for (const id of [1, 2]) machines.up.get(id)!.offMicros = 600 * SECOND
    machines.pass(1_000)
    for (const id of [1, 2, 3]) near(machines.off(id), 600 * SECOND)
    assert.deepEqual([...machines.up.get(1)!.clock.skewedNodes()], [3])
  })

  it('does not mistake a slow or asymmetric link for a skewed clock', () => {
    const machines = started([0, 0, 0])
    machines.delayMs = (from) => (from === 2 ? 1_500 : 1)
    machines.pass(5_000)
    machines.delayMs = (from) => (from === 2 ? 400 : 1)
    machines.pass(30_000)
    for (const id of [1, 2, 3]) {
      near(machines.off(id))
      assert.equal(machines.up.get(id)!.clock.skewedNodes().size, 0)
    }
  })

  it('counts nodes that are down, so that two of five are no majority', () => {
    const machines = new Machines(5)
    machines.start(1, HOUR)
    machines.start(2, HOUR)
    machines.pass(1_000)
    assert.ok(!machines.up.get(1)!.clock.known)
  })

  it('ignores the echo of an earlier process run', () => {
    const machines = started([0, 0, 0])
    machines.delayMs = (from) => (from === 1 ? 900 : 1)
    machines.pass(2_000)
    machines.stop(2)
    machines.pass(50)
    machines.start(2)
    for (let i = 0; i < 20; i++) {
      machines.pass(50)
      assert.equal(machines.up.get(2)!.clock.skewedNodes().size, 0)
    }
    near(machines.off(2))
  })

  it('reports a change once', () => {
    const machines = started([0, 0, 0])
    assert.equal(machines.changes, 3, 'each has come to know the time')
    machines.up.get(3)!.offMicros = HOUR
    machines.pass(5_000)
    assert.equal(machines.changes, 4)
  })

  it('does not use a clock that is close to the median of a partial sample only', () => {
    const machines = started([0, 300_000, 0, 0, 0])
    machines.stop(4)
    machines.stop(5)
    machines.start(1, 600_000)
    machines.pass(1_000)
    near(machines.off(1))
  })

  it('differs by at most twice the maximum offset between nodes that reach different peers', () => {
    const machines = new Machines(5)
    machines.delayMs = (from, to) => (Math.abs(from - to) > 2 ? Infinity : 1)
    for (const id of [1, 2, 3, 4, 5]) machines.start(id, (id - 3) * BOUND)
    machines.pass(1_000)
    for (const id of [1, 2, 3, 4, 5]) near(machines.off(id))
  })

  it('stays within the maximum offset while most clocks are correct, whatever the others do', async () => {
    const step = fc.record({
      pick: fc.integer({ min: 0, max: 1 }),
      by: fc.constantFrom(-HOUR, -2 * SECOND, -300_000, 300_000, 2 * SECOND, HOUR),
      restarts: fc.boolean(),
      forMs: fc.integer({ min: 1, max: 3_000 }),
    })
    await fc.assert(
      fc.property(fc.constantFrom(3, 5), fc.array(step, { maxLength: 12 }), (size, steps) => {
        const machines = started(Array.from({ length: size }, () => 0))
        for (const { pick, by, restarts, forMs } of steps) {
          // Node 1 is skewed, and in a cluster of five also node 2: always a minority.
          const id = size === 3 ? 1 : 1 + pick
          const off = machines.up.get(id)!.offMicros + by
          if (restarts) machines.start(id, off)
          else machines.up.get(id)!.offMicros = off
          for (let ms = 0; ms < forMs; ms += 50) {
            machines.pass(50)
            for (const each of machines.up.keys()) {
              const off = machines.off(each)
              if (!Number.isNaN(off)) near(off)
            }
          }
        }
      }),
      runs(30),
    )
  })
})
