/** A replica inside the driver, with what the driver's parts note about it. */
import { LogWrites } from '../../raft/index.ts'
import type { Entry, HardState, Message } from '../../raft/messages.ts'
import type { ApplyTarget } from './apply-pump.ts'
import { HibernationState, type HibernatingGroup } from './hibernation.ts'
import type { Replica } from './raft-group.ts'

/** Takes acknowledgements whose condition has come true. */
export interface Delivery {
  deliver(group: DrivenGroup, responses: readonly Message[]): void
}

export class DrivenGroup implements ApplyTarget, HibernatingGroup {
  replica: Replica
  readonly hibernation = new HibernationState()
  /** True while the group waits to be looked at in a turn. */
  touched = false
  removed = false
  /** True while the group is among the changed ones. */
  changed = false
  /** Log writes handed to the log and not yet durable. */
  writesInFlight = 0
  /** While a snapshot is being installed: acknowledgements of what was written after it. */
  behindSnapshot: Message[] | undefined
  readonly logWrites: LogWrites
  private readonly delivery: Delivery

  constructor(replica: Replica, delivery: Delivery, stored: HardState) {
    this.replica = replica
    this.delivery = delivery
    this.logWrites = new LogWrites(stored, replica.node.commit)
  }

  get state() {
    return this.replica.state
  }

  get isDrained(): boolean {
    return !this.touched && this.writesInFlight === 0 && this.behindSnapshot === undefined
  }

  /** These acknowledgements may leave now: to the replica itself, or to its peers. */
  deliver(responses: readonly Message[]): void {
    this.delivery.deliver(this, responses)
  }

  entryApplied(entry: Entry): void {
    this.replica.applied(entry)
  }

  handOutApplied(responses: readonly Message[]): void {
    this.deliver(responses)
  }

  applyConfChange(entry: Entry): void {
    this.replica.applyConfChange(entry)
  }

  durablyApplied(index: number): void {
    this.replica.durablyApplied(index)
  }
}
