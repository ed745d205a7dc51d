/**
 * Ticks the Raft groups that are awake, and throttles their elections.
 *
 * After a node failure thousands of groups may time out together. Their messages then queue up,
 * which would time out more elections. Two measures prevent this storm: only a limited number of
 * groups campaign at a time (election-throttle.ts), and Raft timeouts stretch with the number of
 * groups that are awake. Leases do not stretch, because they are measured with the clock.
 */
import { PLACEMENT_SHARD, type NodeId } from '../../../base/ids.ts'
import { MANY_REPLICAS } from './peer-failure-handler.ts'
import { ElectionThrottle } from './election-throttle.ts'
import type { HibernatingGroup, Hibernation } from './hibernation.ts'

/** Largest factor by which Raft timeouts are stretched. */
const STRETCH_MAX = 5

export class GroupTicker<Group extends HibernatingGroup> {
  private readonly hibernation: Hibernation<Group>
  private readonly ready: (group: Group) => void
  private readonly elections: ElectionThrottle<Group>
  /** Node ticks since the Raft cores were last ticked. */
  private ticksSkipped = 0

  /** @param ready called when a group's Raft core has work */
  constructor(hibernation: Hibernation<Group>, ready: (group: Group) => void) {
    this.hibernation = hibernation
    this.ready = ready
    this.elections = new ElectionThrottle((group) => hibernation.failures.hasLiveQuorum(group))
  }

  remove(group: Group): void {
    this.elections.remove(group)
  }

  /** @param failed the peers that the failure detector reported in this tick */
  tick(nowMs: number, failed: readonly NodeId[]): void {
    const hasSuccessors = this.hibernation.failures.tick(failed)
    // The successors of failed leaders campaign at the next tick of their cores: do not skip it.
    if (hasSuccessors) this.ticksSkipped = STRETCH_MAX
    this.tickAwake(nowMs)
    for (const group of this.elections.admit()) {
      group.replica.raft.campaignIfTimedOut()
      this.ready(group)
    }
  }

  /** Node ticks per tick of the Raft cores. */
  private get stretch(): number {
    return Math.min(Math.ceil(this.hibernation.awake.size / MANY_REPLICAS), STRETCH_MAX)
  }

  private tickAwake(nowMs: number): void {
    const isForCores = ++this.ticksSkipped >= this.stretch
    if (isForCores) this.ticksSkipped = 0
    for (const group of this.hibernation.awake) {
      const { replica } = group
      if (isForCores) this.tickCore(group, nowMs)
      replica.tick(nowMs)
      if (replica.raft.hasReady()) this.ready(group)
    }
  }

  private tickCore(group: Group, nowMs: number): void {
    const { raft, shard } = group.replica
    raft.countTick(nowMs)
    // All shards depend on the placement group, so its election is never throttled.
    if (shard === PLACEMENT_SHARD) raft.campaignIfTimedOut()
    else if (raft.isTimedOut && !this.hibernation.failures.awaitsVerdict(group))
      this.elections.timedOut(group)
  }
}
