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
 *
 * A snapshot that is larger than the follower's free disk space is not sent. The offer then times
 * out, which paces the attempts. See refusals.ts for a follower that stays without room.
 */
import { RingKvError } from '../../../base/errors.ts'
import type { ReplicaId, ShardId } from '../../../base/ids.ts'
import type { ReplicaAlarm } from '../../../net/peer/check-codec.ts'
import type { SnapshotRequest, SnapshotSource } from '../../../net/peer/transport.ts'
import type { Snapshot } from '../../../raft/index.ts'
import { isVoting } from '../../../shard/descriptor.ts'
import type { NodeContext } from '../../common/context/node-context.ts'
import { URGENT_SHARE } from '../../flow/scheduling/pacer.ts'
import { followerKey, type CatchUp, type CatchUps } from './catch-ups.ts'
import { noRoomText } from './disk-room.ts'
import { Refusals } from './refusals.ts'
import { snapshotBytes } from '../../../shard/state/snapshot-size.ts'
import type { OutgoingSnapshots, SnapshotProgress } from '../replica/environment.ts'
import type { KvReplica } from '../replica/kv-replica.ts'
import type { RaftDriver } from '../multiraft/raft-driver.ts'
import type { Peers } from '../../common/peers/peers.ts'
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
/**
 * A chunk is paced in steps of at most this long, in milliseconds. Each step counts as progress, so
 * a transfer does not time out at a low rate.
 */
const PACE_STEP_MS = 250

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

export interface SnapshotSenderOptions extends Pick<
  NodeContext,
  'self' | 'engine' | 'clock' | 'scheduler' | 'meters' | 'pacer'
> {
  readonly driver: RaftDriver
  readonly peers: Pick<Peers, 'isLive'>
  readonly catchUps: CatchUps
  /** Maximum number of concurrent transfers. */
  readonly concurrentMax: number
  /** The least fraction of the rate that the pacer must leave, because the log is filling up. */
  readonly shareMin: () => number
  readonly replica: (shard: ShardId) => KvReplica | undefined
  /** The index of the oldest entry in this node's Raft log of the shard. */
  readonly firstIndexOf: (shard: ShardId) => number
}

export class SnapshotSender implements OutgoingSnapshots {
  private readonly options: SnapshotSenderOptions
  private readonly offers = new Map<string, Offer>()
  private readonly retained = new Map<string, RetainedTransfer>()
  /**
   * Offers with a transfer in progress, including those that a later offer to the same follower has
   * replaced.
   */
  private readonly sending = new Set<Offer>()
  /** Monotonic time at which each open transfer took its engine snapshot, in milliseconds. */
  private readonly openedMs = new Map<SnapshotTransfer, number>()
  private readonly refusals: Refusals

  constructor(options: SnapshotSenderOptions) {
    this.options = options
    this.refusals = new Refusals(options.clock, (shard) => options.driver.replica(shard)?.raft)
  }

  /** When the oldest open transfer started, in monotonic milliseconds; Infinity = none is open. */
  get oldestTransferMs(): number {
    return Math.min(...this.openedMs.values())
  }

  hasCatchUp(shard: ShardId): boolean {
    return this.options.catchUps.all.some((catchUp) => catchUp.shard === shard)
  }

  /** Undefined unless the follower is reading a snapshot. `tick` ends a transfer that stalls. */
  progressOf(shard: ShardId, to: ReplicaId): SnapshotProgress | undefined {
    const isTheirs = (each: Offer | CatchUp): boolean => each.shard === shard && each.to === to
    const isReading = [...this.sending].some((offer) => isTheirs(offer) && offer.started)
    return isReading ? this.options.catchUps.all.find(isTheirs) : undefined
  }

  refusalOf(shard: ShardId, to: ReplicaId): string {
    return this.refusals.textOf(shard, to)
  }

  /** Alarms for the voters that have long had no room for their snapshot. */
  alarms(): ReplicaAlarm[] {
    return this.refusals.alarms((shard, to) => {
      const { replicas = [] } = this.options.replica(shard)?.descriptor ?? {}
      return replicas.find(({ replica, role }) => replica === to && isVoting(role))?.node
    })
  }

  /** Ends the catch-up and its transfer, so that the follower starts over with a newer snapshot. */
  abort({ shard, to }: CatchUp): void {
    this.options.catchUps.end({ shard, to })
    for (const offer of this.sending)
      if (offer.shard === shard && offer.to === to) void this.finish(offer, false)
    this.dropRetained(followerKey(shard, to))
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
    this.offers.set(followerKey(shard, to), { shard, to, term, sinceMs, ...state })
  }

  /** Handles a follower's request for the snapshot that it was offered. */
  async send(request: SnapshotRequest): Promise<SnapshotSource> {
    const { clock, catchUps, meters } = this.options
    const { shard, replica: to, resume } = request
    const offer = this.offers.get(followerKey(shard, to))
    const machine = this.options.replica(shard)?.machine
    if (machine === undefined || offer === undefined || !this.isOpen(offer)) {
      throw new RingKvError(
        'NOT_LEADER',
        `no snapshot of shard ${shard} is offered to replica ${to}`,
      )
    }
    offer.sinceMs = clock.monotonicMs()
    if (machine.inherits.length > 0) {
      const message = `shard ${shard} was just created by a split and is still copying its garbage lists`
      throw new RingKvError('OVERLOADED', message, { retryAfterMs: RETRY_AFTER_MS })
    }
    const resumed = this.resumable(offer, resume)
    const firstChunk = resumed === undefined ? 0 : resume!.chunks
    const totalBytes = snapshotBytes(machine.usage())
    // The room is checked even while all slots are in use. Otherwise the transfers that replace
    // voters without room would let their alarms expire, and placement would cancel them.
    this.checkRoom(offer, totalBytes - (resumed?.offsetOf(firstChunk) ?? 0), request)
    this.abortDeposedTransfers()
    if (this.sending.size >= this.options.concurrentMax) {
      const message = `${this.sending.size} snapshots are already being sent`
      throw new RingKvError('OVERLOADED', message, { retryAfterMs: RETRY_AFTER_MS })
    }
    this.retained.delete(followerKey(shard, to))
    offer.fetching = true
    this.sending.add(offer)
    // A new transfer has at least the entries that are applied now.
    const index = resumed?.index ?? machine.appliedIndex
    const recordSent = catchUps.begin({ shard, to, index, totalBytes })
    try {
      const transfer = resumed ?? (await this.createTransfer(shard))
      if (offer.isFinished) {
        await this.close(transfer)
        throw new RingKvError('NOT_LEADER', `the snapshot offer for shard ${shard} has expired`)
      }
      offer.transfer = transfer
      return transfer.streamFrom(
        firstChunk,
        async (from, end) => {
          offer.started = true
          const bytes = await this.pace(shard, end - from)
          offer.sinceMs = clock.monotonicMs()
          meters.snapshotBytes.sent += bytes
          recordSent(from + bytes)
          return from + bytes
        },
        (complete) => this.finish(offer, complete),
      )
    } catch (error) {
      await this.finish(offer, false)
      throw error
    }
  }

  /** Call once per second. Times out followers that never fetched or have stalled. */
  tick(): void {
    const { clock, catchUps } = this.options
    const now = clock.monotonicMs()
    catchUps.tick()
    this.refusals.tick()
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

  /** Whether the offer awaits its request. The follower may have acknowledged an earlier one. */
  private isOpen(offer: Offer): boolean {
    const progress = this.options.driver.replica(offer.shard)?.raft.progress.get(offer.to)
    return !offer.fetching && !this.isDeposed(offer) && progress?.state === 'snapshot'
  }

  /** @throws RingKvError DISK_FULL */
  private checkRoom(offer: Offer, bytes: number, { roomBytes = Infinity }: SnapshotRequest): void {
    const refusal = bytes > roomBytes ? noRoomText(bytes, roomBytes) : ''
    this.refusals.record(offer.shard, offer.to, refusal)
    if (refusal !== '') throw new RingKvError('DISK_FULL', refusal)
  }

  /** Waits until some of `bytes` may be sent, and returns how many. */
  private async pace(shard: ShardId, bytes: number): Promise<number> {
    const { pacer, shareMin } = this.options
    // Until a lost replica is replaced, one more failure may cost the shard its quorum.
    const share = Math.max(shareMin(), this.isRepair(shard) ? URGENT_SHARE : 0)
    const step = pacer.stepOf('snapshot', bytes, PACE_STEP_MS, share)
    await pacer.pace('snapshot', step, share)
    return step
  }

  private abortDeposedTransfers(): void {
    for (const offer of this.sending) if (this.isDeposed(offer)) void this.finish(offer, false)
  }

  /** Whether this node no longer leads the follower: its term is over, or the replica removed. */
  private isDeposed({ shard, to, term }: Offer): boolean {
    const raft = this.options.driver.replica(shard)?.raft
    return raft === undefined || !raft.isLeader || raft.term !== term || !raft.progress.has(to)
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
    const { engine, driver, clock } = this.options
    await driver.pump.caughtUp()
    const nowMs = clock.monotonicMs()
    const transfer = await SnapshotTransfer.of(engine.snapshot(), shard)
    this.openedMs.set(transfer, nowMs)
    return transfer
  }

  private close(transfer: SnapshotTransfer): Promise<void> {
    this.openedMs.delete(transfer)
    return transfer.close()
  }

  /**
   * The retained transfer, if the follower wants to resume it and the log still reaches back to its
   * index. Any other is dropped.
   */
  private resumable(
    { shard, to }: Offer,
    resume: SnapshotRequest['resume'],
  ): SnapshotTransfer | undefined {
    const key = followerKey(shard, to)
    const transfer = this.retained.get(key)?.transfer
    const canResume =
      resume !== undefined &&
      transfer?.index === resume.index &&
      transfer.offsetOf(resume.chunks) !== undefined &&
      transfer.index + 1 >= this.options.firstIndexOf(shard)
    if (!canResume) this.dropRetained(key)
    return canResume ? transfer : undefined
  }

  private dropRetained(key: string): void {
    const transfer = this.retained.get(key)?.transfer
    if (transfer !== undefined) void this.close(transfer)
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
      await this.close(transfer)
      return
    }
    const key = followerKey(offer.shard, offer.to)
    this.dropRetained(key)
    this.retained.set(key, { transfer, sinceMs: this.options.clock.monotonicMs() })
  }

  private report(offer: Offer, complete: boolean): void {
    const key = followerKey(offer.shard, offer.to)
    // This node may have made a newer offer since, which reports its own result.
    if (this.offers.get(key) !== offer) return
    this.offers.delete(key)
    this.options.driver.replica(offer.shard)?.raft.reportSnapshot(offer.to, complete)
    this.options.driver.touch(offer.shard)
  }
}

const NO_DATA = new Uint8Array()
