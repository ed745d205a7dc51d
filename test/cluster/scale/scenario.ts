/**
 * The life of a large cluster of real nodes on simulated time. It bootstraps in three zones, and
 * what an idle node and an operation cost is counted. Then, under checked puts and transfers, it
 * loses a node, the placement leader and the rest of their zone, gets them back, and grows by a
 * tenth. Each phase ends as soon as its result is there.
 */
import { ClientFactory } from '../../sim/world.ts'
import type { RigNode } from '../rig/rig-node.ts'
import { Ledger } from './ledger.ts'
import { ScaleCluster } from './scale-cluster.ts'
import type { Rates } from './traffic.ts'

/** Longer than shards need to hibernate, and peers to end their monitoring. */
const QUIET_MS = 1_500
const IDLE_MS = 1_000
/** The closed loop that counts the cost of an operation has this many callers for each node. */
const CALLERS_PER_NODE = 1
/** Whole heartbeat intervals. */
const [WARM_UP_MS, COUNTED_MS] = [100, 200]
/** The load during the faults, for each node. It leaves most shards hibernating. */
const PUTS_PER_SECOND = 0.25
const TRANSFERS_PER_SECOND = 0.25
const GROWTH = 0.1
/** The scenario ends once this share of the new nodes votes. Rebalancing would go on. */
const VOTING = 0.1

export interface Phase extends Rates {
  readonly name: string
  /** Simulated time. */
  readonly seconds: number
  /** Set if the phase begins with a loss; see `Outcome`. */
  readonly outageMs: number | undefined
}

export interface Costs {
  readonly nodes: number
  readonly shards: number
  readonly idle: Rates
  /** Packets between nodes for one operation, beyond those of the idle cluster. */
  readonly put: number
  readonly get: number
  readonly transfer: number
  /** While every node coordinates transfers. */
  readonly transferring: Rates
}

export interface Outcome {
  /** Milliseconds from a loss until every shard with a lost replica has acknowledged a put. */
  readonly outageMs: Readonly<Record<'node' | 'placementLeader' | 'zone', number>>
  readonly acknowledged: number
  /** The keys that lack an acknowledged write. */
  readonly wrongKeys: readonly string[]
}

export class Scenario {
  readonly phases: Phase[] = []
  private readonly cluster: ScaleCluster
  private readonly onPhase: (phase: Phase) => void
  private ledger!: Ledger

  constructor(nodes: number, onPhase: (phase: Phase) => void = () => undefined) {
    this.cluster = new ScaleCluster(nodes)
    this.onPhase = onPhase
  }

  /** Bootstraps the cluster, and counts the packets of steady loads. Call this first. */
  async costs(): Promise<Costs> {
    const { cluster } = this
    const { rig, random } = cluster
    await this.phase('bootstrap', async () => {
      await cluster.start(rig.all)
      await cluster.until(() => cluster.isWhole, 'the bootstrap')
    })
    const { client } = await cluster.wait(new ClientFactory(rig, random).create())
    const ledger = (this.ledger = new Ledger(client, random))
    // The client dials a leader when it first has a request for it.
    await cluster.wait(Promise.all(cluster.keysOn(rig.all).map((key) => ledger.put(key))))
    await rig.time.pass(QUIET_MS)
    const idle = await this.phase('idle', () => rig.time.pass(IDLE_MS))
    await cluster.until(() => cluster.isFullyConnected, 'heartbeats between all nodes')
    const costOf = async (name: string, operation: () => Promise<void>) => {
      const { rates, perNode } = await this.closedLoop(name, operation)
      return { rates, packets: (rates.mean - idle.mean) / perNode }
    }
    const put = await costOf('puts', () => ledger.put())
    const get = await costOf('gets', () => ledger.get())
    const transfer = await costOf('transfers', () => ledger.transfer())
    return {
      nodes: rig.all.length,
      shards: cluster.view.shards.size,
      idle,
      put: put.packets,
      get: get.packets,
      transfer: transfer.packets,
      transferring: transfer.rates,
    }
  }

  /** Rejects if an operation fails, or if a node reports an error. */
  async faults(): Promise<Outcome> {
    const { cluster, ledger } = this
    const { rig } = cluster
    const stopLoad = this.openLoop()
    const leader = cluster.placementLeader!
    await cluster.giveShardTo(leader)
    await rig.time.pass(QUIET_MS)
    const zone = rig.all.filter((node) => cluster.zoneOf(node) === cluster.zoneOf(leader))
    const { placementNodes } = cluster.view
    const ledBy = ({ node }: RigNode): number =>
      [...node.store.replicas()].filter(({ serving }) => serving).length
    const [busiest] = zone
      .filter(({ id }) => !placementNodes.includes(id))
      .sort((a, b) => ledBy(b) - ledBy(a))
    const outageMs = {
      node: await this.lose('a node is lost', [busiest!]),
      placementLeader: await this.lose('the placement leader is lost', [leader], () => {
        const reports = cluster.placementLeader?.node.membership.placementService.reports()
        return reports?.nodes.length === cluster.alive.length
      }),
      zone: await this.lose('their zone is lost', zone, () => {
        const { view } = cluster
        return zone.every(({ id }) => view.node(id)!.liveness !== 'up')
      }),
    }
    await this.phase('the zone returns', async () => {
      await cluster.start(zone)
      await cluster.until(() => cluster.isWhole, 'the return')
    })
    const added = cluster.addNodes(Math.ceil(rig.all.length * GROWTH))
    await this.phase(`${added.length} nodes join`, async () => {
      await cluster.start(added)
      await cluster.until(() => added.every(({ node }) => node.ready), 'the joins')
      await cluster.until(() => this.voters(added) >= added.length * VOTING, 'the growth')
    })
    await cluster.wait(stopLoad())
    const wrongKeys = await cluster.wait(ledger.wrongKeys())
    rig.assertHealthy()
    return { outageMs, acknowledged: ledger.acknowledged, wrongKeys }
  }

  /** @param work resolves to the outage, if there is one */
  private async phase(name: string, work: () => Promise<unknown>): Promise<Phase> {
    const { time } = this.cluster.rig
    const startMs = time.nowMs
    const rates = this.cluster.countPackets()
    const outageMs = (await work()) as number | undefined
    const phase = { name, seconds: (time.nowMs - startMs) / 1000, outageMs, ...rates() }
    this.phases.push(phase)
    this.onPhase(phase)
    return phase
  }

  /** Returns the outage. The phase lasts until `isNoticed` is true as well. */
  private async lose(name: string, nodes: readonly RigNode[], isNoticed = () => true) {
    const { cluster, ledger } = this
    const { time } = cluster.rig
    const keys = cluster.keysOn(nodes)
    const phase = await this.phase(name, async () => {
      const lostMs = time.nowMs
      cluster.lose(nodes)
      await cluster.wait(Promise.all(keys.map((key) => ledger.put(key))))
      const outageMs = time.nowMs - lostMs
      await cluster.until(isNoticed, name)
      return outageMs
    })
    return phase.outageMs!
  }

  /** How many of the nodes have received a replica, and vote in its shard. */
  private voters(nodes: readonly RigNode[]): number {
    return nodes.filter(({ node }) =>
      [...node.store.replicas()].some(({ raft }) => raft.confState.voters.includes(raft.id)),
    ).length
  }

  /** `perNode` is the number of operations a second, for each node. */
  private async closedLoop(name: string, operation: () => Promise<void>) {
    const { cluster } = this
    const { time, all } = cluster.rig
    let [done, isRunning] = [0, true]
    const caller = async (): Promise<void> => {
      for (; isRunning; done++) await operation()
    }
    const callers = Promise.all(Array.from({ length: CALLERS_PER_NODE * all.length }, caller))
    await time.pass(WARM_UP_MS)
    const before = done
    const rates = await this.phase(name, () => time.pass(COUNTED_MS))
    const perNode = ((done - before) * 1000) / COUNTED_MS / all.length
    isRunning = false
    await cluster.wait(callers)
    return { rates, perNode }
  }

  /** Starts the load of the faults. Returns a function that ends it. */
  private openLoop(): () => Promise<unknown> {
    const { cluster, ledger } = this
    const started: Promise<void>[] = []
    let isRunning = true
    const repeat = async (perSecond: number, operation: () => Promise<void>): Promise<void> => {
      const intervalMs = 1000 / perSecond / cluster.rig.all.length
      while (isRunning) {
        const result = operation()
        // A failure is reported when the load ends.
        result.catch(() => undefined)
        started.push(result)
        await cluster.pause(intervalMs)
      }
    }
    void repeat(PUTS_PER_SECOND, () => ledger.put())
    void repeat(TRANSFERS_PER_SECOND, () => ledger.transfer())
    return () => {
      isRunning = false
      return Promise.all(started)
    }
  }
}
