/**
 * Decides when the cluster must serve [AVAIL]. With one link down and one node that cannot build
 * indexes, every shard still has a connected majority, and every node a path to it. The verdict
 * comes from the injected faults alone, so no bug in the nodes can excuse them.
 */
import type { Fault } from './faults.ts'

/** The faults of the seeds that check availability. */
export const TOLERATED_FAULTS = [
  'link-down',
  'dial-blocked',
  'disk-low',
  'transfer',
  'duplicate',
  'reset',
] as const

/** The time from which this fault, injected at `nowMs`, leaves every shard a connected majority. */
export function toleratedFromMs(fault: Fault, nowMs: number): number {
  switch (fault.kind) {
    case 'transfer':
    case 'duplicate':
    case 'reset':
    case 'client-crash':
      return 0
    case 'link-down':
    case 'dial-blocked':
      return nowMs
    case 'disk-low':
      return nowMs + fault.downMs
    case 'isolate':
    case 'one-way':
    case 'partial':
    case 'pause':
      return nowMs + fault.forMs
    default:
      // Its effects may last until everything is healed.
      return Infinity
  }
}
