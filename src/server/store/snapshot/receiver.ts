/**
 * Receives and installs Raft snapshots, in a crash-safe order:
 *
 * 1. The rows are written to a fresh segment (key prefix), and the engine is flushed.
 * 2. The Raft core accepts the snapshot.
 * 3. A snapshot mark is written durably to the Raft log, together with the hard state.
 * 4. The staged `meta` row replaces the replica's, and the snapshot is acknowledged.
 *
 * After a crash, a mark that is newer than `meta` causes the last step to be redone. Rows without a
 * mark are garbage and are deleted at the next start.
 *
 * A shard receives one snapshot at a time. A transfer is abandoned as soon as it can no longer
 * succeed (incoming.ts), and the offer of a new leader then replaces it.
 */
import { messageOf } from '../../../base/message-of.ts'
import { assert } from '../../../base/assert.ts'
import { MalformedBytes } from '../../../base/bytes.ts'
import { RingKvError } from '../../../base/errors.ts'
import {
  PLACEMENT_SHARD,
  segment,
  type NodeId,
  type Segment,
  type ShardId,
} from '../../../base/ids.ts'
import { sleep } from '../../../base/sleep.ts'
import { retryAfterMsOf } from '../../../net/wire/error-codec.ts'
import type { SnapshotSource } from '../../../net/peer/transport.ts'
import type { Message, Snapshot } from '../../../raft/index.ts'
import { metaKey, stagedMetaKey, TABLE } from '../../../shard/rows/keys.ts'
import { decodeMeta } from '../../../shard/state/meta-row.ts'
import { decodeChunk, metaUnder, replicaRanges } from '../../../shard/snapshot.ts'
import type { ShardLog } from '../../../storage/shard-log.ts'
import { WriteBatch } from '../../../storage/write-batch.ts'
import type { StoreContext } from '../store-context.ts'
import { decodePlacementRow } from '../placement/placement-row.ts'
import type { Replica } from '../multiraft/replica.ts'
import {
  CHECK_INTERVAL_MS,
  IncomingSnapshot,
  type IncomingOptions,
  type Offer,
} from './incoming.ts'
import { noRoomText, type DiskRoom } from './disk-room.ts'
import { discardSegment, type RangesDeleted } from './segment-garbage.ts'
import { snapshotBytes } from '../../../shard/state/snapshot-size.ts'

/** The placement group stores no rows in a segment. */
const NO_SEGMENT = segment(0)

/**
 * How long the rows of an interrupted transfer are kept so that it can be resumed, in milliseconds.
 */
const PARTIAL_MAX_MS = 60_000
/** A chunk is written in parts of this many rows, since a document may have many index rows. */
const BATCH_ROWS = 2000
/**
 * How long a staged snapshot that the Raft core has neither accepted nor rejected blocks its shard,
 * in milliseconds.
 */
const STAGED_MAX_MS = 30_000
/**
 * How long a replica retries a busy sender, in milliseconds. After that the leader makes another
 * offer.
 */
const BUSY_RETRY_MAX_MS = 60_000

/** The snapshot does not fit on this node's disk. */
class NoRoom extends Error {
  override readonly name = 'NoRoom'
}

interface Staged {
  readonly segment: Segment
  readonly index: number
  /** Whether the Raft core has accepted the snapshot, so that its installation is in progress. */
  accepted: boolean
}

/** The rows of an interrupted transfer. */
interface PartialTransfer {
  readonly from: NodeId
  readonly index: number
  readonly segment: Segment
  /** Number of chunks written. */
  readonly chunks: number
}

export interface SnapshotReceiverOptions
  extends
    Pick<StoreContext, 'engine' | 'keyIndex' | 'clock' | 'random' | 'meters' | 'transport' | 'log'>,
    IncomingOptions {
  readonly room: DiskRoom
  readonly deleted: RangesDeleted
  readonly newSegment: () => Segment
  /** Passes the message, with the fetched snapshot, to the Raft core. */
  readonly step: (shard: ShardId, message: Message) => void
}

export class SnapshotReceiver {
  private readonly options: SnapshotReceiverOptions
  private readonly incoming = new Map<ShardId, IncomingSnapshot>()
  private readonly staged = new Map<ShardId, Staged>()
  private readonly partials = new Map<ShardId, PartialTransfer>()
  /** The segments of snapshots that are neither installed nor discarded, with their bytes. */
  private readonly segments = new Map<Segment, number>()

  constructor(options: SnapshotReceiverOptions) {
    this.options = options
  }

  /** Handles a leader's snapshot offer. During another transfer, the newest offer is queued. */
  offered(from: NodeId, replica: Replica, message: Message): void {
    // The Raft core would ignore it.
    if (message.term < replica.raft.term) return
    const { shard } = replica
    const offer: Offer = { from, replica, message }
    if (this.isBusy(shard)) {
      this.incoming.get(shard)?.queue(offer)
      return
    }
    const incoming = new IncomingSnapshot(offer, this.options)
    this.incoming.set(shard, incoming)
    void this.run(incoming)
  }

  /**
   * Call at startup. Completes an installation whose mark is in the log but whose `meta` row was
   * not written before the crash.
   */
  async completeInterruptedInstall(log: ShardLog): Promise<void> {
    const { engine } = this.options
    const { shard } = log
    const mark = log.snapshotMark()
    if (mark === undefined) return
    const staged = await engine.get(stagedMetaKey(shard))
    // Without a staged row the installation was finished; only the removal of the mark was not
    // durable.
    if (staged === undefined) return
    const indexOf = (row: Buffer): number =>
      (shard === PLACEMENT_SHARD ? decodePlacementRow(row) : decodeMeta(row)).appliedIndex
    const meta = await engine.get(metaKey(shard))
    // The same snapshot may have been received again after it was installed, and the log may since
    // have been truncated far past it.
    const isInstalled = meta !== undefined && indexOf(meta) >= mark.index
    // The staged row may belong to a later snapshot whose mark never became durable.
    if (!isInstalled && indexOf(staged) === mark.index) await this.activate(shard, true)
  }

  /** The segment that contains the rows of a snapshot that the Raft core has accepted. */
  segmentOf(shard: ShardId, snapshot: Snapshot): Segment {
    const staged = this.staged.get(shard)
    assert(
      staged?.index === snapshot.index,
      () => `the rows of snapshot ${snapshot.index} are not staged`,
    )
    staged.accepted = true
    return staged.segment
  }

  /**
   * Call once the mark is durable. Makes the staged `meta` row the replica's, and returns it.
   * @param keepGarbageLists keep the old MVCC garbage lists, because a shard split off from this
   *   one may still have to copy its entries
   */
  async activate(shard: ShardId, keepGarbageLists: boolean): Promise<Buffer> {
    const { engine } = this.options
    const meta = await engine.get(stagedMetaKey(shard))
    assert(meta !== undefined, () => `the staged meta row of shard ${shard} is missing`)
    const old = await engine.get(metaKey(shard))
    const batch = new WriteBatch().put(metaKey(shard), meta).delete(stagedMetaKey(shard))
    const replaced = old === undefined || shard === PLACEMENT_SHARD ? undefined : decodeMeta(old)
    const ranges = (replaced === undefined ? [] : replicaRanges(replaced)).filter(
      ({ gte }) => !keepGarbageLists || gte[0] !== TABLE.garbage,
    )
    for (const { gte, lt } of ranges) batch.deleteRange(gte, lt)
    await engine.write(batch)
    await engine.flush()
    this.options.deleted(ranges, snapshotBytes(replaced?.usage.values() ?? []))
    this.staged.delete(shard)
    return meta
  }

  /** Whether a snapshot of the shard is being received or installed. */
  isBusy(shard: ShardId): boolean {
    return this.incoming.has(shard) || this.staged.get(shard)?.accepted === true
  }

  /** Whether the segment belongs to a snapshot that no replica has taken over yet. */
  holds(held: Segment): boolean {
    return this.segments.has(held)
  }

  /** Call when a replica runs on the rows of an installed snapshot. */
  release(installed: Segment): void {
    this.segments.delete(installed)
  }

  private async discard(garbage: Segment): Promise<void> {
    const bytes = this.segments.get(garbage) ?? 0
    this.segments.delete(garbage)
    this.options.deleted(await discardSegment(this.options.engine, garbage), bytes)
  }

  private async run(incoming: IncomingSnapshot): Promise<void> {
    const { from, replica, message } = incoming.offer
    const { shard } = replica
    let snapshot: Snapshot | undefined
    try {
      await this.discardStaged(shard)
      snapshot =
        shard === PLACEMENT_SHARD ? await this.stageInline(incoming) : await this.fetch(incoming)
      if (shard !== PLACEMENT_SHARD) this.options.meters.snapshots.received++
      this.options.step(shard, { ...message, snapshot })
      await this.waitForInstall(incoming, snapshot)
    } catch (error) {
      const reason = messageOf(error)
      this.options.log('warn', 'failed to receive a snapshot', { shard, peerNode: from, reason })
    }
    this.incoming.delete(shard)
    const next = incoming.nextOffer(snapshot)
    if (next !== undefined) this.offered(next.from, next.replica, next.message)
  }

  /** Waits until the staged snapshot is installed, or deletes its rows if it never will be. */
  private async waitForInstall(incoming: IncomingSnapshot, snapshot: Snapshot): Promise<void> {
    const { clock, scheduler } = this.options
    const { shard, raft } = incoming.offer.replica
    const staged = this.staged.get(shard)!
    const deadlineMs = clock.monotonicMs() + STAGED_MAX_MS
    while (clock.monotonicMs() < deadlineMs) {
      // If the Raft core has just restored it, `segmentOf` is called at the end of this turn.
      const isLastChance = incoming.cannotRestore(snapshot)
      await new Promise<void>((resolve) => scheduler.afterTurn(resolve))
      if (isLastChance && !staged.accepted) return this.discardStaged(shard)
      if (staged.accepted && raft.applied >= snapshot.index) return
      await this.sleep(CHECK_INTERVAL_MS)
    }
  }

  private sleep(delayMs: number): Promise<void> {
    return sleep(this.options.scheduler, delayMs)
  }

  /**
   * The placement group's state is small, so it arrives inside the message and is staged like a
   * `meta` row.
   */
  private async stageInline({ offer }: IncomingSnapshot): Promise<Snapshot> {
    const { engine, log } = this.options
    const { shard } = offer.replica
    const { snapshot } = offer.message
    if (snapshot === undefined) throw new MalformedBytes('the offer has no snapshot')
    await engine.write(new WriteBatch().put(stagedMetaKey(shard), Buffer.from(snapshot.data)))
    await engine.flush()
    this.staged.set(shard, { segment: NO_SEGMENT, index: snapshot.index, accepted: false })
    log('info', 'received a snapshot', {
      shard,
      index: snapshot.index,
      bytes: snapshot.data.length,
    })
    return snapshot
  }

  private async discardStaged(shard: ShardId): Promise<void> {
    const staged = this.staged.get(shard)
    if (staged === undefined) return
    this.staged.delete(shard)
    if (staged.segment !== NO_SEGMENT) await this.discard(staged.segment)
    await this.options.engine.write(new WriteBatch().delete(stagedMetaKey(shard)))
  }

  /** Writes the streamed rows to the segment, and returns the number of bytes received. */
  private async writeRows(
    incoming: IncomingSnapshot,
    source: SnapshotSource,
    targetSegment: Segment,
  ) {
    const { from, replica } = incoming.offer
    const { shard } = replica
    const { room } = this.options
    const { index, firstChunk, meta } = source.header
    const earlierBytes = this.segments.get(targetSegment) ?? 0
    let chunks = firstChunk
    let bytes = 0
    try {
      const expectedBytes = snapshotBytes(decodeMeta(meta).usage.values()) - earlierBytes
      this.reserveRoom(shard, expectedBytes)
      for await (const chunk of incoming.read(source.chunks)) {
        if (chunk.length === 0) continue
        if (room.isExhaustedBy(earlierBytes + bytes)) throw new NoRoom('the disk is nearly full')
        let batch = new WriteBatch()
        for (const { key, value } of decodeChunk(Buffer.from(chunk), targetSegment)) {
          batch.put(key, value)
          this.options.keyIndex.addRowFor(batch, key, value)
          if (batch.size < BATCH_ROWS) continue
          await this.options.engine.write(batch)
          batch = new WriteBatch()
        }
        await this.options.engine.write(batch)
        bytes += chunk.length
        this.options.meters.snapshotBytes.received += chunk.length
        chunks++
        this.segments.set(targetSegment, earlierBytes + bytes)
        room.reserve(shard, expectedBytes - bytes)
      }
    } catch (error) {
      if (chunks === 0 || error instanceof MalformedBytes || error instanceof NoRoom) {
        await this.discard(targetSegment)
      } else this.keepPartial(shard, { from, index, segment: targetSegment, chunks })
      throw error
    } finally {
      room.reserve(shard, 0)
    }
    return bytes
  }

  /** The sender has checked the room too, but another transfer may have started since. */
  private reserveRoom(shard: ShardId, bytes: number): void {
    const { room } = this.options
    const roomBytes = room.bytesFor(shard)
    if (bytes > roomBytes) throw new NoRoom(noRoomText(bytes, roomBytes))
    room.reserve(shard, bytes)
  }

  private keepPartial(shard: ShardId, partial: PartialTransfer): void {
    this.partials.set(shard, partial)
    this.options.scheduler.after(PARTIAL_MAX_MS, () => {
      if (this.partials.get(shard) === partial) this.discardPartial(shard).catch(() => undefined)
    })
  }

  private async discardPartial(shard: ShardId): Promise<void> {
    const partial = this.partials.get(shard)
    this.partials.delete(shard)
    if (partial !== undefined) await this.discard(partial.segment)
  }

  /**
   * The segment for this source's rows: that of the interrupted transfer that it resumes, or a new
   * one.
   */
  private async segmentFor(shard: ShardId, { header }: SnapshotSource): Promise<Segment> {
    const partial = this.partials.get(shard)
    if (header.firstChunk === 0) {
      await this.discardPartial(shard)
      const fresh = this.options.newSegment()
      this.segments.set(fresh, 0)
      return fresh
    }
    const matches = partial?.index === header.index && partial.chunks === header.firstChunk
    if (!matches)
      throw new MalformedBytes('the sender resumed a snapshot transfer that is unknown here')
    this.partials.delete(shard)
    return partial.segment
  }

  /**
   * Fetches the snapshot, retrying after the sender's retry hint while it is busy. The offer stays
   * valid as long as this replica keeps retrying.
   */
  private async fetch(incoming: IncomingSnapshot): Promise<Snapshot> {
    const { clock, random } = this.options
    const deadlineMs = clock.monotonicMs() + BUSY_RETRY_MAX_MS
    for (;;) {
      try {
        return await this.receive(incoming)
      } catch (error) {
        const hintMs = error instanceof RingKvError ? retryAfterMsOf(error) : 0
        if (hintMs === 0 || clock.monotonicMs() + hintMs > deadlineMs) throw error
        const pauseMs = hintMs * (0.75 + 0.5 * random.float())
        await incoming.unlessAbandoned(this.sleep(pauseMs))
      }
    }
  }

  private async receive(incoming: IncomingSnapshot): Promise<Snapshot> {
    const { engine, transport, room, log } = this.options
    const { from, replica } = incoming.offer
    const { shard } = replica
    const partial = this.partials.get(shard)
    const canResume = partial?.from === from
    const opening = transport.fetchSnapshot(from, {
      shard,
      replica: replica.id,
      resume: canResume ? { index: partial.index, chunks: partial.chunks } : undefined,
      roomBytes: room.bytesFor(shard),
    })
    try {
      const source = await incoming.unlessAbandoned(opening)
      const { index, term, confState, meta, firstChunk } = source.header
      const targetSegment = await this.segmentFor(shard, source)
      const bytes = await this.writeRows(incoming, source, targetSegment)
      await engine.write(new WriteBatch().put(stagedMetaKey(shard), metaUnder(meta, targetSegment)))
      await engine.flush()
      this.staged.set(shard, { segment: targetSegment, index, accepted: false })
      log('info', 'received a snapshot', { shard, peerNode: from, index, bytes, firstChunk })
      return { index, term, confState, data: new Uint8Array() }
    } catch (error) {
      // Closing the stream frees the sender's slot. The sender may be dead, so this is not awaited.
      opening.then(({ chunks }) => chunks[Symbol.asyncIterator]().return?.()).catch(() => undefined)
      throw error
    }
  }
}
