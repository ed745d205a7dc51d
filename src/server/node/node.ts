/**
 * The lifecycle of a node: startup, periodic work and shutdown. compose.ts builds its subsystems.
 * Time, randomness, disk and network all come from `NodeEnvironment`, so the simulator runs exactly
 * this code.
 */
import type { Timer } from '../../base/clock.ts'
import type { NodeId } from '../../base/ids.ts'
import { MIGRATING } from '../../migrations/cluster.ts'
import type { MapDelta } from '../../placement/map/cluster-view.ts'
import { replicaOn } from '../../shard/descriptor.ts'
import { isHealthy } from '../common/peers/peer-health.ts'
import { ComposedNode } from './compose.ts'
import { GracefulShutdown } from './graceful-shutdown.ts'

const SECOND_MS = 1_000
/** Interval between checks of the clock, the free disk space and the cache sizes. */
const POLL_MS = 200
/** While reads wait for memory, a client that reads nothing for this long is evicted. */
const STALLED_SECONDS = 2

export class Node extends ComposedNode {
  private timers: Timer[] = []
  private shutdown: GracefulShutdown | undefined
  private isStopped = false
  private wasMigrating = false
  private ticksToPoll = 0
  /** The map version and the number of replicas at the last `connectToReplicaPeers`. */
  private connectedFor = ''

  /** Restores the replicas from disk and starts all subsystems. */
  async start(): Promise<void> {
    const { scheduler } = this.environment
    this.cluster.onChange((delta) => this.mapChanged(delta))
    // Peers request votes as soon as the first replica is restored, so this check must come first.
    this.membership.checkDowntime()
    await this.store.start()
    this.peers.start()
    this.connectToReplicaPeers()
    await this.membership.start()
    this.ticker.start((count) => this.tick(count))
    this.timers = [
      scheduler.every(SECOND_MS, () => this.everySecond()),
      scheduler.every(this.config.checkpointInterval, () => void this.checkpoint()),
    ]
  }

  /**
   * Prepares a graceful shutdown: transfers leaderships and finishes the requests in
   * flight. Call `stop` afterwards. A second call makes the first one return at once.
   * @param withinMs the longest time that this may take
   * @param openRequests returns the number of client requests that have no response yet
   * @param onEvicted called once this node leads no shard that another node could lead
   */
  async prepareShutdown(
    withinMs: number,
    openRequests: () => number = () => 0,
    onEvicted: () => void = () => undefined,
  ): Promise<void> {
    if (this.shutdown !== undefined) {
      this.shutdown.finishNow()
      return
    }
    const { fitness } = this
    const { gateway, transactions } = this.requests
    const { nodes } = this.peers
    const { clock, scheduler } = this.environment
    this.shutdown = new GracefulShutdown(
      {
        clock,
        scheduler,
        evictLeaders: () => fitness.evictLeaders(),
        inFlight: () => openRequests() + transactions.committing,
        sessions: () => gateway.sessionCount,
        clusterStaysUp: () =>
          nodes.size === 0 || [...nodes].some((peer) => this.keepsRunning(peer)),
        onEvicted,
        rejectRequests: () => gateway.rejectAll(),
      },
      withinMs,
    )
    this.environment.engine.stopCompactions?.()
    fitness.markStopping()
    gateway.drain()
    await this.shutdown.drain()
  }

  /**
   * Stops all subsystems, and waits for the disk writes in flight. The caller may then disconnect,
   * and close the log and the engine.
   */
  async stop(): Promise<void> {
    if (this.isStopped) return
    this.isStopped = true
    this.ticker.stop()
    for (const timer of this.timers) timer.cancel()
    this.environment.engine.stopCompactions?.()
    this.maintenance.stop()
    this.membership.stop()
    this.requests.stopAccepting()
    this.store.stop()
    this.peers.stop()
    await this.driver.stop()
    this.requests.stop()
    await this.scanCache.stop()
  }

  /** Closes the connections to all peers. */
  disconnect(): void {
    this.transport.close()
  }

  /** Why this node should not receive client traffic; undefined when it is ready. */
  get notReadyBecause(): string | undefined {
    const { rejection } = this.membership.registration
    const { leaderlessCount } = this.store
    if (this.shutdown !== undefined) return 'the node is stopping'
    if (rejection !== undefined) return `the cluster rejects this node: ${rejection}`
    if (this.cluster.view.shards.size === 0) return 'the node has not received the cluster map yet'
    if (this.cluster.isMigrating) return MIGRATING
    if (!this.peers.time.known) return 'the node has not synchronized its clock with its peers yet'
    if (leaderlessCount > 0) return `${leaderlessCount} shards here have no leader yet`
    return undefined
  }

  get ready(): boolean {
    return this.notReadyBecause === undefined
  }

  /** Limits the head and log caches to `share` (0 to 1) of their sizes, under memory pressure. */
  limitCachesTo(share: number): void {
    this.store.limitCachesTo(share)
    this.environment.raftLog.limitCacheTo(share)
  }

  private keepsRunning(peer: NodeId): boolean {
    return this.peers.isLive(peer) && !this.peers.healthOf(peer).stopping
  }

  private tick(count: number): void {
    const { peers } = this
    this.membership.tick()
    peers.tick(count, this.driver)
    this.requests.gateway.setCutOff(peers.isInMinority)
    this.store.tickWatches()
    this.ticksToPoll -= count
    // A starting node polls at every tick, so that it serves as soon as it knows cluster time.
    if (this.ticksToPoll <= 0 || !peers.time.known) this.poll()
  }

  private poll(): void {
    this.ticksToPoll = Math.round(POLL_MS / this.config.raftTick)
    this.peers.compareClocks()
    this.maintenance.indexLag.update()
    this.fitness.update()
    this.store.trimCaches()
    this.scanCache.poll()
  }

  private everySecond(): void {
    const { signals } = this
    signals.everySecond()
    this.load.everySecond(signals.lastSecond)
    this.pacer.everySecond()
    this.pipelining.everySecond(signals.roundTrips.typicalMs, signals.loop.idleShare)
    this.latency.everySecond(!this.fitness.diskSpace.isShort)
    // No heartbeat may have the new latencies without the flag that follows from them.
    this.fitness.update()
    this.pools.responses.evictStalled(STALLED_SECONDS)
    this.membership.everySecond()
    this.peers.everySecond()
    this.connectToReplicaPeers()
    this.maintenance.everySecond()
    this.store.everySecond()
    this.requests.everySecond()
    const { localHealth, latencies } = this.peers.heartbeats
    const cpuLoad = isHealthy(localHealth) ? signals.lastSecond.cpuLoad : undefined
    this.requests.gateway.cpu.everySecond(cpuLoad, latencies.farthestMs())
    this.stats.everySecond()
    this.diagnostics.everySecond()
  }

  private connectToReplicaPeers(): void {
    const { cluster, store, transport } = this
    const state = `${cluster.view.version} ${store.count}`
    if (state === this.connectedFor) return
    this.connectedFor = state
    const descriptors = [...store.replicas()].map(({ shard, descriptor }) => {
      // A replica that waits for its first snapshot does not know its peers yet.
      return cluster.view.shards.byShard(shard) ?? descriptor
    })
    const nodes = descriptors.flatMap(({ replicas }) => replicas.map(({ node }) => node))
    transport.keepConnected?.(new Set(nodes))
  }

  private async checkpoint(): Promise<void> {
    try {
      await this.driver.pump.checkpoint()
    } catch (error) {
      this.environment.fatal(error)
    }
  }

  private mapChanged(delta: MapDelta): void {
    if (!this.membership.mapChanged()) return
    this.store.mapChanged(delta)
    this.peers.mapChanged(delta)
    // Leaders wait for the end of a migration as they do for cluster time.
    if (this.wasMigrating && !this.cluster.isMigrating) this.store.timeKnown()
    this.wasMigrating = this.cluster.isMigrating
    // New replicas contact their peers, whose addresses must be known by then.
    const { self } = this
    const isAffected =
      delta.nodes.some(({ id }) => id === self) ||
      delta.descriptors.some((descriptor) => replicaOn(descriptor, self) !== undefined)
    if (isAffected) this.store.createMissing()
  }
}
