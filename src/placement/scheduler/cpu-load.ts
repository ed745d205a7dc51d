/**
 * Classifies a node by its measured CPU load. Leaders spread, and shards split for load, only from
 * a node that is short of CPU to one that has room. A node without a measurement is neither.
 */

/** A node's use of its CPU in the last few seconds. All figures are shares, from 0 to 1. */
export interface CpuLoad {
  /** The utilization of the event loop, or of the cgroup's CPU quota if that is higher. */
  readonly busy: number
  /** How much more it could do: at most `1 - busy`, and less if others keep its cores busy. */
  readonly spare: number
  /** The CPU quota, if it is less than a core. `spare` is then a share of it. */
  readonly quota?: number
  /** The utilization of the event loop alone, if the node has a quota. */
  readonly eventLoop?: number
}

/** A saturated event loop still waits for the disk and for its peers now and then. */
const BUSY_MAX = 0.85
/**
 * The same in a small quota, in which the loop also waits while the node's other threads run. In a
 * larger one, the loop's CPU time alone could reach this, without any queue.
 */
const SMALL_QUOTA = { coresMax: 0.5, busyMax: 0.7 }
/** A follower of a leader that is saturated with writes is about half as busy as that leader. */
const SPARE_MIN = 0.3
/** A follower is below this only if its busy leader serves nearly nothing but reads. */
const IDLE_MAX = 0.2

/** Whether the node's event loop or its quota is nearly used up. */
export function isShortOfCpu(load: CpuLoad | undefined): boolean {
  return load !== undefined && load.busy >= BUSY_MAX
}

/**
 * Whether work queues for the node's event loop. Writes in small batches use up a quota at an
 * eighth of their peak rate already, but the loop is then idle for half of the time, and a higher
 * load would only enlarge the batches.
 */
export function isSaturated(load: CpuLoad | undefined): boolean {
  if (load === undefined) return false
  const isQuotaSmall = (load.quota ?? 1) <= SMALL_QUOTA.coresMax
  return (load.eventLoop ?? load.busy) >= (isQuotaSmall ? SMALL_QUOTA.busyMax : BUSY_MAX)
}

/** Whether the node's own work leaves it no room, whatever else runs on its host. */
export function isBusy(load: CpuLoad | undefined): boolean {
  return load !== undefined && 1 - load.busy < SPARE_MIN
}

export function isNearlyIdle(load: CpuLoad | undefined): boolean {
  return load !== undefined && load.busy <= IDLE_MAX
}

/** Whether the node could take over work from one that is short of CPU. */
export function hasCpuRoom(load: CpuLoad | undefined): boolean {
  return load !== undefined && load.spare >= SPARE_MIN
}
