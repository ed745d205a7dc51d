/**
 * Workload: a name that keeps passing to a new keyspace. An administrator renames the keyspace away
 * and creates another, while unary writes arrive at any gateway. An acknowledged write is never in
 * a keyspace whose rename had been confirmed before the write was sent.
 */
import assert from 'node:assert/strict'
import { RingKvError } from '../../../src/base/errors.ts'
import { OLDEST_SERVED } from '../../../src/base/release.ts'
import type { SeededRandom } from '../../../src/base/random.ts'
import { RigAdmin } from '../../cluster/rig/rig-admin.ts'
import { choose, exponential } from '../faults.ts'
import type { World } from '../world.ts'
import { retryUntilOk, type Workload } from './workload.ts'

const NAME = 'names'
const WRITE_PAUSE_MS = 50
const SWAP_PAUSE_MS = 3_000
const TIMEOUT_MS = 2_000
const IDENTITY = 0xa_0000

export class Names implements Workload {
  readonly name = NAME
  private readonly world: World
  /** The present names of the keyspaces whose renames were confirmed, oldest first. */
  private readonly retired: string[] = []
  /** Acknowledged writes, each with the number of keyspaces that were retired when it was sent. */
  private readonly written: { readonly key: string; readonly retired: number }[] = []

  constructor(world: World) {
    this.world = world
  }

  async run(): Promise<void> {
    const { world } = this
    await Promise.all([this.swap(world.random.fork()), this.write(world.random.fork())])
    await world.pause(TIMEOUT_MS)
  }

  async verify(): Promise<void> {
    const { world } = this
    const client = await world.newClient()
    for (const [index, keyspace] of this.retired.entries()) {
      const later = this.written.filter(({ retired }) => retired > index).map(({ key }) => key)
      const options = { keyspace, timeoutMs: 5_000 }
      const entries = await retryUntilOk(world, () => client.getMany(later, options))
      const misplaced = later.filter((_, i) => entries[i] !== undefined)
      assert.deepEqual(misplaced, [], `writes went to ${keyspace} after it had lost its name`)
    }
  }

  private async swap(random: SeededRandom): Promise<void> {
    const { world } = this
    for (let round = 0; world.active; round++) {
      await world.pause(exponential(random, SWAP_PAUSE_MS))
      const { running } = world.cluster
      if (running.length === 0) continue
      const node = choose(random, running)
      // A node that has just started may have no map yet.
      if (node.node.cluster.view.clusterVersion.number < OLDEST_SERVED) continue
      const admin = new RigAdmin(world.cluster, node)
      const newName = `${NAME}-${round}`
      const renamed = await admin
        .call('RenameKeyspace', { name: NAME, newName })
        .catch((error: unknown) => this.failed(error))
      if (renamed?.unfenced === false) this.retired.push(newName)
      if (!node.isUp) continue
      await admin
        .call('CreateKeyspace', { name: NAME })
        .catch((error: unknown) => this.failed(error))
    }
  }

  private failed(error: unknown): undefined {
    if (!(error instanceof RingKvError) || error.code === 'INTERNAL') this.world.violation(error)
    return undefined
  }

  private async write(random: SeededRandom): Promise<void> {
    const { world } = this
    const { cluster } = world
    const gateways = cluster.all.map((node, i) => ({
      node,
      client: cluster.client(node.id, IDENTITY + i),
    }))
    for (let number = 0; world.active; number++) {
      await world.pause(exponential(random, WRITE_PAUSE_MS * world.pace))
      const { node, client } = choose(random, gateways)
      const sent = { key: `${NAME}-${number}`, retired: this.retired.length }
      const put = { keyspace: NAME, key: Buffer.from(sent.key), value: { string: 'v' } }
      if (!node.isUp) continue
      // A paused node reads the request when it resumes.
      node.time.arrive(() => {
        client.exchange({ put: { ...put, header: client.header() }, timeoutMs: TIMEOUT_MS }).then(
          ({ error }) => error ?? this.written.push(sent),
          () => undefined,
        )
      })
    }
  }
}
