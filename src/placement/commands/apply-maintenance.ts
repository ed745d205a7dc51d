/**
 * Maintenance windows suspend replica repair for nodes that are down during planned work. A window
 * selects its nodes by label and ends at a fixed time.
 */
import { timestamp, type Timestamp } from '../../base/ids.ts'
import type { Command } from './command.ts'
import type { Maintenance } from '../scheduler/observations.ts'
import { sameLabels } from '../state/nodes.ts'
import { DONE, reject, type Outcome, type PlacementState } from '../state/placement-state.ts'

type SetMaintenance = Command<'set-maintenance'>

/** Longest window: one week. Replicas that are unavailable for longer should be repaired. */
export const MAINTENANCE_MS_MAX = 7 * 86_400_000
const WINDOWS_MAX = 64

/** Starts a window, changes the end of the window with the same labels, or ends it. */
export function setMaintenance(state: PlacementState, command: SetMaintenance): Outcome {
  const { at, forMs } = command
  const labels = sorted(command.labels)
  const others = activeMaintenance(state, at).filter((window) => !sameLabels(window.labels, labels))
  if (forMs === 0) {
    state.maintenance = Object.keys(labels).length === 0 ? [] : others
    return DONE
  }
  if (Object.keys(labels).length === 0) {
    return reject(
      'INVALID_ARGUMENT',
      'a maintenance window needs labels: without any it would suspend all replica repair',
    )
  }
  if (others.length >= WINDOWS_MAX) {
    return reject(
      'OVERLOADED',
      `the limit of ${others.length} maintenance windows is reached: end some first`,
    )
  }
  state.maintenance = [...others, { labels, until: timestamp(at + forMs * 1000) }]
  return DONE
}

/** The windows that have not ended, in the order in which they were set. */
export function activeMaintenance(
  { maintenance }: Pick<PlacementState, 'maintenance'>,
  now: Timestamp,
): readonly Maintenance[] {
  return maintenance.filter(({ until }) => until > now)
}

function sorted(labels: Maintenance['labels']): Maintenance['labels'] {
  return Object.fromEntries(Object.entries(labels).sort(([a], [b]) => (a < b ? -1 : 1)))
}
