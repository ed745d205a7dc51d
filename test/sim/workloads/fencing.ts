/**
 * Workload: clients compete for one `Lock`, and append their tokens to a list in another partition,
 * through both kinds of fences. Holders pause for longer than the lease, and write regardless of
 * their signal. No write of a holder commits after a later one has acquired the lock [SER]. While
 * the clocks are within their tolerance, a holder's signal fires before another acquires the lock.
 *
 * Unknown outcomes are resolved, disks fill up, and two keyspaces take turns under the name of the
 * lock's (operator.ts). Each of those has its own lock and list.
 */
import assert from 'node:assert/strict'
import { Lock, type HeldLock } from '../../../src/client/index.ts'
import { NodeTime } from '../../cluster/rig/rig-time.ts'
import type { ClientProcess } from '../client-process.ts'
import { choose } from '../faults.ts'
import type { World } from '../world.ts'
import { Operator } from './operator.ts'
import { repeat, resolvedOutcome, type Actor, type Outcome } from './pausing-clients.ts'
import { retryUntilOk, type Workload } from './workload.ts'

const LOG = 'fencing-log'
const CLIENTS = 3
const TTL_MS = 1_000
const PAUSE_MS = 100
/** Longer than the TTL plus the maximum clock skew. */
const FREEZE_MS = 3_000

export class Fencing implements Workload {
  readonly name = 'fencing'
  private readonly world: World
  private readonly holders = new Map<HeldLock, ClientProcess>()
  /** The writes that are known to have committed. One-shot transactions report their timestamp. */
  private readonly commits: { token: number; timestamp: number }[] = []
  /** The outcome of each write, with its holder's token. */
  private readonly writes: { token: number; outcome: Outcome }[] = []
  private readonly operator: Operator
  private hadWrongClock = false

  constructor(world: World) {
    this.world = world
    this.operator = new Operator(world, 'fencing', 2)
  }

  async run(): Promise<void> {
    const clients = Array.from({ length: CLIENTS }, () =>
      repeat(this.world, PAUSE_MS, (actor) => () => this.hold(actor)),
    )
    await Promise.all([this.watchClocks(), this.operator.run(), ...clients])
  }

  async verify(): Promise<void> {
    const client = await this.world.newClient()
    const written: number[] = []
    for (const keyspace of this.operator.finalKeyspaces()) {
      const read = () => client.listRange(LOG, { keyspace })
      const log = (await retryUntilOk(this.world, read)).map(Number)
      const sorted = log.toSorted((a, b) => a - b)
      assert.deepEqual(log, sorted, 'a former holder wrote after a later one')
      written.push(...log)
    }
    const tokens = [...this.holders.keys()].map(({ token }) => token)
    assert.equal(new Set(tokens).size, tokens.length, 'two holders have the same token')
    for (const token of tokens) {
      const count = (outcome: Outcome) =>
        this.writes.filter((write) => write.token === token && write.outcome === outcome).length
      const unexplained = written.filter((each) => each === token).length - count('ok')
      assert(unexplained >= 0, `a fenced write of ${token} is lost`)
      assert(unexplained <= count('info'), `a failed write of ${token} is stored`)
    }
    if (this.operator.renames) return
    for (const { token, timestamp } of this.commits) {
      const later = tokens.find((other) => other > token && other < timestamp)
      assert.equal(later, undefined, `holder ${token} wrote at ${timestamp}, after ${later}`)
    }
  }

  private async hold({ process, random, freeze }: Actor): Promise<void> {
    const { client } = process
    const { keyspace } = this.operator
    const lock = new Lock(client, 'fencing-lock', { ttlMs: TTL_MS, keyspace })
    const held = await lock.tryAcquire({ waitMs: choose(random, [0, 4_000, 4_000]) })
    if (held === undefined) return
    this.checkAlone(held)
    this.holders.set(held, process)
    const { token } = held
    const record = async (send: () => Promise<boolean>) => {
      const write = { token, outcome: 'info' as Outcome }
      this.writes.push(write)
      write.outcome = await send().then(
        (succeeded) => (succeeded ? 'ok' : 'fail'),
        (error: unknown) => resolvedOutcome(client, error),
      )
    }
    const oneShot = (timeoutMs = 10_000) =>
      record(async () => {
        const then = [
          { op: 'append', keyspace, key: LOG, elements: [token], omitValue: true },
        ] as const
        const result = await client.transactOnce({ compare: [held.condition], then }, { timeoutMs })
        if (result.succeeded) this.commits.push({ token, timestamp: result.timestamp })
        return result.succeeded
      })
    const guarded = (beforeCommit?: () => Promise<void>) =>
      record(() =>
        client.transact(async (tx) => {
          await held.guard(tx)
          tx.listAppend(LOG, [token], { keyspace })
          await beforeCommit?.()
          return true
        }),
      )
    const steps = [
      ...[oneShot, oneShot, oneShot, () => guarded(), () => guarded()],
      () => this.world.pause(TTL_MS / 2),
      // The shorter timeout ends during the pause, which leaves the outcome unknown.
      () => Promise.all([oneShot(choose(random, [1_000, 10_000])), freeze(FREEZE_MS)]),
      () => guarded(() => freeze(FREEZE_MS)),
    ]
    try {
      for (let left = random.integer(1, 3); left > 0; left--) await choose(random, steps)()
    } finally {
      await held.release()
    }
  }

  private checkAlone(held: HeldLock): void {
    if (this.hadWrongClock || this.operator.renames) return
    for (const [other, process] of this.holders) {
      const isAlone = process.isOver || other.signal.aborted || held.signal.aborted
      assert(isAlone, `${other.token} and ${held.token} both believe that they hold the lock`)
    }
  }

  private async watchClocks(): Promise<void> {
    const { cluster } = this.world
    const truth = new NodeTime(cluster.time)
    while (this.world.active) {
      this.hadWrongClock ||= cluster.running.some(({ time, node }) => {
        const offset = Math.abs(time.wallMicros() - truth.wallMicros())
        return offset > node.cluster.limits.clockMaxAheadMicros + 1_000
      })
      await this.world.pause(20)
    }
  }
}
