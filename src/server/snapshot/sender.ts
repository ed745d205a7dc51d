/**
 * Gives a replica's state to a follower that fell behind the log (docs/design/03-storage.md,
 * docs/design/02-raft.md "Log lifecycle"). Everything comes from one engine snapshot, at the
 * applied index that stands in it. The follower asks for it; the Raft core is told how the transfer
 * ended.
 *
 * A follower that never asks, or stops taking, is given up after a while and gets another offer.
 * Its stream may end before it asks for the first row, and then no error reports that. An offer
 * ends with the term in which it was made, because the follower would ignore its snapshot.
 *
 * When a stream breaks, the state that the follower was getting is kept for a while. If the log
 * still reaches back to it, the next offer continues the transfer.
 */
import type { Clock, Scheduler } from '../../base/clock.ts'
import { RingKvError } from '../../base/errors.ts'
import type { NodeId, ReplicaId, ShardId } from '../../base/ids.ts'
import type { SnapshotRequest, SnapshotSource } from '../../net/peer/transport.ts'
import type { Snapshot } from '../../raft/index.ts'
import type { Engine } from '../../storage/engine.ts'
import { isVoting } from '../../shard/descriptor.ts'
import { ByteRate } from './byte-rate.ts'
import { MovePace } from './move-pace.ts'
import type { KvReplica } from '../replica/kv-replica.ts'
import type { RaftDriver } from '../multiraft/raft-driver.ts'
import type { Peers } from '../peers/peers.ts'
import { SnapshotTransfer } from './transfer.ts'

/**
 * A follower that does not ask for an offered snapshot, or for its first chunk, within this time
 * gets another offer.
 */
const PATIENCE_MS = 10_000
/**
 * A transfer ends when no chunk was asked for within this time. Receivers wait less long for a
 * chunk.
 */
const STALL_MS = 60_000
/** How long a broken transfer is kept. Meanwhile its engine snapshot holds back compaction. */
const KEPT_MS = 30_000
/** When a follower asks again if all transfers are in use. Its offer stands meanwhile. */
const RETRY_AFTER_MS = 500

interface Offer {
  readonly shard: ShardId
  readonly to: ReplicaId
  /** The term in which this node led the shard when it made the offer. */
  readonly term: number | undefined
  /** When the offer was made, or its transfer last progressed. */
  sinceMs: number
  fetching: boolean
  /** Whether the follower has asked for a chunk. */
  begun: boolean
  transfer: SnapshotTransfer | undefined
  /** Whether the transfer has ended, complete or not. */
  over: boolean
}

/** A broken transfer. */
interface Kept {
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
  /** The most transfers at once. */
  readonly concurrentMax: number
  /** The rate of all transfers together; 0 = no limit. */
  readonly bytesPerSecond: number
  /** By how much this process was late since the last call, at most. */
  readonly lateMs: () => number
  readonly replica: (shard: ShardId) => KvReplica | undefined
  /** Index of the first entry that this node's log of the shard still has. */
  readonly firstIndexOf: (shard: ShardId) => number
}

export class SnapshotSender {
  private readonly options: SnapshotSenderOptions
  private readonly offers = new Map<string, Offer>()
  private readonly kept = new Map<string, Kept>()
  /**
   * Offers whose transfer is under way, even if a later offer to the same follower has replaced
   * them.
   */
  private readonly sending = new Set<Offer>()
  private readonly rate: ByteRate
  private readonly pace = new MovePace()

  constructor(options: SnapshotSenderOptions) {
    this.options = options
    this.rate = new ByteRate(options.clock, options.scheduler, options.bytesPerSecond)
  }

  /**
   * What the Raft core may offer now: the state as applied. The transfer sends that state or a
   * newer one.
   */
  snapshotOf(shard: ShardId): Snapshot | 'fetching' {
    const replica = this.options.replica(shard)
    if (replica === undefined) return 'fetching'
    const { appliedIndex, appliedTerm, confState } = replica.machine
    return { index: appliedIndex, term: appliedTerm, confState, data: NO_DATA }
  }

  offered(shard: ShardId, to: ReplicaId): void {
    const sinceMs = this.options.clock.monotonicMs()
    const state = { fetching: false, begun: false, transfer: undefined, over: false }
    const term = this.options.driver.replica(shard)?.node.term
    this.offers.set(offerKey(shard, to), { shard, to, term, sinceMs, ...state })
  }

  /** A follower asks for the snapshot that was offered to it. */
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
      const message = `shard ${shard} was split off just now and still copies lists`
      throw new RingKvError('OVERLOADED', message, { retryAfterMs: RETRY_AFTER_MS })
    }
    this.endDeposed()
    if (this.sending.size >= this.options.concurrentMax) {
      const message = `${this.sending.size} snapshots are being sent already`
      throw new RingKvError('OVERLOADED', message, { retryAfterMs: RETRY_AFTER_MS })
    }
    offer.fetching = true
    this.sending.add(offer)
    try {
      const known = this.takeKept(offer, resume)
      const transfer = known ?? (await this.freeze(shard))
      if (offer.over) {
        await transfer.close()
        throw new RingKvError('NOT_LEADER', `the offer of a snapshot of shard ${shard} has ended`)
      }
      offer.transfer = transfer
      return transfer.from(
        known === undefined ? 0 : resume!.chunks,
        async (bytes) => {
          offer.begun = true
          // While moves get a part of the rate only, a byte costs as much as several.
          await this.rate.take(bytes / this.pace.shareOf(this.isRepair(shard)))
          offer.sinceMs = clock.monotonicMs()
        },
        (complete) => this.ended(offer, complete),
      )
    } catch (error) {
      await this.ended(offer, false)
      throw error
    }
  }

  /** Call once a second. Gives up followers that never came, or that went away. */
  tick(): void {
    const { clock, driver, lateMs } = this.options
    const now = clock.monotonicMs()
    this.pace.look(lateMs(), driver.takeSlowness())
    for (const offer of this.offers.values()) {
      if (!offer.fetching && now - offer.sinceMs > PATIENCE_MS) this.report(offer, false)
    }
    this.endDeposed()
    for (const offer of this.sending) {
      const patienceMs = offer.begun ? STALL_MS : PATIENCE_MS
      if (this.isLost(offer) || now - offer.sinceMs > patienceMs) void this.ended(offer, false)
    }
    for (const [key, { sinceMs }] of this.kept) if (now - sinceMs > KEPT_MS) this.drop(key)
  }

  private endDeposed(): void {
    for (const offer of this.sending) if (this.isDeposed(offer)) void this.ended(offer, false)
  }

  /** Whether this node has lost the leadership under which it made the offer. */
  private isDeposed({ shard, term }: Offer): boolean {
    const node = this.options.driver.replica(shard)?.node
    return node === undefined || !node.isLeader || node.term !== term
  }

  /** Whether the follower's node is silent. When it comes back, it may continue the transfer. */
  private isLost({ shard, to }: Offer): boolean {
    const place = this.options.replica(shard)?.nodeOf(to)
    return place === undefined || !this.options.peers.isLive(place)
  }

  /** Whether a voter of the shard is silent: the snapshot makes its loss good. */
  private isRepair(shard: ShardId): boolean {
    const { peers, replica } = this.options
    const { replicas = [] } = replica(shard)?.descriptor ?? {}
    return replicas.some(({ role, node }) => {
      return isVoting(role) && node !== this.options.self && !peers.isLive(node)
    })
  }

  private async freeze(shard: ShardId): Promise<SnapshotTransfer> {
    const { engine, driver } = this.options
    await driver.pump.caughtUp()
    return SnapshotTransfer.of(engine.snapshot(), shard)
  }

  /**
   * The kept transfer, if the follower wants to continue it and the log reaches back to its index.
   */
  private takeKept(
    { shard, to }: Offer,
    resume: SnapshotRequest['resume'],
  ): SnapshotTransfer | undefined {
    const key = offerKey(shard, to)
    const transfer = this.kept.get(key)?.transfer
    const fits =
      resume !== undefined &&
      transfer?.index === resume.index &&
      transfer.reaches(resume.chunks) &&
      transfer.index + 1 >= this.options.firstIndexOf(shard)
    if (fits) this.kept.delete(key)
    else this.drop(key)
    return fits ? transfer : undefined
  }

  private drop(key: string): void {
    void this.kept.get(key)?.transfer.close()
    this.kept.delete(key)
  }

  private async ended(offer: Offer, complete: boolean): Promise<void> {
    if (offer.over) return
    offer.over = true
    this.sending.delete(offer)
    this.report(offer, complete)
    const { transfer } = offer
    if (transfer === undefined) return
    if (complete || this.isDeposed(offer)) {
      await transfer.close()
      return
    }
    const key = offerKey(offer.shard, offer.to)
    this.drop(key)
    this.kept.set(key, { transfer, sinceMs: this.options.clock.monotonicMs() })
  }

  private report(offer: Offer, complete: boolean): void {
    const key = offerKey(offer.shard, offer.to)
    // This node may have offered another snapshot meanwhile: that offer reports for itself.
    if (this.offers.get(key) !== offer) return
    this.offers.delete(key)
    this.options.driver.replica(offer.shard)?.node.reportSnapshot(offer.to, complete)
    this.options.driver.touch(offer.shard)
  }
}

const NO_DATA = new Uint8Array()

function offerKey(shard: ShardId, to: ReplicaId): string {
  return `${shard}/${to}`
}
