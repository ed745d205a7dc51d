/** A rig cluster with the default layout and slow copies, so that a test can act while they run. */
import type { PlacementMachine } from '../../../src/placement/machine.ts'
import type { Operator } from '../../../src/placement/state/operator.ts'
import { RigAdmin } from './rig-admin.ts'
import { RigCluster, type RigOptions } from './rig-cluster.ts'
import type { RigNode } from './rig-node.ts'

/** The `snapshotRate` of each node, in bytes per second. */
export const COPY_RATE = 64 * 1024

export class MovingCluster {
  readonly rig: RigCluster

  private constructor(rig: RigCluster) {
    this.rig = rig
  }

  /** @param seconds the time that one copy of all data takes */
  static async started(options: RigOptions, seconds = 0): Promise<MovingCluster> {
    const settings = { initialShards: 'default', snapshotRate: COPY_RATE, ...options.settings }
    const rig = await RigCluster.started({ ...options, settings })
    const client = rig.client(1)
    for (let key = 0; key < 4 * seconds; key++)
      await rig.waitFor(client.put(`data${key}`, 'v'.repeat(COPY_RATE / 4)))
    await rig.time.pass(2_000)
    return new MovingCluster(rig)
  }

  /** A node that stays in the cluster. */
  get member(): RigNode {
    return this.rig.running.find(({ id }) => this.placement.view.node(id)?.intent === 'member')!
  }

  get admin(): RigAdmin {
    return new RigAdmin(this.rig, this.member)
  }

  readonly call: RigAdmin['call'] = (...call) => this.rig.waitFor(this.admin.call(...call))

  /** The newest state of placement on a running node. */
  get placement(): PlacementMachine {
    return this.rig.running
      .flatMap(({ node }) => node.store.placement?.machine ?? [])
      .reduce((a, b) => (b.appliedIndex > a.appliedIndex ? b : a))
  }

  /** The nodes of the placement group and of each shard, in ascending order. */
  get layout(): number[][] {
    const { placement, shards } = this.placement.view
    return [placement!, ...shards.descriptors()].map(({ replicas }) => {
      return replicas.map(({ node }) => node).sort((a, b) => a - b)
    })
  }

  get running(): Operator[] {
    return this.placement.operators().filter(({ state }) => state === 'running')
  }

  async set(name: string, value: number): Promise<void> {
    await this.call('ChangeSettings', { settings: [{ name, value }] })
  }

  async join(id: number, labels = 'default'): Promise<RigNode> {
    const { rig } = this
    const node = rig.addJoiningNode(addressOf(id), [rig.running[0]!.address], { labels })
    await rig.time.waitFor(node.start(), 'the joining node')
    return node
  }

  until(what: string, condition: () => boolean): Promise<void> {
    return this.rig.time.until(condition, what, 120_000)
  }

  copying(): Promise<void> {
    return this.until('a copy', () => this.running.some(({ progress }) => progress.done > 10_000))
  }

  tasksEnded(): Promise<void> {
    return this.until('the end of all tasks', () => {
      return this.placement.tasks().every(({ state }) => state !== 'running')
    })
  }

  async restartPlacementLeader(downMs: number): Promise<void> {
    const { rig } = this
    const { id } = rig.running.find(({ node }) => node.store.placement?.serving)!
    rig.crash(id)
    await rig.time.pass(downMs)
    await rig.start(id)
  }
}

export function addressOf(id: number): string {
  return `127.0.0.1:${7400 + id}`
}
