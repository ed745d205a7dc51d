/**
 * Clients without the SDK: each request is sent once, to any gateway, often with a short deadline.
 * The SDK goes straight to leaders and retries, which hides what a gateway reports for a forwarded
 * write. Every request writes keys of its own. In the end they exist if it succeeded, and do not
 * exist if it failed with any error but an unknown outcome [ONCE, ATOM].
 */
import assert from 'node:assert/strict'
import { errorCodeOfWire, RingKvError } from '../../../src/base/errors.ts'
import type { SeededRandom } from '../../../src/base/random.ts'
import type { wire } from '../../../src/net/wire/protobuf.ts'
import type { RigClient } from '../../cluster/rig/rig-client.ts'
import { choose, exponential } from '../faults.ts'
import { outcomeOfError, type World } from '../world.ts'
import { retryUntilOk, type Workload } from './workload.ts'

const PAUSE_MS = 25
const TIMEOUTS_MS = [50, 100, 200, 1_000]
/** Longest wait for the last responses; a request to a node that has crashed gets none. */
const DRAIN_MS = 3_000
const IDENTITY = 0x8_0000

interface Written {
  readonly keys: readonly string[]
  outcome: 'ok' | 'fail' | 'info'
  /** The error, for the report. */
  error: string
}

export class Unary implements Workload {
  readonly name = 'unary'
  private readonly world: World
  private readonly written: Written[] = []

  constructor(world: World) {
    this.world = world
  }

  async run(): Promise<void> {
    const { world } = this
    const { cluster } = world
    const random = world.random.fork()
    const gateways = cluster.all.map((node, i) => ({
      node,
      client: cluster.client(node.id, IDENTITY + i),
    }))
    while (world.active) {
      await world.pause(exponential(random, PAUSE_MS * world.pace))
      const { node, client } = choose(random, gateways)
      // A paused node reads the request when it resumes.
      if (node.isUp) node.time.arrive(() => this.send(client, random))
    }
    await world.pause(DRAIN_MS)
  }

  async verify(): Promise<void> {
    const { world } = this
    const client = await world.newClient()
    const all = this.written.flatMap(({ keys }) => keys)
    const entries = await retryUntilOk(world, () => client.getMany(all, { timeoutMs: 5_000 }))
    const values = new Map(all.map((key, i) => [key, entries[i]?.value ?? 0n]))
    for (const { keys, outcome, error } of this.written) {
      const found = keys.map((key) => values.get(key))
      const [count] = found
      assert(new Set(found).size === 1, `${keys.join()}: a transaction was applied in part`)
      assert(count === 0n || count === 1n, `${keys.join()}: applied more than once`)
      assert(outcome !== 'ok' || count === 1n, `${keys.join()}: acknowledged, and lost`)
      assert(outcome !== 'fail' || count === 0n, `${keys.join()}: applied in spite of ${error}`)
    }
  }

  private send(client: RigClient, random: SeededRandom): void {
    const { world } = this
    const name = `unary-${this.written.length}`
    const keys = random.float() < 0.8 ? [name] : [`${name}-a`, `${name}-b`]
    const written: Written = { keys, outcome: 'info', error: '' }
    this.written.push(written)
    const header = client.header()
    const increments = keys.map((key) => ({ key: Buffer.from(key), by: 1n }))
    const body =
      keys.length === 1
        ? { increment: { header, ...increments[0]! } }
        : { transact: { header, then: increments.map((increment) => ({ increment })) } }
    client
      .exchange({ ...body, timeoutMs: choose(random, TIMEOUTS_MS) })
      // The node went down: the outcome stays unknown.
      .then(
        (response) => this.record(written, response),
        () => undefined,
      )
      .catch((error: unknown) => world.violation(error))
  }

  private record(written: Written, { error }: wire.Response): void {
    if (error) {
      const failure = new RingKvError(errorCodeOfWire(error.code ?? 0), error.message ?? '')
      assert(failure.code !== 'INTERNAL', failure.message)
      written.outcome = outcomeOfError(failure)
      written.error = `${failure.code} (${failure.message})`
    } else written.outcome = 'ok'
    this.world.trace.record(
      error ? 'not' : 'ok',
      0,
      0,
      0,
      `${written.keys.join()} ${written.error}`,
    )
  }
}
