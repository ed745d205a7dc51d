/**
 * A background load for cluster tests: simulator workloads that run while the test injects faults
 * or changes the cluster. At the end their invariants must hold and their histories must be
 * strictly serializable.
 */
import assert from 'node:assert/strict'
import { SeededRandom } from '../../../src/base/random.ts'
import type { Client } from '../../../src/client/api/client.ts'
import { checkText } from '../../checkers/report.ts'
import type { ClientProcess } from '../../sim/client-process.ts'
import { Trace } from '../../sim/trace.ts'
import { WORKLOADS, type WorkloadName } from '../../sim/workloads/index.ts'
import type { Workload } from '../../sim/workloads/workload.ts'
import { ClientFactory, type World } from '../../sim/world.ts'
import type { RigCluster } from './rig-cluster.ts'

const NAMES: readonly WorkloadName[] = ['counters', 'lists', 'bank', 'keys']
const ENDS_WITHIN_MS = 90_000

export class CheckedLoad implements World {
  active = true
  readonly pace: number
  readonly cluster: RigCluster
  readonly random: SeededRandom
  readonly trace: Trace
  private readonly clients: ClientFactory
  private readonly workloads: readonly Workload[]
  private readonly running: Promise<unknown>
  private failure: unknown

  /**
   * Starts the load immediately.
   * @param pace multiplier for the workers' pauses
   */
  constructor(cluster: RigCluster, seed = 1, names = NAMES, pace = 1) {
    this.pace = pace
    this.cluster = cluster
    this.random = new SeededRandom(seed)
    this.trace = new Trace(() => cluster.time.nowMs)
    this.clients = new ClientFactory(cluster, this.random.fork())
    this.workloads = names.map((name) => WORKLOADS[name](this))
    this.running = Promise.all(this.workloads.map((workload) => workload.run()))
    this.running.catch((error: unknown) => this.violation(error))
  }

  /** Stops the clients and verifies their results. */
  async finish(): Promise<void> {
    const { cluster, workloads } = this
    this.active = false
    await cluster.waitFor(this.running, ENDS_WITHIN_MS)
    for (const workload of workloads) await cluster.waitFor(workload.verify(), ENDS_WITHIN_MS)
    assert.equal(this.failure, undefined)
    for (const { name, history } of workloads.map((it) => ({
      name: it.name,
      history: it.history?.(),
    }))) {
      if (history === undefined) continue
      const { kind, lines } = history
      assert(lines.length > 20, `only ${lines.length} events of ${name}`)
      const file = `${name}.jsonl`
      const [report] = checkText(lines.join('\n'), file, { kind, model: 'strictSerializable' })
      assert.equal(report!.verdict, 'valid', report!.explanation)
    }
    for (const shard of cluster.shards) await cluster.assertEqualReplicas(shard)
  }

  async newClient(): Promise<Client> {
    return (await this.newClientProcess()).client
  }

  newClientProcess(actor?: string): Promise<ClientProcess> {
    return this.clients.create(actor)
  }

  pause(ms: number): Promise<void> {
    return new Promise((resolve) => this.cluster.time.after(ms, resolve))
  }

  violation(error: unknown): void {
    this.active = false
    this.failure ??= error
  }
}
