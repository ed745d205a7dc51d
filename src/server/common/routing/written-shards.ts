/**
 * Remembers the shards to which this node has routed each client's writes. A shard learns a
 * client's low-water mark from its next write. If none follows, because the client is idle, has
 * closed, or has moved on to other shards or another series, an `acknowledge` command carries it.
 *
 * Nothing depends on this for correctness: outcomes whose mark is not delivered expire.
 */
import type { Clock } from '../../../base/clock.ts'
import type { ShardId } from '../../../base/ids.ts'
import type { TokenRange } from '../../../shard/descriptor.ts'
import type { CommandOf, LowWaterMark, RecordedCommand } from '../../../shard/messages/command.ts'
import type { ClusterState } from '../cluster/cluster-state.ts'

/** Maximum number of pairs of client and shard. Each takes about 200 bytes. */
const PAIRS_MAX = 32_768
/** Time for delivering a command, in milliseconds. It covers an election. */
const DELIVERY_MS = 5000

interface WrittenShard {
  /** The range at the first write. Both halves of a split inherit the outcomes. */
  readonly range: TokenRange
  /** The highest mark that the shard was sent. */
  mark: number
  lastSequence: number
  /** Whether it may hold several outcomes. A single one is not worth a log entry. */
  hasSeveral: boolean
  /** Whether it was written since the last tick. */
  isActive: boolean
}

interface Writer {
  /** The highest mark in any request. */
  mark: number
  /** The latest expiry of its ids. */
  expiry: number
  readonly shards: Map<ShardId, WrittenShard>
}

/** The marks to send, by the first token of their shard. */
type Outbox = Map<number, LowWaterMark[]>

type Propose = (token: number, command: CommandOf<'acknowledge'>, deadlineMs: number) => void

export class WrittenShards {
  private readonly options: { readonly cluster: ClusterState; readonly clock: Clock }
  private readonly propose: Propose
  /** By the client id under which shards store the outcomes. */
  private readonly writers = new Map<string, Writer>()
  private pairs = 0

  constructor(options: WrittenShards['options'], propose: Propose) {
    this.options = options
    this.propose = propose
  }

  /** Records that the command is routed to the shard in this slot of the current map. */
  add(slot: number, shard: ShardId, { id, lowWater }: RecordedCommand): void {
    let writer = this.writers.get(id.client)
    let written = writer?.shards.get(shard)
    if (written === undefined && this.pairs >= PAIRS_MAX) return
    if (writer === undefined)
      this.writers.set(id.client, (writer = { mark: 0, expiry: 0, shards: new Map() }))
    if (written === undefined) {
      const { shards } = this.options.cluster.view
      const range = { start: shards.startAt(slot), end: shards.endAt(slot) }
      written = { range, mark: 0, lastSequence: -1, hasSeveral: false, isActive: true }
      writer.shards.set(shard, written)
      this.pairs++
    }
    if (lowWater > writer.mark) writer.mark = lowWater
    if (id.expiry > writer.expiry) writer.expiry = id.expiry
    if (lowWater > written.mark) written.mark = lowWater
    if (id.sequence !== written.lastSequence)
      written.hasSeveral = written.lastSequence >= written.mark
    if (id.sequence > written.lastSequence) written.lastSequence = id.sequence
    written.isActive = true
  }

  /** Passes on the marks that a client has reported. */
  acknowledge(marks: readonly LowWaterMark[]): void {
    const outbox: Outbox = new Map()
    for (const { client, lowWater } of marks) {
      const writer = this.writers.get(client)
      if (writer === undefined) continue
      writer.mark = Math.max(writer.mark, lowWater)
      for (const written of writer.shards.values()) written.isActive = false
      this.collect(client, writer, outbox)
    }
    this.send(outbox)
  }

  /**
   * Call once per second. Sends the marks to the shards that were not written since the last call.
   * @param now cluster time
   * @param ownMark the mark of a client id that this node generates ids for; 0 for any other
   */
  tick(now: number, ownMark: (client: string) => number): void {
    const outbox: Outbox = new Map()
    for (const [client, writer] of this.writers) {
      if (writer.expiry < now) {
        this.pairs -= writer.shards.size
        this.writers.delete(client)
        continue
      }
      writer.mark = Math.max(writer.mark, ownMark(client))
      this.collect(client, writer, outbox)
    }
    this.send(outbox)
  }

  private collect(client: string, { mark, shards: written }: Writer, outbox: Outbox): void {
    const { shards } = this.options.cluster.view
    for (const [shard, each] of written) {
      if (each.isActive) {
        each.isActive = false
        continue
      }
      if (each.hasSeveral && mark > each.mark) {
        each.mark = mark
        for (const slot of shards.overlapping(each.range)) {
          const marks = outbox.get(shards.startAt(slot)) ?? []
          marks.push({ client, lowWater: mark })
          outbox.set(shards.startAt(slot), marks)
        }
      }
      if (each.hasSeveral && mark <= each.lastSequence) continue
      written.delete(shard)
      this.pairs--
    }
    if (written.size === 0) this.writers.delete(client)
  }

  private send(outbox: Outbox): void {
    const deadlineMs = this.options.clock.monotonicMs() + DELIVERY_MS
    for (const [start, marks] of outbox)
      this.propose(start, { kind: 'acknowledge', marks }, deadlineMs)
  }
}
