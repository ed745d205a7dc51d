/** A simulated node with two clients, and the conditions that locks and queues must outlast. */
import assert from 'node:assert/strict'
import { keyspaceId } from '../../../src/base/ids.ts'
import { SeededRandom } from '../../../src/base/random.ts'
import { WorkQueue, type WorkQueueOptions } from '../../../src/client/index.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import type { Settings } from '../../../src/placement/state/settings.ts'
import { createKeyspace, renameKeyspace } from '../../../src/server/services/admin/keyspaces.ts'
import { RigCluster } from '../../cluster/rig/rig-cluster.ts'
import type { ClientProcess } from '../../sim/client-process.ts'
import { ClientFactory } from '../../sim/world.ts'

export const TIMEOUT_MS = 2_000
export const EMPTY = { waiting: 0, active: 0, dead: 0 }
const RESERVE = 2 ** 20

export class Setup {
  cluster!: RigCluster
  first!: ClientProcess
  second!: ClientProcess
  /** The process warnings of the running test, as `CODE message`. */
  warnings: string[] = []
  private factory!: ClientFactory

  /** Call it in a `describe`. Each test gets a new cluster. */
  constructor() {
    const emitWarning = process.emitWarning.bind(process)
    beforeEach(async () => {
      const settings = { initialShards: 1, diskReserve: RESERVE }
      this.cluster = await RigCluster.started({ nodes: 1, seed: 5, settings })
      this.factory = new ClientFactory(this.cluster, new SeededRandom(3))
      this.first = await this.newProcess()
      this.second = await this.newProcess()
      this.warnings = []
      process.emitWarning = ((message: string, { code }: { code: string }) => {
        this.warnings.push(`${code} ${message}`)
      }) as typeof emitWarning
    })
    afterEach(() => {
      process.emitWarning = emitWarning
      this.cluster.assertHealthy()
    })
  }

  readonly run = <Result>(promise: Promise<Result>) => this.cluster.waitFor(promise, 120_000)
  readonly pass = (ms: number) => this.cluster.time.pass(ms)
  readonly until = (what: string, isDone: () => boolean, withinMs = 15_000) =>
    this.cluster.time.until(isDone, what, withinMs)
  /** For handlers: it waits for simulated time, but does not advance it. */
  readonly sleep = (ms: number) =>
    new Promise<void>((resolve) => void this.cluster.time.after(ms, resolve))

  newProcess(): Promise<ClientProcess> {
    return this.run(this.factory.create())
  }

  queueOf({ client }: ClientProcess, options: WorkQueueOptions = {}, name = 'mail') {
    return new WorkQueue<unknown>(client, name, { visibilityTimeoutMs: TIMEOUT_MS, ...options })
  }

  /** Starts a worker, and returns the payloads that it has handled so far. */
  handledBy(queue: WorkQueue<unknown>): unknown[] {
    const handled: unknown[] = []
    queue
      .process(({ payload }) => handled.push(payload))
      .catch((error: unknown) => handled.push(error))
    return handled
  }

  deadLetters(name = 'mail') {
    const collect = async () => {
      const letters = []
      for await (const letter of this.queueOf(this.first, {}, name).deadLetters()) {
        letters.push(letter)
      }
      return letters
    }
    return this.run(collect())
  }

  setDiskFull(isFull: boolean): Promise<void> {
    const node = this.cluster.node(1)
    if (isFull) node.leaveFree(RESERVE * 0.9)
    else node.capacityBytes = Infinity
    return this.pass(3_000)
  }

  async setQuota(quotaBytes: number): Promise<void> {
    const rules = { policy: undefined, retentionMs: undefined, quotaBytes }
    const keyspace = { name: 'default', id: keyspaceId(0) }
    await this.run(this.placement.propose({ kind: 'alter-keyspace', ...keyspace, ...rules }))
    await this.pass(10_000)
    if (quotaBytes === 0) return
    await assert.rejects(this.run(this.first.client.put('more', 'x')), { code: 'QUOTA_EXCEEDED' })
  }

  async configure(changes: Partial<Settings>): Promise<void> {
    await this.run(this.placement.propose({ kind: 'set-settings', changes }))
    await this.pass(1_000)
  }

  async createKeyspace(name: string): Promise<void> {
    const request = new wire.CreateKeyspaceRequest({ name })
    await this.run(createKeyspace(this.cluster.node(1).node, request))
  }

  async renameKeyspace(name: string, newName: string): Promise<void> {
    const request = new wire.RenameKeyspaceRequest({ name, newName })
    await this.run(renameKeyspace(this.cluster.node(1).node, request))
  }

  private get placement() {
    return this.cluster.node(1).node.membership.placement
  }
}
