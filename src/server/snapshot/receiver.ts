/**
 * Brings a snapshot in (docs/design/03-storage.md "Snapshot install"), in this order:
 *
 * 1. The rows go into a fresh segment, and the engine is flushed.
 * 2. The Raft core accepts the snapshot.
 * 3. A mark goes into the log together with the hard state, and is durable.
 * 4. The staged `meta` row becomes the replica's, and the snapshot is acknowledged.
 *
 * After a crash, a mark that is newer than `meta` repeats the last step. Rows without a mark are
 * garbage; the next start deletes them.
 *
 * A shard receives one snapshot at a time. A transfer is abandoned as soon as it cannot succeed any
 * more (incoming.ts), and the offer of a new leader then takes its place.
 */
import { assert } from '../../base/assert.ts'
import { MalformedBytes } from '../../base/bytes.ts'
import type { Clock } from '../../base/clock.ts'
import { RingKvError } from '../../base/errors.ts'
import {
  PLACEMENT_SHARD,
  segment,
  type NodeId,
  type Segment,
  type ShardId,
} from '../../base/ids.ts'
import { retryAfterMsOf } from '../../net/wire/error-codec.ts'
import type { Random } from '../../base/random.ts'
import type { SnapshotSource, Transport } from '../../net/peer/transport.ts'
import type { Message, Snapshot } from '../../raft/index.ts'
import { metaKey, stagedMetaKey, TABLE } from '../../shard/rows/keys.ts'
import { decodeMeta } from '../../shard/state/meta-row.ts'
import { decodeChunk, metaUnder, replicaRanges } from '../../shard/snapshot.ts'
import type { Engine } from '../../storage/engine.ts'
import type { ShardLog } from '../../storage/shard-log.ts'
import { WriteBatch } from '../../storage/write-batch.ts'
import { decodePlacementRow } from '../control/placement-row.ts'
import type { Replica } from '../multiraft/raft-group.ts'
import { CHECK_MS, IncomingSnapshot, type IncomingOptions, type Offer } from './incoming.ts'
import { discardSegment } from './segment-garbage.ts'

/** Placement keeps no rows under a segment. */
const NO_SEGMENT = segment(0)

/** How long the rows of a broken transfer are kept: the next one may go on from there. */
const PARTIAL_MAX_MS = 60_000
/** A staged snapshot that the core has neither accepted nor rejected blocks its shard this long. */
const STAGED_MAX_MS = 30_000
/** How long a replica asks a busy sender. After that the leader makes another offer. */
const TURN_WAIT_MAX_MS = 60_000

interface Staged {
  readonly segment: Segment
  readonly index: number
  /** Whether the core has accepted it: then its installation is under way. */
  accepted: boolean
}

/** Rows of a transfer that broke off. */
interface Partial {
  readonly from: NodeId
  readonly index: number
  readonly segment: Segment
  /** How many chunks are written. */
  readonly chunks: number
}

export interface SnapshotReceiverOptions extends IncomingOptions {
  readonly engine: Engine
  readonly clock: Clock
  readonly random: Random
  readonly transport: Pick<Transport, 'fetchSnapshot'>
  readonly newSegment: () => Segment
  /** Hands the message to the core, with the snapshot that was fetched. */
  readonly step: (shard: ShardId, message: Message) => void
  readonly log: (message: string, fields: Record<string, unknown>) => void
}

export class SnapshotReceiver {
  private readonly options: SnapshotReceiverOptions
  private readonly incoming = new Map<ShardId, IncomingSnapshot>()
  private readonly staged = new Map<ShardId, Staged>()
  private readonly partials = new Map<ShardId, Partial>()

  constructor(options: SnapshotReceiverOptions) {
    this.options = options
  }

  /** A leader offers a snapshot. While another one is coming in, the newest offer waits for it. */
  offered(from: NodeId, replica: Replica, message: Message): void {
    // The core would ignore it.
    if (message.term < replica.node.term) return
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
   * Call at start. Finishes an installation whose mark is in the log and whose `meta` row was not
   * written before the crash.
   */
  async redo(log: ShardLog): Promise<void> {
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
    // The same snapshot may have come again after it was installed, and the log may begin far
    // behind it by now.
    const isMadeGood = meta !== undefined && indexOf(meta) >= mark.index
    // The staged row may be of a later snapshot, whose mark never became durable.
    if (!isMadeGood && indexOf(staged) === mark.index) await this.activate(shard, true)
  }

  /** The segment with the rows of a snapshot that the core has accepted. */
  segmentOf(shard: ShardId, snapshot: Snapshot): Segment {
    const staged = this.staged.get(shard)
    assert(staged?.index === snapshot.index, () => `no rows of snapshot ${snapshot.index} are here`)
    staged.accepted = true
    return staged.segment
  }

  /**
   * The mark is durable: the staged `meta` row becomes the replica's. Returns that row.
   * @param keepLists keep the old lists of garbage, as another replica in the old segment may still
   *   have to copy its part
   */
  async activate(shard: ShardId, keepLists: boolean): Promise<Buffer> {
    const { engine } = this.options
    const meta = await engine.get(stagedMetaKey(shard))
    assert(meta !== undefined, () => `the staged meta row of shard ${shard} is gone`)
    const old = await engine.get(metaKey(shard))
    const batch = new WriteBatch().put(metaKey(shard), meta).delete(stagedMetaKey(shard))
    if (old !== undefined && shard !== PLACEMENT_SHARD) {
      for (const { gte, lt } of replicaRanges(decodeMeta(old))) {
        if (!keepLists || gte[0] !== TABLE.garbage) batch.deleteRange(gte, lt)
      }
    }
    await engine.write(batch)
    await engine.flush()
    this.staged.delete(shard)
    return meta
  }

  /**
   * Whether a snapshot of the shard is on its way, from its first row to the last step of its
   * installation.
   */
  isBusy(shard: ShardId): boolean {
    return this.incoming.has(shard) || this.staged.get(shard)?.accepted === true
  }

  private async run(incoming: IncomingSnapshot): Promise<void> {
    const { from, replica, message } = incoming.offer
    const { shard } = replica
    let snapshot: Snapshot | undefined
    try {
      await this.discardStaged(shard)
      snapshot =
        shard === PLACEMENT_SHARD ? await this.stageInline(incoming) : await this.fetch(incoming)
      this.options.step(shard, { ...message, snapshot })
      await this.untilDecided(incoming, snapshot)
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error)
      this.options.log('a snapshot did not arrive', { shard, from, reason })
    }
    this.incoming.delete(shard)
    const next = incoming.nextOffer(snapshot)
    if (next !== undefined) this.offered(next.from, next.replica, next.message)
  }

  /** Waits until the staged snapshot is installed, or deletes its rows when it never will be. */
  private async untilDecided(incoming: IncomingSnapshot, snapshot: Snapshot): Promise<void> {
    const { clock, scheduler } = this.options
    const { shard, node } = incoming.offer.replica
    const staged = this.staged.get(shard)!
    const giveUpMs = clock.monotonicMs() + STAGED_MAX_MS
    while (clock.monotonicMs() < giveUpMs) {
      // If the core has just restored it, `segmentOf` is called at the end of this turn.
      const isLastChance = incoming.cannotRestore(snapshot)
      await new Promise<void>((resolve) => scheduler.afterTurn(resolve))
      if (isLastChance && !staged.accepted) return this.discardStaged(shard)
      if (staged.accepted && node.applied >= snapshot.index) return
      await this.sleep(CHECK_MS)
    }
  }

  private sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => void this.options.scheduler.after(delayMs, resolve))
  }

  /** Placement's state is small: it comes inside the message, and is staged like a `meta` row. */
  private async stageInline({ offer }: IncomingSnapshot): Promise<Snapshot> {
    const { engine, log } = this.options
    const { shard } = offer.replica
    const { snapshot } = offer.message
    if (snapshot === undefined) throw new MalformedBytes('the offer has no snapshot')
    await engine.write(new WriteBatch().put(stagedMetaKey(shard), Buffer.from(snapshot.data)))
    await engine.flush()
    this.staged.set(shard, { segment: NO_SEGMENT, index: snapshot.index, accepted: false })
    log('a snapshot arrived', { shard, index: snapshot.index, bytes: snapshot.data.length })
    return snapshot
  }

  private async discardStaged(shard: ShardId): Promise<void> {
    const staged = this.staged.get(shard)
    if (staged === undefined) return
    this.staged.delete(shard)
    if (staged.segment !== NO_SEGMENT) await discardSegment(this.options.engine, staged.segment)
  }

  /** Returns how many bytes came. */
  private async writeRows(incoming: IncomingSnapshot, source: SnapshotSource, fresh: Segment) {
    const { from, replica } = incoming.offer
    const { shard } = replica
    const { index, firstChunk } = source.header
    let chunks = firstChunk
    let bytes = 0
    try {
      for await (const chunk of incoming.read(source.chunks)) {
        const batch = new WriteBatch()
        for (const { key, value } of decodeChunk(Buffer.from(chunk), fresh)) batch.put(key, value)
        await this.options.engine.write(batch)
        bytes += chunk.length
        chunks++
      }
    } catch (error) {
      if (chunks === 0 || error instanceof MalformedBytes) {
        await discardSegment(this.options.engine, fresh)
      } else this.keepPartial(shard, { from, index, segment: fresh, chunks })
      throw error
    }
    return bytes
  }

  private keepPartial(shard: ShardId, partial: Partial): void {
    this.partials.set(shard, partial)
    this.options.scheduler.after(PARTIAL_MAX_MS, () => {
      if (this.partials.get(shard) === partial) this.discardPartial(shard).catch(() => undefined)
    })
  }

  private async discardPartial(shard: ShardId): Promise<void> {
    const partial = this.partials.get(shard)
    this.partials.delete(shard)
    if (partial !== undefined) await discardSegment(this.options.engine, partial.segment)
  }

  /**
   * The segment for the rows of this source: that of the broken transfer which it continues, or a
   * new one.
   */
  private async segmentFor(shard: ShardId, { header }: SnapshotSource): Promise<Segment> {
    const partial = this.partials.get(shard)
    if (header.firstChunk === 0) {
      await this.discardPartial(shard)
      return this.options.newSegment()
    }
    const fits = partial?.index === header.index && partial.chunks === header.firstChunk
    if (!fits) throw new MalformedBytes('a snapshot goes on that was never begun')
    this.partials.delete(shard)
    return partial.segment
  }

  /**
   * Repeats the request while the sender is busy with others. The sender says when to ask again,
   * and its offer stands as long as this replica asks.
   */
  private async fetch(incoming: IncomingSnapshot): Promise<Snapshot> {
    const { clock, random } = this.options
    const giveUpMs = clock.monotonicMs() + TURN_WAIT_MAX_MS
    for (;;) {
      try {
        return await this.receive(incoming)
      } catch (error) {
        const hintMs = error instanceof RingKvError ? retryAfterMsOf(error) : 0
        if (hintMs === 0 || clock.monotonicMs() + hintMs > giveUpMs) throw error
        const pauseMs = hintMs * (0.75 + 0.5 * random.float())
        await incoming.unlessAbandoned(this.sleep(pauseMs))
      }
    }
  }

  private async receive(incoming: IncomingSnapshot): Promise<Snapshot> {
    const { engine, transport, log } = this.options
    const { from, replica } = incoming.offer
    const { shard } = replica
    const partial = this.partials.get(shard)
    const goesOn = partial?.from === from
    const opening = transport.fetchSnapshot(from, {
      shard,
      replica: replica.replica,
      resume: goesOn ? { index: partial.index, chunks: partial.chunks } : undefined,
    })
    try {
      const source = await incoming.unlessAbandoned(opening)
      const { index, term, confState, meta, firstChunk } = source.header
      const fresh = await this.segmentFor(shard, source)
      const bytes = await this.writeRows(incoming, source, fresh)
      await engine.write(new WriteBatch().put(stagedMetaKey(shard), metaUnder(meta, fresh)))
      await engine.flush()
      this.staged.set(shard, { segment: fresh, index, accepted: false })
      log('a snapshot arrived', { shard, from, index, bytes, firstChunk })
      return { index, term, confState, data: new Uint8Array() }
    } catch (error) {
      // Closing the stream frees the sender's slot. It may be dead, so nothing waits for it.
      opening.then(({ chunks }) => chunks[Symbol.asyncIterator]().return?.()).catch(() => undefined)
      throw error
    }
  }
}
