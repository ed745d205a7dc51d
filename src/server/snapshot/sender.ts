/**
 * Streams Raft snapshots to followers that have fallen behind the truncated log. All data comes
 * from one engine snapshot, at the applied index stored in it. The leader sends an offer, the
 * follower pulls the data, and the result is reported to the Raft core.
 *
 * A follower that never fetches the snapshot, or stops reading, times out and gets another offer.
 * The timeout is needed because a stream that ends before the first chunk is requested reports no
 * error. An offer expires with the term in which it was made, because the follower would ignore its
 * snapshot.
 *
 * When a stream breaks, its engine snapshot is retained for a while. If the log still reaches back
 * to that index, the next offer resumes the transfer.
 */
import type { Clock, Scheduler } from '../../base/clock.ts'
import { RingKvError } from '../../base/errors.ts'
import type { NodeId, ReplicaId, ShardId } from '../../base/ids.ts'
import type { Meters } from '../../metrics/meters.ts'
import type { SnapshotRequest, SnapshotSource } from '../../net/peer/transport.ts'
import type { Snapshot } from '../../raft/index.ts'
import type { Engine } from '../../storage/engine.ts'
import { isVoting } from '../../shard/descriptor.ts'
import { ByteRateLimiter } from './byte-rate-limiter.ts'
import { SnapshotThrottle } from './snapshot-throttle.ts'
import type { KvReplica } from '../replica/kv-replica.ts'
import type { RaftDriver } from '../multiraft/raft-driver.ts'
import type { Peers } from '../peers/peers.ts'
import { SnapshotTransfer } from './transfer.ts'

/**
 * A follower that does not request an offered snapshot, or its first chunk, within this many
 * milliseconds gets another offer.
 */
const START_TIMEOUT_MS = 10_000
/**
 * A transfer fails when no chunk is requested for this long, in milliseconds. Receivers time out
 * sooner.
 */
const STALL_TIMEOUT_MS = 60_000
/**
 * How long an interrupted transfer is retained, in milliseconds. Its engine snapshot holds back
 * compaction meanwhile.
 */
const RETAIN_MS = 30_000
/**
 * The retry hint for a follower when all transfer slots are in use, in milliseconds. Its offer
 * stays valid.
 */
const RETRY_AFTER_MS = 500

interface Offer {
  readonly shard: ShardId
  readonly to: ReplicaId
  /** The term in which this node, as leader, made the offer. */
  readonly term: number | undefined
  /** Monotonic time of the offer or of the transfer's last progress, in milliseconds. */
  sinceMs: number
  fetching: boolean
  /** Whether the follower has requested a chunk. */
  started: boolean
  transfer: SnapshotTransfer | undefined
  /** Whether the transfer has ended, successfully or not. */
  isFinished: boolean
}

/** An interrupted transfer that can be resumed. */
interface RetainedTransfer {
  readonly transfer: SnapshotTransfer
  readonly sinceMs: number
}

export interface SnapshotSenderOptions {
  readonly self: NodeId
  readonly engine: Engine
  readonly driver: RaftDriver
  readonly peers: Pick<Peers, 'isLive'>
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly meters: Pick<Meters, 'snapshots' | 'snapshotBytes'>
  /** Maximum number of concurrent transfers. */
  readonly concurrentMax: number
  /** Combined rate limit of all transfers; 0 = unlimited. */
  readonly bytesPerSecond: number
  /** The maximum event loop lag since the last call, in milliseconds. */
  readonly lateMs: () => number
  readonly replica: (shard: ShardId) => KvReplica | undefined
  /** The index of the oldest entry in this node's Raft log of the shard. */
  readonly firstIndexOf: (shard: ShardId) => number
}

export class SnapshotSender {
  private readonly options: SnapshotSenderOptions
  private readonly offers = new Map<string, Offer>()
  private readonly retained = new Map<string, RetainedTransfer>()
  /**
   * Offers with a transfer in progress, including those that a later offer to the same follower has
   * replaced.
   */
  private readonly sending = new Set<Offer>()
  private readonly rate: ByteRateLimiter
  private readonly throttle = new SnapshotThrottle()

  constructor(options: SnapshotSenderOptions) {
    this.options = options
    this.rate = new ByteRateLimiter(options.clock, options.scheduler, options.bytesPerSecond)
  }

  /**
   * The snapshot metadata for the Raft core to offer: the applied state. The transfer sends that
   * state or a newer one.
   */
  snapshotOf(shard: ShardId): Snapshot | 'fetching' {
    const replica = this.options.replica(shard)
    if (replica === undefined) return 'fetching'
    const { appliedIndex, appliedTerm, confState } = replica.machine
    return { index: appliedIndex, term: appliedTerm, confState, data: NO_DATA }
  }

  offered(shard: ShardId, to: ReplicaId): void {
    const sinceMs = this.options.clock.monotonicMs()
    const state = { fetching: false, started: false, transfer: undefined, isFinished: false }
    const term = this.options.driver.replica(shard)?.raft.term
    this.offers.set(offerKey(shard, to), { shard, to, term, sinceMs, ...state })
  }

  /** Whether the follower is reading a snapshot. `tick` ends a transfer that stalls. */
  isSending(shard: ShardId, to: ReplicaId): boolean {
    return [...this.sending].some((offer) => {
      return offer.shard === shard && offer.to === to && offer.started
    })
  }

  /** Handles a follower's request for the snapshot that it was offered. */
  async send({ shard, replica: to, resume }: SnapshotRequest): Promise<SnapshotSource> {
    const { clock } = this.options
    const offer = this.offers.get(offerKey(shard, to))
    if (offer === undefined || offer.fetching || this.isDeposed(offer)) {
      throw new RingKvError(
        'NOT_LEADER',
        `no snapshot of shard ${shard} is offered to replica ${to}`,
      )
    }
    offer.sinceMs = clock.monotonicMs()
    if ((this.options.replica(shard)?.machine.inherits.length ?? 0) > 0) {
      const message = `shard ${shard} was just created by a split and is still copying its garbage lists`
      throw new RingKvError('OVERLOADED', message, { retryAfterMs: RETRY_AFTER_MS })
    }
    this.abortDeposedTransfers()
    if (this.sending.size >= this.options.concurrentMax) {
      const message = `${this.sending.size} snapshots are already being sent`
      throw new RingKvError('OVERLOADED', message, { retryAfterMs: RETRY_AFTER_MS })
    }
    offer.fetching = true
    this.sending.add(offer)
    try {
      const resumed = this.takeRetained(offer, resume)
      const transfer = resumed ?? (await this.createTransfer(shard))
      if (offer.isFinished) {
        await transfer.close()
        throw new RingKvError('NOT_LEADER', `the snapshot offer for shard ${shard} has expired`)
      }
      offer.transfer = transfer
      return transfer.streamFrom(
        resumed === undefined ? 0 : resume!.chunks,
        async (bytes) => {
          offer.started = true
          // While transfers are throttled, each byte is charged at a multiple.
          await this.rate.take(bytes / this.throttle.shareOf(this.isRepair(shard)))
          offer.sinceMs = clock.monotonicMs()
          this.options.meters.snapshotBytes.sent += bytes
        },
        (complete) => this.finish(offer, complete),
      )
    } catch (error) {
      await this.finish(offer, false)
      throw error
    }
  }

  /**
   * Call once per second. Updates the throttle, and times out followers that never fetched or have
   * stalled.
   */
  tick(): void {
    const { clock, driver, lateMs } = this.options
    const now = clock.monotonicMs()
    this.throttle.update(lateMs(), driver.takeSlowness())
    for (const offer of this.offers.values()) {
      if (!offer.fetching && now - offer.sinceMs > START_TIMEOUT_MS) this.report(offer, false)
    }
    this.abortDeposedTransfers()
    for (const offer of this.sending) {
      const timeoutMs = offer.started ? STALL_TIMEOUT_MS : START_TIMEOUT_MS
      if (this.isFollowerDown(offer) || now - offer.sinceMs > timeoutMs)
        void this.finish(offer, false)
    }
    for (const [key, { sinceMs }] of this.retained)
      if (now - sinceMs > RETAIN_MS) this.dropRetained(key)
  }

  private abortDeposedTransfers(): void {
    for (const offer of this.sending) if (this.isDeposed(offer)) void this.finish(offer, false)
  }

  /** Whether this node has lost the leadership under which it made the offer. */
  private isDeposed({ shard, term }: Offer): boolean {
    const raft = this.options.driver.replica(shard)?.raft
    return raft === undefined || !raft.isLeader || raft.term !== term
  }

  /** Whether the follower's node is not live. It can resume the transfer when it returns. */
  private isFollowerDown({ shard, to }: Offer): boolean {
    const node = this.options.replica(shard)?.nodeOf(to)
    return node === undefined || !this.options.peers.isLive(node)
  }

  /** Whether a voter of the shard is not live, in which case the snapshot restores redundancy. */
  private isRepair(shard: ShardId): boolean {
    const { peers, replica } = this.options
    const { replicas = [] } = replica(shard)?.descriptor ?? {}
    return replicas.some(({ role, node }) => {
      return isVoting(role) && node !== this.options.self && !peers.isLive(node)
    })
  }

  private async createTransfer(shard: ShardId): Promise<SnapshotTransfer> {
    const { engine, driver } = this.options
    await driver.pump.caughtUp()
    return SnapshotTransfer.of(engine.snapshot(), shard)
  }

  /**
   * The retained transfer, if the follower wants to resume it and the log still reaches back to its
   * index.
   */
  private takeRetained(
    { shard, to }: Offer,
    resume: SnapshotRequest['resume'],
  ): SnapshotTransfer | undefined {
    const key = offerKey(shard, to)
    const transfer = this.retained.get(key)?.transfer
    const canResume =
      resume !== undefined &&
      transfer?.index === resume.index &&
      transfer.canResumeAt(resume.chunks) &&
      transfer.index + 1 >= this.options.firstIndexOf(shard)
    if (canResume) this.retained.delete(key)
    else this.dropRetained(key)
    return canResume ? transfer : undefined
  }

  private dropRetained(key: string): void {
    void this.retained.get(key)?.transfer.close()
    this.retained.delete(key)
  }

  private async finish(offer: Offer, complete: boolean): Promise<void> {
    if (offer.isFinished) return
    offer.isFinished = true
    this.sending.delete(offer)
    this.report(offer, complete)
    if (complete) this.options.meters.snapshots.sent++
    const { transfer } = offer
    if (transfer === undefined) return
    if (complete || this.isDeposed(offer)) {
      await transfer.close()
      return
    }
    const key = offerKey(offer.shard, offer.to)
    this.dropRetained(key)
    this.retained.set(key, { transfer, sinceMs: this.options.clock.monotonicMs() })
  }

  private report(offer: Offer, complete: boolean): void {
    const key = offerKey(offer.shard, offer.to)
    // This node may have made a newer offer since, which reports its own result.
    if (this.offers.get(key) !== offer) return
    this.offers.delete(key)
    this.options.driver.replica(offer.shard)?.raft.reportSnapshot(offer.to, complete)
    this.options.driver.touch(offer.shard)
  }
}

const NO_DATA = new Uint8Array()

function offerKey(shard: ShardId, to: ReplicaId): string {
  return `${shard}/${to}`
}
