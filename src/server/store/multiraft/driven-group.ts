/**
 * The Raft driver's record of one group: the local replica, and the per-group state of the driver's
 * components.
 */
import { LogWrites } from '../../../raft/index.ts'
import type { Entry, HardState, Message } from '../../../raft/messages.ts'
import type { ApplyTarget } from './apply-pump.ts'
import { HibernationState, type HibernatingGroup } from './hibernation.ts'
import type { Replica } from './replica.ts'

/** Delivers responses once the write or apply that they depend on is complete. */
export interface Delivery {
  deliver(group: DrivenGroup, responses: readonly Message[]): void
}

export class DrivenGroup implements ApplyTarget, HibernatingGroup {
  replica: Replica
  readonly hibernation = new HibernationState()
  /** True while the group is queued for the next turn. */
  touched = false
  removed = false
  /** True while the group is in the list that `RaftDriver.takeChanged` returns. */
  changed = false
  /** Number of log writes that are not yet durable. */
  writesInFlight = 0
  /**
   * Set while a snapshot is being installed: the responses to later log writes, which must wait.
   */
  behindSnapshot: Message[] | undefined
  readonly logWrites: LogWrites
  private readonly delivery: Delivery

  constructor(replica: Replica, delivery: Delivery, stored: HardState) {
    this.replica = replica
    this.delivery = delivery
    this.logWrites = new LogWrites(stored, replica.raft.commit)
  }

  get state() {
    return this.replica.state
  }

  get isDrained(): boolean {
    return !this.touched && this.writesInFlight === 0 && this.behindSnapshot === undefined
  }

  /** Delivers the responses to the local Raft core or to peers. */
  deliver(responses: readonly Message[]): void {
    this.delivery.deliver(this, responses)
  }

  entryApplied(entry: Entry): void {
    this.replica.applied(entry)
  }

  batchApplied(responses: readonly Message[]): void {
    this.deliver(responses)
  }

  applyConfChange(entry: Entry): void {
    this.replica.applyConfChange(entry)
  }

  durablyApplied(index: number): void {
    this.replica.durablyApplied(index)
  }
}
