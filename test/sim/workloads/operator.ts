/**
 * The conditions that only an operator causes or ends, for the workloads of queues and locks. In
 * half of the runs, all disks are nearly full at times. In half of the runs, the workload has its
 * own keyspace, whose name is taken away at times, and given back or to a second keyspace.
 */
import { RingKvError } from '../../../src/base/errors.ts'
import type { SeededRandom } from '../../../src/base/random.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { createKeyspace, renameKeyspace } from '../../../src/server/services/admin/keyspaces.ts'
import type { Node } from '../../../src/server/node/node.ts'
import { choose, exponential } from '../faults.ts'
import type { World } from '../world.ts'

/** The mean time between two events of one kind, and their mean duration, in milliseconds. */
const EVERY_MS = 4_000
const FOR_MS = 700
/** A call to a node that crashes never ends. */
const CALL_MS = 3_000
/** Less than the reserve of the runs that have one. */
const FREE_BYTES = 40_000

export class Operator {
  /** The name that the workload uses. */
  readonly keyspace: string
  readonly renames: boolean
  private readonly world: World
  private readonly random: SeededRandom
  private readonly fillsDisks: boolean
  /** The other names of the workload's keyspaces. */
  private readonly spares: readonly string[]

  /** @param keyspaces how many take turns under the name */
  constructor(world: World, name: string, keyspaces: 1 | 2) {
    this.world = world
    this.random = world.random.fork()
    this.fillsDisks = this.random.float() < 0.5
    this.renames = this.random.float() < 0.5
    this.keyspace = this.renames ? name : 'default'
    this.spares = [`${name}-a`, `${name}-b`].slice(0, this.renames ? keyspaces : 0)
  }

  async run(): Promise<void> {
    await Promise.all([this.fillsDisks && this.fillDisks(), this.renames && this.swapKeyspaces()])
  }

  /** The present names of the workload's keyspaces, once the cluster has healed. */
  finalKeyspaces(): string[] {
    const isKnown = (name: string) =>
      this.world.cluster.running.some(({ node }) => node.cluster.keyspace(name) !== undefined)
    return [this.keyspace, ...this.spares].filter(isKnown)
  }

  private async fillDisks(): Promise<void> {
    const { all } = this.world.cluster
    while (await this.isActiveAfter(EVERY_MS)) {
      for (const node of all) node.reportedFreeBytesMax = FREE_BYTES
      this.world.areDisksFull = true
      await this.isActiveAfter(2 * FOR_MS)
      this.world.areDisksFull = false
      for (const node of all) node.reportedFreeBytesMax = Infinity
    }
  }

  /** Any call may fail or take effect late, so each round tries all that may be needed. */
  private async swapKeyspaces(): Promise<void> {
    const { keyspace, spares } = this
    for (const name of [keyspace, ...spares.slice(1)]) {
      const request = new wire.CreateKeyspaceRequest({ name })
      while (!(await this.call((node) => createKeyspace(node, request)))) {
        if (!(await this.isActiveAfter(FOR_MS))) return
      }
    }
    const rename = (name: string, newName: string) =>
      this.call((node) => renameKeyspace(node, new wire.RenameKeyspaceRequest({ name, newName })))
    for (let order = spares; await this.isActiveAfter(EVERY_MS); order = order.toReversed()) {
      for (const spare of order) if (await rename(keyspace, spare)) break
      await this.isActiveAfter(FOR_MS)
      for (const spare of order.toReversed()) if (await rename(spare, keyspace)) break
    }
  }

  /** Whether the call is known to have succeeded. */
  private async call(send: (node: Node) => Promise<unknown>): Promise<boolean> {
    const { cluster, trace } = this.world
    if (cluster.running.length === 0) return false
    const sent = send(choose(this.random, cluster.running).node).then(
      () => true,
      (error: unknown) => {
        if (!(error instanceof RingKvError)) throw error
        return false
      },
    )
    const isDone = (await Promise.race([sent, this.world.pause(CALL_MS)])) === true
    trace.record('operator', Number(isDone), 0, 0, this.keyspace)
    return isDone
  }

  private async isActiveAfter(meanMs: number): Promise<boolean> {
    await this.world.pause(exponential(this.random, meanMs))
    return this.world.active
  }
}
