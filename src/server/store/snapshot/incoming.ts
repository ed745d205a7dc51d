/**
 * Tracks one incoming Raft snapshot: whether it can still succeed, and which offer to handle next.
 * An offer is the leader's `MsgSnap`, after which the follower pulls the data.
 *
 * The Raft core ignores a snapshot from an earlier term, and a dead sender may never close its
 * stream. Every wait for the sender therefore ends as soon as the term advances or the sender is
 * unresponsive. Otherwise the replica could not accept a snapshot from the new leader until a
 * timeout.
 */
import type { Scheduler, Timer } from '../../../base/clock.ts'
import type { NodeId } from '../../../base/ids.ts'
import type { Message, Snapshot } from '../../../raft/index.ts'
import type { Replica } from '../multiraft/replica.ts'

/** Interval between checks whether an incoming snapshot is still useful, in milliseconds. */
export const CHECK_INTERVAL_MS = 100

export interface Offer {
  readonly from: NodeId
  readonly replica: Replica
  /** The leader's `MsgSnap`. */
  readonly message: Message
}

export interface IncomingOptions {
  readonly scheduler: Scheduler
  /**
   * Whether the failure detector has received nothing from this node for several election timeouts.
   */
  readonly isUnresponsive: (node: NodeId) => boolean
}

export class IncomingSnapshot {
  readonly offer: Offer
  private readonly options: IncomingOptions
  /** The newest offer received during this transfer. */
  private queued: Offer | undefined
  private appliedWhenQueued = 0

  constructor(offer: Offer, options: IncomingOptions) {
    this.offer = offer
    this.options = options
  }

  /**
   * Queues an offer. It must not be dropped, because a leader repeats an offer only after ten
   * seconds.
   */
  queue(offer: Offer): void {
    if (offer.message.term < (this.queued ?? this.offer).message.term) return
    this.queued = offer
    this.appliedWhenQueued = offer.replica.raft.applied
  }

  /**
   * The offer to handle next. The response to a received snapshot also covers the offers that the
   * same leader made before it was installed.
   */
  nextOffer(received: Snapshot | undefined): Offer | undefined {
    const isCovered = received !== undefined && this.appliedWhenQueued < received.index
    return isCovered && !this.isSuperseded ? undefined : this.queued
  }

  /**
   * Whether the Raft core can no longer restore this snapshot, even if it still holds the message.
   */
  cannotRestore({ index }: Snapshot): boolean {
    const { replica, message } = this.offer
    return replica.raft.term > message.term || replica.raft.commit >= index
  }

  /** Settles like `work`, or rejects as soon as the transfer cannot succeed. */
  unlessAbandoned<Result>(work: Promise<Result>): Promise<Result> {
    return new Promise((resolve, reject) => {
      let timer: Timer | undefined
      const check = (): void => {
        const reason = this.reasonToAbandon()
        if (reason === undefined) timer = this.options.scheduler.after(CHECK_INTERVAL_MS, check)
        else reject(new Error(reason))
      }
      check()
      work.finally(() => timer?.cancel()).then(resolve, reject)
    })
  }

  /**
   * Yields the chunks of the stream until the transfer is abandoned. The caller closes the stream.
   */
  async *read(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    const iterator = chunks[Symbol.asyncIterator]()
    for (;;) {
      const next = await this.unlessAbandoned(iterator.next())
      if (next.done === true) return
      yield next.value
    }
  }

  private get isSuperseded(): boolean {
    return this.queued !== undefined && this.queued.message.term > this.offer.message.term
  }

  private reasonToAbandon(): string | undefined {
    const { from, replica, message } = this.offer
    if (this.isSuperseded || replica.raft.term > message.term) return 'the leader has changed'
    if (replica.raft.isRetired) return 'the shard is being replaced'
    return this.options.isUnresponsive(from) ? 'the sender is unresponsive' : undefined
  }
}
