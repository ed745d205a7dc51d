/** A simulated cluster with a client and a repository. */
import assert from 'node:assert/strict'
import type { RestoreOptions } from '../../src/backup/restore/restore.ts'
import type { RingKvClient } from '../../src/client/index.ts'
import { callAdmin } from '../cluster/rig/rig-admin.ts'
import { RigCluster, type RigOptions } from '../cluster/rig/rig-cluster.ts'
import { RigSdk } from '../cluster/rig/rig-sdk.ts'
import { NodeTime } from '../cluster/rig/rig-time.ts'
import { BackupProcess } from './backup-process.ts'
import { MemoryStore } from './memory-store.ts'
import { contentsOf, type Stored } from './support.ts'

const PATIENCE_MS = 300_000

export class BackupRig {
  readonly cluster: RigCluster
  readonly client: RingKvClient
  store = new MemoryStore()
  private restores = 0

  private constructor(cluster: RigCluster, client: RingKvClient) {
    this.cluster = cluster
    this.client = client
  }

  /** @param afterMs the simulated time at which the cluster is created */
  static async start(options: RigOptions, afterMs = 0): Promise<BackupRig> {
    const cluster = new RigCluster(options)
    await cluster.time.pass(afterMs)
    for (const { id } of cluster.all) await cluster.start(id)
    await cluster.ready()
    return new BackupRig(cluster, await new RigSdk(cluster).connect('writer'))
  }

  get now(): number {
    return this.cluster.running[0]!.node.clock.now()
  }

  kvctl(): BackupProcess {
    return new BackupProcess(this.cluster, this.store)
  }

  wait<Value>(promise: Promise<Value>): Promise<Value> {
    return this.cluster.waitFor(promise, PATIENCE_MS)
  }

  admin<Response>(name: Parameters<typeof callAdmin>[2], request: object): Promise<Response> {
    const { running, time } = this.cluster
    return this.wait(callAdmin(running[0]!, new NodeTime(time), name, request))
  }

  /** Writes incompressible values, and returns the timestamp of the last write. */
  async fill(keyspace: string, count: number, prefix = 'key'): Promise<number> {
    const { random } = this.cluster
    const writes = Array.from({ length: count }, (_, index) => {
      const value = Uint8Array.from({ length: 200 }, () => random.integer(0, 255))
      return this.client.put(`${prefix}-${index}`, value, { keyspace })
    })
    return Math.max(...(await this.wait(Promise.all(writes))).map(({ timestamp }) => timestamp))
  }

  /** Waits until the last change of the cluster map has reached every node. */
  propagated(): Promise<void> {
    const versions = () => this.cluster.running.map(({ node }) => node.cluster.view.version)
    return this.cluster.time.until(() => new Set(versions()).size === 1, 'one cluster map')
  }

  async contents(keyspace: string): Promise<Map<string, Stored>> {
    await this.propagated()
    return this.wait(contentsOf(this.client, keyspace))
  }

  /** The names of the visible keyspaces, and the number of hidden ones. */
  async keyspaces(): Promise<{ visible: string[]; hidden: number }> {
    await this.propagated()
    const { keyspaces, imports } = await this.wait(this.kvctl().client.call('ListImports'))
    return { visible: keyspaces.toSorted(), hidden: imports.length }
  }

  /** Restores a keyspace under a new name, and returns its contents. */
  async restored(
    keyspace: string,
    options: Partial<RestoreOptions> = {},
  ): Promise<Map<string, Stored>> {
    const into = `restored-${++this.restores}`
    await this.wait(this.kvctl().restore({ keyspaces: [keyspace], into, ...options }))
    const contents = await this.contents(into)
    await this.admin('DropKeyspace', { name: into })
    return contents
  }

  /** Runs `work` until it is about to take the `count`th matching step, and pauses it there. */
  async pausedAt(
    pattern: RegExp,
    count: number,
    work: (kvctl: BackupProcess) => Promise<unknown>,
  ): Promise<{ kvctl: BackupProcess; ended: Promise<unknown> }> {
    const kvctl = this.kvctl()
    let seen = 0
    kvctl.onStep = (step) => {
      if (pattern.test(step) && ++seen === count) kvctl.time.pause()
    }
    const ended = work(kvctl).catch((error: unknown) => error)
    void ended.then((result) => assert.ok(seen >= count, `ended early: ${String(result)}`))
    await this.cluster.time.until(() => seen >= count, `step ${pattern}`, PATIENCE_MS)
    return { kvctl, ended }
  }
}
